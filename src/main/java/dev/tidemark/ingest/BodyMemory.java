package dev.tidemark.ingest;

import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.Clock;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.PriorityQueue;
import java.util.Set;

/**
 * The memory of all request bodies, from the first byte to the answer: as they came, unpacked, and parsed. Each request has a
 * {@link Share}.
 *
 * <p>A large body of known length waits with the client until there is room for all of it ({@link Share#mayBegin}). A body that is refused
 * halfway would have to be sent again, and would meet the same crowd.
 *
 * <p>When the memory is full, a request loses its share: the one that holds the most for the longest time without progress (bytes times the
 * time for which the body has stood still). So a small body always gets room, however many others wait. A large one gets room only from
 * bodies that stand still or come slowly, because large bodies would otherwise drive each other out for ever. A complete body keeps its
 * share, because the events may be stored already.
 *
 * <p>Any thread. All event loops share the heap, so they share this memory, too. Its one lock is held for moments.
 */
public final class BodyMemory {
    /** Greatest size of a small body. */
    private static final int SMALL_BYTES = 64 << 10;
    /** Time without progress after which a body counts as standing still. */
    private static final long STILL_NS = 1_000_000_000;
    /** Divisor of the memory: one such part comes on top for small bodies, because complete bodies can fill the rest. */
    private static final int RESERVE_PART = 8;
    /**
     * Divisor of the memory: complete bodies may use one such part of the reserve when they are parsed, because events take a little more
     * than their bytes.
     */
    private static final int PARSED_PART = 2 * RESERVE_PART;

    /** Speed that a large body must reach, after a moment. Otherwise no room is kept for the rest of the body. */
    private static final long FAST_BYTES_A_SECOND = 1 << 20;
    /** Speed below which a body is as good as standing still, after the same moment. */
    private static final long SLOW_BYTES_A_SECOND = 256 << 10;

    private static final long MOMENT_NS = 1_000_000_000;

    private final long bytesMax;
    private final Clock clock;
    private final Set<Share> arriving = new LinkedHashSet<>();
    /** Large bodies that haven't begun to come; the next one first. */
    private final PriorityQueue<Share> waiting = new PriorityQueue<>(Comparator.comparingLong(share -> share.rank));

    private long arrivals;
    private long held;

    /** @param bytesMax limit for all bodies together */
    public BodyMemory(long bytesMax, Clock clock) {
        this.bytesMax = bytesMax;
        this.clock = clock;
    }

    /** Bytes that all bodies hold. */
    public synchronized long held() {
        return held;
    }

    /**
     * Makes the share of a request that holds nothing yet.
     *
     * @param lost called at most once, if the share is taken away, on any thread, which must not be held up
     */
    public Share share(Runnable lost) {
        return new Share(lost);
    }

    /** Bytes that are taken, or will be in a moment. Bodies that stand still don't count, because a large body takes their place. */
    private long spokenFor(long nowNs) {
        long sum = held;
        for (Share one : arriving) {
            sum += one.behindNs(nowNs) >= STILL_NS ? -one.bytes : one.expected(nowNs);
        }
        return sum;
    }

    /** The share of one request. */
    public final class Share {
        private final Runnable lost;
        /** Place among the large bodies; 0 if this one has never waited. A large body lets some smaller ones pass that come later. */
        private long rank;

        private boolean waits;
        /** Time when the body was announced, later by the time for which it was held back. */
        private long begunNs;
        /** Time since when the body has come and was held back; 0 if that isn't so. */
        private long heldBackNs;
        /** Size of the complete body, as far as it is known. */
        private long wholeBytes;

        private long bytes;
        /** Time since when the body has stood still. */
        private long freshNs;

        private boolean ended;

        private Share(Runnable lost) {
            this.lost = lost;
            begunNs = clock.monotonicNs();
            freshNs = begunNs;
        }

