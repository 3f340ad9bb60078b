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
 * Records whether one stream is idle or awake, and whether Redis has its keys. Any thread; {@link IdleStreams} changes
 * the state.
 *
 * <p>A young stream that nobody uses becomes idle: it has no keeper, its keys are removed from Redis, and periodic jobs
 * don't visit it. It comes back in two steps. <i>Waking</i> puts it back among the streams that periodic jobs visit,
 * and needs no I/O. <i>Opening</i> restores its keys, and lets its keeper read the stream's end. {@link State} lists
 * all states.
 *
 * <p>An idle stream's {@link KeeperStream} lives only as long as something refers to it, and wakes as the same object.
 */
public final class IdleState {
    /**
     * The life cycle. "open" stands for the first step of an opening, {@link IdleState#restoreKeys}.
     *
     * <pre>
     * The usual cycle
     *   CREATING ─ record stored ─> AWAKE ─ unused ─> IDLE_WHOLE or IDLE ─ wake ─> UNOPENED ─ open ─> AWAKE
     *   (An UNOPENED stream that stays unused becomes idle again.)
     *
     * A stream that can never become idle
     *   CREATING ─ record stored ─> PINNED
     *
     * At a start, all young streams are idle. It wakes those that the previous process may have had open:
     *   listed in the registry   IDLE_WHOLE or IDLE ─> AWAKE
     *   not listed               IDLE_WHOLE or IDLE ─> FOUND_UNCHECKED or FOUND_UNREGISTERED ─ open ─> AWAKE
     *   adopted                  IDLE_ADOPTED ─> PINNED
     *
     * A deletion
     *   a state in which lacksKeys() is true ─> PINNED_UNOPENED ─ open ─> PINNED
     *   any other state ─> PINNED
     * </pre>
     */
    enum State {
        /** The stream is being created, and its record isn't stored yet. */
        CREATING,
        /** Periodic jobs visit the stream, and Redis has its keys. It can become idle if it is young. */
        AWAKE,
        /** Idle, but its newest events may be lost. Only an opening can show that, so a read must open the stream. */
        IDLE,
        /**
         * Idle and <i>whole</i>: no loss is suspected, so reads can trust the archive without opening the stream. This
         * is the usual idle state.
         */
        IDLE_WHOLE,
        /**
         * A young adopted stream, during a start. An adopted stream never becomes idle while the server runs. But a
         * start first treats all young streams as idle, and then wakes the adopted ones, which makes them
         * {@link #PINNED}.
         */
        IDLE_ADOPTED,
        /** Woken after being idle, but not opened yet, so the keys in Redis aren't restored. */
        UNOPENED,
        /**
         * Woken by the start, and not listed in the registry. The previous process was probably making the stream idle,
         * so missing keys are no loss. The opening creates the keys if they are missing.
         */
        FOUND_UNCHECKED,
        /**
         * Woken by the start, and not listed in the registry, although an earlier start found the stream awake. Missing
         * keys may be a loss then. So the opening only adds the stream to the registry, and doesn't create keys.
         */
        FOUND_UNREGISTERED,
        /**
         * Awake, and never becomes idle. That applies to a stream with several stripes or members, a collection, an
         * adopted stream, a deleted one, and all streams of a shard without young streams.
         */
        PINNED,
        /** Like {@link #PINNED}, for a stream that was deleted before its keys were restored. */
        PINNED_UNOPENED;

        boolean isIdle() {
            return this == IDLE || this == IDLE_WHOLE || this == IDLE_ADOPTED;
        }

        /** True if the stream never becomes idle once it is awake. */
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

        /** True if the keys may have been removed on purpose. Missing keys then don't mean that events are lost. */
        boolean lacksKeys() {
            return isUnopened() || this == FOUND_UNCHECKED;
        }

        /** The state after a deletion. */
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

    /** Null only for {@link #NEVER}. */
    private final @Nullable IdleStreams owner;

    private volatile State state;

    /**
     * The write that adds a direct stream to the registry, which must succeed before the stream may become young. Null
     * if it wasn't begun; see {@link IdleStreams#isRegistered}.
     */
    volatile @Nullable Future<?> registration;

    // The next three fields keep a stream awake. The periodic job that makes streams idle calls takeUse(), and skips a
    // stream that was used. IdleStreams.makeIdle() then checks the other two, to catch a change that came in between.

    /** True if the stream was read or written since the last {@link #takeUse}. */
    volatile boolean isUsed;
    /** Number of changes of the stream's record that are in progress. Guarded by {@link #owner}. */
    int changes;
    /**
     * True if, since the last {@link #takeUse}, a change of the record has ended, or a move of events from the shared
     * queue to the stream's folder has begun.
     */
    volatile boolean wasChanged;

    /** The newest event when the stream became idle. */
    public volatile Position last = Position.ZERO;

    /** See {@link KeeperStream#wholeThrough}. */
    volatile @Nullable Position wholeThrough;

    /** True if the start has woken the stream, and only Redis must still confirm that it ends with {@link #last}. */
    volatile boolean isEndUnconfirmed;

    /** The question for that confirmation, while it is under way. On the keeper's event loop. */
    @Nullable
    Future<Void> confirmation;

    /**
     * The newest events of an idle stream, if a reader has fetched them lately; otherwise empty. {@link IdleTails}
     * writes.
     */
    public volatile List<Slice> tail = List.of();

    /** The removal of the stream's keys from Redis that began when it last became idle. It may be in progress. */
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

    /** True if the stream was read or written since the last call. Resets {@link #isUsed} and {@link #wasChanged}. */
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
