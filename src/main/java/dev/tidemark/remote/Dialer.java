package dev.tidemark.remote;

import io.vertx.core.Future;

/** Opens connections for links. */
public interface Dialer {
    /** A bare connection that the node with this {@code cluster.url} has accepted as a link. It belongs to the caller's context. */
    Future<LinkSocket> dial(String url);
}