        /**
         * True if a body may be taken. If not, ask again when its beginning has come, a few times a second, because a body that stops
         * asking loses its place. A body whose beginning came slowly keeps no others waiting.
         *
         * @param length size of the body in bytes
         */
        public boolean mayBegin(long length) {
            synchronized (BodyMemory.this) {
                if (ended || length <= SMALL_BYTES) {
                    return true;
                }
                long nowNs = clock.monotonicNs();
                freshNs = nowNs;
                if (rank == 0) {
                    rank = ++arrivals + length / SMALL_BYTES;
                } else if (heldBackNs == 0) {
                    heldBackNs = nowNs;
                }
                if (!waits) {
                    waits = true;
                    waiting.add(this);
                }
                while (nowNs - waiting.element().freshNs >= STILL_NS) {
                    waiting.remove().waits = false;
                }
                if (waiting.element() != this || spokenFor(nowNs) + length > bytesMax) {
                    return false;
                }
                waiting.remove();
                waits = false;
                begunNs += heldBackNs == 0 ? 0 : nowNs - heldBackNs;
                wholeBytes = length;
                arriving.add(this);
                return true;
            }
        }

        /** Time for which the body has stood still, or by which it is later than a slow body may be. */
        private long behindNs(long nowNs) {
            return Math.max(0, Math.max(nowNs - freshNs, lateNs(SLOW_BYTES_A_SECOND, nowNs)));
        }

        private long lateNs(long bytesASecond, long nowNs) {
            return nowNs - begunNs - MOMENT_NS - bytes * 1_000_000_000 / bytesASecond;
        }

        /** Bytes that are still to come, and for which room is kept. */
        private long expected(long nowNs) {
            return lateNs(FAST_BYTES_A_SECOND, nowNs) <= 0 ? Math.max(0, wholeBytes - bytes) : 0;
        }

        /**
         * Takes room for bytes that came. Others may lose their shares for that.
         *
         * @param sinceNs time since when the body has made no progress, monotonic nanoseconds
         * @return false if there is no room, or if the share was lost
         */
        public boolean arrived(long more, long sinceNs) {
            synchronized (BodyMemory.this) {
                if (ended) {
                    return false;
                }
                freshNs = sinceNs;
                if (bytes == 0) {
                    arriving.add(this);
                }
                return take(more, 0);
            }
        }

        /** Takes room for a complete body that was unpacked or parsed, and has {@code allBytes} now. False if there is no room for that. */
        public boolean becomes(long allBytes) {
            synchronized (BodyMemory.this) {
                freshNs = clock.monotonicNs();
                return !ended && take(allBytes - bytes, bytesMax / PARSED_PART);
            }
        }

        /** Takes the same room, or fails with a problem. */
        void need(long allBytes) {
            if (!becomes(allBytes)) {
                throw Problem.overloaded(
                        "request bodies take all the memory that there is for them, and this one needs " + allBytes
                                + " bytes now; try again");
            }
        }

        /** Notes that the body is complete, so that the share can't be lost any more. False if it was lost before. */
        public boolean complete() {
            synchronized (BodyMemory.this) {
                arriving.remove(this);
                return !ended;
            }
        }

        /** Gives back all memory of the share. */
        public void release() {
            synchronized (BodyMemory.this) {
                ended = true;
                arriving.remove(this);
                if (waits) {
                    waits = false;
                    waiting.remove(this);
                }
                held -= bytes;
                bytes = 0;
            }
        }

        private boolean take(long more, long onTop) {
            boolean small = bytes + more <= SMALL_BYTES;
            while (more > 0 && held + more > bytesMax + (small ? bytesMax / RESERVE_PART : onTop)) {
                Share worst = worst(more, small ? 0 : STILL_NS);
                if (worst == this) {
                    return false;
                }
                // The bytes are free a moment later, when the other request's event loop gets to it.
                worst.release();
                worst.lost.run();
            }
            bytes += more;
            held += more;
            return true;
        }

        /** The share that must go so that this one may grow; this share itself if no other costs more. */
        private Share worst(long more, long stillNs) {
            long nowNs = clock.monotonicNs();
            Share worst = this;
            double most = cost(bytes + more, nowNs);
            for (Share other : arriving) {
                double cost = other.cost(other.bytes, nowNs);
                if (other != this && cost > most && other.behindNs(nowNs) >= stillNs) {
                    worst = other;
                    most = cost;
                }
            }
            return worst;
        }

        private double cost(long ofBytes, long nowNs) {
            return ofBytes * (1e6 + behindNs(nowNs));
        }
    }
}
