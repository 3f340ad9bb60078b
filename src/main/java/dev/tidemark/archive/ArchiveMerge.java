package dev.tidemark.archive;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.ProducerCheckpoint;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges the archives of a spread stream's members into one archive, in which member i is stripe i. A restore uses
 * this. The calls block; one thread.
 *
 * <p>The result covers only the range that all members have. It begins after the highest position that any member has
 * pruned, and ends at the backup's cut. {@link #run} has three steps:
 *
 * <ol>
 *   <li>It skips all events before that range, and writes a waypoint with their counts.
 *   <li>It merges the members' events and their records of missing ordinals by position. A {@link MemberReader}
 *       supplies those of one member, as {@link Item}s.
 *   <li>It writes one checkpoint with the producers' requests of all members.
 * </ol>
 *
 * <p>The record of a loss is written after all events that lie within the loss. For example, member 0 has lost the ids
 * from 10 to 30, and member 1 has events at 15 and 25. The record follows event 25, so that a reader who starts at 20
 * meets it too.
 */
public final class ArchiveMerge {
    private static final int PART_BYTES = 64 << 10;

    /**
     * One member to merge.
     *
     * @param archive open, as a restore has written it
     * @param lossesAtEnd losses after its last event
     */
    public record Member(StreamArchive archive, List<Gap> lossesAtEnd) {}

    private final Generation generation;
    private final List<MemberReader> readers = new ArrayList<>();

    /** The highest position that any member has pruned. The result begins after it. */
    private final Position begin;

    /** The result has no event above this position. */
    private final Position cut;

    private final ArchiveRebuild target;
    private final ExcerptCodec codec = new ExcerptCodec();
    private final Excerpt excerpt = new Excerpt();

    /** The last ordinal of stripe 0 so far. */
    private long ordinal;

    /** The end of the losses so far. */
    private Position lostThrough = Position.ZERO;

    /** @param target a new archive with a stripe for each member */
    public ArchiveMerge(Generation generation, List<Member> members, Position cut, ArchiveRebuild target) {
        this.generation = generation;
        this.cut = cut;
        this.target = target;
        members.forEach(member -> readers.add(new MemberReader(readers.size(), member)));
        begin = members.stream()
                .flatMap(member -> member.archive.removed().stream())
                .map(Gap::to)
                .reduce(Position.ZERO, Position::max);
    }

    /** Writes and publishes the archive. */
    public void run() {
        leaveOutBeginning();
        // Merge the members' items by their position. At the same position, an event precedes a record of missing
        // ordinals.
        PriorityQueue<MemberReader> next =
                new PriorityQueue<>(Comparator.comparing((MemberReader reader) -> reader.items.element().place)
                        .thenComparing(reader -> reader.items.element().missing != null));
        readers.stream().filter(MemberReader::hasNext).forEach(next::add);
        for (MemberReader reader = next.poll(); reader != null; reader = next.poll()) {
            write(reader.stripe, reader.items.remove());
            if (reader.hasNext()) {
                next.add(reader);
            }
        }
        writeProducers();
        target.publish();
    }

    /**
     * Adds an event after all that {@link #run} has written.
     *
     * @param afterMs the event gets a later id, Unix milliseconds
     */
    public void append(NewEvent event, long afterMs) {
        Position end = Position.max(begin, Position.max(target.last(), lostThrough));
        Position id = new Position(Math.max(end.ms(), afterMs) + 1, 0);
        ChunkBuilder one = new ChunkBuilder(generation, 0);
        one.add(0, new Event(id, id, ++ordinal, Event.NO_TIME, false, event.type(), null, event.payload()));
        codec.event(one.seal(), 0);
        writeCoded();
        target.publish();
    }

    /**
     * Skips the members' events up to {@link #begin}, and writes a first waypoint with their totals. The target takes
     * everything before that waypoint as pruned.
     */
    private void leaveOutBeginning() {
        Map<Integer, StripeCount> counts = new TreeMap<>();
        ArchiveTotals before = new ArchiveTotals();
        for (MemberReader reader : readers) {
            StripeCount count = reader.skipBeginning();
            ordinal = reader.stripe == 0 ? count.lastOrdinal() : ordinal;
            if (count.total() > 0) {
                counts.put(reader.stripe, count);
                before.events += count.uncounted() + count.events();
            }
        }
        before.last = begin;
        before.take(counts);
        codec.waypoint(generation.number(), before);
        writeCoded();
    }

