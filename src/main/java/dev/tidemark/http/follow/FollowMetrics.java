package dev.tidemark.http.follow;

import dev.tidemark.runtime.DurationHistogram;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/** Metrics of the followers of one event loop. That loop writes, any thread reads. */
public final class FollowMetrics {
    final LongAdder delivered = new LongAdder();
    final LongAdder encoded = new LongAdder();
    final LongAdder waitingBytes = new LongAdder();
    volatile long parked;
    /** Time from an event's id to its delivery to a follower at the tail. */
    public final DurationHistogram lag = new DurationHistogram();

    private final Map<Closed, LongAdder> closed = new EnumMap<>(Closed.class);

    /** Reasons why a subscription ends. */
    public enum Closed {
        /** The client disconnected, or stopped responding. */
        CLIENT,
        /** The server shuts down, has no room, or can't reach Redis. The client is asked to reconnect. */
        UNAVAILABLE,
        /** The client read its events too slowly, and had asked to be closed in that case. */
        TOO_SLOW,
        /** The request or a message was wrong. */
        BAD_REQUEST,
        FORBIDDEN,
        /** There is no such stream, or it was deleted. */
        NO_STREAM,
        /** The next events are gone, and the client had asked to be closed in that case. */
        EXPIRED,
        /** The client has received the stream's finish. */
        FINISHED,
        /** The server failed. */
        ERROR;

        public String label() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** The reason that a close code of {@code ProblemJson} stands for. */
        public static Closed of(short closeCode) {
            return switch (closeCode) {
                case 4000 -> UNAVAILABLE;
                case 4001 -> TOO_SLOW;
                case 4501 -> FORBIDDEN;
                case 4504 -> NO_STREAM;
                case 4510 -> EXPIRED;
                case 1011 -> ERROR;
                default -> BAD_REQUEST;
            };
        }
    }

    public FollowMetrics() {
        for (Closed reason : Closed.values()) {
            closed.put(reason, new LongAdder());
        }
    }

    /** Counts events that were delivered to a follower. */
    public void countDelivered(int events) {
        delivered.add(events);
    }

    public void closed(Closed reason) {
        counted(reason).increment();
    }

    /** Subscriptions that have ended for this reason. */
    public long closedFor(Closed reason) {
        return counted(reason).sum();
    }

    private LongAdder counted(Closed reason) {
        return Objects.requireNonNull(closed.get(reason));
    }

    /** Number of events delivered to followers. An event counts once for each follower. */
    public long events() {
        return delivered.sum();
    }

    /** Number of events encoded into frames or lines. This is lower than {@link #events}, because followers at the same position share an encoding. */
    public long encodedEvents() {
        return encoded.sum();
    }

    /** Number of subscriptions that wait for a quiet stream without keeping it awake. */
    public long parked() {
        return parked;
    }

    /** Bytes that wait for WebSocket clients now. */
    public long waitingBytes() {
        return waitingBytes.sum();
    }
}
