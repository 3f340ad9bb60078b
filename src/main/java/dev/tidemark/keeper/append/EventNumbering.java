package dev.tidemark.keeper.append;

import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.Finish;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.WriterOrder;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Stored;
import dev.tidemark.event.settings.Units;
import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.stripe.AcceptanceWindow;
import dev.tidemark.keeper.stripe.Mint;
import dev.tidemark.keeper.stripe.StripeContext;
import dev.tidemark.keeper.stripe.StripeKeeper;
import dev.tidemark.keeper.stripe.StripeMemory;
import dev.tidemark.keeper.stripe.StripeOpening;
import dev.tidemark.keeper.stripe.VoidedOrdinals;
import dev.tidemark.livelog.NewEntries;
import dev.tidemark.livelog.StripeAppender;
import dev.tidemark.stream.Loss;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Assigns ids and ordinals to the events of an append. Owned by the {@link StripeKeeper}; on the keeper's event loop.
 *
 * <p>It first runs the checks that depend on the stream's state. An append is refused if the stream is finished, if it
 * imports ids that aren't above the last one, if it is conditional on a last event that isn't the last, or if the
 * acceptance window rejects its events' times.
 *
 * <p>Ordinals are assigned before Redis responds, but a missing ordinal would look like a loss. Suppose that append A
 * has the ordinals 5 and 6, and Redis refuses it:
 *
 * <ul>
 *   <li>If no later append is in flight, the next append gets 5 again.
 *   <li>If append B is in flight with 7, then 5 and 6 become <i>void</i>. The first event of the next append
 *       <i>carries</i> that range, which means that the range is stored with the event.
 * </ul>
 */
public final class EventNumbering {
    private final StripeContext context;
    private final KeeperStream stream;
    private final IdReservation reservation;
    private final Mint mint;
    private final StripeMemory memory;
    private final FirstAppend first;
    /** The ordinals of appends that weren't stored. */
    public final VoidedOrdinals voided = new VoidedOrdinals();

    private long nextOrdinal = 1;
    /**
     * The number of the stripe's events, minus the number of its Redis entries. A pack of 10 events is one entry, and
     * so adds 9. Entries store this running count, so that the first and the last entry of a live log show how many
     * events it has. This value includes the appends in flight.
     */
    private long packed;

    /** Like {@link #packed}, for the stored appends only. It replaces that value if the appends in flight fail. */
    private long packedStored;

    /**
     * The highest stored {@code Stream-Seq}; null if no writer has sent one. That is an optional text by which writers
     * order their appends: an append is refused unless its text is above this one.
     */
    private @Nullable String sequence;

    /**
     * @param memory has the frontier, above which new ids must lie, and the acceptance window
     */
    public EventNumbering(StripeContext context, StripeMemory memory) {
        this.context = context;
        this.stream = context.stream;
        this.reservation = context.loop.reservation;
        this.mint = context.mint;
        this.memory = memory;
        first = new FirstAppend(context);
    }

    /**
     * Starts ids and ordinals after the newest event that was found. If later events may be lost, leaves an ordinal free for them, so that
     * the loss shows as a hole.
     */
    public void open(StripeOpening opened) {
        mint.startAfter(opened.lastPossible);
        // New ids must lie after those that an earlier process may have assigned, and after those of a deleted stream
        // of the same name.
        context.raiseIdTime(reservation.mintFromMs(stream.id()));
        context.raiseIdTime(stream.idsFromMs);
        if (opened.lastOrdinal == 0 && !reservation.isAllFolded()) {
            // The stream is empty, and the previous process didn't stop cleanly with everything folded. It may just
            // have deleted a stream of this name whose ids were ahead of the clock. Nothing remembers these ids, so
            // begin above all ids of that process.
            context.raiseIdTime(reservation.startMs());
        }
        nextOrdinal = Math.max(opened.lastOrdinal, opened.losses.freeOrdinal()) + 1;
        sequence = opened.sequence;
        packed = opened.packed;
        packedStored = packed;
    }

    /** Leaves the ids and the free ordinal of an imported loss unused. Nothing may be in flight. */
    public void pass(Loss imported) {
        if (imported.through().isAfter(mint.last())) {
            reservation.used(mint.imported(imported.through()).ms());
        }
        nextOrdinal = Math.max(nextOrdinal, imported.ordinals().last() + 1);
    }

    /**
     * The reason why the stream takes no gap that ends at a position; null if it does. As for imported ids, the stream
     * needs a last event, and the position must not be ahead of the clock.
     */
    public @Nullable Problem refusalOfGap(@Nullable Position to) {
        if (stream.memberProgress != null || stream.stripes() > 1 || memory.window() != null) {
            return Problem.badRequest(
                    "a gap can't be imported into a stream with several stripes or members, or an acceptance window");
        }
        return to == null || to.ms() <= context.clock.latestMs()
                ? null
                : withLead(
                        new Problem(
                                Problem.Kind.NONMONOTONIC,
                                "the gap can't be imported: its end " + EventId.of(to) + " is ahead of the clock"),
                        to);
    }