    private void write(int stripe, Item item) {
        Missing missing = item.missing;
        if (stripe == 0) {
            ordinal = Math.max(ordinal, missing == null ? item.ordinal : missing.ordinals.last());
        }
        if (missing == null) {
            // In its member's archive, each event has stripe 0. Give it the member's number as its stripe.
            ExcerptCodec.moveTo(stripe, item.event);
            target.take(item.event);
        } else {
            lostThrough = Position.max(lostThrough, missing.through);
            codec.missing(stripe, missing.ordinals, missing.lost, missing.after, missing.through, target.last());
            writeCoded();
        }
    }

    private void writeProducers() {
        Map<Integer, List<StoredRequest>> requests = new TreeMap<>();
        readers.forEach(reader -> requests.put(reader.stripe, reader.requestsAtCut()));
        requests.values().removeIf(List::isEmpty);
        if (!requests.isEmpty()) {
            for (ProducerCheckpoint.Part part : ProducerCheckpoint.parts(requests)) {
                codec.producers(part, target.last());
                writeCoded();
            }
        }
    }

    private void writeCoded() {
        target.take(Arrays.copyOf(codec.bytes(), codec.length()));
    }

    /**
     * A record of ordinals without events.
     *
     * @param lost true if the events were lost; false if the ordinals are void
     * @param after the gap lies above this position
     * @param through the gap lies at or below this position
     */
    private record Missing(OrdinalRange ordinals, boolean lost, Position after, Position through) {}

    /**
     * An event's excerpt, or missing ordinals.
     *
     * @param place the position in the merged order: the event's id, or the position after whose events the missing
     *     ordinals are written
     * @param event the bytes of the event's excerpt; empty for missing ordinals
     * @param ordinal the event's ordinal; 0 for missing ordinals
     * @param missing null for an event
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares items
    private record Item(
            Position place,
            byte[] event,
            long ordinal,
            @Nullable Missing missing) {}

    /** Reads one member up to the cut. */
    private final class MemberReader {
        private final int stripe;
        private final Member member;
        private final ArchiveCopy copy;

        /** The member's next items, in the order in which they are written. */
        private final Deque<Item> items = new ArrayDeque<>();

        /**
         * Records of missing ordinals that were read after the last event. They become items when the next event or the
         * member's end is known, because they must be written before that.
         */
        private final List<Missing> waiting = new ArrayList<>();

        private final ProducerCheckpoint.Join checkpoint = new ProducerCheckpoint.Join();

        /** The requests of producers so far: those of the last checkpoint, and those of the later events. */
        private final List<StoredRequest> requests = new ArrayList<>();

        /** The ordinals that the member had pruned; null before its first waypoint. */
        private @Nullable StripeCount pruned;

        /** The last event that was read or pruned. */
        private Position last = Position.ZERO;

        /** The highest ordinal among the items so far. */
        private long lastOrdinal;

        private boolean ended;

        MemberReader(int stripe, Member member) {
            this.stripe = stripe;
            this.member = member;
            copy = member.archive.copy(Position.ZERO);
        }

        /** Drops the items up to {@link #begin}. Returns their counts, added to those that the member had pruned. */
        StripeCount skipBeginning() {
            // Read the first waypoint, which sets `pruned`.
            boolean unused = hasNext();
            StripeCount count = pruned == null ? StripeCount.NONE : pruned;
            while (!begin.equals(Position.ZERO)
                    && hasNext()
                    && !items.element().place.isAfter(begin)) {
                Item item = items.remove();
                Missing missing = item.missing;
                count = missing == null ? count.events(1, item.ordinal) : count.missing(missing.ordinals, missing.lost);
            }
            return count;
        }

        /** True if the member has another item. Reads on until there is one. */
        boolean hasNext() {
            while (items.isEmpty() && !ended) {
                byte[] part = copy.next(PART_BYTES).excerpts();
                if (part.length == 0) {
                    end();
                }
                for (int at = 0; at < part.length && !ended; at += excerpt.length()) {
                    int length = ExcerptCodec.intAt(part, at + ExcerptCodec.LENGTH_AT);
                    System.arraycopy(part, at, excerpt.room(length), 0, length);
                    if (!excerpt.check(length)) {
                        throw new ArchiveException(ArchiveException.Kind.DAMAGED, "member " + stripe + " is damaged");
                    }
                    var unused = excerpt.anyPart(one -> {
                        take(one);
                        return ended;
                    });
                }
            }
            return !items.isEmpty();
        }

