package dev.tidemark.server.health;

import dev.tidemark.backend.Scrape;
import dev.tidemark.http.HttpEdge;
import dev.tidemark.http.follow.FollowMetrics;
import dev.tidemark.http.follow.FollowMetrics.Closed;
import dev.tidemark.relay.Relays;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.DurationHistogram;
import dev.tidemark.runtime.MemoryUse;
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
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** The part of {@code /metrics} that is about the JVM and its connections. A node has it once, however many shards it serves. Any thread. */
public final class ProcessMetrics {
    /** Has the metrics that never change or that Micrometer measures. */
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    private final List<HttpEdge> edges;

    private final ClientMemory clients;

    public ProcessMetrics(List<HttpEdge> edges, ClientMemory clients) {
        this.clients = clients;
        this.edges = edges;
        // These two have names that Prometheus's own check objects to.
        registry.config()
                .meterFilter(MeterFilter.denyNameStartsWith("process.cpu.time"))
                .meterFilter(MeterFilter.denyNameStartsWith("system.cpu.count"));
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
        InfoSnapshot build = InfoSnapshot.builder()
                .name("tidemark_build")
                .help("Version of the server")
                .dataPoint(new InfoDataPointSnapshot(Labels.of("version", version())))
                .build();
        registry.getPrometheusRegistry().register((Collector) () -> build);
    }

    /** Adds the metrics of the process. Blocking I/O. */
    public void measure(Scrape out) {
        String appends = "Time from a whole append request to its acknowledgement";
        out.histogram("tidemark_append_seconds", appends, ofEdges(edge -> edge.metrics.liveAcks), "ack", "live");
        out.histogram(
                "tidemark_append_seconds", appends, ofEdges(edge -> edge.metrics.archivedAcks), "ack", "archived");
        responses(out);
        followers(out);
        searches(out);
        memory(out);
        out.append(registry.scrape());
    }

    /** Adds the metrics of relays and subscribers, which belong to the node and to none of its shards. */
    public static void relays(Relays relays, Scrape out) {
        ServerMetrics.subscribers(out, relays.subscriptions(), relays.subscriptionsBehind());
        out.gauge(
                "tidemark_relays",
                "Streams that this node follows for its subscribers, once for each view",
                relays.count());
        out.gauge("tidemark_relay_bytes", "Bytes of events that relays keep for subscribers", relays.bytes());
    }

    private void responses(Scrape out) {
        Map<List<String>, Long> sums = new HashMap<>();
        for (HttpEdge edge : edges) {
            edge.metrics.responses((route, status, responses) ->
                    sums.merge(List.of("route", route, "status", Integer.toString(status)), responses, Long::sum));
        }
        sums.forEach((labels, responses) -> out.counter(
                "tidemark_http_requests", "Answers to HTTP requests", responses, labels.toArray(String[]::new)));
    }

    private void followers(Scrape out) {
        out.gauge(
                "tidemark_subscribers_parked",
                "Subscriptions on shared connections that wait for a quiet stream",
                sum(FollowMetrics::parked));
        out.gauge(
                "tidemark_subscribers_waiting_bytes",
                "Bytes written for WebSocket subscribers that they haven't taken yet",
                sum(FollowMetrics::waitingBytes));
        out.counter("tidemark_subscribers_events", "Events given to subscribers", sum(FollowMetrics::events));
        out.counter(
                "tidemark_subscribers_encoded_events",
                "Events put into frames for subscribers; those of one event loop share them",
                sum(FollowMetrics::encodedEvents));
        for (Closed reason : Closed.values()) {
            long closed = sum(metrics -> metrics.closedFor(reason));
            out.counter("tidemark_subscribers_closed", "Subscriptions that ended", closed, "reason", reason.label());
        }
        out.histogram(
                "tidemark_delivery_lag_seconds",
                "Time from an event's arrival until a subscriber at the tail is given the event",
                ofEdges(edge -> edge.followMetrics().lag));
    }

    private void memory(Scrape out) {
        for (MemoryUse use : MemoryUse.values()) {
            memory(out, use.label(), clients.bytes(use));
        }
        memory(out, "storage", clients.storageBytes());
        out.gauge(
                "tidemark_client_memory_max_bytes",
                "The budget of memory for readers and consumers",
                clients.bytesMax());
        out.gauge("tidemark_client_memory_waiting", "Requests that wait for memory", clients.waiting());
        out.counter(
                "tidemark_client_memory_refusals", "Requests that were refused for lack of memory", clients.refusals());
        out.counter(
                "tidemark_client_memory_disconnects",
                "Clients that were disconnected because others needed their memory",
                clients.disconnects.sum());
    }

    private static void memory(Scrape out, String kind, long bytes) {
        out.labelled(
                "kind",
                kind,
                () -> out.gauge("tidemark_client_memory_bytes", "Memory that is held or reserved for clients", bytes));
    }

    private void searches(Scrape out) {
        out.counter(
                "tidemark_filter_searched_events",
                "Events that filters have looked at",
                edges.stream().mapToLong(edge -> edge.searchMetrics.searched()).sum());
        out.counter(
                "tidemark_filter_given_events",
                "Events that filters have let through",
                edges.stream().mapToLong(edge -> edge.searchMetrics.matched()).sum());
    }

    private long sum(ToLongFunction<FollowMetrics> metric) {
        return edges.stream().map(HttpEdge::followMetrics).mapToLong(metric).sum();
    }

    private List<DurationHistogram> ofEdges(Function<HttpEdge, DurationHistogram> histogram) {
        return edges.stream().map(histogram).toList();
    }

    /** The version in the jar's manifest. */
    public static String version() {
        return Objects.requireNonNullElse(
                ProcessMetrics.class.getPackage().getImplementationVersion(), "(not from a jar)");
    }
}
