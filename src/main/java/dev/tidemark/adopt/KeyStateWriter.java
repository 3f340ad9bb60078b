package dev.tidemark.adopt;

import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores what one adopted stream must know after a kill, besides its events: its {@link AdoptedKeyState}, a loss that no entry follows, and the ends that a copy of its
 * events wouldn't show. Polls never wait for these writes. The key's state changes once or twice between two folds, not with each entry. Belongs to the event
 * loop of the source.
 */
final class KeyStateWriter {
    private static final Logger LOG = LoggerFactory.getLogger(KeyStateWriter.class);

    /** Time until a loss is archived, and until a failed write is tried again. A key may lose entries with each poll. */
    private static final long DELAY_MS = 1_000;

    private final AdoptedWriter adoptedWriter;
    private final EventLoop loop;
    private final LiveStream stream;

    /** The key's state on disk; null if there is none. */
    private @Nullable AdoptedKeyState stored;

    private Progress progress = Progress.NONE;
    private long began;

    /** The ends in the stream's record: the ordinal before the first entry (-1 if none is stored), and the end of a loss. */
    private long recordedBegan;

    private Position recordedLoss = Position.ZERO;

    /** The archive accounts for everything up to here. */
    private Position archived;

    /** The end of the newest loss. */
    private Position lostThrough = Position.ZERO;

    /** The start of the part in which entries may have been deleted, and its end once they are counted. Kept until that part is archived. */
    private @Nullable Position uncountedAfter;

    private Position countedAt = Position.ZERO;

    /** True once two polls have brought entries with no fold between them. Then the stored state may not name the newest entry. */
    private boolean isBusy;

    private boolean begun;
    private boolean writing;
    private boolean flushing;
    private boolean ended;

    KeyStateWriter(
            AdoptedWriter adoptedWriter,
            EventLoop loop,
            LiveStream stream,
            Position archived,
            @Nullable AdoptedKeyState stored) {
        this.adoptedWriter = adoptedWriter;
        this.loop = loop;
        this.stream = stream;
        this.archived = archived;
        this.stored = stored == null || stored.isCopy() ? null : stored;
        recordedBegan = stored == null ? -1 : stored.began();
        began = stored == null ? 0 : stored.began();
        isBusy = stored != null && stored.mayContinue();
    }

    /** Records that the stream begins after this ordinal. */
    void begins(long ordinal) {
        began = ordinal;
    }

    /** Records a batch that was written to the stream. */
    void taken(PolledBatch batch) {
        Progress now = batch.progress;
        // The events within a loss may be archived before it, and then the next process has to find it again.
        Position open = now.uncountedAfter() == null ? batch.deletedAmongEventsAfter() : now.uncountedAfter();
        if (open != null || progress.uncountedAfter() != null) {
            uncountedAfter = uncountedAfter == null ? open : uncountedAfter;
            countedAt = now.uncountedAfter() == null ? now.reached() : Position.MAX;
        }
        Position noted = stored == null ? progress.owed() : Position.max(progress.owed(), stored.owed());
        isBusy |= noted.isAfter(archived) && now.owed().isAfter(noted);
        begun = true;
        progress = now;
        lostThrough = batch.endsWithLoss() ? now.reached() : lostThrough;
        write();
        flushSoon();
    }

    void archived(Position through) {
        archived = Position.max(archived, through);
        uncountedAfter = countedAt.isAfter(archived) ? uncountedAfter : null;
        write();
    }

    /** Ends all writing, because the stream is deleted or renamed. */
    void end() {
        ended = true;
    }

    private boolean isOutdated() {
        AdoptedKeyState there = stored;
        if (there == null || there.began() != began || !Objects.equals(there.uncountedAfter(), uncountedAfter)) {
            return true;
        }
        if (there.isOvertakenBy(archived) || (mayGoOn() && !there.mayContinue())) {
            // A state that a fold has passed shows the next process that the newest entries are unknown.
            return true;
        }
        return !isProof(there.owed()) && isProof(progress.owed());
    }

    /** True if an entry isn't archived. One such entry is enough to show a loss after a kill. */
    private boolean isProof(Position owed) {
        return !owed.isBefore(Position.max(archived.next(), lostThrough));
    }

    /** True if entries may follow the one that the stored state names. A loss at the end is always stored, so the state is exact until an entry follows. */
    private boolean mayGoOn() {
        return isBusy && progress.owed().isAfter(Position.max(archived, lostThrough));
    }

    private void write() {
        if (!begun || writing || ended || !isOutdated()) {
            return;
        }
        writing = true;
        // A later entry that is still there would prove nothing of an earlier one that is gone.
        Position owed = stored != null && isProof(stored.owed()) ? stored.owed() : progress.owed();
        AdoptedKeyState keyState =
                new AdoptedKeyState(began, Position.max(owed, archived), uncountedAfter, false, mayGoOn());
        adoptedWriter.storeKeyState(stream, keyState).onComplete(written -> {
            if (written.succeeded()) {
                stored = keyState;
                writeAgain();
            } else {
                LOG.debug("the note of {} can't be written now", stream.name(), written.cause());
                loop.schedule(DELAY_MS, this::writeAgain);
            }
        });
    }

    private void writeAgain() {
        writing = false;
        write();
    }

    /** True if the stream has no event, or ends with a loss, and its record doesn't say so yet. */
    private boolean endsAreOutdated() {
        return progress.ordinal() == 0
                ? begun && recordedBegan != began
                : progress.reached().equals(lostThrough) && lostThrough.isAfter(recordedLoss);
    }

    /** Archives a loss at the end now, and records the ends of the stream. */
    Future<Void> flush() {
        Position through = lostThrough;
        long ordinal = began;
        Future<Void> folded = through.isAfter(archived)
                ? adoptedWriter.foldAll(stream).onSuccess(done -> archived(through))
                : Future.succeededFuture();
        return !endsAreOutdated()
                ? folded
                : folded.compose(done -> adoptedWriter.recordEnds(stream, ordinal, through))
                        .onSuccess(done -> {
                            recordedBegan = ordinal;
                            recordedLoss = through;
                        });
    }

    private void flushSoon() {
        if (flushing || ended || (!lostThrough.isAfter(archived) && !endsAreOutdated())) {
            return;
        }
        flushing = true;
        loop.schedule(
                DELAY_MS,
                () -> (ended ? Future.<Void>succeededFuture() : flush()).onComplete(flushed -> {
                    flushing = false;
                    flushSoon();
                }));
    }
}
