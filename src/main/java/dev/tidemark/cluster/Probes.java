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
     * Probes the nodes that have just fallen silent. Also probes the <i>sleepers</i>: dead nodes of an older version,
     * whose processes may only be paused.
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
        for (String node : liveness.sleepersToAsk()) {
            probe.accepts(url(node)).onSuccess(accepts -> loop.post(() -> liveness.sleeperProbed(node, accepts)));
        }
    }

    private String url(String node) {
        return Objects.requireNonNull(liveness.line(node)).url();
    }
}
