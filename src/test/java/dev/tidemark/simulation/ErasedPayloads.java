package dev.tidemark.simulation;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.shard.Shard;
import dev.tidemark.simulation.Remains.Mark;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Takes the server at its word. As soon as a stream's record says that an erasure is swept, no place of that shard may have its payloads,
 * because a later sweep could make up for this one. The same holds for the directory of each new owner, whatever has filled it.
 */
final class ErasedPayloads {
    private static final long LOOK_EVERY_MS = 200;
    /** Time after a loss in which an older Redis may hold entries that a sweep had removed. */
    private static final long OLDER_REDIS_MS = 60_000;
    /** Looks, 5 s apart, within which a short {@code erase_within} has passed twice. */
    private static final int LOOKS_MAX = 24;

    /** Time in which a new owner removes the folders that its node had for the shard in earlier epochs. */
    private static final long REMOVAL_MS = 5_000;

    /** Payloads in one of a new owner's several folders. They are a fault unless that folder is removed. */
    private record Suspect(int shard, Shard server, Path folder, long dueMs, Map<Mark, Set<String>> places) {}

    private record Part(StreamId stream, int shard) {}

    /** The last search for a part's payloads. */
    private record Searched(Shard server, long swept) {}

    final RepeatedCopies copies;

    private final World world;
    private final Site site;
    private final Model model;
    private final Set<StreamName> names = new LinkedHashSet<>();
    private final Map<StreamId, Map<Position, Mark>> marks = new HashMap<>();
    private final Map<Part, Searched> searched = new HashMap<>();

    private final List<Suspect> suspects = new ArrayList<>();
    private long nextLookMs;
    private long losses;
    private long lossMs = -OLDER_REDIS_MS;

    ErasedPayloads(World world, Site site, Model model) {
        this.world = world;
        this.site = site;
        this.model = model;
        copies = new RepeatedCopies(site, model);
        world.prefixes.forEach(keys -> keys.onAppend = copies::appended);
    }

    /** Notes an event whose payload has a mark. The first one begins the watch. */
    void stored(StreamId stream, Position id, Mark mark) {
        if (names.isEmpty()) {
            Runnable others = world.watcher;
            world.watcher = () -> {
                others.run();
                watch();
            };
        }
        names.add(stream.name());
        marks.computeIfAbsent(stream, none -> new TreeMap<>()).put(id, mark);
    }

    /** The marks of all events that a record lists as erased. */
    Set<Mark> erasedIn(StreamRecord record) {
        return erasedIn(record, Long.MAX_VALUE);
    }

    private Set<Mark> erasedIn(StreamRecord record, long stampMax) {
        Erasure erasure = record.erasure();
        Set<Mark> all = new HashSet<>();
        marks.getOrDefault(record.id(), Map.of()).forEach((id, mark) -> {
            if (erasure.covers(id) && erasure.stampIn(id.previous(), id) <= stampMax && !copies.isReplaced(id, mark)) {
                all.add(mark);
            }
        });
        return all;
    }

    private List<KeeperStream> streamsOf(Shard server) {
        List<KeeperStream> all = new ArrayList<>();
        for (StreamName name : names) {
            if (server.streams().find(name) instanceof KeeperStream stream) {
                all.add(stream);
            }
        }
        return all;
    }

    private void watch() {
        long nowMs = world.time.elapsedMs();
        if (nowMs < nextLookMs) {
            return;
        }
        nextLookMs = nowMs + LOOK_EVERY_MS;
        lossMs = losses == model.losses() || !model.hasLostData() ? lossMs : nowMs;
        losses = model.losses();
        suspects.removeIf(this::isCleared);
        for (int shard = 0; shard < site.plan.shards(); shard++) {
            if (site.isServed(shard) && site.shard(shard).interim().isEmpty()) {
                watch(shard);
            }
        }
    }