    /** Adds to a refusal how far an id is ahead of the clock, so that an import can wait for a short lead. */
    private Problem withLead(Problem refusal, Position id) {
        long aheadMs = id.ms() - context.clock.latestMs();
        return aheadMs > 0 ? refusal.with("ahead_ms", aheadMs) : refusal;
    }

    /**
     * True if the append's ids are reserved, or if no ids are left to reserve. Otherwise begins to raise the
     * reservation.
     */
    public boolean isReserved(PendingAppend append) {
        return mayMint(mint.endMs(context.nowMs(), append.events.size()));
    }

    /** True if ids up to this time may be assigned now. */
    private boolean mayMint(long endMs) {
        // The second condition is for a rare case. The opening has found a new loss, and is still writing it to the
        // stream's record, which has an earlier loss of this stripe. If an event were stored now and the process died,
        // the next opening would find only the earlier loss in the record, and report the new gap with that loss's end.
        // So assign no ids until the record is written.
        return reservation.covers(endMs)
                && !(context.published.isStoringLoss && stream.record().loss(context.stripe.index()) != null)
                && first.isDecided();
    }

    /** True if an append that lacks its ids waits for object storage. */
    public boolean waitsForTier() {
        return first.waits() || reservation.waitsForTier();
    }

    /**
     * Assigns ids and ordinals to all events of an append. False if the append was refused, or if its ids aren't
     * reserved yet.
     */
    boolean number(PendingAppend append) {
        if (memory.window() != null && stream.stripes() > 1) {
            // While ids are ahead of the clock, move this stripe's ids past those of the other stripes, so that events
            // still sort by arrival.
            memory.frontier().passOtherStripes();
        }
        // The clock is read once, because a second reading could yield ids that aren't reserved.
        long nowMs = context.nowMs();
        long endMs = mint.endMs(nowMs, append.events.size());
        if (!mayMint(endMs)) {
            return false;
        }
        Problem refusal = refusal(append, endMs);
        if (refusal != null) {
            append.fail(refusal.with("stored", Stored.NO.text()));
            return false;
        }
        AcceptanceWindow window = memory.window();
        // New ids must lie above the frontier. With one stripe and no window they always do, because the frontier is
        // the last id.
        boolean plain = window == null && stream.stripes() == 1;
        long fromMs =
                plain ? nowMs : Math.max(nowMs, memory.frontier().position().ms() + 1);
        // The append's first event carries the void ordinals that no event has carried yet. Its last event stores the
        // highest Stream-Seq so far.
        List<OrdinalRange> carried = voided.takeUnwritten();
        List<Event> numbered = new ArrayList<>(append.events.size());
        String highest = WriterOrder.higher(sequence, append.order.sequence());
        for (NewEvent event : append.events) {
            Position entry = event.importId() == null
                    ? mint.next(fromMs)
                    : mint.imported(event.importId().position());
            // `entry` is the id in Redis, by arrival. A window may give the event an earlier id, by the event's own
            // time.
            Position id = window == null ? entry : window.place(event, entry, stream.settings());
            boolean late = window != null && window.wasLate();
            String reported = numbered.size() == append.events.size() - 1 ? highest : null;
            EventExtras extras =
                    carried.isEmpty() && reported == null ? null : new EventExtras(null, null, carried, reported);
            carried = List.of();
            numbered.add(
                    new Event(id, entry, nextOrdinal++, event.time(), late, event.type(), extras, event.payload()));
        }
        append.minted(numbered);
        reservation.used(mint.last().ms());
        return true;
    }

    /** Builds the Redis entries of an append that has just got its ids. */
    public NewEntries entries(PendingAppend append, StripeAppender appender) {
        append.entries = appender.entries(context.stripe, append.minted, packed);
        packed = append.entries.packedAfter();
        return append.entries;
    }

    /** Records that the live log has stored an append. */
    public void stored(PendingAppend append) {
        packedStored = append.entries.packedAfter();
        sequence = WriterOrder.higher(sequence, append.order.sequence());
    }

    /** The reason to refuse an append in the stream's present state; null if there is none. */
    private @Nullable Problem refusal(PendingAppend append, long endMs) {
        Problem ofFirst = first.refusal();
        if (ofFirst != null) {
            return ofFirst;
        }
        List<NewEvent> events = append.events;
        Finish finish = stream.finish();
        Problem last =
                finish != null ? finish.refusal(stream.id()) : append.finishes ? stream.life.refusalOfFinish() : null;
        if (last != null) {
            return last;
        }
        if (stream.memberProgress != null
                && !stream.settings().isCollection()
                && (events.get(0).importId() != null || append.expectedEnd != null)) {
            return Problem.badRequest(
                    "stream '" + stream.name() + "' is spread, and its members give ids side by side; so "
                            + (append.expectedEnd == null
                                    ? "ids can't be imported"
                                    : "no event is the last one, and " + ExpectedEnd.IF_MATCH + " and "
                                            + ExpectedEnd.IF_NONE_MATCH + " don't work"));
        }
        if (endMs > EventId.LAST_MS) {
            return new Problem(
                    Problem.Kind.CONFLICT,
                    "stream '" + stream.name() + "' has no ids left: its last one is of "
                            + Instant.ofEpochMilli(mint.last().ms()) + ", and the last that there can be is of "
                            + Instant.ofEpochMilli(EventId.LAST_MS) + "; append to another stream");
        }
        Problem refusal = events.get(0).importId() == null ? null : importRefusal(events);
        if (refusal == null && append.expectedEnd != null) {
            refusal = endRefusal(append.expectedEnd);
        }
        if (refusal == null) {
            refusal = append.order.refusalAfter(sequence);
        }
        AcceptanceWindow window = memory.window();
        if (refusal == null && window != null) {
            memory.advance();
            refusal = window.refusalOrNull(events, stream.settings());
            context.loop.counters.timesRefused.add(refusal == null ? 0 : events.size());
        }
        return refusal;
    }

