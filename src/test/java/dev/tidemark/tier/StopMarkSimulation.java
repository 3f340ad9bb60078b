package dev.tidemark.tier;

import dev.tidemark.archive.data.ReservationFile.Reservation;
import dev.tidemark.event.FakeClock;
import dev.tidemark.fold.Simulation;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.shard.recovery.Evidence;
import dev.tidemark.shard.recovery.RecoveredState;
import dev.tidemark.shard.storage.LastFold;
import dev.tidemark.tier.sync.NumberedStream;
import io.vertx.core.Future;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Single servers follow each other on one tier. A start on an empty disk must announce a loss if the tier lacks acknowledged events, and must
 * not after a stop in order. The real code makes the claims, decides whether a mark is left and believed, and recovers. The tier's
 * copy of the stream is the number of its last event.
 *
 * <p>Faults: kills, stops that can't fold or copy everything or leave events in a window,
 * marks that arrive after a successor's claim, a newest segment that somebody removes, and servers of a release that knows no marks.
 * Each server reaches the tier before it takes appends.
 */
final class StopMarkSimulation implements Simulation {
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

    /** The reservations that were put into marks. The text of one is its index. */
    private final List<Reservation> marked = new ArrayList<>();

    private final FakeClock clock = new FakeClock(1);

    private @Nullable TierOwner running;
    private NumberedStream stream;
    private @Nullable Reservation onDisk;
    private RecoveredState recovered;
    private IdReservation ids;
    private boolean knowsMarks;
    private String disk = "";
    private int acknowledged;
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
            case 0, 1, 2 -> append();
            case 3 -> stream.watermark = acknowledged;
            case 4 -> copied = stream.watermark;
            case 5 -> running = null;
            default -> stop(owner);
        }
        trace.add(choice + ": acknowledged " + acknowledged + ", folded " + stream.watermark + ", copied " + copied);
    }

    private static boolean isOwner(TierOwner owner) {
        try {
            owner.check();
            return true;
        } catch (IOException fenced) {
            return false;
        }
    }

    private void append() {
        clock.advanceMs(Math.max(1, ids.startMs() - clock.wallMs()));
        acknowledged = (int) clock.wallMs();
        ids.used(acknowledged);
        if (mutant != Mutant.MARKS_WITH_UNFOLDED_EVENTS) {
            stream.acknowledge(acknowledged);
        }
    }

    private void start(boolean emptyDisk) throws IOException {
        knowsMarks = random.nextInt(4) > 0;
        disk = emptyDisk ? "%032x".formatted(random.nextLong()) : disk;
        TierOwner owner = new TierOwner(store, disk, 0, UNUSED);
        String newest = owner.newest();
        trace.add("start behind " + newest + (emptyDisk ? ", on an empty disk" : ""));
        if (emptyDisk) {
            restore(owner);
        }
        recover(!newest.isEmpty());
        if (emptyDisk) {
            check(copied == acknowledged || recovered.lostBelowMs() > acknowledged, "events are lost without a gap");
            check(recovered.doubt().isEmpty() || !stoppedInOrder || !knowsMarks, "a false gap");
            acknowledged = copied;
        }
        if (mutant == Mutant.A_RESTART_KEEPS_THE_MARK && !emptyDisk && owner.newestMark(any -> true) != null) {
            // The server runs and is killed without a claim.
            append();
        } else {
            var unused = owner.begin(owner.newest());
            running = owner;
        }
        stoppedInOrder = false;
    }

    private void restore(TierOwner owner) throws IOException {
        stream = new NumberedStream();
        stream.restore(copied);
        StopMark mark = knowsMarks
                ? owner.inherit(found -> mutant == Mutant.BELIEVES_WITHOUT_THE_DIGEST || stream.isOf(found))
                : null;
        onDisk = mark == null ? null : marked.get(Integer.parseInt(mark.reservation()));
    }

    /** Each disk has a Redis of its own. */
    private void recover(boolean hadStreams) {
        recovered = RecoveredState.of(new Evidence(
                new Evidence.Reserved(onDisk, onDisk == null ? 0 : onDisk.highMs(), false),
                Evidence.Acknowledged.NONE,
                NumberedStream.at(stream.watermark),
                new Evidence.Redis(disk, false, false),
                hadStreams,
                Evidence.Claims.NONE,
                clock.wallMs()));
        IdReservation.Store file = (highMs, fromMs) -> {
            onDisk = recovered.running(highMs, fromMs, disk);
            return Future.succeededFuture();
        };
        ids = recovered.ids(file, clock, stream.acknowledged, true);
        ids.begin();
    }

    private void stop(TierOwner owner) throws IOException {
        running = null;
        boolean foldEnds = random.nextInt(8) > 0;
        boolean inWindow = random.nextInt(8) == 0;
        stream.watermark = foldEnds && !inWindow ? acknowledged : stream.watermark;
        copied = random.nextInt(4) > 0 ? stream.watermark : copied;
        stoppedInOrder = foldEnds && copied == acknowledged && knowsMarks;
        if (foldEnds && LastFold.mayStopInOrder(List.of(stream))) {
            onDisk = recovered.stopped(ids, ids.stop(List.of(stream)), disk);
        }
        marked.add(onDisk);
        Optional<StopMark> mark = stream.markAfterStop(
                (id, through) -> through.ms() <= copied, onDisk, Integer.toString(marked.size() - 1));
        if (mark.isEmpty() || !knowsMarks || mutant == Mutant.LEAVES_NO_MARK) {
            return;
        }
        owner.leave(mark.get());
        if (random.nextInt(3) == 0) {
            stoppedInOrder = false;
            delayMark(name -> mutant == Mutant.THE_MARK_OUTBIDS_A_SUCCESSOR ? name.replace("_-", "_z-") : name);
        }
    }

    private void delayMark(UnaryOperator<String> naming) {
        Map.Entry<String, byte[]> mark = store.memory.objects.pollLastEntry();
        late.add(() -> store.memory.objects.put(naming.apply(mark.getKey()), mark.getValue()));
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
