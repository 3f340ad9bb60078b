package dev.tidemark.cluster;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A node's line in the cluster's table, which each heartbeat rewrites:
 *
 * <pre>
 *   1217 http://10.0.0.5:8441 accepting 0:3,4:1 7:2 9:5 4>b-3f0a91c2
 *    │    │                    │         │       │   │   └ a shard that it offers, and to which node; or -
 *    │    │                    │         │       │   └ offered shards whose start it has prepared, with their next epochs
 *    │    │                    │         │       └ shards that it starts or stops just now
 *    │    │                    │         └ shards that it serves, each with its epoch; - if there are none
 *    │    │                    └ or closed: it gets no more shards, because it leaves, is unfit, or failed to start one
 *    │    └ its cluster.url
 *    └ number of the heartbeat
 * </pre>
 *
 * <p>A pair such as {@code 4:1} is a shard and its epoch. The three lists are the components {@code serving}, {@code
 * changing} and {@code prepared}. The last two fields arrange a hand-over. The owner <i>offers</i> a shard to a target
 * node, and keeps serving it. The target <i>prepares</i> by copying the archives from the tier, and then lists the
 * shard as prepared. When the owner sees that, it hands the shard over.
 *
 * <p>Optional fields follow, and later versions may add more at the end:
 *
 * <ul>
 *   <li>{@code unfit} if the node has a fault such as a full disk or a wrong clock; see {@link Fitness}
 *   <li>{@code format=N} for the newest stored format that the node reads; 1 if the field is missing
 *   <li>{@code doubts=0:3,4:1} for the shards in which it suspects a loss; see {@link SuspectedLosses}
 *   <li>{@code clients=URL} for its address for clients
 *   <li>{@code phase=DRAINING} for its {@link Phase}, unless that is {@code SERVING}
 *   <li>{@code parts=1}, without which a node of 0.7.0 would stop clients from sharing requests
 *   <li>{@code silence=500} for {@code silenceMs}, unless that is {@link #SILENCE_MS_MAX}
 *   <li>{@code waiting=0:3} for the shards that wait for the tier
 *   <li>{@code calls=1} for {@link #CALLS}; 0 if the field is missing
 * </ul>
 *
 * @param silenceMs time without a heartbeat after which the leases of this node's shards have ended. Other nodes wait
 *     at least that long before they take the shards, even if their own {@code cluster.dead_after} is shorter
 */
record NodeLine(
        String url,
        boolean accepting,
        SortedMap<Integer, Long> serving,
        SortedMap<Integer, Long> changing,
        SortedMap<Integer, Long> prepared,
        @Nullable Offer offer,
        boolean fit,
        int format,
        SortedMap<Integer, Long> doubts,
        @Nullable String clientUrl,
        Phase phase,
        long silenceMs,
        SortedMap<Integer, Long> waiting,
        int calls) {

    /** The version of the calls between nodes. A joining node needn't ask a node with this one for its release. */
    static final int CALLS = 1;

    /** The silence that outlasts the longest lease. */
    static final long SILENCE_MS_MAX = 2_500;

    /** The stage of a node between its start and its stop. */
    enum Phase {
        /** The node hasn't received its share of the shards yet; see {@link JoinProgress}. */
        JOINING,
        SERVING,
        DRAINING,
        STOPPING
    }

    private static final String LIST = "(-|\\d+:\\d+(?:,\\d+:\\d+)*)";
    private static final Pattern TEXT = Pattern.compile("\\d+ (\\S+) (accepting|closed) " + LIST + " " + LIST + " "
            + LIST + " (?:-|(\\d{1,9})>(\\S+))( unfit)?(?: format=(\\d{1,9}))?(?: doubts=" + LIST + ")?"
            + "(?: clients=(\\S+))?(?: phase=(JOINING|DRAINING|STOPPING))?(?: parts=1)?(?: silence=(\\d{1,9}))?"
            + "(?: waiting=" + LIST + ")?(?: calls=(\\d{1,9}))?(?: .*)?");

    /** Stands for a line that this version can't parse: a node that has no shards and accepts none. */
    private static final NodeLine UNREADABLE = new NodeLine(
            "",
            false,
            new TreeMap<>(),
            new TreeMap<>(),
            new TreeMap<>(),
            null,
            false,
            1,
            new TreeMap<>(),
            null,
            Phase.SERVING,
            SILENCE_MS_MAX,
            new TreeMap<>(),
            0);

    /** A shard that its owner will hand over as soon as the target is prepared. */
    record Offer(int shard, String target) {}

    static NodeLine of(String text) {
        // The groups of the pattern are in the order of the record's components. An offer takes two, 6 and 7.
        Matcher parts = TEXT.matcher(text);
        return parts.matches()
                ? new NodeLine(
                        parts.group(1),
                        parts.group(2).equals("accepting"),
                        shards(parts.group(3)),
                        shards(parts.group(4)),
                        shards(parts.group(5)),
                        parts.group(6) == null ? null : new Offer(Integer.parseInt(parts.group(6)), parts.group(7)),
                        parts.group(8) == null,
                        parts.group(9) == null ? 1 : Integer.parseInt(parts.group(9)),
                        shards(parts.group(10) == null ? "-" : parts.group(10)),
                        parts.group(11),
                        parts.group(12) == null ? Phase.SERVING : Phase.valueOf(parts.group(12)),
                        parts.group(13) == null ? SILENCE_MS_MAX : Long.parseLong(parts.group(13)),
                        shards(parts.group(14) == null ? "-" : parts.group(14)),
                        parts.group(15) == null ? 0 : Integer.parseInt(parts.group(15)))
                : UNREADABLE;
    }

    private static SortedMap<Integer, Long> shards(String list) {
        SortedMap<Integer, Long> shards = new TreeMap<>();
        if (!list.equals("-")) {
            for (String shard : list.split(",", -1)) {
                int colon = shard.indexOf(':');
                shards.put(Integer.valueOf(shard.substring(0, colon)), Long.valueOf(shard.substring(colon + 1)));
            }
        }
        return shards;
    }

    private static String text(Map<Integer, Long> shards) {
        return shards.isEmpty()
                ? "-"
                : shards.entrySet().stream()
                        .map(shard -> shard.getKey() + ":" + shard.getValue())
                        .collect(Collectors.joining(","));
    }

    String text(long beat) {
        return String.join(
                        " ",
                        Long.toString(beat),
                        url,
                        accepting ? "accepting" : "closed",
                        text(serving),
                        text(changing),
                        text(prepared),
                        offer == null ? "-" : offer.shard + ">" + offer.target)
                + (fit ? "" : " unfit") + " format=" + format + (doubts.isEmpty() ? "" : " doubts=" + text(doubts))
                + (clientUrl == null ? "" : " clients=" + clientUrl)
                + (phase == Phase.SERVING ? "" : " phase=" + phase) + " parts=1"
                + (silenceMs == SILENCE_MS_MAX ? "" : " silence=" + silenceMs)
                + (waiting.isEmpty() ? "" : " waiting=" + text(waiting)) + " calls=" + calls;
    }

    /** The number of a line's heartbeat; 0 if the line has none. */
    static long beat(String text) {
        int digits = 0;
        while (digits < Math.min(text.length(), 18) && Character.isDigit(text.charAt(digits))) {
            digits++;
        }
        return digits == 0 ? 0 : Long.parseLong(text, 0, digits, 10);
    }

    /** True if two lines differ only in the number of the heartbeat. */
    static boolean saySame(String one, String other) {
        return one.substring(one.indexOf(' ') + 1).equals(other.substring(other.indexOf(' ') + 1));
    }

    /**
     * Describes what a shard waits for on this node; empty if it doesn't wait here.
     *
     * @param isServed true if any node serves the shard
     */
    String awaited(int shard, boolean isServed) {
        // If another node serves the shard, this node's wait holds nothing up.
        if (!waiting.containsKey(shard) || (isServed && !serving.containsKey(shard))) {
            return "";
        }
        return isServed
                ? "object storage, to rule out another owner after a change of Redis or of its replicas"
                : "object storage, which must have the claim of the next owner";
    }

    boolean serves(int shard, long epoch) {
        return serving.getOrDefault(shard, 0L) == epoch;
    }

    /** True if the node serves the shard under this epoch, or is starting or stopping it. */
    boolean lists(int shard, long epoch) {
        return serves(shard, epoch) || changing.getOrDefault(shard, 0L) == epoch;
    }
}
