package dev.tidemark.loadtest.compare.crowd;

import dev.tidemark.loadtest.compare.report.LineChart;
import dev.tidemark.loadtest.system.Jvm;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.HdrHistogram.Histogram;

/** The delays of one open loop, from when each event was due until a page had it. One thread. */
final class Delays {
    private static final long NS_MAX = TimeUnit.HOURS.toNanos(1);
    private static final long TENTH_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final Histogram all = new Histogram(NS_MAX, 3);
    private final long first;
    private final long firstDueNs;
    private final long periodNs;
    private final long[] worstNsByTenth;

    /** @param first the number of the loop's first event */
    Delays(long first, long firstDueNs, long periodNs, int seconds) {
        this.first = first;
        this.firstDueNs = firstDueNs;
        this.periodNs = periodNs;
        worstNsByTenth = new long[10 * seconds];
    }

    void arrived(long number, long nowNs) {
        long sinceFirstNs = (number - first) * periodNs;
        long delayNs = nowNs - firstDueNs - sinceFirstNs;
        all.recordValue(Math.min(delayNs, NS_MAX));
        int tenth = (int) (sinceFirstNs / TENTH_NS);
        worstNsByTenth[tenth] = Math.max(worstNsByTenth[tenth], delayNs);
    }

    double ms(double percentile) {
        return all.getValueAtPercentile(percentile) / 1e6;
    }

    boolean overlaps(Jvm.Pause pause) {
        return pause.endNs() > firstDueNs && startSeconds(pause) < worstNsByTenth.length / 10.0;
    }

    private double startSeconds(Jvm.Pause pause) {
        return Math.max(0, (pause.endNs() - firstDueNs) / 1e9 - pause.ms() / 1e3);
    }

    /** Each pause is a spike as high as the pause was long. */
    LineChart chart(String side, List<Jvm.Pause> pauses) {
        LineChart chart = new LineChart(side + ": from append to page", "seconds", "ms", false);
        chart.add(
                "worst delay in 0.1 s",
                IntStream.range(0, worstNsByTenth.length)
                        .mapToObj(i -> new LineChart.Point(i / 10.0, worstNsByTenth[i] / 1e6))
                        .toList());
        if (!pauses.isEmpty()) {
            chart.add(
                    "pauses of the collector",
                    pauses.stream()
                            .flatMap(pause -> Stream.of(0.0, pause.ms(), 0.0)
                                    .map(ms -> new LineChart.Point(startSeconds(pause), ms)))
                            .toList());
        }
        return chart;
    }
}