    private @Nullable Problem endRefusal(ExpectedEnd expected) {
        return stream.settings().arrivesInOrder()
                ? expected.refusal(
                        stream.id(), stream.newest(), stream.snapshot().endsWithLoss())
                : Problem.badRequest("stream '" + stream.name()
                        + "' has several stripes or an acceptance window, where no"
                        + " event is the last one; " + ExpectedEnd.IF_MATCH + " and " + ExpectedEnd.IF_NONE_MATCH
                        + " don't work there");
    }

    private @Nullable Problem importRefusal(List<NewEvent> events) {
        if (stream.settings().acceptanceWindowMs() > 0) {
            return Problem.badRequest(
                    "ids can't be imported into a stream with an acceptance window (acceptance_window is "
                            + Units.formatDuration(stream.settings().acceptanceWindowMs()) + ")");
        }
        if (stream.stripes() > 1) {
            return Problem.badRequest("ids can't be imported into a stream with several stripes (stripes is "
                    + stream.stripes() + "): their frontier follows the clock");
        }
        memory.advance();
        Position last = Position.max(mint.last(), memory.frontier().position());
        for (NewEvent event : events) {
            Position id = Objects.requireNonNull(event.importId()).position();
            if (!id.isAfter(last) || id.ms() > context.clock.latestMs()) {
                return withLead(notImportable(event, id, last), id);
            }
            last = id;
        }
        return null;
    }

    private Problem notImportable(NewEvent event, Position id, Position last) {
        String shown = EventId.fits(last) ? EventId.of(last).toString() : "none";
        // The id is new to the stream, and is refused only because of a fence, which has raised the Redis key's last id
        // after a kill or a lost connection. That surprises users, so explain it.
        boolean belowFence = !id.isAfter(last) && Mint.isFence(last) && id.isAfter(stream.newest());
        return new Problem(
                        Problem.Kind.NONMONOTONIC,
                        "line " + event.line() + ": id " + event.importId()
                                + " can't be imported: it must be above the stream's last id " + shown
                                + " and not ahead of the clock"
                                + (belowFence
                                        ? ". After a kill or an outage of the server, all earlier ids count as used, so"
                                                + " import into a new stream"
                                        : ""))
                .with("last", shown);
    }

    // ---- ordinals of appends that weren't stored ----

    /**
     * Takes back the ordinals of a refused append. They are assigned again, or the next append marks them as void.
     *
     * @param noneInFlight true if no append that was minted later may still be stored
     */
    public void refused(PendingAppend append, boolean noneInFlight) {
        // The void ordinals that the refused append carried must go with the next one. Its own become void too.
        voided.giveBack(append.minted.get(0).voided());
        voided.add(append.ordinals());
        // With nothing in flight, void ordinals at the end can simply be assigned again.
        if (noneInFlight) {
            nextOrdinal = voided.takeBack(nextOrdinal);
            packed = packedStored;
        }
        publishVoided();
    }

    /**
     * Continues the numbering after a reconnect, once the stripe is fenced and nothing is in flight.
     *
     * @param notStored appends with ids that Redis doesn't have; later ones may be stored
     */
    public void resumed(long lastOrdinal, List<PendingAppend> notStored) {
        reservation.used(mint.last().ms());
        // Continue after the last stored event, or after the ordinal that was left free for a loss at the end; see
        // open().
        nextOrdinal = Math.max(lastOrdinal, memory.losses().freeOrdinal()) + 1;
        packed = packedStored;
        for (PendingAppend append : notStored) {
            voided.giveBack(append.minted.get(0).voided());
            // Ordinals below a stored event become void. Higher ones are assigned again.
            if (append.ordinals().last() < nextOrdinal) {
                voided.add(append.ordinals());
            }
        }
        voided.forgetFrom(nextOrdinal);
        publishVoided();
    }

    /** Forgets voided ordinals up to {@code ordinal}, because the archive accounts for them. */
    public void archived(long ordinal) {
        voided.archived(ordinal);
        publishVoided();
    }

    private void publishVoided() {
        context.published.voided = voided.all();
    }
}
