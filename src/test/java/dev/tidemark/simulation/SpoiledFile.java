package dev.tidemark.simulation;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.simulation.machine.DiskImage;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The fault of one file. Streams of each kind get a history, the server ends, and any one file of its directory is made older, damaged or
 * removed. Then no stream has another's event, each missing event lies in a gap, and the tier keeps all that it had. The server may refuse
 * its start or a stream instead, and loses nothing by that once the file is back, or a copy is read. Some runs make the whole directory older instead.
 */
final class SpoiledFile {
    private static final long SETTLED_MS = 20_000;
    private static final long HOUR_MS = 3_600_000;
    private static final DateTimeFormatter HOUR =
            DateTimeFormatter.ofPattern("yyyyMMdd-HH", Locale.ROOT).withZone(ZoneOffset.UTC);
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
    /** True if the server has compacted the shared queue since the fault. */
    private boolean hasCompacted;

    private interface Start {
        void run() throws IOException;
    }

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
        server.start();
        workAndEnd();
        DiskImage whole = new DiskImage(server.directory());
        Map<String, Set<Position>> uploaded = hasTier ? lookAside(whole, server::startFromTier) : new TreeMap<>();

        String file = anyFile(whole);
        DiskImage.Fault how = world.oneOf(List.of(DiskImage.Fault.values()));
        fault = file + " is " + how;
        uploaded.replaceAll((stream, ids) -> withoutOnlyCopy(stream, ids, file, whole));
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
        } else {
            older.spoil(server.directory(), file, how, world.random);
        }

        if (!goesOn()) {
            world.check(!isWhole, "%s, and the server refuses it", fault);
            if (hasCompacted && isGoneFromQueue(file)) {
                recoverFrom(whole);
            } else {
                world.note("a spoiled file is put back");
                whole.putBack(server.directory(), file);
                server.start();
                events.forEach((stream, all) -> check(stream, all.keySet()));
            }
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

    /**
     * Leaves out the events of an older file, if its folder has grown beyond the queue's copy and has no upload yet. The queue can't mend
     * that file, so a gap will do.
     */
    private Set<Position> withoutOnlyCopy(String stream, Set<Position> uploaded, String file, DiskImage disk) {
        String folder = "archive/" + stream + "/";
        boolean isOlderFile = file.startsWith(folder)
                && file.endsWith(".cq4")
                && disk.names().stream()
                        .anyMatch(name -> name.startsWith(folder) && name.endsWith(".cq4") && name.compareTo(file) > 0);
        boolean hasSegment = world.bucket.keySet().stream()
                .anyMatch(key -> key.contains("s/" + stream + "/") && key.endsWith(".seg"));
        if (!isOlderFile
                || hasSegment
                || uploaded.containsAll(events.get(stream).keySet())) {
            return uploaded;
        }
        world.note("a file is spoiled before its folder's first upload");
        return uploaded.stream()
                .filter(id -> !file.contains(HOUR.format(Instant.ofEpochMilli(id.ms()))))
                .collect(Collectors.toSet());
    }

    /** A file of the shared queue that a compaction has removed. The server would ignore it if it came back. */
    private boolean isGoneFromQueue(String file) {
        return file.startsWith("archive/%1fshared%2fqueue/")
                && file.endsWith(".cq4")
                && !Files.exists(server.directory().resolve(file));
    }

    /**
     * The remedy for a stream whose creation the queue has lost for good. A spare server reads the copy, and the stream is deleted to free
     * its name. Each event must be on one of the two servers.
     */
    private void recoverFrom(DiskImage copy) throws IOException {
        world.note("a spare server reads a copy");
        Map<String, Set<Position>> onSpare = lookAside(new DiskImage(server.directory()), () -> {
            copy.putBack(server.directory());
            world.bucket.clear();
            server.start();
        });
        server.start();
        for (String stream : List.copyOf(events.keySet())) {
            Set<Position> others = new HashSet<>(events.get(stream).keySet());
            others.removeAll(onSpare.getOrDefault(stream, Set.of()));
            try {
                check(stream, others);
            } catch (Problem refused) {
                world.check(
                        refused.kind() == Problem.Kind.UNAVAILABLE && others.isEmpty(),
                        "%s: %s, and the copy lacks %s",
                        fault,
                        refused.detail(),
                        others);
                server.delete(stream);
                events.remove(stream);
            }
        }
    }

    /** False if the server refuses its start or a stream. It is down then. */
    private boolean goesOn() throws IOException {
        if (!site.tryStart().isEmpty()) {
            return false;
        }
        hasCompacted = world.oneIn(2);
        if (hasCompacted) {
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
        site.run(SETTLED_MS);
    }

    /** The events that another kind of start finds. Leaves everything as it was. */
    private Map<String, Set<Position>> lookAside(DiskImage disk, Start start) throws IOException {
        Map<String, byte[]> bucket = new TreeMap<>(world.bucket);
        FakeLiveLog.Image redis = world.redis.image();
        start.run();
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
