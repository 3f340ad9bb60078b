package dev.tidemark.keeper;

import io.vertx.core.Future;

/** The keepers of a shard, as the owner of its streams needs them. Any thread; futures complete on the caller's context. */
public interface Keepers {
    Future<Void> open(KeeperStream stream);

    /** Opens the acceptance window that the stream got: claimed times count from now on. */
    Future<Void> openWindow(KeeperStream stream);

    /** Tells a member's keeper that there is a higher position to reach. */
    void reach(KeeperStream member);

    /** Closes the stripes of a deleted stream; appends under way fail. */
    Future<Void> close(KeeperStream stream);
}
