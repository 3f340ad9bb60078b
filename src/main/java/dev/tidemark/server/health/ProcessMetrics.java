package dev.tidemark.server.health;

import dev.tidemark.http.HttpEdge;
import dev.tidemark.http.follow.FollowFigures;
import dev.tidemark.http.follow.FollowFigures.Closed;
import dev.tidemark.runtime.DurationHistogram;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmHeapPressureMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.logging.LogbackMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/** The part of {@code /metrics} that is about the JVM and its connections. A node has it once, however many shards it serves. Any thread. */
public final class ProcessMetrics extends Meters {
    private final List<HttpEdge> edges;

    public ProcessMetrics(List<HttpEdge> edges) {
        this.edges = edges;
        // These two have names that Prometheus's own check objects to.
        registry.config()
                .meterFilter(MeterFilter.denyNameStartsWith("process.cpu.time"))
                .meterFilter(MeterFilter.denyNameStartsWith("system.cpu.count"));
        appends();
        followers();
        process();
    }

    /** The metrics in the text format of Prometheus. Blocks. */
    public String scrape() {
        return registry.scrape();
    }

    private void appends() {
        Map<Labels, Supplier<List<DurationHistogram>>> acks = new LinkedHashMap<>();
        acks.put(Labels.of("ack", "live"), () -> ofEdges(edge -> edge.figures.liveAcks));
        acks.put(Labels.of("ack", "archived"), () -> ofEdges(edge -> edge.figures.archivedAcks));
        series.histogram("tidemark_append_seconds", "Time from a whole append request to its acknowledgement", acks);
    }

    private void followers() {
        gauge(
                "tidemark.subscribers.waiting.bytes",
                "Bytes written for WebSocket subscribers that they haven't taken yet",
                edges,
                all -> sum(all, FollowFigures::waitingBytes));
        counter(
                "tidemark.subscribers.events",
                "Events given to subscribers",
                edges,
                all -> sum(all, FollowFigures::events));
        counter(
                "tidemark.subscribers.encoded.events",
                "Events put into frames for subscribers; those of one event loop share them",
                edges,
                all -> sum(all, FollowFigures::encodedEvents));
        for (Closed reason : Closed.values()) {
            counter(
                    "tidemark.subscribers.closed",
                    "Subscriptions that ended",
                    Tags.of("reason", reason.label()),
                    edges,
                    all -> sum(all, figures -> figures.closedFor(reason)));
        }
        series.histogram(
                "tidemark_delivery_lag_seconds",
                "Time from an event's arrival until a subscriber at the tail is given the event",
                Map.of(Labels.EMPTY, () -> ofEdges(edge -> edge.followFigures().lag)));
    }

    private void process() {
        series.answers("tidemark_http_requests", "Answers to HTTP requests", edges);
        series.info("tidemark_build", "Version of the server", Labels.of("version", version()));
        List<MeterBinder> binders = List.of(
                new JvmMemoryMetrics(),
                new JvmGcMetrics(),
                new JvmHeapPressureMetrics(),
                new JvmThreadMetrics(),
                new ProcessorMetrics(),
                new FileDescriptorMetrics(),
                new UptimeMetrics(),
                new LogbackMetrics());
        binders.forEach(binder -> binder.bindTo(registry));
    }

    private List<DurationHistogram> ofEdges(Function<HttpEdge, DurationHistogram> histogram) {
        return edges.stream().map(histogram).toList();
    }

    private static double sum(List<HttpEdge> edges, ToLongFunction<FollowFigures> figure) {
        return edges.stream()
                .mapToLong(edge -> figure.applyAsLong(edge.followFigures()))
                .sum();
    }

    /** The version in the jar's manifest. */
    public static String version() {
        return Objects.requireNonNullElse(
                ProcessMetrics.class.getPackage().getImplementationVersion(), "(not from a jar)");
    }
}
