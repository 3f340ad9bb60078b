package dev.tidemark.ingest;

import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.Clock;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.PriorityQueue;
import java.util.Set;

/**
 * Limits the memory of all request bodies, from the first byte to the response: as they came, unpacked, and parsed.
 * Each request has a {@link Share}.
 *
 * <p>A large body of known length stays with the client until there is room for the whole body ({@link
 * Share#mayBegin}). A body that is refused halfway would have to be sent again, and would meet the same shortage.
 *
 * <p>When the memory is full, one request loses its share: the one with the highest product of bytes and time without
 * progress. So a small body always gets room, however many others wait. A large one gets room only from bodies that are
 * stalled or slow, because large bodies would otherwise evict each other for ever. A complete body keeps its share,
 * because its events may be stored already.
 *
 * <p>Any thread. All event loops share the heap, so they share this memory too. The single lock is held only briefly.
 */
public final class BodyMemory {
    /** Greatest size of a small body. */
    private static final int SMALL_BYTES = 64 << 10;
    /** Time without progress after which a body counts as stalled. */
    private static final long STALLED_NS = 1_000_000_000;
    /** Divisor of the memory: one such part comes on top for small bodies, because complete bodies can fill the rest. */
    private static final int RESERVE_PART = 8;
    /**
     * Divisor of the memory: complete bodies may use one such part of the reserve when they are parsed, because events take a little more
     * than their bytes.
     */
    private static final int PARSED_PART = 2 * RESERVE_PART;

    /** Speed that a large body must reach after a grace period. Otherwise no room is kept for the rest of the body. */
    private static final long FAST_BYTES_A_SECOND = 1 << 20;
    /** Speed below which a body counts as stalled, after the same grace period. */
    private static final long SLOW_BYTES_A_SECOND = 256 << 10;

    private static final long GRACE_NS = 1_000_000_000;

    private final long bytesMax;
    private final Clock clock;
    private final Set<Share> arriving = new LinkedHashSet<>();
    /** Large bodies that wait for room, the next one first. */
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
     * @param lost called at most once, if the share is taken away, on any thread; must not block
     */
    public Share share(Runnable lost) {
        return new Share(lost);
    }

    /** Bytes that are in use, or will be soon. Stalled bodies don't count, because a large body may evict them. */
    private long committedBytes(long nowNs) {
        long sum = held;
        for (Share one : arriving) {
            sum += one.stalledNs(nowNs) >= STALLED_NS ? -one.bytes : one.expected(nowNs);
        }
        return sum;
    }

    /** The share of one request. */
    public final class Share {
        private final Runnable lost;
        /**
         * Position in the queue of large bodies; 0 if this body has never waited. A large body lets some smaller ones
         * pass that come later.
         */
        private long rank;

        private boolean waits;
        /** Time when the body was announced, plus the time for which the body was held back. */
        private long begunNs;
        /** Time since which the body's beginning has been here and held back; otherwise 0. */
        private long heldBackNs;
        /** Size of the complete body, as far as it is known. */
        private long wholeBytes;

        private long bytes;
        /** Time of the body's last progress. */
        private long progressNs;

        private boolean ended;

        private Share(Runnable lost) {
            this.lost = lost;
            begunNs = clock.monotonicNs();
            progressNs = begunNs;
        }

        /**
         * True if the body may be read. If not, call again a few times a second once its beginning has arrived, because
         * a body without calls loses its position in the queue. A body whose beginning came slowly keeps no others
         * waiting.
         *
         * @param length size of the body in bytes
         */
        public boolean mayBegin(long length) {
            synchronized (BodyMemory.this) {
                if (ended || length <= SMALL_BYTES) {
                    return true;
                }
                long nowNs = clock.monotonicNs();
                progressNs = nowNs;
                if (rank == 0) {
                    rank = ++arrivals + length / SMALL_BYTES;
                } else if (heldBackNs == 0) {
                    heldBackNs = nowNs;
                }
                if (!waits) {
                    waits = true;
                    waiting.add(this);
                }
                while (nowNs - waiting.element().progressNs >= STALLED_NS) {
                    waiting.remove().waits = false;
                }
                if (waiting.element() != this || committedBytes(nowNs) + length > bytesMax) {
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

        /** Time for which the body has been stalled, or by which it lags the slowest allowed speed. */
        private long stalledNs(long nowNs) {
            return Math.max(0, Math.max(nowNs - progressNs, lateNs(SLOW_BYTES_A_SECOND, nowNs)));
        }

        private long lateNs(long bytesASecond, long nowNs) {
            return nowNs - begunNs - GRACE_NS - bytes * 1_000_000_000 / bytesASecond;
        }

        /** Bytes that are still to come, and for which room is kept. */
        private long expected(long nowNs) {
            return lateNs(FAST_BYTES_A_SECOND, nowNs) <= 0 ? Math.max(0, wholeBytes - bytes) : 0;
        }

        /**
         * Reserves room for bytes that have arrived. Other requests may lose their shares for that.
         *
         * @param sinceNs time since when the body has made no progress, monotonic nanoseconds
         * @return false if there is no room, or if the share was lost
         */
        public boolean arrived(long more, long sinceNs) {
            synchronized (BodyMemory.this) {
                if (ended) {
                    return false;
                }
                progressNs = sinceNs;
                if (bytes == 0) {
                    arriving.add(this);
                }
                return take(more, 0);
            }
        }

        /**
         * Resizes the share of a complete body that was unpacked or parsed, and has {@code allBytes} now. False if
         * there is no room for that.
         */
        public boolean resize(long allBytes) {
            synchronized (BodyMemory.this) {
                progressNs = clock.monotonicNs();
                return !ended && take(allBytes - bytes, bytesMax / PARSED_PART);
            }
        }

        /** Like {@link #resize}, but throws a problem if there is no room. */
        void need(long allBytes) {
            if (!resize(allBytes)) {
                throw Problem.overloaded(
                        "request bodies take all the memory that there is for them, and this one needs " + allBytes
                                + " bytes now; try again");
            }
        }

        /** Marks the body as complete, so that the share can't be lost any more. False if the share was lost before. */
        public boolean complete() {
            synchronized (BodyMemory.this) {
                arriving.remove(this);
                return !ended;
            }
        }

        /** Releases all memory of the share. */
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
                Share worst = worst(more, small ? 0 : STALLED_NS);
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
                if (other != this && cost > most && other.stalledNs(nowNs) >= stillNs) {
                    worst = other;
                    most = cost;
                }
            }
            return worst;
        }

        private double cost(long ofBytes, long nowNs) {
            return ofBytes * (1e6 + stalledNs(nowNs));
        }
    }
}
