package dev.tidemark.keeper;

import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Chooses the streams for the rounds of a periodic job: those that have changed, and some of the others in turn. So a round costs as much as
 * there is to do, and what depends on time alone is late only with very many streams. One thread asks for the rounds.
 */
public final class StreamVisits {
    private final Collection<KeeperStream> all;
    private final int unchangedMax;
    private Iterator<KeeperStream> turn = Collections.emptyIterator();

    /** Guarded by this. */
    private Set<KeeperStream> changed = new LinkedHashSet<>();

    /**
     * @param all a live view, whose iterators bear changes
     * @param unchangedMax most streams that a round visits without a cause
     */
    public StreamVisits(Collection<KeeperStream> all, int unchangedMax) {
        this.all = all;
        this.unchangedMax = unchangedMax;
    }

    /** Puts a stream into the next round. Any thread. */
    public synchronized void changed(KeeperStream stream) {
        changed.add(stream);
    }

    /** The streams of a round. Those that have changed may be deleted or idle by now. */
    public Collection<KeeperStream> next() {
        Set<KeeperStream> round = takeChanged();
        if (!turn.hasNext()) {
            turn = all.iterator();
        }
        for (int left = unchangedMax; left > 0 && turn.hasNext(); left--) {
            round.add(turn.next());
        }
        return round;
    }

    private synchronized Set<KeeperStream> takeChanged() {
        Set<KeeperStream> taken = changed;
        changed = new LinkedHashSet<>();
        return taken;
    }
}
