package dev.tidemark.keeper;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.memory.IdleTails;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One stream's state between idle and awake. An idle stream has no keeper and no keys in Redis, and periodic jobs don't
 * visit it. Its {@link KeeperStream} lives only as long as something refers to it, and wakes as the same object. Any
 * thread; {@link IdleStreams} writes.
 */
public final class IdleState {
    /**
     * The life cycle. "Keys" stands for restoring the stream's keys in Redis.
     *
     * <pre>
     *   CREATING ─> AWAKE ─ unused ─> IDLE ─ wake ─> UNOPENED ─ keys ─> AWAKE
     *   a start:    IDLE ─> AWAKE, or FOUND_… ─ keys ─> AWAKE
     *   a deletion: any ─> PINNED
     * </pre>
     */
    enum State {
        /** The record isn't stored yet. */
        CREATING,
        /** Periodic jobs visit the stream, and Redis has its keys. */
        AWAKE,
        /** Idle, without keys in Redis. Only an opening can show whether events are lost. */
        IDLE,
        /**
         * Idle, without keys in Redis, and no loss is suspected. Reads can trust the archive without opening the
         * stream.
         */
        IDLE_WHOLE,
        /** An adopted stream, until the start wakes it. */
        IDLE_ADOPTED,
        /** Awake again, but still without keys in Redis. */
        UNOPENED,
        /**
         * Found at the start. The previous process may have removed the keys, or left events in them; only an opening
         * shows which.
         */
        FOUND_UNCHECKED,
        /** Found at the start, and perhaps missing from the registry in Redis. Its keys must not be changed. */
        FOUND_UNREGISTERED,
        /** Never becomes idle: a stream with several stripes or members, an adopted one, or a deleted one. */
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

        /** The state after Redis has got the stream's keys, and its entry in the registry. */
        State withKeys() {
            return switch (this) {
                case UNOPENED, FOUND_UNCHECKED, FOUND_UNREGISTERED -> AWAKE;
                case PINNED_UNOPENED -> PINNED;
                case CREATING, AWAKE, IDLE, IDLE_WHOLE, IDLE_ADOPTED, PINNED -> this;
            };
        }
    }

    /** The state that all streams share if their shard has no young streams. */
    static final IdleState NEVER = new IdleState(null);

    private final @Nullable IdleStreams owner;
    private volatile State state;

    /**
     * The write to the registry that must precede a direct stream's becoming young. It may be in progress; null if it
     * wasn't begun.
     */
    volatile @Nullable Future<?> registration;

    // These fields track activity, in any state.
    /** True if the stream was read or written since the last {@link #takeUse}. */
    volatile boolean isUsed;
    /** Number of changes of the record that are in progress. Guarded by {@link #owner}. */
    int changes;
    /**
     * True if a change of the record has ended, or a move of events to the stream's folder has begun, since the last
     * {@link #takeUse}.
     */
    volatile boolean wasChanged;

    /** The newest event when the stream became idle. */
    public volatile Position last = Position.ZERO;

    /**
     * The newest events of an idle stream, if a reader has fetched them lately; otherwise empty. {@link IdleTails}
     * writes.
     */
    public volatile List<Slice> tail = List.of();

    /** The last removal of the stream's keys, which may be in progress. */
    volatile Future<?> removal = Future.succeededFuture();

    IdleState(@Nullable IdleStreams owner) {
        this.owner = owner;
        state = owner == null ? State.PINNED : State.CREATING;
    }

    IdleStreams owner() {
        return Objects.requireNonNull(owner, "a shard with young streams");
    }

    State state() {
        return state;
    }

    synchronized void change(UnaryOperator<State> next) {
        state = next.apply(state);
    }

    boolean isYoung(StreamId stream) {
        return owner != null && owner.has(stream);
    }

    /** True if the stream is awake, and may become idle. */
    public boolean mayBecomeIdle() {
        return state.mayBecomeIdle();
    }

    /** True if the stream hasn't been opened since it was idle. */
    public boolean isUnopened() {
        return state.isUnopened();
    }

    /** Records a read or a write. */
    void touch() {
        if (!isUsed) {
            isUsed = true;
        }
    }

    /** True if the stream was read or written since the last call. */
    public boolean takeUse() {
        wasChanged = false;
        boolean was = isUsed;
        isUsed = false;
        return was;
    }

    /** Wakes the stream if it is idle. */
    void wake(KeeperStream stream) {
        if (state.isIdle()) {
            owner().wake(stream);
        }
    }

    /** Restores the keys in Redis of a stream that was idle. Called before each opening. */
    public Future<Void> restoreKeys(KeeperStream stream, Position watermark) {
        return owner == null ? Future.succeededFuture() : owner.restoreKeys(stream, watermark);
    }
}
