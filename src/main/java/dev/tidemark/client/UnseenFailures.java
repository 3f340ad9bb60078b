package dev.tidemark.client;

import dev.tidemark.client.TidemarkException.Stored;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps the failures of {@link Producer#send} that the program hasn't seen, until a flush throws them. Thread-safe. */
final class UnseenFailures {
    /** Most failures that are kept for a producer. Further ones are only counted. */
    private static final int KEPT_MAX = 16;
    /** Most producers with a tally of their own. The failures of further producers are counted together, for the client's flush. */
    private static final int PRODUCERS_MAX = 10_000;

    private record Failure(String stream, RuntimeException why) {
        boolean mayBeStored() {
            return !(why instanceof TidemarkException known && known.stored() == Stored.NO);
        }
    }

    /** The failures of one producer. */
    private static final class Tally {
        final Object key;
        /** The first failures; never empty. */
        final List<Failure> kept = new ArrayList<>(1);

        long count;
        long mayBeStored;
        boolean isRaised;

        Tally(Object key) {
            this.key = key;
        }

        void add(Failure failure, int times) {
            count += times;
            mayBeStored += failure.mayBeStored() ? times : 0;
        }
    }

    /** Watches one call. */
    final class Watch {
        private final boolean isLogged = !FailureLog.isWriting();
        private boolean isSeen;
        private @Nullable Tally tally;
        private @Nullable Failure failure;

        void failed(Producer producer, RuntimeException why) {
            synchronized (UnseenFailures.this) {
                if (isSeen) {
                    return;
                }
                boolean hasPlace = tallies.size() < PRODUCERS_MAX || tallies.containsKey(producer.key);
                failure = new Failure(producer.stream(), why);
                tally = tallies.computeIfAbsent(hasPlace ? producer.key : UnseenFailures.this, Tally::new);
                tally.add(failure, 1);
                if (tally.kept.size() < KEPT_MAX) {
                    tally.kept.add(failure);
                }
            }
            if (isLogged) {
                log.add(producer.stream(), why, this::isUnseen);
            }
        }

        private boolean isUnseen() {
            synchronized (UnseenFailures.this) {
                return !isSeen && tally != null && !tally.isRaised;
            }
        }

        /** Records that the program has received the failure, or will receive it. */
        void seen() {
            synchronized (UnseenFailures.this) {
                if (!isSeen && tally != null && failure != null) {
                    tally.add(failure, -1);
                    if (tally.count == 0) {
                        tallies.remove(tally.key, tally);
                    } else if (tally.kept.size() > 1) {
                        tally.kept.remove(failure);
                    }
                }
                isSeen = true;
            }
        }
    }

    private final FailureLog log;

    // guarded by this
    private final Map<Object, Tally> tallies = new LinkedHashMap<>();

    UnseenFailures(FailureLog log) {
        this.log = log;
    }

    Watch watch() {
        return new Watch();
    }

    /** Throws and forgets a producer's failures, or those of all producers if {@code producer} is null. */
    synchronized void raise(@Nullable Producer producer) {
        List<Tally> raised = producer == null
                ? List.copyOf(tallies.values())
                : Stream.ofNullable(tallies.get(producer.key)).toList();
        if (!raised.isEmpty()) {
            for (Tally tally : raised) {
                tallies.remove(tally.key);
                tally.isRaised = true;
            }
            throw summary(raised);
        }
    }

    private static RuntimeException summary(List<Tally> failed) {
        Failure first = failed.get(0).kept.get(0);
        long others = failed.stream().mapToLong(tally -> tally.count).sum() - 1;
        Stored stored = failed.stream().anyMatch(tally -> tally.mayBeStored > 0) ? Stored.UNKNOWN : Stored.NO;
        return first.why instanceof TidemarkException known
                ? known.with(
                        stored,
                        "; a send to '" + first.stream + "' failed" + (others == 0 ? "" : ", and " + others + " more"))
                : first.why;
    }
}
