package dev.tidemark.cluster.nodes;

import dev.tidemark.archive.Trees;
import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.cluster.ClusterMarks;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.load.Ledger;
import dev.tidemark.support.load.ProducerClient;
import dev.tidemark.support.load.ProducerWriter;
import dev.tidemark.support.load.Seen;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The short streams of {@link ClusterHarness}, for nodes with a shared queue. The busy streams soon get folders, and their subscribers keep
 * them awake. These stay young, and all of them are idle before each fault.
 *
 * <p>Each round adds a set with a stream in each shard. The new set is created while the fault begins, and the set before it wakes at the same
 * time. The one before that wakes after the fault, and all older ones stay idle until the comparison.
 */
final class ClusterYoungStreams implements AutoCloseable {
    /** True if the nodes inherit the setting that lets streams begin in the shared queue. */
    static final boolean WANTED = !System.getenv()
            .getOrDefault("TIDEMARK_ARCHIVE_YOUNG_BYTES", "none")
            .equals("none");

    private static final int FIRST_SETS = 3;
    private static final int REQUESTS = 3;
    private static final int PAUSE_MS = 400;
    private static final int ANSWER_MS_MAX = 2_000;

    private final LocalCluster cluster;
    private final ClusterMarks marks;
    private final List<List<ShortStream>> sets = new ArrayList<>();
    /** Streams that were written while Redis was killed. One with an append in flight stays awake for ten minutes. */
    private final Set<String> mayStayAwake = new HashSet<>();

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Future<?>> writing = new ArrayList<>();

    /** Waits until all queues take streams, and writes the first sets. Without {@link #WANTED}, no method does anything. */
    ClusterYoungStreams(LocalCluster cluster, ClusterMarks marks) throws InterruptedException {
        this.cluster = cluster;
        this.marks = marks;
        if (WANTED) {
            Waiting.await("the tier has the shared queue of each shard")
                    .ignoreExceptions()
                    .until(() -> queuesInTier() == LocalCluster.SHARDS);
            for (int i = 0; i < FIRST_SETS; i++) {
                write(addSet());
            }
            Ledger ledger = new Ledger();
            settle(ledger);
            ledger.assertClean();
        }
    }

    private long queuesInTier() throws IOException {
        try (Stream<Path> files = Trees.walk(cluster.tier())) {
            return files.map(cluster.tier()::relativize)
                    .filter(file -> file.toString().matches(".*/s/[^/]*shared[^/]*/.*\\.json"))
                    .map(file -> file.getName(0))
                    .distinct()
                    .count();
        }
    }

    private List<ShortStream> addSet() {
        List<ShortStream> set = new ArrayList<>();
        for (int shard = 0; shard < LocalCluster.SHARDS; shard++) {
            set.add(new ShortStream(nameIn(shard, "short-" + sets.size() + "-")));
        }
        sets.add(set);
        return set;
    }

    private static String nameIn(int shard, String prefix) {
        return IntStream.iterate(0, n -> n + 1)
                .mapToObj(n -> prefix + n)
                .filter(name -> ShardMap.shardOf(new StreamName(name), LocalCluster.SHARDS) == shard)
                .findFirst()
                .orElseThrow();
    }

    private List<ShortStream> all() {
        return sets.stream().flatMap(List::stream).toList();
    }

    /** Waits until all streams are idle, but those that {@link #mayStayAwake}. Only young streams can be. */
    void awaitIdle() {
        if (WANTED) {
            int count = all().size();
            Set<String> awake = new HashSet<>();
            Waiting.await(count + " streams are idle, which needs a short TIDEMARK_MEMORY_IDLE_AFTER")
                    .pollInterval(Duration.ofMillis(400))
                    .pollInSameThread()
                    .until(
                            () -> {
                                // In this order, no stream counts twice.
                                long idle = cluster.idleStreams();
                                awake.clear();
                                awake.addAll(excused());
                                return idle + awake.size();
                            },
                            known -> known >= count);
            all().stream()
                    .filter(stream -> !awake.contains(stream.name))
                    .forEach(stream -> marks.idle(
                            stream.name,
                            stream.before.get(stream.before.size() - 1).id()));
        }
    }

    /** Those of {@link #mayStayAwake} whose events Redis still has. A list wakes no stream. */
    private List<String> excused() {
        return mayStayAwake.isEmpty()
                ? List.of()
                : cluster.api().get("/v1/streams?contains=short-&limit=1000").json().getJsonArray("streams").stream()
                        .map(JsonObject.class::cast)
                        .filter(stream -> stream.getLong("live_events", 0L) > 0)
                        .map(stream -> stream.getString("stream"))
                        .filter(mayStayAwake::contains)
                        .toList();
    }

    /** Begins to write the new set and the one before it, and doesn't wait. */
    void beforeFault(ClusterFault fault) {
        if (WANTED) {
            for (List<ShortStream> set : List.of(sets.get(sets.size() - 1), addSet())) {
                write(set);
                if (fault == ClusterFault.REDIS_KILLED) {
                    set.forEach(stream -> mayStayAwake.add(stream.name));
                }
            }
        }
    }

    /** Begins to write a set that was idle during the fault, and looks at W of the sets that weren't. */
    void afterFault(Api node, Ledger ledger) {
        if (WANTED) {
            write(sets.get(sets.size() - 3));
            sets.subList(sets.size() - 2, sets.size()).stream()
                    .flatMap(List::stream)
                    .forEach(stream -> marks.checkShown(stream.name, node, ledger));
        }
    }

    private void write(List<ShortStream> set) {
        set.forEach(stream -> writing.add(threads.submit(stream::write)));
    }

    /** Waits for the writers, and compares all streams. */
    void settle(Ledger ledger) throws InterruptedException {
        for (Future<?> writer : writing) {
            try {
                writer.get();
            } catch (ExecutionException e) {
                ledger.other("the producer of a short stream: " + e.getCause());
            }
        }
        writing.clear();
        for (ShortStream stream : all()) {
            stream.settle(ledger);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    private final class ShortStream {
        private final String name;
        private final ProducerClient client;
        private final ProducerWriter writer;
        private List<Seen> before = List.of();

        ShortStream(String name) {
            this.name = name;
            client = new ProducerClient("producer", name, () -> ClusterStream.address(cluster.api()), ANSWER_MS_MAX);
            writer = new ProducerWriter(0, 0, REQUESTS, PAUSE_MS, client);
        }

        /** So few requests that the stream never moves to a folder. */
        long write() throws InterruptedException {
            for (int count = 1; count <= REQUESTS; count++) {
                Waiting.interruptibly(count == 1 ? 0 : PAUSE_MS);
                writer.send(writer.acked(), count);
            }
            client.drop();
            return writer.acked();
        }

        void settle(Ledger ledger) throws InterruptedException {
            List<Seen> whole = ClusterStream.whole(cluster, name, "/events");
            ledger.compare(name, whole, List.of(writer), true);
            Map<String, Integer> places = Ledger.places(whole);
            ledger.stretch("what was read of " + name + " before", before, whole, places);
            before = whole;
            marks.checkShown(name, cluster.api(), ledger);
        }
    }
}
