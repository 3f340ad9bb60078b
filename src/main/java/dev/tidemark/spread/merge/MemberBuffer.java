package dev.tidemark.spread.merge;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Seam;
import dev.tidemark.remote.ShardReads;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/** One member in a {@link RisingMerge}: the unmerged rest of its last page, and how far its events are known. */
final class MemberBuffer {
    final int member;

    /** The member's cursor after its last page. */
    Cursor fetched;

    /** Every event up to here has been delivered, or waits in this buffer. */
    Position through;

    /** True if the last page reached the end of the member, or of the range. */
    boolean atEnd;

    /** True if the last page reached the end, but the member's node may have lost the shard to another by then. */
    boolean endIsUnsure;

    EventRun events = EventRun.rising(List.of());
    final Deque<Gap> gaps = new ArrayDeque<>();

    MemberBuffer(int member, Cursor start) {
        this.member = member;
        fetched = start;
        through = start.position();
    }

    boolean isEmpty() {
        return events.isEmpty() && gaps.isEmpty();
    }

    /** Accepts the member's next page. The buffer must be empty. */
    void accept(ShardReads.Page found) {
        ReadPage page = found.page();
        events = EventRun.rising(page.events());
        page.gaps().stream().sorted(Comparator.comparing(Gap::from)).forEach(gaps::add);
        fetched = page.cursor();
        atEnd = page.bounded() && page.complete();
        endIsUnsure = page.bounded() && !page.complete();
        through = Position.max(through, fetched.position());
        if (atEnd) {
            through = Position.max(through, found.before().seam().frontier());
        }
    }

    /** Advances to a newer frontier, if every event below that frontier has been fetched and delivered. */
    void accept(Seam seam) {
        if (isEmpty() && !fetched.position().isBefore(Position.min(seam.frontier(), seam.tail()))) {
            through = Position.max(through, seam.frontier());
        }
    }

    boolean gapIsNext() {
        return !gaps.isEmpty()
                && (events.isEmpty() || events.id().isAfter(gaps.element().from()));
    }

    /** The position by which the next event or gap is sorted. */
    Position next() {
        return gapIsNext() ? gaps.element().from().next() : events.id();
    }

    /**
     * The position up to which everything of this member has been delivered. Provisional events lie above {@link
     * #through}.
     */
    Position deliveredThrough() {
        if (isEmpty()) {
            return through;
        }
        Position below = gapIsNext() ? gaps.element().from() : events.id().previous();
        return Position.min(through, below);
    }
}
