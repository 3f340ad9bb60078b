package dev.tidemark.cluster;

import dev.tidemark.event.StoredFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of the cluster, and which of them live. A node lives if its line in the table changes. It is dead if its line hasn't changed for
 * a while, or sooner if its server refuses connections. A node that was never seen alive is neither. A slow node gets more time: see
 * {@link Pauses}.
 *
 * <p>All silence is measured in <em>watched time</em>, which stands still while Redis doesn't answer this node. So nobody is dead because
 * Redis was away, or because this process was paused. Owned by the node's event loop.
 */
final class Members {
    /** Silence after which a node's server is asked. */
    private static final long ASKED_MS = 300;
    /** Silence after which a node is dead if its server refuses connections. */
    private static final long REFUSING_MS = 500;
    /** Least time between two refused connections, both of which count. */
    private static final long APART_MS = 50;
    /** Silence after which the line of a dead node is removed. */
    private static final long REMOVED_MS = 60_000;

    /** Pause between two connections to a node that may be paused. Each stays in the queue of its port, which is finite. */
    private static final long SLEEPER_MS = 2_000;

    /** A node learns something from the answer to one heartbeat, and tells it with the next. */
    private static final int LINES_TO_TELL = 2;

    private final String me;
    private final long deadAfterMs;
    private final SortedMap<String, Seen> nodes = new TreeMap<>();
    /** The nodes that had a line in the last answer. */
    private Set<String> listed = Set.of();

    private long watchedMs;
    private long newsMs;
    private boolean joined;
    private long wentBackMs = Long.MIN_VALUE / 2;
    private long heardMs = Long.MIN_VALUE / 2;

    Members(String me, long deadAfterMs) {
        this.me = me;
        this.deadAfterMs = deadAfterMs;
    }

    /** A line, and what is known of its node since it was written. */
    private final class Seen {
        private final String text;
        private final NodeLine line;
        private final long sinceMs;
        /** The time of the node's first line. */
        private final long firstMs;
        /** True if an older line of the node was seen before. */
        private final boolean moves;
        /** True if Redis came back with this line, which is older than the one before. */
        private final boolean old;

        /** Number of further lines until a node that was here before us has told all that it knows. */
        private final int unheard;

        private final Pauses pauses;

        private boolean missing;
        private long refusedMs = Long.MAX_VALUE;
        private boolean refusedTwice;

        // For a dead node of an older version: the last question to its server, its last connection, and whether it has
        // refused one.
        private long askedMs = Long.MIN_VALUE / 2;
        private long acceptedMs = Long.MIN_VALUE / 2;
        private boolean ended;

        Seen(String text, NodeLine line, @Nullable Seen before) {
            this.text = text;
            this.line = line;
            sinceMs = watchedMs;
            firstMs = before == null ? watchedMs : before.firstMs;
            moves = before != null;
            // An ordinary failover may cost one heartbeat, because heartbeats don't wait for a replica.
            old = before != null && NodeLine.beat(text) < NodeLine.beat(before.text) - 1;
            unheard = before == null ? (joined ? 0 : LINES_TO_TELL) : Math.max(0, before.unheard - 1);
            pauses = before == null ? new Pauses(deadAfterMs) : before.pauses;
            if (before != null) {
                pauses.ended(sinceMs - before.sinceMs, sinceMs);
            }
        }
    }

    /**
     * Takes the lines of the nodes from an answer of Redis. A line that is missing counts as one that hasn't changed.
     *
     * @param removed nodes whose lines were removed on purpose, so that their absence is no sign of an older Redis
     */
    void heard(Map<String, String> lines, Set<String> removed, long nowMs) {
        long pauseMs = nowMs - heardMs;
        heardMs = nowMs;
        watchedMs += pauseMs > deadAfterMs / 2 ? 0 : pauseMs;
        lines.forEach((node, text) -> {
            Seen before = nodes.get(node);
            if (before == null || !before.text.equals(text)) {
                NodeLine same = before != null && NodeLine.saySame(before.text, text) ? before.line : null;
                newsMs = same == null ? watchedMs : newsMs;
                Seen seen = new Seen(text, same == null ? NodeLine.of(text) : same, before);
                wentBackMs = seen.old ? watchedMs : wentBackMs;
                nodes.put(node, seen);
            }
        });
        // We never saw the closed line of a node that had no shards, or that left while we were paused.
        nodes.entrySet()
                .removeIf(node -> removed.contains(node.getKey())
                        && !lines.containsKey(node.getKey())
                        && node.getValue().line.accepting());
        nodes.forEach((node, seen) -> {
            // Older versions don't name the lines that they remove: their own closed one, and those of long
            // dead nodes, which we may never have seen change.
            if (!lines.containsKey(node) && seen.moves && !seen.missing && seen.line.accepting() && !isDead(node)) {
                seen.missing = true;
                wentBackMs = watchedMs;
            }
        });
        nodes.keySet().removeIf(node -> !lines.containsKey(node) && isDead(node));
        joined = true;
        listed = lines.keySet();
    }

    /** Time since Redis last answered, if that is longer than a node may be silent; else 0. */
    long unheardMs(long nowMs) {
        return joined && nowMs - heardMs >= deadAfterMs ? nowMs - heardMs : 0;
    }

