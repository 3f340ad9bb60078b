package dev.tidemark.http;

import dev.tidemark.access.Right;
import dev.tidemark.backend.Health;
import dev.tidemark.backend.Health.Check;
import dev.tidemark.backend.Health.Status;
import dev.tidemark.backend.Scrape;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.json.JsonOut;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** {@code /health/live}, {@code /health/ready}, {@code /health/settled}, {@code /metrics}, the descriptions of the API, and the home page. */
final class HealthRoutes {
    private static final String YAML = "application/yaml";
    private static final String SOME_MINUTES = "public, max-age=300";
    private static final String PROMETHEUS = "text/plain; version=0.0.4; charset=utf-8";

    private static final String HOME_TEXT = """
        Tidemark: event streams that never lose their past.

          POST /v1/streams/{stream}/events      append
          GET  /v1/streams/{stream}/tail?n=10   the last N
          GET  /v1/streams/{stream}/events      read a range (JSON, or NDJSON by Accept)
          GET  /v1/streams/{stream}/subscribe   follow (WebSocket; or SSE on /events by Accept)
          GET  /v1/streams                      list
          GET  /health/ready                    how the server is
          GET  /metrics                         figures for Prometheus
          GET  /openapi.yaml, /asyncapi.yaml    all of this in detail

        In a browser, this address shows the console.
        """;

    private static final byte[] OPENAPI = resource("/openapi.yaml");
    private static final byte[] ASYNCAPI = resource("/asyncapi.yaml");

    private final Vertx vertx;
    private final Health health;
    private final WebFiles files;

    HealthRoutes(Vertx vertx, Health health, WebFiles files) {
        this.vertx = vertx;
        this.health = health;
        this.files = files;
    }

    private static byte[] resource(String name) {
        try (InputStream in = Objects.requireNonNull(HealthRoutes.class.getResourceAsStream(name), name)) {
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void openapi(Exchange exchange) {
        exchange.document(200, YAML, SOME_MINUTES, OPENAPI);
    }

    void asyncapi(Exchange exchange) {
        exchange.document(200, YAML, SOME_MINUTES, ASYNCAPI);
    }

    /** Responds to a browser with the console, and to other clients with an overview of the paths. */
    void home(Exchange exchange) {
        String accepted = exchange.request.getHeader(HttpHeaders.ACCEPT);
        exchange.response.headers().add(HttpHeaders.VARY, "Accept");
        if (accepted != null && accepted.contains("text/html")) {
            files.send(exchange);
        } else {
            exchange.respondWith(200, "text/plain; charset=utf-8", Buffer.buffer(HOME_TEXT));
        }
    }

    void metrics(Exchange exchange) {
        exchange.caller().require(Right.METRICS);
        exchange.on(
                vertx.executeBlocking(this::scrape, false),
                metrics -> exchange.respondWith(200, PROMETHEUS, Buffer.buffer(metrics)));
    }

    private String scrape() {
        Scrape scrape = new Scrape();
        health.measure(scrape);
        return scrape.text();
    }

    /** Responds with 200, which shows only that the process is running. */
    void live(Exchange exchange) {
        exchange.json(200, new JsonOut(32).ascii("{\"status\":\"ok\"}"));
    }

    /** Responds with 200, or with 503 if a check fails. Only administrators get the details, because these name streams. Other tokens get the checks' names. */
    void ready(Exchange exchange) {
        report(exchange, health.checks());
    }

    /** Like {@link #ready}, but a new node also fails until it has received its share of the shards. */
    void settled(Exchange exchange) {
        String awaited = health.unsettled();
        List<Check> checks = new ArrayList<>(health.checks());
        if (!awaited.isEmpty()) {
            checks.replaceAll(check -> check.name().equals("cluster") && check.status() != Status.FAILING
                    ? new Check(check.name(), Status.FAILING, awaited, check.sinceMs())
                    : check);
        }
        report(exchange, checks);
    }

    private static List<String> namesOf(List<Check> checks, Status status) {
        return checks.stream()
                .filter(check -> check.status() == status)
                .map(Check::name)
                .toList();
    }

    private static void report(Exchange exchange, List<Check> all) {
        Status worst = Status.OK;
        JsonObject checks = new JsonObject();
        for (Check check : all) {
            worst = check.status().compareTo(worst) > 0 ? check.status() : worst;
            JsonObject one =
                    JsonObject.of("status", check.status().text(), "detail", check.detail(), "since", check.sinceMs());
            checks.put(check.name(), check.status() == Status.OK ? one : one.put("runbook", check.runbook()));
        }
        JsonObject response = JsonObject.of("status", worst.text());
        if (exchange.caller().isAdmin()) {
            response.put("checks", checks);
        } else if (worst != Status.OK && exchange.caller().isKnown()) {
            response.put("causes", namesOf(all, worst));
        }
        exchange.json(worst == Status.FAILING ? 503 : 200, new JsonOut(512).value(response));
    }
}
