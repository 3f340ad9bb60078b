package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.shard.recovery.Evidence;
import java.util.HashMap;
import java.util.Map;

/** The last acknowledgements, as the data directory knows them. A killed process loses nothing of it, a machine that stops what isn't forced. */
public final class FakeAcknowledged implements LastAcknowledged {
    private record Entry(Position entry, long ordinal, boolean certain) {
        static final Entry UNKNOWN = new Entry(Position.ZERO, -1, true);
    }

    private Map<StripeId, Entry> written = new HashMap<>();
    private Map<StripeId, Entry> forced = new HashMap<>();
    private Position reached = Position.ZERO;
    private boolean known = true;
    private boolean exact = true;

    public void doubtAll() {
        written.replaceAll((stripe, last) -> new Entry(last.entry, last.ordinal, false));
    }

    public boolean has(StreamId stream) {
        return written.containsKey(new StripeId(stream, 0));
    }

    public void force() {
        forced = new HashMap<>(written);
    }

    /** The next process begins. */
    public void restart(boolean machineStopped) {
        known = true;
        exact = !machineStopped;
        written = machineStopped ? new HashMap<>(forced) : written;
    }

    /** The next process has a new data directory. */
    public void beginAnew() {
        written.clear();
        forced.clear();
        reached = Position.ZERO;
        known = false;
        exact = false;
    }

    public Evidence.Acknowledged evidence() {
        return new Evidence.Acknowledged(
                known,
                exact,
                written.values().stream().map(Entry::entry).reduce(reached, Position::max),
                written.values().stream().anyMatch(last -> !last.certain));
    }

    /** Takes what the recovery has made of the evidence. */
    public void recovered(boolean isExact) {
        exact = isExact;
    }

    /** The newest entry is at least this one from now on. */
    void reached(Position entry) {
        reached = Position.max(reached, entry);
    }

    @Override
    public boolean isExact() {
        return exact;
    }

    @Override
    public Stripe of(StripeId stripe) {
        return new Stripe() {
            private Entry last() {
                return written.getOrDefault(stripe, Entry.UNKNOWN);
            }

            @Override
            public Position entry() {
                return last().entry;
            }

            @Override
            public long ordinal() {
                return last().ordinal;
            }

            @Override
            public void acknowledged(Position entry, long ordinal) {
                written.put(stripe, new Entry(entry, ordinal, isCertain()));
            }

            @Override
            public boolean isCertain() {
                return last().certain;
            }

            @Override
            public void setCertain(boolean is) {
                written.put(stripe, new Entry(entry(), ordinal(), is));
            }

            @Override
            public void forget() {
                written.remove(stripe);
            }
        };
    }
}
