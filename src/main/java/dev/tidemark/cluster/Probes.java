package dev.tidemark.cluster;

import dev.tidemark.runtime.EventLoop;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * Probes the ports of silent nodes, and reports the results to {@link NodeLiveness}. A node is <i>silent</i> if its
 * heartbeats have stopped. If its port also refuses connections, its process has probably ended. Owned by the node's event loop.
 */
record Probes(NodeLiveness liveness, Probe probe, EventLoop loop, LongSupplier nowMs) {
    /**
     * Probes the nodes that have just fallen silent.
     *
     * @param refused runs each time that the port of a silent node refuses a connection
     */
    void ask(Runnable refused) {
        for (String node : liveness.suspects()) {
            probe.refuses(url(node))
                    .onSuccess(refuses -> loop.post(() -> {
                        if (refuses) {
                            liveness.refused(node, nowMs.getAsLong());
                            refused.run();
                        }
                    }));
        }
    }

    private String url(String node) {
        return Objects.requireNonNull(liveness.line(node)).url();
    }
}
