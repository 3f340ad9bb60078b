package dev.tidemark.adopt;

import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** An adopted stream and its key. Belongs to the event loop of the source. */
final class AdoptedStream {
    /** Bytes of payloads that a page should have. */
    private static final int PAGE_BYTES = 1 << 20;

    private static final int PAGE_ENTRIES_MAX = 5_000;
    private static final int FIRST_ENTRIES = 64;
    private static final int GROWTH = 8;
    private static final int GROUPS = 1_000_000;

    final String key;
    LiveStream stream;
    Adoption adoption;
    /** The position up to which the key was read; null before the stream was opened. */
    @Nullable
    ReadPosition readPosition;

    Progress progress = Progress.NONE;

    /** Stores the key's state; null before the stream was opened. */
    @Nullable
    KeyStateWriter stateWriter;

    final Origin origin;

    /** True until the first poll of a stream that has neither an ordinal nor a stored key state. */
    boolean unseen;

    /** True if an earlier process created the stream, and the last one was killed. */
    boolean inherited;

    /** True until the first poll of a stream that was restored, and may have had more events than its copy. */
    boolean inDoubt;

    /** Entries that are too large for the archive. Nothing is trimmed from the first one on. */
    final NavigableSet<Position> tooLarge = new TreeSet<>();
    /** True if {@link #tooLarge} includes the entries from before the start. Nothing is trimmed until then. */
    boolean knowsTooLarge;

    Backlog backlog = new Backlog();

    /** True if the next poll has to be a full one. */
    boolean needsFullPoll = true;
    /** Number of polls since the last full one. */
    int shortPolls;
    /** Monotonic time of the last full poll. */
    long fullPollNs;

    boolean polling;
    /** True if the key changed while it was being polled. */
    boolean changed;
    /** True if nothing is read any more, because of an id that can't be stored. */
    boolean stopped;

    /** True if there was no such stream at the last poll. */
    boolean isKeyAbsent;

    boolean removed;
    /** The callers that wait for the end of a poll which began after their request. */
    final List<Promise<Boolean>> awaiting = new ArrayList<>();
    /** Time until the next poll if Redis doesn't report changes. */
    long quietMs;
    /** True if the key has our consumer group, as far as is known. */
    boolean grouped;

    /** The position up to which the archive has everything. */
    Position watermark = Position.ZERO;
    /** Monotonic time of the last fold. */
    long foldedNs;

    final AdoptionMetrics metrics = new AdoptionMetrics();

    private int pageEntries = FIRST_ENTRIES;
    private int entryBytes = 1;

    AdoptedStream(LiveStream stream, Adoption adoption, Origin origin) {
        this.stream = stream;
        this.adoption = adoption;
        this.origin = origin;
        this.key = adoption.key();
    }

    /** Initializes the state from the end of the opened stream, and returns the position at which reading continues. */
    ReadPosition opened(AdoptedWriter.Opened end, KeyStateWriter its) {
        AdoptedWriter.Entry newest = end.newest();
        AdoptedKeyState keyState = end.keyState();
        unseen = newest == null && keyState == null;
        inherited = !end.isNew() && end.afterKill();
        inDoubt = !end.isNew() && end.inDoubt() && (keyState == null || keyState.isCopy());
        // The kill came after a fold, and before the key's state was stored.
        inDoubt |= inherited && keyState != null && !keyState.isCopy() && keyState.isOvertakenBy(end.reached());
        ReadPosition opened = unseen ? origin.start() : ReadPosition.after(newest);
        if (keyState != null && newest == null) {
            opened = ReadPosition.after(null, keyState.began());
            metrics.trimmedBefore = EntryCount.isKnownThrough(keyState.began()) ? keyState.began() : -1;
        }
        readPosition = opened;
        stateWriter = its;
        progress = new Progress(
                        end.reached(),
                        newest == null ? 0 : newest.ordinal(),
                        end.once(),
                        keyState == null ? null : keyState.uncountedAfter())
                .owing(keyState == null ? Position.ZERO : keyState.owed());
        // The first trim made the group, and there was one as soon as something was archived.
        grouped = opened.anchor() != null && wantsGroup();
        return opened;
    }

    /** Records that the archive has everything up to a position. */
    void archived(Position through) {
        watermark = Position.max(watermark, through);
        backlog.archived(through);
        if (stateWriter != null) {
            stateWriter.archived(through);
        }
    }

    /** The progress if the key is gone or was replaced. A stream in doubt then counts as lacking entries, because only the key could have ruled that out. */
    Progress withoutKey() {
        return inDoubt ? progress.owing(progress.reached().next()) : progress;
    }

    /** Flushes the key's state, and ends its writing. */
    Future<Void> finishStateWrites() {
        KeyStateWriter last = stateWriter;
        return last == null ? Future.succeededFuture() : last.flush().onComplete(written -> last.end());
    }

    /** Completes the callers that wait for a poll, with true if all entries were read. */
    void completeWaiters(boolean isTakenIn) {
        List<Promise<Boolean>> asked = List.copyOf(awaiting);
        awaiting.clear();
        asked.forEach(one -> one.complete(isTakenIn));
    }

    /** Ends the writing of the key's state, because the stream is deleted or renamed. */
    void endStateWrites() {
        if (stateWriter != null) {
            stateWriter.end();
        }
    }

    void startedAnew(LiveStream next, KeyStateWriter its) {
        endStateWrites();
        stream = next;
        stateWriter = its;
        readPosition = ReadPosition.ANEW;
        progress = Progress.NONE;
        tooLarge.clear();
        showTooLarge();
        knowsTooLarge = true;
        // The new ids may be lower: the archive of the past must not let them be trimmed.
        watermark = Position.ZERO;
        backlog = new Backlog();
        grouped = false;
        needsFullPoll = true;
    }

    /** Name of our consumer group. Another incarnation of the stream has another one. */
    String group() {
        return String.format(
                "tidemark-%06d", Math.floorMod(stream.id().generation().number(), GROUPS));
    }

    boolean hasWindow() {
        StreamSettings settings = stream.settings();
        return settings.liveMaxEvents() != Units.NONE
                || settings.liveMaxAgeMs() != Units.NONE
                || settings.liveMaxBytes() != Units.NONE;
    }

    boolean wantsGroup() {
        return adoption.hold() || hasWindow();
    }

    /** The position up to which entries may be trimmed. An entry that is too large for the archive stays, and so do all entries after it. */
    Position trimmable() {
        return tooLarge.isEmpty() ? watermark : Position.min(watermark, tooLarge.first());
    }

    /** Publishes the first entry that is too large in the stream's status. */
    void showTooLarge() {
        metrics.tooLarge = tooLarge.isEmpty() ? Position.ZERO : tooLarge.first();
        metrics.publish();
    }

    /** Number of entries to ask for, the anchor included. */
    int pageEntries() {
        return pageEntries;
    }

    /** Rough size of a payload. */
    int entryBytes() {
        return entryBytes;
    }

    /** Sizes the next page to about {@link #PAGE_BYTES}, assuming entries like these. The page grows gradually, in case later entries are larger. */
    void read(List<SourceEntry> entries) {
        int largest = 0;
        for (SourceEntry entry : entries) {
            largest = Math.max(largest, entry.payload().length);
        }
        if (largest > 0) {
            entryBytes = largest;
            int fitting = Math.min(PAGE_ENTRIES_MAX, PAGE_BYTES / largest);
            pageEntries = 1 + Math.max(1, Math.min(fitting, pageEntries * GROWTH));
        }
    }
}
