package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.redis.SentinelReport.Peer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Counts the reports of one {@link SentinelPoll}. A failover needs most Sentinels, so a primary that most of them name
 * hasn't been replaced. All Sentinels count, whether {@code redis.url} lists them or not, and each counts once.
 *
 * <p>Sentinels never forget one that is gone for good, and can't distinguish it from one beyond a partition. So those
 * that are down are left out only if the others reach the quorum, and are most of those that this process has seen
 * running. Pure; one thread.
 */
final class SentinelTally {
    /**
     * The number of Sentinels as earlier polls have found it. A Sentinel that restarts in a partition may know no other.
     *
     * @param running the most that ran at once, since a majority has last reported
     * @param isConfirmed true once a majority has reported. Outdated entries of {@code redis.url} count until then
     */
    record Size(int running, boolean isConfirmed) {
        static final Size UNKNOWN = new Size(0, false);
    }

    private final PrimaryLookup lookup;
    private final Size before;

    /** By the Sentinel's id, or by its address if it has none. */
    private final Map<String, SentinelReport> reports = new LinkedHashMap<>();

    /** The reasons by address, in the order in which they arrived. */
    private final Map<String, String> failures = new LinkedHashMap<>();

    /** Ids of the Sentinels that have responded to an agreeing one since the poll began. */
    private final Set<String> vouchedFor = new HashSet<>();

    /** Entries of {@code redis.url} that lead to the same Sentinel as another one. */
    private int repeated;

    SentinelTally(PrimaryLookup lookup, Size before) {
        this.lookup = lookup;
        this.before = before;
    }

    void add(SentinelReport report) {
        String key = report.id().isEmpty() ? report.at().server() : report.id();
        SentinelReport earlier = reports.get(key);
        if (earlier == null || !isListed(earlier)) {
            reports.put(key, report);
        } else if (isListed(report)) {
            repeated++;
        }
    }

    void addFailure(RedisAddress at, String why) {
        failures.put(at.server(), why);
    }

    /**
     * Counts the Sentinels that this process can't ask, but that are in touch with one that names the primary.
     *
     * @param later a second report of that Sentinel
     * @param afterMs time between the start of the poll and the request for that report
     */
    void vouch(SentinelReport later, long afterMs) {
        later.others().stream().filter(peer -> peer.silentMs() < afterMs).forEach(peer -> vouchedFor.add(peer.id()));
    }

    Collection<SentinelReport> reports() {
        return reports.values();
    }

    Collection<String> failures() {
        return failures.values();
    }

    private boolean isListed(SentinelReport report) {
        return lookup.servers().contains(report.at());
    }

    boolean hasReportOf(String id) {
        return reports.containsKey(id);
    }

    private Stream<Peer> peers() {
        return reports().stream().flatMap(report -> report.others().stream());
    }

    /** The Sentinels that another one sees running. */
    List<Peer> running() {
        return peers().filter(peer -> !peer.isDown()).toList();
    }

    /** The reports that name the primary, by this address or by another one of the same process. */
    List<SentinelReport> naming(RedisAddress primary) {
        List<String> runs = reports().stream()
                .filter(report -> names(report, primary) && !report.primaryRun().isEmpty())
                .map(SentinelReport::primaryRun)
                .toList();
        return reports().stream()
                .filter(report -> names(report, primary) || runs.contains(report.primaryRun()))
                .toList();
    }

    private static boolean names(SentinelReport report, RedisAddress primary) {
        return report.primary().server().equals(primary.server());
    }

    private boolean haveAllIds() {
        return reports().stream().noneMatch(report -> report.id().isEmpty());
    }

    /** True if a Sentinel runs that hasn't reported, so that {@link #vouch} could add a vote. */
    boolean lacksReports() {
        return haveAllIds() && running().stream().anyMatch(peer -> !hasReportOf(peer.id()));
    }

    private int votes(RedisAddress primary) {
        long unasked = vouchedFor.stream().filter(id -> !hasReportOf(id)).count();
        return naming(primary).size() + (haveAllIds() ? (int) unasked : 0);
    }

