package dev.tidemark.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The failure detector. Each node rewrites its line in the cluster's table with every heartbeat, under a rising number.
 * This class compares the lines from one reading of the table to the next, and finds out two things.
 *
 * <p><b>Which nodes are dead.</b> A node is <i>silent</i> while its line doesn't change. After a short silence, its
 * port is <i>probed</i> with a TCP connection. The node is dead after {@code cluster.dead_after}. A slow node gets more
 * time, unless its port refuses two connections: see {@link Pauses}. A node is <i>living</i> if its line has
 * changed recently. So a node may be neither: it has been silent for a while, or only its first line was seen.
 *
 * <p><b>If Redis has gone back</b> to older data, after a restart or failover. A heartbeat number then falls, or a line
 * vanishes. Events may be lost too, which {@link SuspectedLosses} works out from this.
 * <p>All silence is measured in <em>watched time</em>, which stands still while Redis doesn't respond to this node. So
 * no node counts as dead because Redis was unreachable, or because this process was paused. Owned by the node's event
 * loop.
 */
final class NodeLiveness {
    /** Silence after which a node's port is probed. */
    private static final long PROBE_AFTER_MS = 300;
    /** Minimum time between two refused connections for them to count as two. */
    private static final long REFUSALS_APART_MS = 50;
    /** Silence after which the line of a dead node is removed. */
    private static final long REMOVED_MS = 60_000;

    /**
     * Number of new lines after which another node has published its suspected losses. It notices that Redis has gone
     * back in the response to one heartbeat, and writes its suspicion with the next.
     */
    private static final int LINES_TO_REPORT = 2;

    /** Time after a node's return in which its relays find the shards' owners. */
    private static final long RETURNING_MS = 1_000;

    private final String me;
    private final long deadAfterMs;
    private final SortedMap<String, Seen> nodes = new TreeMap<>();
    /** The nodes that had a line in the last response from Redis. */
    private Set<String> listed = Set.of();

    private long watchedMs;

    /** The watched time at which a line last changed in more than its heartbeat number. */
    private long lastChangeMs;

    /** True once Redis has returned the table. */
    private boolean joined;

    /** The watched time at which Redis was last seen to have gone back to older data. */
    private long wentBackMs = Long.MIN_VALUE / 2;

    /** The watched time at which another node last ended a long silence. */
    private long returnedMs = Long.MIN_VALUE / 2;

    /** The monotonic time of Redis's last response. */
    private long heardMs = Long.MIN_VALUE / 2;

    NodeLiveness(String me, long deadAfterMs) {
        this.me = me;
        this.deadAfterMs = deadAfterMs;
    }

    /**
     * A line, and what is known of its node since it was written. Each new line gets a new object, which takes over
     * only some fields from the one before. So the refusals and {@link #missing} are forgotten with each heartbeat.
     */
    private final class Seen {
        private final String text;
        private final NodeLine line;

        /** The watched time at which this line was first seen. The node's silence counts from here. */
        private final long sinceMs;

        /** The watched time at which the node's first line was seen. */
        private final long firstMs;
        /** True if the line has changed at least once, which shows that the node was alive. */
        private final boolean hasChanged;
        /** True if Redis came back with this line, which is older than the one before. */
        private final boolean old;

        /**
         * Counts down from {@link #LINES_TO_REPORT} with each new line; see {@link #haveAllReported}. It starts above 0
         * only for the nodes that were in the table when this one joined.
         */
        private final int linesToWait;

        private final Pauses pauses;

        /** True once the line has vanished from the table without explanation. */
        private boolean missing;

        /** The time of the first refused connection since this line; {@link Long#MAX_VALUE} if there was none. */
        private long refusedMs = Long.MAX_VALUE;

        /** True if a second connection was refused, at least {@link #REFUSALS_APART_MS} after the first. */
        private boolean refusedTwice;

        Seen(String text, NodeLine line, @Nullable Seen before) {
            this.text = text;
            this.line = line;
            sinceMs = watchedMs;
            firstMs = before == null ? watchedMs : before.firstMs;
            hasChanged = before != null;
            // The heartbeat's number has gone back, so Redis has older data. A step back by one is tolerated: an
            // ordinary failover may cost one heartbeat, because heartbeats don't wait for a replica.
            old = before != null && NodeLine.beat(text) < NodeLine.beat(before.text) - 1;
            linesToWait = before == null ? (joined ? 0 : LINES_TO_REPORT) : Math.max(0, before.linesToWait - 1);
            pauses = before == null ? new Pauses(deadAfterMs) : before.pauses;
            if (before != null) {
                pauses.ended(sinceMs - before.sinceMs, sinceMs);
            }
        }
    }

