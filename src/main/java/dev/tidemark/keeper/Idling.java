package dev.tidemark.keeper;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The part of a stream that outlasts its time without use. An idle stream has no keeper, no keys in Redis, and no place in any round. Its
 * {@link KeeperStream} lives only as long as somebody holds it, and wakes as the same object. Any thread; {@link IdleStreams} writes.
 */
public final class Idling {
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

    /** For all streams of a shard without young streams. */
    static final Idling NEVER = new Idling(null);

    private final @Nullable IdleStreams owner;
    private volatile State state;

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

    Idling(@Nullable IdleStreams owner) {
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

    /** Notes a read or a write. */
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

    /** Ends the time without use, if there is one. */
    void wake(KeeperStream stream) {
        if (state.isIdle()) {
            owner().wake(stream);
        }
    }

    /** Gives a stream that was idle its keys in Redis back. Comes before each opening. */
    public Future<Void> restoreKeys(KeeperStream stream, Position watermark) {
        return owner == null ? Future.succeededFuture() : owner.restoreKeys(stream, watermark);
    }
}
