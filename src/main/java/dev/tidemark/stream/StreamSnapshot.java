package dev.tidemark.stream;

import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The events of one stream that keepers hold in memory at one moment: the snapshots of the stripes, merged in id order up to {@link #end}.
 * Immutable, so any thread can read it without asking the keepers. Provisional events aren't in its lists; see {@link #provisional}.
 */
public final class StreamSnapshot {
    /** The snapshot of a stream that hasn't been opened: nothing is known. */
    public static final StreamSnapshot COLD = new StreamSnapshot(List.of(StripeSnapshot.COLD));

    private final List<StripeSnapshot> stripes;
    private final Position frontier;
    private final Position tail;
    private final Position floor;
    private final Position end;
    private final Losses losses;
    private final boolean open;

    /** @param stripes snapshots of all stripes, in their order; the list isn't copied and must not change */
    public StreamSnapshot(List<StripeSnapshot> stripes) {
        this.stripes = stripes;
        Position least = Position.MAX;
        Position newest = Position.ZERO;
        Position highest = Position.ZERO;
        Losses lost = Losses.NONE;
        boolean all = true;
        for (int i = 0; i < stripes.size(); i++) {
            StripeSnapshot stripe = stripes.get(i);
            least = Position.min(least, stripe.frontier());
            newest = Position.max(newest, stripe.tail());
            highest = Position.max(highest, stripe.floor());
            lost = lost.all().isEmpty()
                    ? stripe.losses()
                    : lost.and(stripe.losses().all());
            all &= stripe.isOpen();
        }
        frontier = least;
        tail = newest;
        floor = highest;
        losses = lost;
        end = Position.min(Position.max(newest, lost.through()), least);
        open = all;
    }

    /** The stripes' own snapshots. */
    public List<StripeSnapshot> stripes() {
        return stripes;
    }

    /** True if the stream has been opened. Otherwise all other values of this snapshot are meaningless. */
    public boolean isOpen() {
        return open;
    }

    /**
     * True if events arrive in the order of their ids, so that each one is final at once. That needs one stripe and no acceptance window.
     */
    public boolean arrivesInOrder() {
        return stripes.size() == 1 && !stripes.get(0).hasWindow();
    }

    /** The position above which memory is complete. */
    public Position floor() {
        return floor;
    }

    /** Id of the newest acknowledged event, in memory or not; {@link Position#ZERO} if there never was one. */
    public Position tail() {
        return tail;
    }

    /** The position up to which order is final. */
    public Position frontier() {
        return frontier;
    }

    /** The end of this snapshot's lists: the newest final event, or a position above it, such as the end of a loss. */
    public Position end() {
        return end;
    }

    /** The losses of all stripes. */
    public Losses losses() {
        return losses;
    }

    /** See {@link Losses#between}. */
    public List<Gap> gaps(Position after, Position through) {
        return losses.between(after, through);
    }

    /** True if no event follows a loss of acknowledged events. The archive gets such a loss only with the next event. */
    public boolean endsWithLoss() {
        return open && !losses.ofAcknowledged().isEmpty() && !tail.isAfter(losses.through());
    }

    /** Like {@link #end}, for sealed events only. */
    public Position sealedThrough() {
        Position sealed = end();
        for (StripeSnapshot stripe : stripes) {
            sealed = Position.min(sealed, stripe.chunks().sealedThrough());
        }
        return sealed;
    }

    /** The time until the next events are sealed; {@link Long#MAX_VALUE} if all are. No change is reported then. */
    public long sealsInMs() {
        long soonest = Long.MAX_VALUE;
        for (int i = 0; i < stripes.size(); i++) {
            long ms = stripes.get(i).chunks().sealsInMs();
            soonest = ms > 0 ? Math.min(soonest, ms) : soonest;
        }
        return soonest;
    }

    /** Ordinals of the newest acknowledged events of all stripes, added up. */
    public long lastOrdinal() {
        return sum(StripeSnapshot::lastOrdinal);
    }

    /** Number of acknowledged events. An ordinal that was left free for a loss isn't counted. */
    public long appendedEvents() {
        return sum(stripe -> stripe.lastOrdinal() - Long.signum(stripe.losses().freeOrdinal()));
    }

    /** Number of events in the live log, from an earlier count of its ordinals. */
    public long liveEvents(FoldStatus.LiveLog seen) {
        long freeAtEnd = sum(stripe -> stripe.losses().freeOrdinal() >= Math.max(1, stripe.lastOrdinal()) ? 1 : 0);
        return Math.max(0, seen.events() + Math.max(0, lastOrdinal() - seen.lastOrdinal()) - freeAtEnd);
    }

    /** True if all events above {@code position} are here. */
    public boolean covers(Position position) {
        return open && position.compareTo(floor) >= 0;
    }

    /** Number of events in memory, provisional ones included. */
    public long count() {
        return sum(StripeSnapshot::count);
    }

    /** Number of events in memory above {@code position}, provisional ones included. */
    public long countAfter(Position position) {
        return sum(stripe -> stripe.countAfter(position));
    }

    /** Payload bytes in memory above {@code position}, without provisional events. */
    public long payloadBytesAfter(Position position) {
        return sum(stripe -> stripe.payloadBytesAfter(position));
    }

    /** Slab bytes of the final events above {@code position}, sealed or not. */
    public long slabBytesAfter(Position position) {
        long bytes = 0;
        for (int i = 0; i < stripes.size(); i++) {
            bytes += stripes.get(i).slabBytesAfter(position);
        }
        return bytes;
    }

    /** Like {@link #oldestSealedMsAfter}, but includes the final events that aren't sealed. */
    public long oldestMsAfter(Position position) {
        long oldest = Long.MAX_VALUE;
        for (int i = 0; i < stripes.size(); i++) {
            oldest = Math.min(oldest, stripes.get(i).oldestMsAfter(position));
        }
        return oldest;
    }

    private long sum(ToLongFunction<StripeSnapshot> metric) {
        long sum = 0;
        for (int i = 0; i < stripes.size(); i++) {
            sum += metric.applyAsLong(stripes.get(i));
        }
        return sum;
    }

    /** Time in the id of the oldest sealed event above {@code position}, Unix milliseconds; {@link Long#MAX_VALUE} if there is none. */
    public long oldestSealedMsAfter(Position position) {
        long oldest = Long.MAX_VALUE;
        for (int i = 0; i < stripes.size(); i++) {
            oldest = Math.min(oldest, stripes.get(i).oldestSealedMsAfter(position));
        }
        return oldest;
    }

    /** Position of the event with that ordinal. Null if memory doesn't hold the event, or if ids don't rise with ordinals. */
    public @Nullable Position positionOf(long ordinal) {
        return arrivesInOrder() ? stripes.get(0).positionOf(ordinal) : null;
    }

    /** The newest {@code n} events above the floor, or all if there are fewer, in rising order. */
    public List<Slice> newest(int n) {
        // With one stripe, the chunks hold only events that are final.
        return stripes.size() == 1 ? stripes.get(0).newest(n) : before(end().next(), floor.next(), n, Long.MAX_VALUE);
    }

    /**
     * The oldest events in memory above {@code position}: at most {@code eventsMax}, up to and including the event that reaches
     * {@code bytesMax} of JSON.
     */
    public List<Slice> after(Position position, int eventsMax, long bytesMax) {
        if (stripes.size() == 1) {
            return Slice.through(stripes.get(0).after(position, eventsMax, bytesMax), frontier);
        }
        return SliceMerge.oldest(
                each(stripe -> Slice.through(stripe.after(position, eventsMax, bytesMax), frontier)),
                eventsMax,
                bytesMax);
    }

    /** The newest events in memory below {@code before} and at or above {@code lowest}, in rising order; bounds as in {@link #after}. */
    public List<Slice> before(Position before, Position lowest, int eventsMax, long bytesMax) {
        Position bound = Position.min(before, end().next());
        return SliceMerge.newest(
                each(stripe -> stripe.before(bound, lowest, eventsMax, bytesMax)), eventsMax, bytesMax);
    }

    private List<List<Slice>> each(Function<StripeSnapshot, List<Slice>> part) {
        List<List<Slice>> parts = new ArrayList<>(stripes.size());
        for (StripeSnapshot stripe : stripes) {
            parts.add(part.apply(stripe));
        }
        return parts;
    }

    /** The events above the frontier, each in a slice of its own, in id order. */
    public List<Slice> provisional() {
        if (!tail.isAfter(frontier)) {
            return List.of();
        }
        List<Slice> provisional = new ArrayList<>();
        for (StripeSnapshot stripe : stripes) {
            provisional.addAll(stripe.aboveAll(frontier));
        }
        provisional.sort(Comparator.comparing(Slice::first));
        return provisional;
    }

    /** The event with that id, or null if memory doesn't hold it. */
    public @Nullable Event find(Position id) {
        for (StripeSnapshot stripe : stripes) {
            Event found = stripe.find(id);
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    // ---- in the order of arrival ----

    /** Entry id of the newest arrival in each stripe. */
    public List<Position> arrived() {
        return stripes.stream().map(StripeSnapshot::arrivedThrough).toList();
    }

    /** True if memory holds all events that arrived after {@code floors} and have an id above {@code through}. */
    public boolean coversArrivals(List<Position> floors, Position through) {
        for (int i = 0; i < stripes.size(); i++) {
            if (!stripes.get(i).coversArrivals(floors.get(i), through)) {
                return false;
            }
        }
        return true;
    }
}