    private void watch(int shard) {
        Set<Mark> swept = new HashSet<>();
        Set<Mark> inherited = new HashSet<>();
        for (KeeperStream stream : streamsOf(site.shard(shard))) {
            Searched now = new Searched(site.shard(shard), stream.erasure().swept());
            Searched before = searched.put(new Part(stream.id(), shard), now);
            if (!now.equals(before)) {
                boolean hasSwept = before != null && before.server == now.server;
                (hasSwept ? swept : inherited).addAll(erasedIn(stream.record(), now.swept));
            }
        }
        search(shard, swept, true);
        if (!inherited.isEmpty()) {
            searchNewOwner(shard, inherited);
        }
    }

    private void searchNewOwner(int shard, Set<Mark> swept) {
        try {
            List<Path> folders = site.plan.inCluster() ? foldersOf(shard) : List.of();
            if (folders.size() < 2) {
                search(shard, swept, false);
                return;
            }
            for (Path folder : folders) {
                Remains remains = new Remains();
                remains.searchFiles(folder);
                long dueMs = world.time.elapsedMs() + REMOVAL_MS;
                suspects.add(new Suspect(shard, site.shard(shard), folder, dueMs, remains.placesOf(swept)));
            }
            world.count("searches of a new owner's directory");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<Path> foldersOf(int shard) throws IOException {
        try (Stream<Path> folders = Files.list(site.directoryOf(shard))) {
            return folders.sorted().toList();
        }
    }

    private boolean isCleared(Suspect suspect) {
        if (suspect.places.isEmpty()
                || !site.isServed(suspect.shard)
                || site.shard(suspect.shard) != suspect.server
                || !Files.exists(suspect.folder)) {
            return true;
        }
        world.check(
                world.time.elapsedMs() < suspect.dueMs,
                "shard %d keeps payloads that count as swept: %.900s",
                suspect.shard,
                suspect.places);
        return false;
    }

    private void search(int shard, Set<Mark> swept, boolean hasSwept) {
        if (swept.isEmpty()) {
            return;
        }
        Remains remains = new Remains();
        try {
            remains.searchFiles(site.directoryOf(shard));
            // A new owner may still have to sweep the segments of a backup, or the entries of an older Redis.
            if (hasSwept) {
                remains.searchTier(world, world.folders.get("shard-" + shard + "/"));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (hasSwept && world.time.elapsedMs() >= lossMs + OLDER_REDIS_MS) {
            remains.searchRedis(world.prefixes.get(shard));
        }
        world.count(hasSwept ? "searches after a sweep" : "searches of a new owner's directory");
        Map<Mark, Set<String>> left = remains.placesOf(swept);
        world.check(left.isEmpty(), "shard %d keeps payloads that count as swept: %.900s", shard, left);
    }

    /** The marks of the events that the present owners list as erased. */
    Set<Mark> erasedNow() {
        Set<Mark> all = new HashSet<>();
        for (int shard = 0; shard < site.plan.shards(); shard++) {
            for (KeeperStream stream : streamsOf(site.shard(shard))) {
                // A member's horizon also passes the events of other members, which may not be erased yet.
                Erasure erasure = stream.erasure();
                marks.getOrDefault(stream.id(), Map.of()).forEach((id, mark) -> {
                    boolean isErased = stream.membership() == null
                            ? erasure.covers(id)
                            : erasure.singles().containsKey(id);
                    if (isErased && !copies.isReplaced(id, mark)) {
                        all.add(mark);
                    }
                });
            }
        }
        return all;
    }

    Set<Mark> all() {
        Set<Mark> all = new HashSet<>();
        marks.values().forEach(ofStream -> all.addAll(ofStream.values()));
        return all;
    }

    /** Waits until no place of any process has these payloads. Needs a short {@code erase_within}. */
    void awaitGone(Set<Mark> wanted, String after) throws IOException {
        for (int looks = 0; !wanted.isEmpty(); looks++) {
            Map<Mark, Set<String>> left = Remains.everywhere(world, site).placesOf(wanted);
            if (left.isEmpty()) {
                world.count("searches after " + after);
                return;
            }
            world.check(looks < LOOKS_MAX, "after %s, payloads stay: %.900s", after, left);
            site.run(5_000);
        }
    }
}
