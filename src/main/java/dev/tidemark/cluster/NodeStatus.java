package dev.tidemark.cluster;

import dev.tidemark.backend.Health;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One node in the status of the cluster: its line in the cluster's table, and the result of asking it for a report.
 *
 * @param member the node, as the table shows it
 * @param report null unless the contact is {@link Contact#REPORTED}
 */
record NodeStatus(
        ClusterView.NodeEntry member,
        Contact contact,
        @Nullable NodeReport report) {
    /** The result of asking the node for a report. */
    enum Contact {
        REPORTED,
        /** The node's port refuses connections, or belongs to another node by now. */
        ENDED,
        /** The request has failed in any other way, for example by a timeout. */
        SILENT
    }

    /** The state that operators see. */
    enum State {
        /** The node is new, and hasn't received its share of the shards yet. */
        JOINING,
        SERVING,
        DRAINING,
        /** The node is under a drain, and has no shards left. */
        DRAINED,
        STOPPING,
        /** The node accepts no shards because of a fault of its own. */
        UNFIT,
        /** The node doesn't respond, or writes no heartbeats. Its process may still exist. */
        SILENT,
        /** The node's process has ended. */
        DEAD;

        String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    String name() {
        return member.name();
    }

    NodeLine line() {
        return report == null ? member.line() : report.line();
    }

    State state() {
        NodeLine line = line();
        if (contact == Contact.ENDED) {
            return State.DEAD;
        }
        if (contact == Contact.SILENT || member.isDead()) {
            return State.SILENT;
        }
        return switch (line.phase()) {
            case STOPPING -> State.STOPPING;
            case DRAINING -> line.serving().isEmpty() && line.changing().isEmpty() ? State.DRAINED : State.DRAINING;
            case JOINING, SERVING ->
                !line.accepting() || !line.fit()
                        ? State.UNFIT
                        : line.phase() == NodeLine.Phase.JOINING ? State.JOINING : State.SERVING;
        };
    }

    /** True if the node has stopped, or has lost its shards to others. */
    boolean isGone() {
        return contact == Contact.ENDED || member.isDead();
    }

    /** True if the node would take shards from others. */
    boolean takesShards() {
        return state() == State.SERVING || state() == State.JOINING;
    }

    Set<Integer> shards() {
        return isGone() ? Set.of() : line().serving().keySet();
    }

    Health.@Nullable Lags lags(int shard) {
        return report == null ? null : report.shards().get(shard);
    }

    /** Describes the node's fault; empty if it has none. */
    String fault() {
        List<String> faults = report == null ? List.of() : report.faults();
        return switch (state()) {
            case DEAD -> "its process has ended: " + line().url() + " refuses connections, or belongs to another node";
            case SILENT ->
                contact != Contact.SILENT
                        ? "it responds, but writes no heartbeats: it may be cut off from Redis"
                                + (faults.isEmpty() ? "" : "; " + String.join("; ", faults))
                        : line().url() + " doesn't respond: the node is paused, overloaded or cut off"
                                + (member.isDead() ? ", and writes no heartbeats" : "");
            case UNFIT -> faults.isEmpty() ? "it takes no shards now; its log says why" : String.join("; ", faults);
            case STOPPING -> "";
            default -> String.join("; ", faults);
        };
    }
}
