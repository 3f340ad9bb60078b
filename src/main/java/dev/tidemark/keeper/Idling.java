package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/**
 * The part of a stream that outlasts its time without use. An idle stream has no keeper, no keys in Redis, and no place in any round. Its
 * {@link KeeperStream} lives only as long as somebody holds it, and wakes as the same object. Any thread; {@link IdleStreams} writes.
 */
final class Idling {
    final IdleStreams owner;
    /** False while the stream is being created. */
    volatile boolean exists;

    volatile boolean isIdle;
    /** True for a stream with several stripes or members, an adopted one, or one that is gone. */
    volatile boolean staysAwake;
    /** True if Redis may lack the stream's keys without any loss. */
    volatile boolean lacksKeys;
    /** True if the registry in Redis may lack the stream, although its keys must stay as they are. */
    volatile boolean isUnregistered;

    /** The entry in the registry with which a direct stream may become young, maybe still under way; null if it wasn't asked for. */
    volatile @Nullable Future<?> registration;
    /** True if the previous process may have left events in Redis. Only an opening tells. */
    volatile boolean isUnchecked;
    /** True if the stream was read or written since the last look. */
    volatile boolean isUsed;
    /** Number of changes of the record that are under way. Guarded by the owner. */
    int changes;
    /** True if one has ended since the last look. */
    volatile boolean wasChanged;

    /** The newest event when the stream became idle. */
    volatile Position last = Position.ZERO;
    /** See {@link LiveStream#isIdleAndWhole}. */
    volatile boolean isWhole;
    /** The last removal of the keys, maybe still under way. */
    volatile Future<?> removal = Future.succeededFuture();

    Idling(IdleStreams owner) {
        this.owner = owner;
    }
}
