package dev.tidemark.resp.command;

import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ErrorReply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The entries of one stream in a reply. An array begins with its size, so the entries are counted first. The first pages are kept for writing. Any further
 * pages are read a second time while the client reads the reply, so that memory use stays flat.
 *
 * <p>The array ends before a gap, because Redis's protocol can't express one. A range that begins with a gap is refused.
 */
final class EntryRange {
    private static final int PAGE_EVENTS = 8_192;
    /** Bytes of events that all ranges of one reply may keep. */
    private static final long KEPT_BYTES_MAX = 512 << 10;

    /** An entry with a higher ordinal isn't taken for a stream's first. That spares most reads in a cluster a call. */
    private static final long FIRST_ORDINAL_MAX = 16;

    /**
     * Rules for all ranges.
     *
     * @param entriesMax most entries of a range without COUNT
     * @param passesGaps true to pass gaps silently, as Redis does
     */
    record Rules(
            BiFunction<StreamName, PositionRange, Future<Reads.Scan>> scans, long entriesMax, boolean passesGaps) {}

    /** Counts the heap of the pages that all ranges of one reply keep. */
    static final class PageBudget {
        private long bytes;
        /** True if each range keeps its first page, however large: for a reply with few ranges that shows their first entries. */
        boolean firstPages;
    }

    private final Reply reply;
    private final Rules rules;
    private final PageBudget budget;
    private final StreamName name;
    private final PositionRange range;

    private final List<List<Slice>> pages = new ArrayList<>();
    private boolean keepsAll = true;
    /** The last event that is kept, and the last one that was counted; null before the first. */
    private @Nullable Position lastKept;

    private @Nullable Position last;
    /** The gap at which the reply ends; null while there is none. */
    private @Nullable Gap gap;

    /** The lowest event of the first page that had any. */
    private Position first = Position.ZERO;

    private long firstOrdinal;

    private long count;
    private long written;
    /** This range's part of {@link #budget}. */
    private long ownBytes;

    EntryRange(Reply reply, Rules rules, PageBudget budget, StreamName name, PositionRange range) {
        this.reply = reply;
        this.rules = rules;
        this.budget = budget;
        this.name = name;
        this.range = range;
    }

    boolean isEmpty() {
        return count == 0;
    }

    /** Id of the first entry; {@code 0-0} if there is none. */
    String firstId() {
        return (isEmpty() ? Position.ZERO : pages.get(0).get(0).first()).entryId();
    }

    /** Position of the last entry; zero if there is none. */
    Position last() {
        return last == null ? Position.ZERO : last;
    }

    // ---- counting

    /** Counts the entries; a stream that doesn't exist has none. Fails if a complete reply isn't possible. */
    Future<EntryRange> counted() {
        Promise<EntryRange> counted = Promise.promise();
        reply.on(rules.scans.apply(name, range), counted, scan -> count(scan, counted));
        return counted.future()
                .recover(failure -> isEmpty() && Problem.isNotFound(failure)
                        ? Future.succeededFuture(this)
                        : Future.failedFuture(failure));
    }

    private void count(Reads.Scan scan, Promise<EntryRange> counted) {
        reply.on(reply.page(scan, PAGE_EVENTS), counted, page -> {
            List<Slice> events = upToGap(page);
            boolean ends = page.end() || Slice.count(events) < Slice.count(page.events());
            take(events);
            reply.countRetained(budget.bytes + (ends ? 0 : scan.keptBytes()));
            if (ends && page.complete() && gap != null && count == 0) {
                throw new GapErrors.AtGap(name, range, gap, 0);
            }
            if (count > rules.entriesMax && range.limit() == Long.MAX_VALUE) {
                throw ErrorReply.error("there are more than " + rules.entriesMax
                        + " entries; use COUNT, and go on after the last id (resp.entries_max)");
            }
            if (!page.complete()) {
                throw new Problem(Problem.Kind.UNAVAILABLE, "the newest entries of '" + name + "' can't be read now");
            }
            if (ends) {
                counted.complete(this);
            } else {
                reply.later(counted, () -> count(scan, counted));
            }
        });
    }

    private void take(List<Slice> events) {
        if (events.isEmpty()) {
            return;
        }
        if (count == 0) {
            first = events.get(0).first();
            firstOrdinal = events.get(0).chunk().ordinal(events.get(0).from());
        }
        count += Slice.count(events);
        last = last(events);
        long bytes = Slice.jsonBytes(events);
        keepsAll &=
                budget.bytes == 0 || (budget.firstPages && pages.isEmpty()) || budget.bytes + bytes <= KEPT_BYTES_MAX;
        if (keepsAll) {
            // Most replies have one page, which isn't worth a copy.
            List<Slice> page = budget.bytes == 0 ? events : Pinned.compact(events);
            long pinned = Pinned.bytes(page);
            ownBytes += pinned;
            budget.bytes += pinned;
            pages.add(page);
            lastKept = last;
        }
    }

