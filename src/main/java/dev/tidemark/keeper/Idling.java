package dev.tidemark.keeper;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The part of a stream that outlasts its time without use. An idle stream has no keeper, no keys in Redis, and no place in any round. Its
 * {@link KeeperStream} lives only as long as somebody holds it, and wakes as the same object. Any thread; {@link IdleStreams} writes.
 */
final class Idling {
    /**
     * The life cycle.
     *
     * <pre>
     *   CREATING ─> AWAKE ─ rest ─> IDLE ─ wake ─> UNOPENED ─ keys ─> AWAKE
     *   a start:    IDLE ─> AWAKE, or FOUND_… ─ keys ─> AWAKE
     *   a deletion: any ─> PINNED
     * </pre>
     */
    enum State {
        /** The record isn't stored yet. */
        CREATING,
        /** In the rounds, with its keys in Redis. */
        AWAKE,
        /** In no round, and without keys. Only an opening tells whether events are lost. */
        IDLE,
        /** See {@link LiveStream#isIdleAndWhole}. */
        IDLE_WHOLE,
        /** An adopted stream, until the start wakes it. */
        IDLE_ADOPTED,
        /** In the rounds again, and still without keys. */
        UNOPENED,
        /** The previous process may have removed the keys, or left events there. Only an opening tells. */
        FOUND_UNCHECKED,
        /** The registry in Redis may lack the stream, although its keys must stay as they are. */
        FOUND_UNREGISTERED,
        /** Awake for good: a stream with several stripes or members, an adopted one, or one that is gone. */
        PINNED,
        /** Deleted while it had no keys. */
        PINNED_UNOPENED;

        boolean isIdle() {
            return this == IDLE || this == IDLE_WHOLE || this == IDLE_ADOPTED;
        }

        boolean staysAwake() {
            return this == PINNED || this == PINNED_UNOPENED || this == IDLE_ADOPTED;
        }

        boolean mayBecomeIdle() {
            return !isIdle() && !staysAwake();
        }

        /** True if the stream hasn't been opened since it was idle. */
        boolean isUnopened() {
            return this == IDLE || this == IDLE_WHOLE || this == UNOPENED || this == PINNED_UNOPENED;
        }

        /** True if Redis may lack the stream's keys without any loss. */
        boolean lacksKeys() {
            return isUnopened() || this == FOUND_UNCHECKED;
        }

        State pinned() {
            return lacksKeys() ? PINNED_UNOPENED : PINNED;
        }

        /** The state once Redis has the keys, and names the stream. */
        State withKeys() {
            return switch (this) {
                case UNOPENED, FOUND_UNCHECKED, FOUND_UNREGISTERED -> AWAKE;
                case PINNED_UNOPENED -> PINNED;
                case CREATING, AWAKE, IDLE, IDLE_WHOLE, IDLE_ADOPTED, PINNED -> this;
            };
        }
    }

    final IdleStreams owner;
    private volatile State state = State.CREATING;

    /** The entry in the registry with which a direct stream may become young, maybe still under way; null if it wasn't asked for. */
    volatile @Nullable Future<?> registration;

    // Activity, which any state may have.
    /** True if the stream was read or written since the last look. */
    volatile boolean isUsed;
    /** Number of changes of the record that are under way. Guarded by the owner. */
    int changes;
    /** True if one has ended since the last look. */
    volatile boolean wasChanged;

    /** The newest event when the stream became idle. */
    volatile Position last = Position.ZERO;

    /** See {@link LiveStream#idleTail}. {@link IdleTails} writes. */
    volatile List<Slice> tail = List.of();

    /** The last removal of the keys, maybe still under way. */
    volatile Future<?> removal = Future.succeededFuture();

    Idling(IdleStreams owner) {
        this.owner = owner;
    }

    State state() {
        return state;
    }

    synchronized void change(UnaryOperator<State> next) {
        state = next.apply(state);
    }
}