        private void take(Excerpt excerpt) {
            if (excerpt.marksHole()) {
                // This excerpt is a hole marker, which says that everything between two ids was unreadable. In the
                // merged archive, events of other members lie between those ids. A marker can't span events, but the
                // record of a loss can. So write the hole as a loss. Such a record needs an ordinal, and a marker has
                // none, so the member's last ordinal is used again.
                long ordinal = Math.max(
                        1,
                        excerpt.stripesBefore()
                                .getOrDefault(0, StripeCount.NONE)
                                .lastOrdinal());
                waiting.add(new Missing(new OrdinalRange(ordinal, ordinal), true, last, excerpt.key()));
            } else if (excerpt.isWaypoint()) {
                pruned = pruned == null ? excerpt.stripesBefore().getOrDefault(0, StripeCount.NONE) : pruned;
                last = excerpt.key();
            } else if (excerpt.isMissing()) {
                waiting.add(new Missing(
                        excerpt.ordinals(), excerpt.isLost(), excerpt.missingAfter(), excerpt.missingThrough()));
            } else if (excerpt.isProducers()) {
                List<ProducerCheckpoint.Part> parts = checkpoint.add(excerpt.producersPart());
                if (parts != null) {
                    requests.clear();
                    parts.forEach(part -> requests.addAll(part.requests()));
                }
            } else if (excerpt.hasEvents() && excerpt.compareKey(cut) > 0) {
                end();
            } else if (excerpt.hasEvents()) {
                event(excerpt);
            }
        }

        private void event(Excerpt excerpt) {
            Position id = excerpt.key();
            place(id.previous());
            last = id;
            items.add(new Item(id, Arrays.copyOf(excerpt.bytes(), excerpt.length()), excerpt.ordinal(), null));
            StoredRequest request = excerpt.hasProducer() ? excerpt.storedRequest() : null;
            if (request != null) {
                requests.add(request);
            }
            lastOrdinal = Math.max(lastOrdinal, excerpt.ordinal());
        }

        /**
         * Turns the waiting records into items. Each is placed at the end of its gap, after the other members' events
         * within that gap, but no higher than {@code highest}: the position before this member's next event, or the
         * cut.
         */
        private void place(Position highest) {
            for (Missing missing : waiting) {
                items.add(new Item(Position.min(missing.through, highest), new byte[0], 0, missing));
                lastOrdinal = Math.max(lastOrdinal, missing.ordinals.last());
            }
            waiting.clear();
        }

        /**
         * Ends the member at the cut, and keeps the losses that begin below the cut. The size of a loss at the end is
         * unknown, so each gets one ordinal.
         */
        private void end() {
            ended = true;
            // First the losses that the archive has recorded after the last event: drop those that begin at or after
            // the cut, and shorten the others to end there.
            waiting.removeIf(missing -> missing.lost && !missing.after.isBefore(cut));
            waiting.replaceAll(missing ->
                    new Missing(missing.ordinals, missing.lost, missing.after, Position.min(missing.through, cut)));
            place(cut);
            // Then the losses that the archive doesn't have yet. Each takes the member's next free ordinal.
            for (Gap loss : member.lossesAtEnd) {
                if (loss.from().isBefore(cut)) {
                    long ordinal = Math.max(lastOrdinal, pruned == null ? 0 : pruned.lastOrdinal()) + 1;
                    waiting.add(new Missing(
                            new OrdinalRange(ordinal, ordinal), true, loss.from(), Position.min(loss.to(), cut)));
                    place(cut);
                }
            }
        }

        /**
         * The requests of producers that the member remembered at the cut. A request whose events are pruned may be
         * known only to a checkpoint after the cut, which this reader hasn't reached. So such old requests are added
         * from the end of the member's archive.
         */
        List<StoredRequest> requestsAtCut() {
            List<StoredRequest> all = new ArrayList<>(requests);
            member.archive.producers().values().stream()
                    .flatMap(List::stream)
                    .filter(request -> !request.ids().highest().isAfter(Position.min(begin, cut)))
                    .forEach(all::add);
            return StoredRequest.withoutOutdated(all);
        }
    }
}
