package dev.tidemark.tier;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.Simulation;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.RecoveredState;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Single servers follow each other on one tier. A start on an empty disk must announce a loss if the tier lacks acknowledged events, and must
 * not after a stop in order. The claims, marks and recovery are real; the rest is a model of {@code TierStart} and {@code TierStop}, in which a stream is
 * the number of its last event.
 *
 * <p>Faults: kills, stops that can't fold or copy everything, marks that arrive after a successor's claim, a newest segment that somebody
 * removes, and servers of a release that knows no marks. Each server reaches the tier before it takes appends.
 */
final class StopMarkSimulation implements Simulation {
    private static final StreamId STREAM = new StreamId(new StreamName("s"), new Generation(1));
    private static final Path UNUSED = Path.of("unused");

    enum Mutant {
        NONE,
        LEAVES_NO_MARK,
        MARKS_WITH_UNFOLDED_EVENTS,
        BELIEVES_WITHOUT_THE_DIGEST,
        /** The mark names its server, whose restart then takes the mark for its own claim. */
        A_RESTART_KEEPS_THE_MARK,
        THE_MARK_OUTBIDS_A_SUCCESSOR
    }

    private final Random random;
    private final Mutant mutant;
    private final WatchedStore store = new WatchedStore();
    private final List<String> trace = new ArrayList<>();
    /** Marks on their way to the store. */
    private final List<Runnable> late = new ArrayList<>();

    private @Nullable TierOwner running;
    private boolean knowsMarks;
    private String disk = "";
    private int acknowledged;
    private int folded;
    private int copied;
    /** True if the last server stopped in order, and nothing has happened since. */
    private boolean stoppedInOrder;

    StopMarkSimulation(long seed, Mutant mutant) {
        random = new Random(seed * 0x9E37_79B9_7F4A_7C15L);
        this.mutant = mutant;
    }

    @Override
    public void run(int steps) {
        try {
            for (int i = 0; i < steps; i++) {
                step();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void step() throws IOException {
        TierOwner owner = running;
        int choice = random.nextInt(8);
        if (owner == null) {
            if (choice == 0 && copied > 0) {
                trace.add("the newest segment is removed");
                copied--;
                stoppedInOrder = false;
            }
            start(disk.isEmpty() || random.nextBoolean());
            return;
        }
        late.forEach(Runnable::run);
        late.clear();
        check(isOwner(owner), "a mark fences the next server");
        switch (choice) {
            case 0, 1, 2 -> acknowledged++;
            case 3 -> folded = acknowledged;
            case 4 -> copied = folded;
            case 5 -> running = null;
            default -> stop(owner);
        }
        trace.add(choice + ": acknowledged " + acknowledged + ", folded " + folded + ", copied " + copied);
    }

    private static boolean isOwner(TierOwner owner) {
        try {
            owner.check();
            return true;
        } catch (IOException fenced) {
            return false;
        }
    }

    private void start(boolean emptyDisk) throws IOException {
        knowsMarks = random.nextInt(4) > 0;
        disk = emptyDisk ? "%032x".formatted(random.nextLong()) : disk;
        TierOwner owner = new TierOwner(store, disk, 0, UNUSED);
        String newest = owner.newest();
        trace.add("start behind " + newest + (emptyDisk ? ", on an empty disk" : ""));
        if (emptyDisk) {
            StopMark mark = knowsMarks ? owner.newestMark() : null;
            boolean whole = mark != null && (mutant == Mutant.BELIEVES_WITHOUT_THE_DIGEST || mark.isOf(ends(copied)));
            boolean gap = recover(whole, !newest.isEmpty()).lostBelowMs() > acknowledged;
            check(gap || copied == acknowledged, "events are lost without a gap");
            check(!gap || !stoppedInOrder || !knowsMarks, "a false gap");
            acknowledged = copied;
            folded = copied;
        }
        boolean keeps = mutant == Mutant.A_RESTART_KEEPS_THE_MARK && !emptyDisk && owner.newestMark() != null;
        if (keeps) {
            // The server runs and is killed without a claim.
            acknowledged++;
        } else {
            var unused = owner.begin(newest);
            running = owner;
        }
        stoppedInOrder = false;
    }

    /** The recovery on an empty disk and a new Redis. Only a mark that is believed brings a reservation. */
    private RecoveredState recover(boolean whole, boolean hadStreams) {
        Reservation ofMark = new Reservation(copied + 1L, true, "then", 0, 0, Map.of());
        return RecoveredState.of(new Evidence(
                whole ? new Evidence.Reserved(ofMark, ofMark.highMs(), false) : new Evidence.Reserved(null, 0, false),
                Evidence.Acknowledged.NONE,
                new Position(copied, 0),
                new Evidence.Redis("now", false, false),
                hadStreams,
                Evidence.Claims.NONE,
                acknowledged));
    }

    private void stop(TierOwner owner) throws IOException {
        running = null;
        folded = random.nextInt(4) > 0 ? acknowledged : folded;
        copied = random.nextInt(4) > 0 ? folded : copied;
        boolean all = copied == (mutant == Mutant.MARKS_WITH_UNFOLDED_EVENTS ? folded : acknowledged);
        stoppedInOrder = all && knowsMarks;
        if (!stoppedInOrder || mutant == Mutant.LEAVES_NO_MARK) {
            return;
        }
        owner.leave(StopMark.of(ends(copied), ""));
        if (random.nextInt(3) == 0) {
            stoppedInOrder = false;
            delayMark(name -> mutant == Mutant.THE_MARK_OUTBIDS_A_SUCCESSOR ? name.replace("_-", "_z-") : name);
        }
    }

    private void delayMark(UnaryOperator<String> naming) {
        Map.Entry<String, byte[]> mark = store.memory.objects.pollLastEntry();
        late.add(() -> store.memory.objects.put(naming.apply(mark.getKey()), mark.getValue()));
    }

    private static Map<StreamId, ArchiveCount> ends(int last) {
        return Map.of(STREAM, new ArchiveCount(new Position(last, 0), Map.of(), 0));
    }

    private static void check(boolean holds, String otherwise) {
        if (!holds) {
            throw new AssertionError(otherwise);
        }
    }

    @Override
    public List<String> trace() {
        return trace;
    }
}
