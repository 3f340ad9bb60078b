package dev.tidemark.livelog;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One stream key of {@link FakeLiveLog}, with Redis's rules for ids. Pages and counts are made by the real code. */
final class FakeKey {
    private final TreeMap<Position, FakeEntry> entries = new TreeMap<>();

    private final List<Position> quarantine = new ArrayList<>();
    /** Whose live log it is, as a consumer group says it; null if there is none. */
    private @Nullable StripeId mark;

    private Position lastGenerated = Position.ZERO;
    /** As Redis 7 has it: no fence may be below. */
    private Position highestRemoved = Position.ZERO;

    private Position newestAtFence = Position.ZERO;

    /** @param mark whose live log it is; null if it doesn't say */
    FakeKey(@Nullable StripeId mark) {
        this.mark = mark;
    }

    FakeKey copy() {
        FakeKey copy = new FakeKey(mark);
        copy.entries.putAll(entries);
        copy.quarantine.addAll(quarantine);
        copy.lastGenerated = lastGenerated;
        copy.highestRemoved = highestRemoved;
        copy.newestAtFence = newestAtFence;
        return copy;
    }

    boolean isOf(StripeId stripe) {
        return stripe.equals(mark);
    }

    boolean isOfAnother(StripeId stripe) {
        return mark != null && !isOf(stripe);
    }

    /** True if the key is this stripe's. A key without a mark is taken and marked if the witness is in it. */
    boolean proves(StripeId stripe, StripeAppender.ExpectedEntry witness) {
        if (mark == null
                && (entries.isEmpty()
                        || witness.ordinal() < 0
                        || (entries.containsKey(witness.entry())
                                && entries.get(witness.entry()).counts().ordinal() == witness.ordinal()))) {
            mark = stripe;
        }
        return isOf(stripe);
    }

    /** As an earlier version made it. */
    void unmark() {
        mark = null;
    }

    StripeAppender.Displaced displaced(String to) {
        return new StripeAppender.Displaced(to, mark == null ? "" : LiveLogKeys.mark(mark), entries.size());
    }

    void add(FakeEntry entry) {
        if (!entry.id().isAfter(lastGenerated)) {
            throw new LiveLogException(
                    LiveLogException.Kind.ID_TOO_LOW, entry.id() + " isn't above the top id " + lastGenerated);
        }
        entries.put(entry.id(), entry);
        lastGenerated = entry.id();
    }

    /** The entry that comes before the packs of an append, and is deleted at once. */
    void guard(Position first) {
        add(FakeEntry.foreign(first));
        remove(first);
    }

    Position position() {
        return lastGenerated;
    }

    List<FakeEntry> entries() {
        return List.copyOf(entries.values());
    }

    Position newestAtFence() {
        return newestAtFence;
    }

    private void noteNewest() {
        newestAtFence = entries.isEmpty() ? Position.ZERO : entries.lastKey();
    }

    void fence(Position fence) {
        noteNewest();
        if (!entries.isEmpty() && fence.isBefore(entries.lastKey())) {
            throw new LiveLogException(
                    LiveLogException.Kind.ID_TOO_LOW, fence + " is below the top entry " + entries.lastKey());
        }
        if (fence.isBefore(highestRemoved)) {
            throw new LiveLogException(
                    LiveLogException.Kind.ID_TOO_LOW, fence + " is below the highest removed entry " + highestRemoved);
        }
        lastGenerated = fence;
    }

    void remove(Position entry) {
        if (entries.remove(entry) != null) {
            highestRemoved = Position.max(highestRemoved, entry);
        }
    }

    LiveLogCensus census() {
        return entries.isEmpty()
                ? EntryEnd.NONE.census(0, EntryEnd.NONE)
                : oldest().counts().census(entries.size(), newest().counts());
    }

    private FakeEntry oldest() {
        return entries.firstEntry().getValue();
    }

    FakeEntry newest() {
        return entries.lastEntry().getValue();
    }

    StripeAppender.Quarantined quarantine(Position after, boolean everything, int count) {
        PageCollector walk = walk(after, Position.MAX, count, false);
        if (everything) {
            walk.takeAllAsForeign();
        }
        LiveLogPage seen = page(walk);
        Position highest = Position.ZERO;
        for (PageCollector.Entry entry : walk.foreign()) {
            highest = entry.id();
            remove(highest);
            quarantine.add(highest);
            if (highest.equals(newestAtFence)) {
                noteNewest();
            }
        }
        return new StripeAppender.Quarantined(walk.foreign().size(), highest, seen.last(), seen.full());
    }

    /** What was moved there. */
    List<Position> quarantined() {
        return List.copyOf(quarantine);
    }

    void restorePosition(Position through, Position fence) {
        if (!entries.tailMap(through, false).isEmpty()) {
            throw new LiveLogException(LiveLogException.Kind.NOT_NOW, "others write to it");
        }
        highestRemoved = Position.ZERO;
        noteNewest();
        lastGenerated = fence;
    }

    /** Somebody else sets the position (XSETID). */
    void positionByOthers(Position position) {
        lastGenerated = position;
    }

    long trim(Position minId) {
        NavigableMap<Position, FakeEntry> below = entries.headMap(minId, false);
        long count = below.isEmpty()
                ? 0
                : oldest().counts()
                        .events(below.size(), below.lastEntry().getValue().counts());
        below.clear();
        return count;
    }

    void blank(StripeId stripe, Erasure erasure) {
        entries.replaceAll((id, entry) -> entry.blanked(stripe, erasure));
        highestRemoved = Position.ZERO;
    }

    List<Event> events() {
        return entries.values().stream()
                .flatMap(entry -> entry.events().stream())
                .toList();
    }

    LiveLogPage pageAfter(Position after, Position through, int count) {
        return page(walk(after, through, count, false));
    }

    LiveLogPage pageBefore(Position before, Position from, int count) {
        return page(walk(before, from, count, true));
    }

    private PageCollector walk(Position start, Position bound, int count, boolean reverse) {
        return new PageCollector(this::fetch, start, bound, count, reverse, 1);
    }

    private Future<List<PageCollector.Entry>> fetch(Position start, Position end, int count, boolean reverse) {
        NavigableMap<Position, FakeEntry> range = (reverse ? entries.descendingMap() : entries).tailMap(start, true);
        return Future.succeededFuture(range.values().stream()
                .takeWhile(entry ->
                        reverse ? !entry.id().isBefore(end) : !entry.id().isAfter(end))
                .limit(count)
                .map(FakeEntry::read)
                .toList());
    }

    private static LiveLogPage page(PageCollector walk) {
        Future<LiveLogPage> page = walk.run();
        if (!page.succeeded()) {
            throw new AssertionError("a page wasn't made", page.cause());
        }
        return page.result();
    }

    LiveLogState state() {
        if (entries.isEmpty()) {
            return new LiveLogState(true, 0, Position.ZERO, Position.ZERO, lastGenerated, 0);
        }
        return new LiveLogState(
                true,
                oldest().end().events(entries.size(), newest().end()),
                oldest().first(),
                newest().id(),
                lastGenerated,
                events().stream().mapToLong(e -> 40 + e.payload().length).sum(),
                newest().end().packedAfter());
    }
}