    /** The number of those that have reported, and of these others. */
    private int countWith(Stream<Peer> others) {
        Stream<String> ids = Stream.concat(reports().stream().map(SentinelReport::id), others.map(Peer::id));
        return Math.max(
                reports.size(), (int) ids.filter(id -> !id.isEmpty()).distinct().count());
    }

    /** True if most Sentinels name the primary. */
    boolean elects(RedisAddress primary) {
        int votes = votes(primary);
        int listed = lookup.servers().size() - repeated;
        int known = countWith(peers());
        int running = countWith(running().stream());
        int all = Math.max(Math.max(known, before.running()), before.isConfirmed() ? 0 : listed);
        // Sentinels that were removed in order are neither known nor missed.
        int expected = Math.max(Math.max(running, listed), running < known ? before.running() : 0);
        int quorum = reports().stream().mapToInt(SentinelReport::quorum).max().orElse(0);
        return votes > all / 2 || (quorum > 0 && votes >= quorum && votes > expected / 2);
    }

    /** @param mayShrink true if all Sentinels were awaited, and most of them agree */
    Size size(Size latest, boolean mayShrink) {
        int running = countWith(running().stream());
        return mayShrink && haveAllIds()
                ? new Size(running, true)
                : new Size(Math.max(latest.running(), running), latest.isConfirmed());
    }

    /** The most replicas that a Sentinel knows. It keeps one that is gone until {@code SENTINEL RESET}. */
    int replicas() {
        return reports().stream()
                .mapToInt(report -> report.replicas().size())
                .max()
                .orElse(-1);
    }

    /** A replica is a spare only if no Sentinel would promote it. */
    ReplicaRanks ranks() {
        Set<String> spares = new TreeSet<>();
        Set<String> promotable = new TreeSet<>();
        List<SentinelReport.Replica> all =
                reports().stream().flatMap(report -> report.replicas().stream()).toList();
        all.forEach(replica -> spares.add(replica.address()));
        all.stream().filter(SentinelReport.Replica::isPromotable).forEach(replica -> spares.remove(replica.address()));
        all.stream()
                .filter(replica ->
                        !spares.contains(replica.address()) && !replica.run().isEmpty())
                .forEach(replica -> promotable.add(replica.run()));
        return spares.isEmpty() || promotable.isEmpty() ? ReplicaRanks.NONE : new ReplicaRanks(spares, promotable);
    }

    /** Sentences for operators, after all Sentinels were awaited. */
    List<String> warnings(RedisAddress primary) {
        Map<String, String> byAddress = new TreeMap<>();
        peers().filter(peer -> !hasReportOf(peer.id()))
                .forEach(peer -> byAddress.put(peer.at().server(), absence(peer)));
        lookup.servers().stream()
                .map(RedisAddress::server)
                .filter(failures::containsKey)
                .forEach(at -> byAddress.put(at, unreachable(at)));
        List<String> warnings = new ArrayList<>(byAddress.values());
        for (SentinelReport report : reports()) {
            String sentinel = "the Sentinel at " + report.at().server();
            if (!isListed(report)) {
                warnings.add("redis.url lacks " + sentinel);
            }
            if (!names(report, primary)) {
                warnings.add(sentinel + " names " + report.primary().server() + " as the primary, and not "
                        + primary.server());
            }
            if (report.id().isEmpty()) {
                warnings.add(sentinel + " doesn't allow SENTINEL MYID and SENTINEL SENTINELS, so redis.url must list"
                        + " all Sentinels");
            }
        }
        if (!elects(primary)) {
            warnings.add(Replicas.CUT_OFF + ": no shard can move, and appends stop if a replica lags");
        }
        return warnings.stream().sorted().toList();
    }

    private String absence(Peer peer) {
        String at = peer.at().server();
        return running().stream().anyMatch(seen -> seen.id().equals(peer.id()))
                ? unreachable(at)
                : "the Sentinel at " + at + " is down; if it is gone for good, send SENTINEL RESET " + lookup.primary()
                        + " to each other one";
    }

    private String unreachable(String at) {
        return "the Sentinel at " + at + " is unreachable (" + failures.getOrDefault(at, "it wasn't asked") + ")";
    }
}
