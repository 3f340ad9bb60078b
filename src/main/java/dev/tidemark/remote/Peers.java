package dev.tidemark.remote;

/** The other nodes, as far as a link needs them. Any thread. */
public interface Peers {
    /** True if no living node has the URL, so that no call should wait for a response from there. */
    boolean isDead(String url);

    /** Reports that a node refused a connection. */
    void refused(String url);
}
