package dev.tidemark.simulation;

import dev.tidemark.event.Event;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Headers;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

/** The things that clients know of one incarnation of a stream, and the promises about its events. */
final class History {
    /** An event that a client has sent. */
    static final class Sent {
        final long number;
        final byte[] payload;
        /** The events of its request. */
        List<Sent> batch;
        /** Null until the event is acknowledged or read. */
        Position id;

        /** The final position of the stream when the event was first sent. */
        Position above = Position.ZERO;

        /** Null if the event has none. */
        JsonObject headers;
        /** The sender that the server must add to the headers; null for none. */
        String sender;

        JsonObject storedHeaders() {
            return sender == null
                    ? headers
                    : (headers == null ? new JsonObject() : headers.copy()).put(Headers.SENDER, sender);
        }

        long knownMs;
        boolean isRefused;
        boolean mayBeLost;

        /** The payload's {@code @.at}. */
        long dueMs;

        /** The elapsed time at which the event was first sent. */
        long sentAtMs;

        /** True if the tier has the event, although other members may lack earlier ones. */
        boolean isCopied;

        /** True if a repeat was under way when Redis lost the event, and with it the key. */
        boolean isForgotten;

        int attemptsUnderWay;

        Sent(long number, byte[] payload, List<Sent> batch) {
            this.number = number;
            this.payload = payload;
            this.batch = batch;
        }

        boolean matches() {
            return number % 3 == 0;
        }
    }

    /** Selects the events that {@link Sent#matches}. */
    static final String FILTER = "header('third') == 'yes' || @.third == true";

    /** The {@code @.key} of an event. Half of all events share one. */
    static long keyOf(long number) {
        return Math.max(1, number % 4);
    }

    final StreamKind kind;
    final StreamId id;
    final NavigableMap<Position, Sent> events = new TreeMap<>();
    final Map<String, GroupHistory> groups = new TreeMap<>();
    final GapEnds gapEnds;
    private final World world;
    private final SilentLosses silentLosses;
    private final Map<Long, Sent> sent;

    /** Events up to here outlive Redis. */
    Position folded = Position.ZERO;
    /** Events up to here outlive the disk too. */
    Position copied = Position.ZERO;
    /** A reader has got all events up to here in their final order. */
    Position settled = Position.ZERO;

    /** The highest position that a response has called final. Later appends get higher ids. */
    Position sealed = Position.ZERO;

    Position finish;

    boolean isGone;
    /** True if a deletion had no response, or the record may be lost. */
    boolean mayBeGone;
    /** Number of changes without a response. Each creates the stream anew if a deletion overtakes it. */
    int openChanges;
    /** True once a client has asked for the deletion. */
    boolean isDeletionSent;
    /** The time of the first such request through {@link Writers}; 0 before it. */
    long deletionSentMs;
    /** True if the deletion may be lost. */
    boolean mayReturn;

    /** True if a fault allows a gap of lost events. */
    boolean mayHaveGap;
    /** True if an append has failed in this process. */
    boolean hadRefusal;

    /** The last time at which Redis has refused an append. */
    long refusedMs = -1;

    /** True if Redis has taken an append that was on its way during a refusal. That append couldn't name the refused ordinals. */
    boolean hasPassedRefusal;

    /** The time of the last creation, change or deletion, and the part of them that the tier must have by now. */
    long changedMs;

    boolean isCreationCopied;
    boolean isDeletionCopied;
    /** The least value of {@code live_max_events}, which only rises. */
    long setting;

    long copiedSetting;

    /** The stream's lifetimes began no earlier, by the owner's clock. */
    long activeMs;

    long writableMs;

    /** @param sent all events of this name, by number */
    History(
            World world,
            StreamKind kind,
            StreamId id,
            Map<Long, Sent> sent,
            GapEnds gapEnds,
            SilentLosses silentLosses) {
        this.silentLosses = silentLosses;
        this.gapEnds = gapEnds;
        this.world = world;
        this.kind = kind;
        this.id = id;
        this.sent = sent;
    }

    /** Number of matching events that clients have sent to this name. */
    long sentMatches() {
        return sent.values().stream().filter(Sent::matches).count();
    }

