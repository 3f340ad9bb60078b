package dev.tidemark.tier.owner;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.Simulation;
import dev.tidemark.tier.Restore;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.WatchedStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * The owners of a shard create and delete streams. No owner may get a stream whose deletion has reached the tier, or miss one that Redis or the
 * tier knows. The real {@link TierUpload} removes streams, and the real {@link Restore} and {@link ShardRecords} decide which ones an owner
 * gets. Redis is a map.
 *
 * <p>Faults: take-overs at any time, removals that fail at any of their steps, and a Redis that comes back from any earlier time.
 */
public final class TombstoneSimulation implements Simulation {
    private static final Path UNUSED = Path.of("unused");
    private static final List<String> STEPS_OF_A_REMOVAL = List.of("PUT s/", "PUT deleted/", "LIST s/", "DELETE s/");

    public enum Mutant {
        NONE,
        NO_TOMBSTONE_STAYS,
        REDIS_OUTVOTES_THE_TIER
    }

    private final Random random;
    private final Mutant mutant;
    private final WatchedStore store = new WatchedStore();
    private final FakeClock clock = new FakeClock(0);
    private final List<String> trace = new ArrayList<>();

    private Map<StreamId, StreamRecord> redis = new HashMap<>();
    private Map<StreamId, StreamRecord> olderRedis = Map.of();
    /** The streams of the present owner. */
    private final Set<StreamId> served = new TreeSet<>(Comparator.comparing(StreamId::name));

    private final Set<StreamId> everDeleted = new HashSet<>();
    /** The streams of whose deletion the tier has heard. */
    private final Set<StreamId> gone = new HashSet<>();

    private TierObjects objects;
    private TierUpload upload;
    private int epoch;
    private int created;

    public TombstoneSimulation(long seed, Mutant mutant) {
        random = new Random(seed * 0x9E37_79B9_7F4A_7C15L);
        this.mutant = mutant;
    }

    @Override
    public void run(int steps) {
        try {
            takeOver();
            for (int i = 0; i < steps; i++) {
                switch (random.nextInt(12)) {
                    case 0, 1, 2 -> create();
                    case 3, 4, 5, 6, 7 -> deleteOne();
                    case 8 -> olderRedis = Map.copyOf(redis);
                    case 9 -> redis = new HashMap<>(olderRedis);
                    case 10 -> takeOver();
                    default -> clock.advanceMs(60_000);
                }
                trace.add(served + " are served, Redis has " + redis.size());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void create() throws IOException {
        StreamId id = new StreamId(new StreamName("s" + ++created), new Generation(created));
        StreamRecord record = new StreamRecord(id, Map.of(), created, false);
        redis.put(id, record);
        served.add(id);
        if (random.nextBoolean()) {
            var unused = objects.records.store(id, RecordText.file(record));
        }
    }

    private void deleteOne() {
        if (served.isEmpty()) {
            return;
        }
        StreamId id = List.copyOf(served).get(random.nextInt(served.size()));
        served.remove(id);
        everDeleted.add(id);
        redis.put(id, new StreamRecord(id, Map.of(), 0, true));
        remove(id);
    }

    /** Tries a removal, of which any step may fail. */
    private void remove(StreamId id) {
        String failing = random.nextBoolean() ? "none" : STEPS_OF_A_REMOVAL.get(random.nextInt(4));
        store.fails = (kind, name) -> {
            boolean fails = (kind + " " + name).startsWith(failing);
            if (kind.equals("PUT") && !fails) {
                gone.add(id);
            }
            return fails;
        };
        try {
            upload.remove(List.of(id)).forEach(redis::remove);
        } catch (IOException e) {
            trace.add(e.getMessage());
        }
        store.fails = (kind, name) -> false;
        if (mutant == Mutant.NO_TOMBSTONE_STAYS) {
            store.memory.list(Tombstones.folderOf(id)).forEach(object -> store.memory.delete(object.name()));
        }
    }

    private void takeOver() throws IOException {
        TierOwner owner = new TierOwner(store, "node", ++epoch, UNUSED);
        owner.succeed(owner.newest());
        ShardRecords records = new ShardRecords(redis);
        UnaryOperator<StreamRecord> present = mutant == Mutant.REDIS_OUTVOTES_THE_TIER
                ? inTier -> redis.getOrDefault(inTier.id(), inTier)
                : records::present;
        Set<StreamId> known = new HashSet<>(served);
        known.removeIf(id -> everDeleted.contains(id) || !(redis.containsKey(id) || objects.records.has(id)));
        served.clear();
        new Restore(store, restored -> {})
                .streams(owner.listForRestore(), present, record -> 0)
                .forEach(stream -> served.add(stream.record().id()));
        List<StreamRecord> rest = new ArrayList<>(records.rest(served::contains, store));
        rest.sort(Comparator.comparing(record -> record.id().name()));
        rest.stream().filter(Predicate.not(StreamRecord::deleted)).forEach(record -> served.add(record.id()));
        if (served.stream().anyMatch(gone::contains)) {
            throw new AssertionError("a deleted stream is back: " + served);
        }
        if (!served.containsAll(known)) {
            throw new AssertionError("a stream is missing: " + served);
        }
        TierFigures figures = new TierFigures(clock, 1);
        objects = new TierObjects(store, new TierIndex(), owner, UNUSED, clock, figures);
        upload = new TierUpload(objects, List::of, moved -> {}, clock, new Tier.Pace(1, 1, false), figures);
        objects.load();
        rest.stream().filter(StreamRecord::deleted).forEach(record -> remove(record.id()));
    }

    @Override
    public List<String> trace() {
        return trace;
    }
}
