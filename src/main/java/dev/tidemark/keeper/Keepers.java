package dev.tidemark.keeper;

import dev.tidemark.event.id.Position;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** The keepers of a shard, as the owner of its streams needs them. Any thread; futures complete on the caller's context. */
public interface Keepers {
    Future<Void> open(KeeperStream stream);

    /** Completes when a request that found Redis full may try again. Fails with the same failure for any other, and after {@code memory.append_wait}. */
    Future<Void> awaitRoom(Throwable failure, long arrivedNs);

    /** Opens the acceptance window that the stream got: claimed times count from now on. */
    Future<Void> openWindow(KeeperStream stream);

    /** Tells a member's keeper that there is a higher position to reach. */
    void reach(KeeperStream member);

    /**
     * Lets a young stream become idle, unless it has anything that the archive lacks, or somebody uses it. Gives true if it is idle now.
     *
     * @param folded W after a fold; null for a stream that wasn't opened since it was idle last
     * @param lostThrough end of the loss at the stream's end that the archive has noted; {@link Position#ZERO} for none
     */
    Future<Boolean> rest(KeeperStream stream, @Nullable Position folded, Position lostThrough);

    /** Closes the stripes of a deleted stream; appends under way fail. */
    Future<Void> close(KeeperStream stream);
}
