package dev.tidemark.backend;

import dev.tidemark.runtime.DurationHistogram;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The metrics of one response of {@code /metrics}. The process and each of its shards add their samples, and the samples of one metric are printed together.
 * Labels are passed as pairs of name and value. One thread.
 */
public final class Scrape {
    private final Map<String, CounterSnapshot.Builder> counters = new HashMap<>();
    private final Map<String, GaugeSnapshot.Builder> gauges = new HashMap<>();
    private final Map<String, HistogramSnapshot.Builder> histograms = new HashMap<>();
    private final StringBuilder printed = new StringBuilder();
    private Labels common = Labels.EMPTY;

    /** Adds a label to all samples that {@code part} adds. */
    public void labelled(String label, String value, Runnable part) {
        Labels before = common;
        common = before.add(label, value);
        try {
            part.run();
        } finally {
            common = before;
        }
    }

    /** @param name without {@code _total} */
    public void counter(String name, String help, long value, String... labels) {
        counters.computeIfAbsent(
                        name, first -> CounterSnapshot.builder().name(name).help(help))
                .dataPoint(CounterDataPointSnapshot.builder()
                        .value((double) value)
                        .labels(with(labels))
                        .build());
    }

    public void gauge(String name, String help, long value) {
        gauge(name, help, (double) value);
    }

    public void gauge(String name, String help, double value) {
        gauges.computeIfAbsent(name, first -> GaugeSnapshot.builder().name(name).help(help))
                .dataPoint(GaugeDataPointSnapshot.builder()
                        .value(value)
                        .labels(common)
                        .build());
    }

    /** Adds the sum of the parts as one histogram. */
    public void histogram(String name, String help, List<DurationHistogram> parts, String... labels) {
        double[] bounds = DurationHistogram.boundsSeconds();
        long[] counts = new long[bounds.length];
        parts.forEach(part -> part.addCountsTo(counts));
        histograms
                .computeIfAbsent(
                        name, first -> HistogramSnapshot.builder().name(name).help(help))
                .dataPoint(HistogramDataPointSnapshot.builder()
                        .classicHistogramBuckets(ClassicHistogramBuckets.of(bounds, counts))
                        .sum(parts.stream()
                                .mapToDouble(DurationHistogram::sumSeconds)
                                .sum())
                        .labels(with(labels))
                        .build());
    }

    private Labels with(String... labels) {
        return common.merge(Labels.of(labels));
    }

    /** Adds metrics that are in the text format already. They get no label. */
    public void append(String text) {
        printed.append(text);
    }

    /** All metrics in the text format of Prometheus. */
    public String text() {
        MetricSnapshots.Builder all = MetricSnapshots.builder();
        counters.values().forEach(metric -> all.metricSnapshot(metric.build()));
        gauges.values().forEach(metric -> all.metricSnapshot(metric.build()));
        histograms.values().forEach(metric -> all.metricSnapshot(metric.build()));
        PrometheusMeterRegistry printer = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        printer.getPrometheusRegistry().register((MultiCollector) all::build);
        return printer.scrape() + printed;
    }
}
