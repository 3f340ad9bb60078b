package dev.tidemark.keeper;

import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Chooses the streams for each round of a periodic job: all that have changed, and a limited number of the others in
 * rotation. So a round's cost follows the work to do, and a change that nobody has reported is only handled late. Work
 * that depends on time alone is late only with very many streams. One thread calls {@link #next}.
 */
public final class StreamVisits {
    private final Collection<KeeperStream> all;
    private final int unchangedMax;
    private Iterator<KeeperStream> turn = Collections.emptyIterator();

    /** Guarded by this. */
    private Set<KeeperStream> changed = new LinkedHashSet<>();

    /**
     * @param all a live view, whose iterators tolerate concurrent changes
     * @param unchangedMax the maximum number of unchanged streams that a round visits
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
