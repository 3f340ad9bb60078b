package dev.tidemark.collect;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.Clock;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The sources that a collection must check for new events, in a rotating order. Each piece of work has a ticket, and
 * the oldest open ticket shows up to which moment the collection is complete. Keepers call {@link #add}; all other
 * calls come from the collector's loop.
 */
final class Backlog {
    /** Work that was asked for at one moment. */
    private static final class Ticket {
        final long number;
        final long sinceNs;
        int holders = 1;

        Ticket(long number, long sinceNs) {
            this.number = number;
            this.sinceNs = sinceNs;
        }
    }

    /** The work for one source: copying up to the end that the source had at the first read. */
    static final class Work {
        final StreamName name;
        /** The end to copy up to; null before the first read. On the collector's loop. */
        @Nullable
        Cursor goal;

        private Ticket ticket;
        private boolean hasBegun;
        /** The ticket for the events that have arrived since the work began. */
        private @Nullable Ticket later;

        private Work(StreamName name, Ticket ticket) {
            this.name = name;
            this.ticket = ticket;
        }
    }

    private final int namesMax;
    private final Clock clock;
    private final Map<StreamName, Work> all = new HashMap<>();
    private final Set<Work> waiting = new LinkedHashSet<>();
    /** The tickets with unfinished work, oldest first. */
    private final Set<Ticket> open = new LinkedHashSet<>();

    private long tickets;
    /** The ticket of the walk in progress, or of the last walk while its sources are copied. */
    private @Nullable Ticket walk;
    /** The ticket of a walk that hasn't begun. It stands for all sources that found no room in this backlog. */
    private @Nullable Ticket nextWalk;

    Backlog(int namesMax, Clock clock) {
        this.namesMax = namesMax;
        this.clock = clock;
    }

    private Ticket newTicket() {
        Ticket ticket = new Ticket(++tickets, clock.monotonicNs());
        open.add(ticket);
        return ticket;
    }

    private void release(Ticket ticket) {
        if (--ticket.holders == 0) {
            open.remove(ticket);
        }
    }

    synchronized void add(StreamName name) {
        Work known = all.get(name);
        if (known != null) {
            known.later = known.hasBegun && known.later == null ? newTicket() : known.later;
        } else if (all.size() < namesMax) {
            enqueue(name, newTicket());
        } else {
            askForWalk();
        }
    }

    private void enqueue(StreamName name, Ticket ticket) {
        Work work = new Work(name, ticket);
        all.put(name, work);
        waiting.add(work);
    }

    // ---- walks

    synchronized void askForWalk() {
        nextWalk = nextWalk == null ? newTicket() : nextWalk;
    }

    /**
     * Begins a walk if one was requested, and the last one has ended except for unreadable sources. True if a walk
     * begins.
     */
    synchronized boolean beginWalk(Set<StreamName> unreadable) {
        boolean begins = nextWalk != null && holdsOnly(unreadable);
        if (begins) {
            walk = nextWalk;
            nextWalk = null;
        }
        return begins;
    }

    synchronized void addWalked(StreamName name) {
        Ticket ticket = Objects.requireNonNull(walk);
        ticket.holders++;
        Work known = all.get(name);
        if (known == null) {
            enqueue(name, ticket);
        } else if (known.hasBegun) {
            known.later = known.later == null ? ticket : older(known.later, ticket);
        } else {
            known.ticket = older(known.ticket, ticket);
        }
    }

    private Ticket older(Ticket one, Ticket other) {
        release(one.number < other.number ? other : one);
        return one.number < other.number ? one : other;
    }

    synchronized void endWalk() {
        release(Objects.requireNonNull(walk));
    }

    /** Number of the walk's sources that aren't done, plus one while the walk is still listing sources. */
    synchronized int walked() {
        return walk == null ? 0 : walk.holders;
    }

    /** True if no walk is requested, and the last one has ended except for {@code sources}. */
    synchronized boolean hasWalkedAllBut(Set<StreamName> sources) {
        return nextWalk == null && (sources.isEmpty() ? !isWalking() : holdsOnly(sources));
    }

    private boolean holdsOnly(Set<StreamName> sources) {
        if (walk == null) {
            return true;
        }
        return walked() <= sources.size()
                && walked()
                        == sources.stream()
                                .map(all::get)
                                .filter(work -> work != null && (work.ticket == walk || work.later == walk))
                                .count();
    }

    synchronized boolean isWalking() {
        return nextWalk != null || (walk != null && !isDoneThrough(walk.number));
    }

    // ---- work

    synchronized @Nullable Work take() {
        return waiting.isEmpty() ? null : take(waiting.iterator().next().name);
    }

    /** Takes a source's work regardless of the order; null unless that work is waiting. */
    synchronized @Nullable Work take(StreamName name) {
        Work work = all.get(name);
        if (work == null || !waiting.remove(work)) {
            return null;
        }
        work.hasBegun = true;
        return work;
    }

    synchronized void finishOrRequeue(Work work, boolean isDone) {
        if (!isDone) {
            waiting.add(work);
            return;
        }
        release(work.ticket);
        all.remove(work.name);
        if (work.later != null) {
            enqueue(work.name, work.later);
        }
    }

    synchronized int size() {
        return all.size();
    }

    // ---- progress

    synchronized long lastTicket() {
        return tickets;
    }

    synchronized boolean isDoneThrough(long ticket) {
        return open.isEmpty() || open.iterator().next().number > ticket;
    }

    synchronized long lagMs() {
        return open.isEmpty() ? 0 : (clock.monotonicNs() - open.iterator().next().sinceNs) / 1_000_000;
    }
}