    /** Notes an event's id, from an acknowledgement or a read. */
    void place(Sent event, Position at) {
        Sent there = events.get(at);
        if (event.equals(there)) {
            return;
        }
        world.check(there == null, "%s gives the id %s twice", id, at);
        world.check(!event.isRefused, "%s has the refused event %d", id, event.number);
        world.check(
                event.id == null || event.isForgotten,
                "%s has event %d at %s and at %s",
                id,
                event.number,
                event.id,
                at);
        world.check(finish == null || at.isBefore(finish) || mayHaveGap, "%s has %s after its finish", id, at);
        world.check(
                at.isAfter(event.above) || mayBeGone || mayHaveGap,
                "%s gets %s below the sealed position %s",
                id,
                at,
                event.above);
        event.id = at;
        event.knownMs = world.time.elapsedMs();
        world.check(
                at.isAfter(settled) || event.mayBeLost || silentLosses.isOfRival(this, event),
                "%s gets %s below its final position %s",
                id,
                at,
                settled);
        events.put(at, event);
    }

    /** Checks that clients have sent these events. Gives their ids, without that of a finish. */
    List<Position> see(List<Slice> slices) {
        List<Position> ids = new ArrayList<>();
        for (Slice slice : slices) {
            for (int i = slice.from(); i < slice.to(); i++) {
                Event event = slice.chunk().event(i);
                Finish end = Finish.of(event);
                if (end != null) {
                    seeFinish(event.id(), end);
                    continue;
                }
                place(sent(event), event.id());
                ids.add(event.id());
            }
        }
        return ids;
    }

    /** Finds an event among those that clients have sent, and compares its bytes and headers. */
    Sent sent(Event event) {
        String text = new String(event.payload(), StandardCharsets.UTF_8);
        Sent known = sent.get(Long.parseLong(text, text.indexOf(':') + 1, text.indexOf(','), 10));
        world.check(
                known != null && Arrays.equals(known.payload, event.payload()),
                "%s has an event that nobody sent: %s",
                id,
                text);
        String headers = Headers.json(event.type());
        world.check(
                Objects.equals(known.storedHeaders(), headers == null ? null : new JsonObject(headers)),
                "%s has event %d with the headers %s",
                id,
                known.number,
                headers);
        if (headers != null) {
            world.count("events with headers");
        }
        return known;
    }

    private void seeFinish(Position at, Finish end) {
        if (!mayHaveGap) {
            world.check(
                    events.higherKey(at) == null && (finish == null || finish.equals(at)),
                    "%s goes on after its finish",
                    id);
        }
        checkIdleTime(end);
        finish = at;
    }

    void checkIdleTime(Finish end) {
        boolean isDue = kind == StreamKind.FINISHING
                && end.id().ms() >= Math.max(activeMs, writableMs) + StreamKind.FINISHES_MS;
        world.check(
                !end.reason().equals(Finish.IDLE) || isDue || mayHaveGap, "%s has finished early, at %s", id, end.id());
    }

    void sealed(Position through) {
        sealed = Position.max(sealed, through);
    }

    /** Checks that each gap has a cause. */
    void seeGaps(List<Gap> gaps) {
        for (Gap gap : gaps) {
            world.count("gaps: " + gap.reason());
            world.check(
                    gap.reason() == Gap.Reason.LOST
                            ? mayHaveGap
                            : gap.reason() == Gap.Reason.EXPIRED && kind == StreamKind.AGING,
                    "%s has a gap without a cause: %s",
                    id,
                    gap);
        }
    }

    /**
     * Checks that a reader may go without an event.
     *
     * @param atStart true if the reader asked for the earliest event, and has got none before this one
     */
    void miss(String reader, Position event, List<Gap> gaps, boolean atStart) {
        if (!(liesIn(gaps, event) && mayLack(event)) && maySilentlyLack(event)) {
            return;
        }
        world.check(
                liesIn(gaps, event) || (atStart && mayBePruned(event)),
                "%s of %s lacks %s outside the gaps %s",
                reader,
                id,
                event,
                gaps);
        world.check(mayLack(event), "%s of %s lacks %s, which no fault has taken: %s", reader, id, event, gaps);
    }

    boolean maySilentlyLack(Position event) {
        return silentLosses.cover(this, events.get(event));
    }

    boolean mayLack(Position event) {
        return events.get(event).mayBeLost || mayBePruned(event);
    }

    boolean mayBePruned(Position event) {
        return kind == StreamKind.AGING && event.ms() + StreamKind.PRUNED_MS <= world.time.latestWallMs();
    }

    static boolean liesIn(List<Gap> gaps, Position event) {
        return gaps.stream()
                .anyMatch(gap -> event.isAfter(gap.from())
                        && !event.isAfter(gap.to())
                        && (gap.member() == Gap.NO_MEMBER
                                || gap.member() == EventId.of(event).node()));
    }
}
