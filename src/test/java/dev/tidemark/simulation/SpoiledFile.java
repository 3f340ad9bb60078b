package dev.tidemark.simulation;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakePrefix;
import dev.tidemark.simulation.machine.DiskImage;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The fault of one file. Streams of each kind get a history, the server ends, and any one file of its directory is made older, damaged or
 * removed. Then no stream has another's event, each missing event lies in a gap, and the tier keeps all that it had. The server may refuse
 * its start or a stream instead, and loses nothing by that once the file is back. Some runs make the whole directory older instead.
 */
final class SpoiledFile {
    private static final long SETTLED_MS = 20_000;
    private static final long HOUR_MS = 3_600_000;
    private static final Map<String, Map<String, Object>> KINDS = new TreeMap<>(Map.of(
            "small", Map.of(),
            "tiny", Map.of(),
            "moving", Map.of(),
            "direct", Map.of(),
            "two-stripes", Map.of("stripes", 2),
            "with-window", Map.of("acceptance_window", "1s")));

    private final ScriptedClient server;
    private final World world;
    private final Site site;
    private final boolean hasTier;
    /** The acknowledged events of each stream. */
    private final Map<String, Map<Position, String>> events = new TreeMap<>();

    private String fault = "no fault";
    private boolean hasDeleted;

    SpoiledFile(ScriptedClient server, boolean hasTier) {
        this.server = server;
        this.hasTier = hasTier;
        world = server.world;
        site = server.site;
    }

    void run() throws IOException {
        workAndEnd();
        DiskImage older = new DiskImage(server.directory());
        Set<String> olderStreams = Set.copyOf(events.keySet());
        hasDeleted = false;
        server.start();
        workAndEnd();
        DiskImage whole = new DiskImage(server.directory());
        Map<String, Set<Position>> uploaded = hasTier ? lookIntoTier(whole) : Map.of();

        String file = anyFile(whole);
        DiskImage.Fault how = world.oneOf(List.of(DiskImage.Fault.values()));
        fault = file + " is " + how;
        world.note("spoiled files");
        world.comment(fault);
        // A copy knows nothing of later streams. With a tier its start is refused, unless that has nothing newer.
        boolean isWhole = !hasTier
                && olderStreams.equals(events.keySet())
                && world.dice("older directory").oneIn(2);
        if (isWhole) {
            fault = "the whole directory is older";
            world.note(fault);
            older.putBack(server.directory());
            if (hasDeleted) {
                world.check(site.tryStart().contains("would come back"), "%s, and undoes a deletion", fault);
                FakePrefix.dropProgress(world.redis, "removal");
            }
        } else {
            older.spoil(server.directory(), file, how, world.random);
        }

        if (!goesOn()) {
            world.check(!isWhole, "%s, and the server refuses it", fault);
            world.note("a spoiled file is put back");
            whole.putBack(server.directory(), file);
            server.start();
            events.forEach((stream, all) -> check(stream, all.keySet()));
        }
        workAndEnd();
        server.start();
        for (String stream : events.keySet()) {
            checkAfterStart(stream);
        }
        if (hasTier) {
            site.run(SETTLED_MS);
            server.stop();
            server.startFromTier();
            fault += ", from the tier";
            events.keySet().forEach(stream -> check(stream, uploaded.getOrDefault(stream, Set.of())));
        }
    }

    /** Most files are small ones, so every other choice is among the roll files. */
    private String anyFile(DiskImage of) {
        List<String> rollFiles =
                of.names().stream().filter(name -> name.endsWith(".cq4")).toList();
        return world.oneOf(world.oneIn(2) && !rollFiles.isEmpty() ? rollFiles : of.names());
    }

    /** False if the server refuses its start or a stream. It is down then. */
    private boolean goesOn() throws IOException {
        if (!site.tryStart().isEmpty()) {
            return false;
        }
        if (world.oneIn(2)) {
            compact();
        }
        try {
            events.keySet().forEach(stream -> check(stream, Set.of()));
            return true;
        } catch (Problem refused) {
            world.check(refused.kind() == Problem.Kind.UNAVAILABLE, "%s: %s", fault, refused.detail());
            server.stop();
            return false;
        }
    }

    private void workAndEnd() throws IOException {
        for (int left = 5 + world.random.nextInt(15); left > 0; left--) {
            String stream = world.oneOf(List.copyOf(KINDS.keySet()));
            append(stream);
            if (!world.oneIn(4)) {
                server.fold(stream);
            }
            if (world.oneIn(12)) {
                compact();
            }
        }
        site.run(world.oneOf(List.of(0L, 1_500L, SETTLED_MS)));
        if (world.oneIn(2)) {
            site.kill(false);
        } else {
            server.stop();
        }
        world.time.run(world.oneIn(2) ? 2 * HOUR_MS : 0);
    }

    private void append(String stream) {
        if (!events.containsKey(stream)) {
            Map<String, Object> settings = new TreeMap<>(KINDS.get(stream));
            settings.putAll(Map.of("roll", "hourly", "live_max_age", "2s"));
            server.create(stream, settings);
            events.put(stream, new TreeMap<>());
        }
        int numbers = stream.equals("direct") ? 200 : stream.equals("moving") ? 25 : 1;
        String event = stream + world.random.longs(numbers).boxed().toList();
        world.check(
                events.get(stream).put(server.append(stream, event), event) == null,
                "%s: %s gives an id twice",
                fault,
                stream);
    }

    private void compact() throws IOException {
        server.archive("passing", "x");
        server.delete("passing");
        hasDeleted = true;
        site.run(SETTLED_MS);
    }

    /** The events that a start from the tier finds. Leaves everything as it was. */
    private Map<String, Set<Position>> lookIntoTier(DiskImage disk) throws IOException {
        Map<String, byte[]> bucket = new TreeMap<>(world.bucket);
        FakeLiveLog.Image redis = world.redis.image();
        server.startFromTier();
        Map<String, Set<Position>> found = new TreeMap<>();
        events.keySet().stream()
                .filter(server::has)
                .forEach(stream -> found.put(stream, server.read(stream).byId().keySet()));
        site.kill(false);
        disk.putBack(server.directory());
        world.redis.restore(redis);
        world.bucket.clear();
        world.bucket.putAll(bucket);
        return found;
    }

    /** A stream that lacks its oldest file gets 503 until the uploader's next beat has looked into the tier. */
    private void checkAfterStart(String stream) throws IOException {
        try {
            check(stream, Set.of());
        } catch (Problem refused) {
            world.check(
                    hasTier
                            && fault.startsWith("archive/" + stream + "/")
                            && refused.kind() == Problem.Kind.UNAVAILABLE,
                    "%s: %s",
                    fault,
                    refused.detail());
            site.run(1_100);
            check(stream, Set.of());
        }
    }

    /** @param kept events for which no gap will do */
    private void check(String stream, Set<Position> kept) {
        world.check(server.has(stream), "%s: %s is gone", fault, stream);
        ScriptedClient.Read read = server.read(stream);
        Map<Position, String> sent = events.get(stream);
        world.check(
                sent.entrySet().containsAll(read.byId().entrySet()),
                "%s: %s has an event that it never got",
                fault,
                stream);
        for (Position id : sent.keySet()) {
            if (!read.byId().containsKey(id)) {
                world.check(!kept.contains(id), "%s: %s has lost %s, which a copy had", fault, stream, id);
                world.check(
                        History.liesIn(read.gaps(), id),
                        "%s: %s lacks %s outside the gaps %s",
                        fault,
                        stream,
                        id,
                        read.gaps());
            }
        }
    }
}