    /** The other nodes, without those that have left in order. */
    List<ClusterView.Member> others() {
        return nodes.entrySet().stream()
                .filter(node -> !node.getKey().equals(me))
                .filter(node ->
                        listed.contains(node.getKey()) || node.getValue().line.accepting())
                .map(node -> new ClusterView.Member(node.getKey(), node.getValue().line, isDead(node.getKey())))
                .toList();
    }

    /** True once the nodes that were here before this one have told what they know, or are dead. */
    boolean areHeard() {
        return nodes.entrySet().stream()
                .allMatch(node -> node.getValue().unheard == 0 || node.getKey().equals(me) || isDead(node.getKey()));
    }

    /** Time that has passed while Redis answered. */
    long watchedMs() {
        return watchedMs;
    }

    private long silentMs(Seen node) {
        return watchedMs - node.sinceMs;
    }

    /** True if the node has stopped for all we know; also if it has no line. */
    boolean isDead(String node) {
        Seen seen = nodes.get(node);
        return !node.equals(me)
                && (seen == null
                        || silentMs(seen) >= Math.max(seen.pauses.patienceMs(watchedMs), seen.line.silenceMs())
                        || (seen.refusedTwice && silentMs(seen) >= REFUSING_MS));
    }

    /** True if the node has just given a sign of life. */
    boolean isLiving(String node) {
        Seen seen = nodes.get(node);
        return node.equals(me) || (seen != null && seen.moves && silentMs(seen) < deadAfterMs / 2 && !isDead(node));
    }

    /** Time for which others wait longer for a node, because it is slow; 0 for most nodes. */
    long graceMs(String node) {
        Seen seen = nodes.get(node);
        return seen == null ? 0 : seen.pauses.patienceMs(watchedMs) - deadAfterMs;
    }

    /** True if a node is writing heartbeats just now. */
    boolean isBeating(String node) {
        Seen seen = nodes.get(node);
        return node.equals(me)
                || (seen != null && seen.moves && !seen.old && !seen.missing && silentMs(seen) < ASKED_MS);
    }

    /** True if a node's first line has just come, so that it can't be told yet whether the node lives. */
    boolean isNew(String node) {
        Seen seen = nodes.get(node);
        return seen != null && !seen.moves && silentMs(seen) < ASKED_MS;
    }

    /** True if the table has lost lines, and a node hasn't lived for {@code ms} since then. */
    boolean wentBackWithin(String node, long ms) {
        Seen seen = nodes.get(node);
        return (seen == null ? watchedMs : seen.sinceMs) - wentBackMs < ms;
    }

    /** True if a node that has joined since the table lost lines serves a shard, under whichever epoch. */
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

    /** Time since a node last said something new. */
    long calmForMs() {
        return watchedMs - newsMs;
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

    /** Silent nodes whose servers should be asked for a connection. */
    List<String> suspects() {
        List<String> suspects = new ArrayList<>();
        nodes.forEach((node, seen) -> {
            if (silentMs(seen) >= ASKED_MS
                    && !isDead(node)
                    && !node.equals(me)
                    && !seen.line.url().isEmpty()) {
                suspects.add(node);
            }
        });
        return suspects;
    }

    /** Notes that a node's server refused a connection. Its next line makes that void. */
    void refused(String node, long nowMs) {
        Seen seen = nodes.get(node);
        if (seen != null) {
            seen.refusedTwice |= nowMs - seen.refusedMs >= APART_MS;
            seen.refusedMs = Math.min(seen.refusedMs, nowMs);
        }
    }

    /** True if a server of the node refused a connection since its last line. */
    boolean isRefusing(String node) {
        Seen seen = nodes.get(node);
        return seen != null && seen.refusedMs != Long.MAX_VALUE;
    }

    /**
     * The lines of dead nodes that read only older formats, and whose processes may only be paused: their addresses haven't refused a
     * connection, and no other node has them now.
     */
    Map<String, NodeLine> sleepers() {
        Map<String, NodeLine> sleepers = new TreeMap<>();
        nodes.forEach((node, seen) -> {
            boolean isOlder = seen.line.format() < StoredFormat.newest()
                    && !seen.line.url().isEmpty();
            if (isOlder
                    && isDead(node)
                    && !seen.refusedTwice
                    && !seen.ended
                    && present().values().stream().noneMatch(line -> line.url().equals(seen.line.url()))) {
                sleepers.put(node, seen.line);
            }
        });
        return sleepers;
    }

    /** The sleepers whose servers should be asked for a connection now. */
    List<String> sleepersToAsk() {
        List<String> due = new ArrayList<>();
        for (String node : sleepers().keySet()) {
            Seen seen = Objects.requireNonNull(nodes.get(node));
            if (watchedMs - seen.askedMs >= SLEEPER_MS) {
                seen.askedMs = watchedMs;
                due.add(node);
            }
        }
        return due;
    }

    /** Notes that the server of a sleeper has accepted or refused a connection. */
    void sleeperAnswered(String node, boolean accepted) {
        Seen seen = nodes.get(node);
        if (seen != null) {
            seen.acceptedMs = accepted ? watchedMs : seen.acceptedMs;
            seen.ended |= !accepted;
        }
    }

    /** Nodes that have been dead for so long that nobody needs their lines. */
    List<String> forgotten() {
        return nodes.entrySet().stream()
                .filter(node -> isDead(node.getKey()) && silentMs(node.getValue()) >= REMOVED_MS)
                .filter(node -> watchedMs - node.getValue().acceptedMs >= REMOVED_MS)
                .map(Map.Entry::getKey)
                .toList();
    }
}
