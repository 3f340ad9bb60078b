package dev.tidemark.simulation;

import dev.tidemark.simulation.machine.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * Finds the pairs of features and faults that meet in a run. Two <i>subjects</i> meet if the {@link World} counts both within ten simulated
 * seconds. Some pairs can't meet, such as a hand-over and a single server's loss of power.
 */
final class Meetings {
    private static final long WITHIN_MS = 10_000;

    /** Each subject, with a pattern for its counts. A job counts only if it is held. */
    private static final Map<String, String> PATTERNS = new LinkedHashMap<>();

    static {
        for (ErasedPlace place : ErasedPlace.values()) {
            PATTERNS.put(place.toString(), place.toString());
        }
        List.of("sweeps", "compactions", "moves", "prunings", "uploads", "folds", "reads", "backups")
                .forEach(jobs -> PATTERNS.put(jobs, "holds in " + jobs + ".*"));
        """
        idle streams = steps with idle streams
        repeated appends = duplicates|duplicate parts|stale sequences
        requests for many streams = parts
        subscriptions = followed events
        newest events by key = events of states
        counts = counts by key
        parked pages = wake-ups of parked pages
        groups = groups: .*
        collections = reads of collections
        headers = events with headers
        size limits = imports|(early|late) size limits|reads of a stream that its size has pruned
        lifetimes = renewals|refused: FINISHED
        restores = restores of a .*|backups that were restored and read
        restores of deleted streams = deleted streams that were restored
        starts from the tier = the machine is lost|starts from the tier
        kills = a kill within a write|a kill during a start|the process ends
        power losses = the machine stops
        stops = a stop in order
        hand-overs = a hand-over|a drain
        take-overs from a living owner = a take-over from a living owner|a job outlives .*|a node sleeps .*
        interim owners = a start of an interim owner
        silent nodes = a node is paused|a node is cut off .*|links break
        partitions = a zone is cut off
        outages of Redis = Redis is unreachable|connections break|Redis responds late|Redis changes
        a full Redis = Redis is full
        losses of Redis = Redis (loses everything|comes back older|is restored .*|is from before .*|forgets .*)
        outages of the tier = the tier (fails|is slow|refuses some writes)
        late uploads = uploads are late|an upload arrives late
        a full disk = the disk is full
        failing forces = forces fail
        clock jumps = the clock (goes back|jumps ahead)
        long pauses = hours pass|all machines are suspended
        damage in the shared queue = .* of the shared queue is (damaged|lost)
        """.lines().map(line -> line.split(" = ")).forEach(parts -> PATTERNS.put(parts[0], parts[1]));
    }

    private static final List<String> SUBJECTS = List.copyOf(PATTERNS.keySet());

    /** Two subjects, in the order of the table. */
    record Pair(String first, String second) {
        static Pair of(int one, int other) {
            return new Pair(SUBJECTS.get(Math.min(one, other)), SUBJECTS.get(Math.max(one, other)));
        }
    }

    final Set<Pair> pairs = new HashSet<>();

    private final World world;
    private final Map<String, int[]> subjectsOfCounts = new HashMap<>();
    private final Map<Integer, Long> lastMs = new HashMap<>();

    Meetings(World world) {
        this.world = world;
        world.onCount = this::count;
    }

    private void count(String what) {
        long nowMs = world.time.elapsedMs();
        for (int subject : subjectsOfCounts.computeIfAbsent(what, Meetings::subjectsOf)) {
            lastMs.put(subject, nowMs);
            lastMs.forEach((other, thenMs) -> {
                if (other != subject && nowMs - thenMs <= WITHIN_MS) {
                    pairs.add(Pair.of(subject, other));
                }
            });
        }
    }

    private static int[] subjectsOf(String count) {
        return IntStream.range(0, SUBJECTS.size())
                .filter(subject -> count.matches(PATTERNS.get(SUBJECTS.get(subject))))
                .toArray();
    }

    /** The number of pairs that have met, and a line for each subject with the later subjects that it hasn't met. */
    static String report(Set<Pair> met) {
        List<String> lines = new ArrayList<>();
        lines.add("%d of %d pairs have met".formatted(met.size(), SUBJECTS.size() * (SUBJECTS.size() - 1) / 2));
        for (int subject = 0; subject < SUBJECTS.size(); subject++) {
            Set<String> unmet = new TreeSet<>();
            for (int other = subject + 1; other < SUBJECTS.size(); other++) {
                if (!met.contains(Pair.of(subject, other))) {
                    unmet.add(SUBJECTS.get(other));
                }
            }
            if (!unmet.isEmpty()) {
                lines.add("  " + SUBJECTS.get(subject) + " never met " + String.join(", ", unmet));
            }
        }
        return String.join("\n", lines);
    }
}
