package dev.tidemark.livelog;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Decides which appends a {@link FakeLiveLog} packs, and stores them as Redis's scripts do. For tests on one thread. */
public final class FakePacks {
    /** Bugs of Redis's Lua scripts. No simulation runs those, so a test builds a bug in here instead of using a patch. */
    public enum Bug {
        /** A pack stands under the id of its first event, and so needs no guard entry. */
        UNDER_FIRST_ID,
        /** Redis judges packs by their own ids, without the entry that comes first. */
        NO_GUARD,
        /**
         * A fence is set at the first event of a pack that may still arrive, and so below its last one. That happens only to the newest
         * append: no guard entry could keep out a later one, which lies wholly above such a fence.
         */
        LOW_FENCE
    }

    private final Set<Bug> bugs = EnumSet.noneOf(Bug.class);
    /** The newest packed append of each stripe, stored or not. */
    private final Map<StripeId, NewEntries> newest = new HashMap<>();

    /** The newest append of each stripe, packed or not. */
    private final Map<StripeId, NewEntries> last = new HashMap<>();

    BooleanSupplier allowed = () -> true;
    private int eventsMin = Integer.MAX_VALUE;
    private int packBytes;
    private int stored;

    /** Packs appends of at least so many events from now on, with packs that end at so many bytes. */
    public void from(int events, int bytes) {
        eventsMin = events;
        packBytes = bytes;
    }

    /** Draws the setting of a process: mostly packs of a few tiny events, sometimes none. Returns a line for a trace. */
    public String choose(Random random) {
        if (random.nextInt(4) == 0) {
            from(Integer.MAX_VALUE, 0);
            return "no packs";
        }
        from(2 + random.nextInt(3), random.nextBoolean() ? 1 + random.nextInt(12) : NewEntries.PACK_BYTES);
        return "packs from " + eventsMin + " events, of " + packBytes + " bytes";
    }

    public void buildIn(Bug... more) {
        bugs.addAll(List.of(more));
    }

    /** Number of packs that Redis has taken. */
    public int stored() {
        return stored;
    }

    NewEntries entries(StripeId stripe, List<Event> events, long packedBefore) {
        NewEntries entries = events.size() < eventsMin || !allowed.getAsBoolean()
                ? new NewEntries(events, List.of(), packedBefore)
                : NewEntries.packed(stripe.index(), events, packedBefore, packBytes);
        last.put(stripe, entries);
        if (!entries.packs().isEmpty()) {
            newest.put(stripe, entries);
        }
        return entries;
    }

    void append(FakeKey key, NewEntries entries) {
        if (!entries.packs().isEmpty() && !bugs.contains(Bug.NO_GUARD) && !bugs.contains(Bug.UNDER_FIRST_ID)) {
            key.guard(entries.events().get(0).entry());
        }
        for (FakeEntry entry : FakeEntry.of(entries)) {
            key.add(bugs.contains(Bug.UNDER_FIRST_ID) ? entry.underFirstId() : entry);
        }
        stored += entries.packs().size();
    }

    void fence(StripeId stripe, FakeKey key, Position fence) {
        boolean isLow = bugs.contains(Bug.LOW_FENCE) && Objects.equals(last.get(stripe), newest.get(stripe));
        Position inside = isLow ? insideUnstored(stripe, key) : null;
        key.fence(inside == null ? fence : inside);
    }

    /** A position inside the first pack of the newest packed append; null if the key is beyond that. */
    @Nullable
    Position insideUnstored(StripeId stripe, FakeKey key) {
        NewEntries append = newest.get(stripe);
        Position first = append == null ? Position.ZERO : append.events().get(0).entry();
        return first.isAfter(key.position()) ? first : null;
    }
}
