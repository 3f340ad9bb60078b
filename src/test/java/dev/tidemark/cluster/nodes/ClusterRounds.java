package dev.tidemark.cluster.nodes;

import dev.tidemark.support.load.Ledger;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The rounds of {@link ClusterHarness} as a table: a line for each round as soon as it is over, and a summary for each kind of fault. */
final class ClusterRounds {
    private static final String ROUND_HEAD = "%5s  %-28s %9s %12s %7s %5s %9s %10s %9s%n";
    private static final String ROUND = "%5d  %-28s %6d ms %9d ms %7d %5d %9d %10d %9d%s%n";
    private static final String SUMMARY_HEAD = "%-28s %6s %8s %8s %5s %9s %10s %9s %9s %9s %12s%n";
    private static final String SUMMARY = "%-28s %6d %8d %8d %5d %9d %10d %9d %6d ms %6d ms %9d ms%n";

    private final List<Round> rounds = new ArrayList<>();
    private final List<String> details = new ArrayList<>();

    /**
     * One round and its figures.
     *
     * @param silenceMs longest time in which the producer of a stream got no answer, from the fault on
     * @param repairMs the same from the repair on
     * @param events that were acknowledged
     * @param stalled true if the machine itself stood still, so that times say nothing
     */
    record Round(ClusterFault fault, long silenceMs, long repairMs, long events, Ledger ledger, boolean stalled) {

        private String remark() {
            return (ledger.isClean() ? "" : "  WRONG") + (stalled ? "  stalled" : "");
        }
    }

    ClusterRounds() {
        System.out.printf(
                Locale.ROOT,
                ROUND_HEAD,
                "round",
                "fault",
                "silence",
                "after repair",
                "events",
                "lost",
                "repeated",
                "reordered",
                "W/S back");
    }

    void add(Round round) {
        rounds.add(round);
        Ledger ledger = round.ledger;
        System.out.printf(
                Locale.ROOT,
                ROUND,
                rounds.size(),
                round.fault.title,
                round.silenceMs,
                round.repairMs,
                round.events,
                ledger.lost(),
                ledger.repeated(),
                ledger.disordered(),
                ledger.watermarksBack(),
                round.remark());
        ledger.details().forEach(System.out::println);
        ledger.details().forEach(detail -> details.add("round " + rounds.size() + ": " + detail));
    }

    /** Adds what was found outside of a round. */
    void add(Ledger ledger) {
        details.addAll(ledger.details());
    }

    boolean isClean() {
        return details.isEmpty();
    }

    /** The longest silence of all rounds. */
    long silenceMsMax() {
        return rounds.stream().mapToLong(Round::silenceMs).max().orElse(0);
    }

    private static List<Long> silencesMs(List<Round> rounds) {
        return rounds.stream()
                .filter(round -> !round.stalled)
                .map(Round::silenceMs)
                .sorted()
                .toList();
    }

    /** The summary, and the first findings in words. */
    String text() {
        StringBuilder text = new StringBuilder(String.format(
                Locale.ROOT,
                SUMMARY_HEAD,
                "fault",
                "rounds",
                "stalled",
                "events",
                "lost",
                "repeated",
                "reordered",
                "W/S back",
                "median",
                "greatest",
                "after repair"));
        for (ClusterFault fault : ClusterFault.values()) {
            List<Round> of =
                    rounds.stream().filter(round -> round.fault == fault).toList();
            if (!of.isEmpty()) {
                text.append(line(fault, of));
            }
        }
        details.forEach(detail -> text.append(detail).append('\n'));
        return text.append(isClean() ? "nothing is wrong" : "SOMETHING IS WRONG")
                .toString();
    }

    private static String line(ClusterFault fault, List<Round> rounds) {
        List<Long> silencesMs = silencesMs(rounds);
        int count = silencesMs.size();
        return String.format(
                Locale.ROOT,
                SUMMARY,
                fault.title,
                rounds.size(),
                rounds.size() - count,
                rounds.stream().mapToLong(Round::events).sum(),
                rounds.stream().mapToLong(round -> round.ledger.lost()).sum(),
                rounds.stream().mapToLong(round -> round.ledger.repeated()).sum(),
                rounds.stream().mapToLong(round -> round.ledger.disordered()).sum(),
                rounds.stream()
                        .mapToLong(round -> round.ledger.watermarksBack())
                        .sum(),
                count == 0 ? 0 : silencesMs.get(count / 2),
                count == 0 ? 0 : silencesMs.get(count - 1),
                rounds.stream()
                        .filter(round -> !round.stalled)
                        .mapToLong(Round::repairMs)
                        .max()
                        .orElse(0));
    }
}
