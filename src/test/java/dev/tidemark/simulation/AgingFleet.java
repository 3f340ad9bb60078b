package dev.tidemark.simulation;

import static dev.tidemark.event.settings.FileBounds.DAY_MS;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Slow streams over many weeks. Days pass in jumps, limits come, change and go, single events are erased, and the owner stops, is killed or
 * loses power. Each event stays as long as all limits so far allow, and is gone a tenth of the age and a day later.
 */
final class AgingFleet {
    private static final long SETTLED_MS = 25_000;
    private static final List<Long> AGES_DAYS = List.of(0L, 3L, 20L, 30L, 50L);

    private final ShardScene scene;
    private final World world;
    private final List<Device> devices = List.of(
            new Device("small", Map.of(), 1),
            new Device("moving", Map.of(), 25),
            new Device("direct", Map.of(), 150),
            new Device("striped", Map.of("stripes", 2), 5));

    private static final class Device {
        final String name;
        final Map<String, Object> fixed;
        final int numbers;
        final NavigableMap<Position, String> events = new TreeMap<>();
        /** {@code archive_max_age}; 0 for none. */
        long ageMs;
        /** Some limit has allowed the removal of the events before this time. */
        long freedMs;
        /** The longest span that a file or a segment may have got. */
        long spanMs = DAY_MS;

        Device(String name, Map<String, Object> fixed, int numbers) {
            this.name = name;
            this.fixed = fixed;
            this.numbers = numbers;
        }
    }

    AgingFleet(ShardScene scene) {
        this.scene = scene;
        world = scene.world;
    }

    void run(int steps) throws IOException {
        devices.forEach(this::changeLimit);
        for (int step = 0; step < steps; step++) {
            for (int left = 1 + world.random.nextInt(8); left > 0; left--) {
                use(world.oneOf(devices));
            }
            scene.run(world.oneOf(List.of(0L, 1_500L, 8_000L)));
            passDays(world.oneOf(List.of(1, 1, 1, 2, 5, 11)));
            if (world.oneIn(4) || step == steps - 1) {
                scene.runUntil(
                        "the clock is believed",
                        () -> scene.figures().retentionClock().warning().isEmpty());
                scene.run(SETTLED_MS);
                devices.forEach(this::check);
            }
        }
    }

    private void use(Device device) {
        if (world.oneIn(15)) {
            changeLimit(device);
        } else if (world.oneIn(20) && !device.events.isEmpty()) {
            eraseLast(device);
        } else {
            String event = device.name + "-"
                    + world.random.longs(device.numbers).boxed().toList().hashCode();
            String padded = event + world.random.longs(device.numbers).boxed().toList();
            Position id = scene.append(device.name, padded);
            device.events.put(id, padded);
            if (world.oneIn(2)) {
                Position once = scene.appendOnce(device.name, event);
                device.events.put(once, event);
                world.check(scene.appendOnce(device.name, event).equals(once), "%s stores a repeat", device.name);
            }
            if (world.oneIn(2)) {
                scene.fold(device.name);
            }
        }
    }

    private void changeLimit(Device device) {
        noteFreed(device);
        long days = world.oneOf(AGES_DAYS);
        Map<String, Object> settings = new TreeMap<>(device.fixed);
        settings.put("live_max_age", "2s");
        settings.put("archive_max_age", days == 0 ? "none" : days + "d");
        scene.create(device.name, settings);
        device.ageMs = days * DAY_MS;
        device.spanMs = days == 0 ? Long.MAX_VALUE / 4 : Math.max(device.spanMs, days / 10 * DAY_MS);
    }

    private void eraseLast(Device device) {
        Position id = scene.append(device.name, "to be erased");
        scene.fold(device.name);
        scene.call(backend -> backend.erasures()
                .event(new StreamName(device.name), EventId.of(id).toString()));
        device.events.put(id, "{erased:true}");
    }

    private void noteFreed(Device device) {
        if (device.ageMs > 0) {
            device.freedMs = Math.max(device.freedMs, world.time.wallMs() - device.ageMs);
        }
    }

    private void passDays(int days) throws IOException {
        int how = world.random.nextInt(scene.site.plan.inCluster() ? 3 : 5);
        if (how == 0) {
            scene.stop();
        } else if (how == 2) {
            scene.site.trouble(days * DAY_MS);
            scene.site.processes.forEach(process -> process.machine.pause());
        } else {
            scene.site.kill(how == 3);
        }
        world.time.run(days * DAY_MS);
        if (how == 2) {
            scene.site.processes.forEach(process -> process.machine.wake());
            scene.run(5_000);
        } else {
            if (world.oneIn(8)) {
                scene.settings.put("test.file_bytes", world.oneOf(Plan.FILE_BYTES));
            }
            scene.start();
        }
        if (scene.site.plan.inCluster()) {
            scene.site.awaitCopies();
        }
    }

    private void check(Device device) {
        ScriptedClient.Read read = scene.read(device.name);
        noteFreed(device);
        world.check(
                device.events.entrySet().containsAll(read.byId().entrySet()),
                "%s has an event that it never got, or an erased one",
                device.name);
        NavigableMap<Position, String> due = device.events.tailMap(new Position(device.freedMs, 0), true);
        world.check(read.byId().keySet().containsAll(due.keySet()), "%s lacks events within its limits", device.name);
        world.check(
                read.byId().isEmpty()
                        || read.byId().equals(device.events.tailMap(read.byId().firstKey(), true)),
                "%s has a hole, and the gaps %s",
                device.name,
                read.gaps());
        scene.assertAuditAddsUp(device.name);
        if (device.ageMs > 0 && !read.byId().isEmpty()) {
            // A segment from before the limit stays until its last event is too old.
            long spanMs = scene.site.plan.hasTier() ? device.spanMs : Math.max(DAY_MS, device.ageMs / 10);
            long newestMs = Math.min(
                    world.time.wallMs() - device.ageMs, device.events.lastKey().ms());
            world.check(
                    read.byId().firstKey().ms() >= newestMs - spanMs - DAY_MS,
                    "%s keeps events for %d days with a limit of %d",
                    device.name,
                    (world.time.wallMs() - read.byId().firstKey().ms()) / DAY_MS,
                    device.ageMs / DAY_MS);
        }
    }

    /** Number of a stream's roll files on the owner's disk. */
    static long rollFiles(ShardScene scene, String stream) throws IOException {
        try (Stream<Path> files = Files.walk(scene.site.data)) {
            return files.filter(file ->
                            file.toString().endsWith(".cq4") && file.toString().contains("/archive/" + stream + "/"))
                    .count();
        }
    }
}
