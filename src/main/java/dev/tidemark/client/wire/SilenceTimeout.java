package dev.tidemark.client.wire;

/** Marks an HTTP client for which the timeout of a request limits each wait for the server, and never the whole response. */
public interface SilenceTimeout {}