    /** Position of the event that comes last in reading order. */
    private Position last(List<Slice> events) {
        return range.descending()
                ? events.get(0).first()
                : events.get(events.size() - 1).last();
    }

    // ---- gaps

    /** Fails a counted range that a gap has cut short, for a command whose short reply means that the range has no more. */
    Future<EntryRange> unlessCut() {
        return gap == null || count == range.limit()
                ? Future.succeededFuture(this)
                : Future.failedFuture(new GapErrors.AtGap(name, range, gap, count));
    }

    /**
     * Fails a counted, ascending range whose reader comes from a deleted stream of the same name: its id is older than
     * the stream, and than all its events. Redis's ids don't name their stream, as cursors do.
     */
    Future<EntryRange> unlessReplaced(Keyspace keyspace) {
        Position after = range.after();
        if (rules.passesGaps
                || isEmpty()
                || after.equals(Position.ZERO)
                || firstOrdinal > FIRST_ORDINAL_MAX
                || !after.isBefore(first.previous())) {
            return Future.succeededFuture(this);
        }
        Gap reset = new Gap(after, first.previous(), Gap.Reason.RESET);
        return keyspace.replacedThrough(name)
                .compose(through -> after.isAfter(through) || reply.client.gaps.has(name, range, reset)
                        ? Future.succeededFuture(this)
                        : new EntryRange(
                                        reply,
                                        new Rules(rules.scans, rules.entriesMax, true),
                                        new PageBudget(),
                                        name,
                                        new PositionRange(Position.ZERO, after, 1, true))
                                .counted()
                                .compose(earlier -> earlier.isEmpty()
                                        ? Future.failedFuture(new GapErrors.AtGap(name, range, reset, 0))
                                        : Future.succeededFuture(this)));
    }

    /**
     * Returns a page's events up to the end of the gap that ends first. That includes the events inside the gap, because a client that continues after the gap
     * would miss them. They may fill many pages, as those of a spread stream's other members do.
     */
    private List<Slice> upToGap(ReadPage page) {
        for (Gap next : rules.passesGaps ? List.<Gap>of() : page.gaps()) {
            if (reply.client.gaps.has(name, range, next)) {
                continue;
            }
            if (gap == null
                    || (range.descending()
                            ? next.from().isAfter(gap.from())
                            : next.to().isBefore(gap.to()))) {
                gap = next;
            }
        }
        if (gap == null) {
            return page.events();
        }
        return range.descending() ? Slice.after(page.events(), gap.from()) : Slice.through(page.events(), gap.to());
    }

    // ---- writing

    /** Writes the only entry of a range, without an array around it. */
    void writeOnly() {
        if (isEmpty()) {
            reply.out.none();
        } else {
            write(pages.get(0));
        }
    }

    /** Writes the array, piece by piece. */
    Future<Void> write() {
        Promise<Void> done = Promise.promise();
        reply.out.array(count);
        writeKept(0, done);
        return done.future();
    }

    private void writeKept(int page, Promise<Void> done) {
        if (page < pages.size()) {
            write(pages.get(page));
            goOn(done, () -> writeKept(page + 1, done));
            return;
        }
        pages.clear();
        budget.bytes -= ownBytes;
        reply.countRetained(budget.bytes);
        if (written == count) {
            done.complete();
        } else {
            reply.on(rules.scans.apply(name, rest()), done, scan -> writeRest(scan, done));
        }
    }

    /** The part that was counted but not kept. */
    private PositionRange rest() {
        Position from = lastKept;
        Position to = last == null ? Position.ZERO : last;
        return range.descending()
                ? new PositionRange(
                        to.previous(), from == null ? range.through() : from.previous(), count - written, true)
                : new PositionRange(from == null ? range.after() : from, to, count - written, false);
    }

    private void writeRest(Reads.Scan scan, Promise<Void> done) {
        reply.on(reply.page(scan, PAGE_EVENTS), done, page -> {
            write(page.events());
            reply.countRetained(budget.bytes + scan.keptBytes());
            if (written == count) {
                goOn(done, done::complete);
            } else if (page.end()) {
                throw ErrorReply.error("entries were removed while they were read");
            } else {
                goOn(done, () -> writeRest(scan, done));
            }
        });
    }

    private void goOn(Promise<Void> done, Runnable next) {
        if (reply.out.length() < reply.pieceBytes() / 2) {
            next.run();
        } else {
            reply.flush(done, next);
        }
    }

    private void write(List<Slice> events) {
        int slices = events.size();
        for (int s = 0; s < slices; s++) {
            Slice slice = events.get(range.descending() ? slices - 1 - s : s);
            for (int i = 0; i < slice.count(); i++) {
                int index = range.descending() ? slice.to() - 1 - i : slice.from() + i;
                EventFields.write(slice.chunk(), index, reply.out);
            }
        }
        written += Slice.count(events);
    }
}