    /**
     * Updates the nodes from the table that Redis has returned. A missing line counts as unchanged.
     *
     * @param removed nodes whose lines were removed on purpose, so that their absence is no sign of an older Redis
     */
    void update(Map<String, String> lines, Set<String> removed, long nowMs) {
        long pauseMs = nowMs - heardMs;
        heardMs = nowMs;
        // A long break between two responses was an outage or a pause of this process, and doesn't count.
        watchedMs += pauseMs > deadAfterMs / 2 ? 0 : pauseMs;
        lines.forEach((node, text) -> {
            Seen before = nodes.get(node);
            if (before == null || !before.text.equals(text)) {
                returnedMs = before != null && isCutOff(node, before) ? watchedMs : returnedMs;
                // Usually only the heartbeat's number has changed. Then reuse the parsed line, and record no change.
                NodeLine same = before != null && NodeLine.saySame(before.text, text) ? before.line : null;
                lastChangeMs = same == null ? watchedMs : lastChangeMs;

                Seen seen = new Seen(text, same == null ? NodeLine.of(text) : same, before);
                wentBackMs = seen.old ? watchedMs : wentBackMs;
                nodes.put(node, seen);
            }
        });
        // A node that shuts down first writes a line that accepts no shards, and then removes it. This node may
        // miss that line: the other one had no shards and left at once, or this node was paused. Its last known line
        // then still accepts shards, and the check below would mistake its absence for an older Redis. The table lists
        // the lines that were removed on purpose, so forget such a node here.
        nodes.entrySet()
                .removeIf(node -> removed.contains(node.getKey())
                        && !lines.containsKey(node.getKey())
                        && node.getValue().line.accepting());
        nodes.forEach((node, seen) -> {
            // A line that vanishes shows that Redis has gone back to older data. But the list of removed lines is
            // short, so two cases must not count. A node removes its own line when it leaves; that line accepts no
            // shards. And the lines of long dead nodes are removed; such a node is dead here too, or was never seen to
            // change.
            if (!lines.containsKey(node)
                    && seen.hasChanged
                    && !seen.missing
                    && seen.line.accepting()
                    && !isDead(node)) {
                seen.missing = true;
                wentBackMs = watchedMs;
            }
        });
        // Forget dead nodes whose lines are gone.
        nodes.keySet().removeIf(node -> !lines.containsKey(node) && isDead(node));
        joined = true;
        listed = lines.keySet();
    }

    /** Time since Redis last responded, if that is longer than a node may be silent; otherwise 0. */
    long unheardMs(long nowMs) {
        return joined && nowMs - heardMs >= deadAfterMs ? nowMs - heardMs : 0;
    }

    /** The other nodes, without those that have shut down and removed their lines. */
    List<ClusterView.NodeEntry> others() {
        return nodes.entrySet().stream()
                .filter(node -> !node.getKey().equals(me))
                .filter(node ->
                        listed.contains(node.getKey()) || node.getValue().line.accepting())
                .map(node -> new ClusterView.NodeEntry(node.getKey(), node.getValue().line, isDead(node.getKey())))
                .toList();
    }

    /**
     * True once each node that joined before this one has had time to publish its suspected losses, or is dead. A node
     * that has just joined hasn't seen if Redis went back before, so it depends on the others for that.
     */
    boolean haveAllReported() {
        return nodes.entrySet().stream()
                .allMatch(node ->
                        node.getValue().linesToWait == 0 || node.getKey().equals(me) || isDead(node.getKey()));
    }

    /** The watched time: milliseconds that have passed while Redis responded. */
    long watchedMs() {
        return watchedMs;
    }

    private long silentMs(Seen node) {
        return watchedMs - node.sinceMs;
    }

    /** True if the node counts as dead. That includes a node without a line. */
    boolean isDead(String node) {
        Seen seen = nodes.get(node);
        // The silence must outlast two limits. The first is this node's cluster.dead_after, stretched for a slow node.
        // The second comes from the other node's line, and covers the leases of its shards. A port that refuses
        // connections lifts only the first limit, because a firewall also refuses for a node that still serves.
        return !node.equals(me)
                && (seen == null
                        || (silentMs(seen) >= seen.line.silenceMs()
                                && (seen.refusedTwice || silentMs(seen) >= seen.pauses.silenceMsMax(watchedMs))));
    }

