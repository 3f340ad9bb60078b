package dev.tidemark.tier;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The tier's copy of a shard's id reservation. The owner keeps its reservation in Redis, but Redis can lose it in a
 * failover. The next owner therefore compares the two. For example, Redis has reservation number 7, and the tier has
 * number 8. Redis has then gone back in time, and new ids must begin above the copy's limit.
 *
 * <p>The copy also names the run of Redis that the owner uses, and the runs that the shard has <i>left</i>. A run is
 * left once an owner has moved from there to another primary. A new owner that finds itself on such a run is on a
 * replaced primary.
 *
 * <p>The whole copy is encoded in the name of an object. That object lies next to the <i>claims</i>, the numbered
 * objects that name the tier's owners, so one listing shows both. The highest name is the current copy.
 *
 * <pre>
 * owner/reserved_&lt;claim&gt;_&lt;number&gt;_&lt;moves&gt;_&lt;highMs&gt;_&lt;run&gt;.&lt;earlier run&gt;…
 * </pre>
 *
 * @param claim number of the writer's claim. It comes first in the name, so that an earlier owner's copy never wins,
 *     even if it arrives late
 * @param number rises with each reservation. A Redis with a lower one has lost data
 * @param moves 0 for a new reservation. After a failover, the owner records the new run in a copy that repeats the last
 *     {@code number}. It counts such copies here, so that each has a higher name than the one before
 * @param highMs the reservation's limit. The owner assigns no id at or above this time without a further copy, unless
 *     all replicas of Redis have the higher limit
 * @param runs digests of the present run, and then of the last runs that were left
 */
public record ReservationCopy(long claim, long number, long moves, long highMs, List<String> runs) {
    public static final ReservationCopy NONE = new ReservationCopy(0, 0, 0, 0, List.of());

    private static final String PREFIX = TierOwner.OWNERS + "reserved_";
    private static final Pattern NAME =
            Pattern.compile(PREFIX + "(\\d{18})_(\\d{18})_(\\d{18})_(\\d{18})_([0-9a-f.-]*)");

    /** Maximum number of runs in a copy: so many fit into a file name. */
    private static final int RUNS_MAX = 6;

    private static final int DIGEST_LENGTH = 10;

    /** The second part of a run that has followed no other primary. */
    private static final String NO_PRIMARY = "0".repeat(40);

    static boolean isCopy(String name) {
        return name.startsWith(PREFIX);
    }

    /** The newest copy in a listing of the claims; {@link #NONE} if there is none. */
    static ReservationCopy newestIn(List<ObjectStore.Stored> listing) {
        // The listing is sorted by name, so the last match is the newest copy.
        ReservationCopy newest = NONE;
        for (ObjectStore.Stored object : listing) {
            Matcher name = NAME.matcher(object.name());
            if (name.matches()) {
                newest = new ReservationCopy(
                        Long.parseLong(name.group(1)),
                        Long.parseLong(name.group(2)),
                        Long.parseLong(name.group(3)),
                        Long.parseLong(name.group(4)),
                        List.of(name.group(5).split("\\.", -1)));
            }
        }
        return newest;
    }

    String name() {
        return String.format(
                Locale.ROOT,
                "%s%018d_%018d_%018d_%018d_%s",
                PREFIX,
                claim,
                number,
                moves,
                highMs,
                String.join(".", runs));
    }

    public boolean exists() {
        return !runs.isEmpty();
    }

    /**
     * True if the copy's writer used this run of Redis.
     *
     * @param run Redis's run and replication ids, which change at a restart or failover
     */
    public boolean isOn(String run) {
        return exists() && runs.get(0).equals(digest(run));
    }

    /**
     * True if an owner has moved from this run of Redis to another one. That owner may still be serving there, without
     * checking the tier.
     */
    public boolean hasMovedFrom(String run) {
        // Index 0 is the present run. Only the later entries of other processes are runs that were left.
        // A process that forgets its promotion is still the same run. Only a new promotion makes it another.
        String present = digest(run);
        return !run.isEmpty()
                && runs.stream()
                        .anyMatch(left -> isPromoted(present)
                                ? left.equals(present)
                                : process(left).equals(process(present)))
                && !process(runs.get(0)).equals(process(present));
    }

    /**
     * True if the shard has moved to a promoted replica since it used a run, and the present run doesn't descend from
     * such a replica.
     *
     * @param written the run whose data the present one has. If that is empty, the present run may be any replaced
     *     primary, so each failover counts
     */
    public boolean hasFailedOverSince(String written, String present) {
        return !isOn(present)
                && !isPromoted(digest(present))
                && runs.stream()
                        .takeWhile(later -> !process(later).equals(process(digest(written))))
                        .anyMatch(ReservationCopy::isPromoted);
    }

    private static boolean isPromoted(String digest) {
        return digest.contains("-") && !digest.endsWith("-" + digest(NO_PRIMARY));
    }

    /** The copy that follows this one. */
    public ReservationCopy next(Term term, long ofNumber, long ofMoves, long ofHighMs, String run) {
        String present = digest(run);
        // The earlier runs follow the present one in the list, as runs that were left. Leave out those of the same
        // Redis process. A run's text has two parts: the process's id, and the id of the primary that it has replaced,
        // if any. Redis forgets the second part an hour after its promotion, so the same process can report an earlier
        // text again. That must not look like a return to a run that was left. Only the text of a promotion stays,
        // as the record of that failover.
        Stream<String> left = runs.stream()
                .filter(other ->
                        !process(other).equals(process(present)) || (isPromoted(other) && !isPromoted(present)));
        return new ReservationCopy(
                Math.max(claim, term.number()),
                ofNumber,
                ofMoves,
                ofHighMs,
                Stream.concat(Stream.of(present), left).limit(RUNS_MAX).toList());
    }

    /** Shortens both parts of a run: the id of the Redis process, and that of the primary which it has followed. */
    private static String digest(String run) {
        return Arrays.stream(run.split("-", 2))
                .map(part -> UUID.nameUUIDFromBytes(part.getBytes(StandardCharsets.UTF_8))
                        .toString()
                        .replace("-", "")
                        .substring(0, DIGEST_LENGTH))
                .collect(Collectors.joining("-"));
    }

    private static String process(String digest) {
        return digest.split("-", 2)[0];
    }
}
