package dev.tidemark.server;

import io.vertx.core.Future;

/** A server of its own, or a node of a cluster: a process runs one or the other. */
interface Service {
    /** Starts everything. Completes when clients can come. */
    Future<Void> start();

    /** The step that the start is at, in words. Any thread. */
    String step();

    /** Stops everything in order, also a start under way. Returns the same future however often it is called. */
    Future<Void> stop();

    /** The port that it listens on; 0 before that. */
    int port();

    String url();
}