    /** True if another node may run with an outdated table: it is silent although its port isn't closed, or has only just returned. */
    boolean hasNodeOutOfTouch() {
        return watchedMs - returnedMs < RETURNING_MS
                || nodes.entrySet().stream()
                        .anyMatch(node -> listed.contains(node.getKey()) && isCutOff(node.getKey(), node.getValue()));
    }

    private boolean isCutOff(String node, Seen seen) {
        return !node.equals(me) && silentMs(seen) >= deadAfterMs && !seen.refusedTwice;
    }

    /** True if the node has recently written a heartbeat. */
    boolean isLiving(String node) {
        Seen seen = nodes.get(node);
        return node.equals(me)
                || (seen != null && seen.hasChanged && silentMs(seen) < deadAfterMs / 2 && !isDead(node));
    }

    /** Extra time that a slow node gets before it counts as dead; 0 for most nodes. */
    long graceMs(String node) {
        Seen seen = nodes.get(node);
        return seen == null ? 0 : seen.pauses.silenceMsMax(watchedMs) - deadAfterMs;
    }

    /**
     * True if the node's heartbeats are current: the last one is very recent, and Redis hasn't lost or rolled back its
     * line.
     */
    boolean hasFreshHeartbeat(String node) {
        Seen seen = nodes.get(node);
        return node.equals(me)
                || (seen != null && seen.hasChanged && !seen.old && !seen.missing && silentMs(seen) < PROBE_AFTER_MS);
    }

    /** True if a node's first line has only just appeared, so that it isn't known yet if the node is alive. */
    boolean isNew(String node) {
        Seen seen = nodes.get(node);
        return seen != null && !seen.hasChanged && silentMs(seen) < PROBE_AFTER_MS;
    }

    /**
     * True if Redis has gone back to older data, and the node's last line came less than {@code ms} after that, or
     * before it. For example, Redis went back at second 100, and {@code ms} is 5,000. A last line at second 99 or 103
     * gives true, and one at second 106 gives false.
     */
    boolean wentBackWithin(String node, long ms) {
        Seen seen = nodes.get(node);
        // If Redis never went back, wentBackMs is far in the past, so the result is false.
        return (seen == null ? watchedMs : seen.sinceMs) - wentBackMs < ms;
    }

    /**
     * True if a living node serves the shard under any epoch, and that node first appeared after Redis last went back.
     */
    boolean newcomerServes(int shard) {
        return nodes.entrySet().stream()
                .anyMatch(node -> node.getValue().firstMs >= wentBackMs
                        && isLiving(node.getKey())
                        && node.getValue().line.serving().containsKey(shard));
    }

    /** The last line of a node; null if there is none. */
    @Nullable
    NodeLine line(String node) {
        Seen seen = nodes.get(node);
        return seen == null ? null : seen.line;
    }

    /** Names of all nodes that have a line. */
    List<String> names() {
        return List.copyOf(nodes.keySet());
    }

    /** Time since any node's line last changed in more than its heartbeat number. */
    long calmForMs() {
        return watchedMs - lastChangeMs;
    }

    /** The lines of all nodes that aren't dead, by their ids. */
    Map<String, NodeLine> present() {
        Map<String, NodeLine> present = new TreeMap<>();
        nodes.forEach((node, seen) -> {
            if (!isDead(node)) {
                present.put(node, seen.line);
            }
        });
        return present;
    }

    /** Lists the silent nodes whose ports should be probed. */
    List<String> suspects() {
        List<String> suspects = new ArrayList<>();
        nodes.forEach((node, seen) -> {
            if (silentMs(seen) >= PROBE_AFTER_MS
                    && !isDead(node)
                    && !node.equals(me)
                    && !seen.line.url().isEmpty()) {
                suspects.add(node);
            }
        });
        return suspects;
    }

    /** Records that a node's port refused a connection. The node's next line clears this. */
    void refused(String node, long nowMs) {
        Seen seen = nodes.get(node);
        if (seen != null) {
            // At the first refusal, refusedMs is MAX_VALUE, so the difference is negative.
            seen.refusedTwice |= nowMs - seen.refusedMs >= REFUSALS_APART_MS;
            seen.refusedMs = Math.min(seen.refusedMs, nowMs);
        }
    }

    /** True if the node's port has refused a connection since its last line. */
    boolean isRefusing(String node) {
        Seen seen = nodes.get(node);
        return seen != null && seen.refusedMs != Long.MAX_VALUE;
    }

    /** Lists the nodes that have been dead for so long that their lines can be removed. */
    List<String> removable() {
        return nodes.entrySet().stream()
                .filter(node -> isDead(node.getKey()) && silentMs(node.getValue()) >= REMOVED_MS)
                .map(Map.Entry::getKey)
                .toList();
    }
}
