package dev.tidemark.server.health;

import dev.tidemark.runtime.DurationHistogram;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** A set of metrics, and the ways to add one. */
abstract class Meters {
    final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    final LabelledSeries series = new LabelledSeries(registry.getPrometheusRegistry());

    final <T> void counter(String name, String description, T of, ToDoubleFunction<T> figure) {
        counter(name, description, Tags.empty(), of, figure);
    }

    final <T> void counter(String name, String description, Tags tags, T of, ToDoubleFunction<T> figure) {
        FunctionCounter.builder(name, of, figure)
                .description(description)
                .tags(tags)
                .register(registry);
    }

    final <T> void gauge(String name, String description, T of, ToDoubleFunction<T> figure) {
        Gauge.builder(name, of, figure)
                .description(description)
                .strongReference(true)
                .register(registry);
    }

    final void histogram(String name, String description, DurationHistogram of) {
        series.histogram(name, description, Map.of(Labels.EMPTY, () -> List.of(of)));
    }
}
