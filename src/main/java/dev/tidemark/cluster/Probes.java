package dev.tidemark.cluster;

import dev.tidemark.runtime.EventLoop;
import java.util.Objects;
import java.util.function.LongSupplier;

/** Probes the ports of silent nodes, and reports the results to {@link NodeLiveness}. Owned by the node's event loop. */
record Probes(NodeLiveness members, Probe probe, EventLoop loop, LongSupplier nowMs) {
    /**
     * Probes the suspected nodes and the sleepers.
     *
     * @param refused runs after each refusal by a suspected node
     */
    void ask(Runnable refused) {
        for (String node : members.suspects()) {
            probe.refuses(url(node))
                    .onSuccess(refuses -> loop.post(() -> {
                        if (refuses) {
                            members.refused(node, nowMs.getAsLong());
                            refused.run();
                        }
                    }));
        }
        for (String node : members.sleepersToAsk()) {
            probe.accepts(url(node)).onSuccess(accepts -> loop.post(() -> members.sleeperProbed(node, accepts)));
        }
    }

    private String url(String node) {
        return Objects.requireNonNull(members.line(node)).url();
    }
}
