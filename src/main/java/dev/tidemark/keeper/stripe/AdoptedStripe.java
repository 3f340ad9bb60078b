package dev.tidemark.keeper.stripe;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.keeper.Keeper;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.append.PendingAppend;
import dev.tidemark.stream.AdoptedWriter.Entry;
import dev.tidemark.stream.AdoptedWriter.Opened;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The owner of an adopted stream. Other programs write the stream's Redis key, and the {@code Adopter} polls that key.
 * It first asks {@link #end} where to continue, and then hands the new entries to {@link #take}. They stay in memory
 * until they are archived. This class never calls Redis: memory is the only live log.
 *
 * <p>Entries that were lost before Tidemark could read them leave a hole in the ordinals. Memory lists the hole as a
 * {@link Loss}, and the fold archives it, even if no entry follows. On the keeper's event loop.
 */
public final class AdoptedStripe extends StripeOwner {
    private final Keeper keeper;
    /** The running or successful opening; null before the first one, and after one has failed. */
    private @Nullable Future<Void> opening;

    /**
     * The stream's newest entry; null if it has never had one. If the archive ends with a loss, this entry has the
     * loss's last ordinal, so that counting continues after the loss.
     */
    private @Nullable Entry newest;

    /**
     * The newest event that the archive is known to have had once. It is above the watermark if archive files were
     * lost.
     */
    private Position newestEver = Position.ZERO;

    private boolean closed;

    public AdoptedStripe(KeeperStream stream, Keeper keeper) {
        super(stream, 0, keeper.loop);
        this.keeper = keeper;
    }

    // ---- opening ----

    @Override
    public Future<Void> open() {
        if (closed) {
            return Future.failedFuture(stream.gone());
        }
        Future<Void> begun = opening;
        if (begun != null) {
            return begun;
        }
        Future<Void> now = loop.archive
                .recover(stream, 0)
                .compose(archived -> loop.archive.newest(stream).map(last -> {
                    opened(archived, last);
                    return null;
                }));
        opening = now;
        return now.onFailure(failure -> opening = null);
    }

    /** Continues the stream at the archive's end. {@code last} is the newest archived event; null if there is none. */
    private void opened(Archived archived, @Nullable Event last) {
        if (closed) {
            throw stream.gone();
        }
        // Three cases: the archive is empty, it has only records of losses, or it has an event. A loss may be recorded
        // after the last event, so the ordinal is the archive's highest one, and not always the event's.
        newest = archived.lastOrdinal() == 0
                ? null
                : last == null
                        ? new Entry(Position.ZERO, archived.lastOrdinal(), new byte[0])
                        : new Entry(last.id(), Math.max(last.ordinal(), archived.lastOrdinal()), last.payload());
        newestEver = archived.newestEver();
        memory.openEmpty(archived);
        Gap archivedLoss = archived.lossAtEnd();
        if (archivedLoss != null) {
            // The archive ends with the record of a loss, and no event follows it. Readers at the stream's end read
            // from memory, so memory must list that loss too. Its ordinals are the archive's last ones.
            OrdinalRange ordinals = OrdinalRange.lostThrough(archived.endOrdinal(), archivedLoss.events());
            Loss loss = new Loss(0, archivedLoss.from(), archivedLoss.to(), ordinals, Loss.Kind.UNREAD);
            memory.storeLosses(List.of(placed(loss, archived.watermark()).with(Loss.State.ARCHIVED)));
        }
        context.published.isReachable = true;
        memory.publish();
        Position end = stream.snapshot().end();
        if (stream.adoption() == null && newestEver.isAfter(end)) {
            // Archive files were lost: the archive once reached beyond its present end. Normally the Adopter reads the
            // key again, and so finds the events or their loss. But adoption() is null here. The key was deleted and
            // created anew, and this stream is the read-only history of the old key, which nobody polls. So report the
            // loss here, with a range of ordinals that stands for an unknown number of events.
            OrdinalRange unknown =
                    new OrdinalRange(archived.lastOrdinal() + 1, EntryCount.unknown(archived.lastOrdinal()));
            long unused = take(List.of(), List.of(new Loss(0, end, newestEver, unknown, Loss.Kind.UNREAD)));
        }
    }

    /**
     * Describes where the stream ends, so that the {@code Adopter} knows where to continue in the key. The stripe must
     * be open. The last component, the key state, is left null for the caller to fill in.
     */
    public Opened end() {
        // True if the stream may once have had more events than the archive shows, as after a restore.
        boolean inDoubt = loop.reservation.mayLackEvents(stream.record());
        return new Opened(
                newest,
                stream.snapshot().end(),
                newestEver,
                stream.createdHere(),
                !loop.reservation.isCleanStart(),
                inDoubt,
                null);
    }

    // ---- entries ----

    /**
     * Adds entries that were read from the adopted key, and the losses among them, and publishes both to readers. Each
     * list is sorted by ordinal.
     *
     * @return the payload bytes that aren't folded yet
     */
    public long take(List<Entry> entries, List<Loss> lost) {
        if (!memory.isOpen()) {
            throw closed ? stream.gone() : new Problem(Problem.Kind.UNAVAILABLE, "the stream isn't open");
        }
        List<Event> events = new ArrayList<>(entries.size());
        List<Loss> losses = new ArrayList<>(lost.size());
        long bytes = 0;
        long ordinal = memory.lastOrdinal();
        Position id = stream.snapshot(0).tail();
        int taken = 0;
        // Merge losses and entries by ordinal. `id` and `ordinal` are those of the item before the next one. The loop
        // runs once more than there are entries, to take the losses after the last entry.
        for (int i = 0; i <= entries.size(); i++) {
            long next = i < entries.size() ? entries.get(i).ordinal() : Long.MAX_VALUE;
            while (taken < lost.size() && lost.get(taken).ordinals().first() < next) {
                Loss loss = lost.get(taken++);
                losses.add(placed(loss, id));
                ordinal = loss.ordinals().last();
            }
            if (i < entries.size()) {
                Entry entry = entries.get(i);
                events.add(event(entry, id, ordinal));
                bytes += entry.payload().length;
                ordinal = entry.ordinal();
                id = entry.id();
            }
        }
        newest = entries.isEmpty() ? newest : entries.get(entries.size() - 1);
        memory.store(events);
        memory.storeLosses(losses);
        context.appended(events.size(), bytes);
        memory.publish();
        keeper.watch(this);
        return stream.snapshot(0).payloadBytesAfter(memory.watermark());
    }

    /** The event for an entry that follows {@code id} and {@code ordinal}. It carries the void ordinals in between. */
    private static Event event(Entry entry, Position id, long ordinal) {
        if (!entry.id().isAfter(id) || entry.ordinal() <= ordinal) {
            throw new IllegalArgumentException(
                    "entry " + entry.id() + " #" + entry.ordinal() + " can't follow " + id + " #" + ordinal);
        }
        // Ordinals that are skipped without a loss never had an entry: from 7 to 10, the ordinals 8 and 9 are void.
        EventExtras extras = entry.ordinal() == ordinal + 1
                ? null
                : new EventExtras(null, List.of(new OrdinalRange(ordinal + 1, entry.ordinal() - 1)));
        return new Event(
                entry.id(),
                entry.id(),
                entry.ordinal(),
                Event.NO_TIME,
                false,
                ContentType.JSON,
                extras,
                entry.payload());
    }

    /** Requests an immediate fold of the events in memory. */
    public void foldSoon() {
        if (memory.isOpen()) {
            stream.folding.foldSoon();
        }
    }

    /**
     * Chooses the kind of a loss. Usually the lost entries lay between two neighbouring events, and the loss stays as
     * it is. But its range may begin before {@code previous}, if entries were deleted at unknown places among the
     * events that were read. The loss then becomes {@code UNREAD_AMONG_EVENTS}, and readers get it as a whole, at its
     * end.
     *
     * @param previous the id of the event before the loss's ordinals
     */
    private static Loss placed(Loss loss, Position previous) {
        return loss.from().isBefore(previous) ? loss.with(Loss.Kind.UNREAD_AMONG_EVENTS) : loss;
    }

    @Override
    public void append(PendingAppend append) {
        append.fail(stream.readOnly());
    }

    // ---- time, memory, fold ----

    @Override
    public void tick() {
        memory.tick();
    }

    @Override
    public long tickMs() {
        return memory.tickMs();
    }

    @Override
    public void retireIfUnused() {
        if (memory.isOpen()) {
            memory.retireIfUnused(!stream.hasFollowers());
        }
    }

    @Override
    public void cacheTail(List<Slice> found) {
        if (memory.isOpen()) {
            memory.cacheOlder(found);
        }
    }

    @Override
    public Position seal() {
        if (!memory.isOpen()) {
            throw stream.gone();
        }
        return memory.seal();
    }

    @Override
    public void folded(Position watermark, long archivedOrdinal) {
        if (memory.isOpen()) {
            memory.folded(watermark, archivedOrdinal);
        }
    }

    @Override
    public Future<Void> close() {
        closed = true;
        memory.close();
        return Future.succeededFuture();
    }
}
