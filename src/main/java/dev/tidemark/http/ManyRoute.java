package dev.tidemark.http;

import dev.tidemark.access.Caller;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.HttpMetrics;
import dev.tidemark.http.exchange.LifetimeRight;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.exchange.RequestHeader;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.ingest.LifeOptions;
import dev.tidemark.ingest.ManyRequest;
import dev.tidemark.ingest.PartOutcome;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.ingest.Sender;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.VertxLoops;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpHeaders;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;

/** {@code POST /v1/events}: appends to many streams. Status 200 or 201 means that all parts are stored, because many senders check only the status. */
final class ManyRoute {
    static final String PATH = "/v1/events";

    private static final List<String> PARAMETERS = List.of("ids", "late", "finish_after_idle", "expire_after");
    private static final List<String> CONDITIONS = List.of("If-Match", "If-None-Match");
    private static final CharSequence TAKES_PARTS = HttpHeaders.createOptimized("tidemark-parts");
    /** Usual size of a part in the response. */
    private static final int PART_BYTES = 180;
    /** Time for which parts of a shared request may make no progress on a cluster's node, before the response is sent with the other parts' outcomes. */
    private static final long NODE_STALL_MS = 500;
    /** Like {@link #NODE_STALL_MS}, for a single server. That has no unreachable shard, so it is probably just busy, and retries would add to its load. */
    private static final long SERVER_STALL_MS = 3_000;

    private final Backend backend;
    private final Limits limits;
    private final HttpMetrics metrics;
    private final Clock clock;

    ManyRoute(Backend backend, Limits limits, HttpMetrics metrics, Clock clock) {
        this.backend = backend;
        this.limits = limits;
        this.metrics = metrics;
        this.clock = clock;
    }

    void handle(Exchange exchange) {
        checkWriter(exchange);
        Parameters parameters = Parameters.of(exchange.target.query(), PARAMETERS);
        boolean rescueLate = parameters.choice("late", "", "rescue").equals("rescue");
        boolean ids = parameters.flag("ids", false);
        LifeOptions life = LifeOptions.of(parameters::text);
        Consumer<StreamName> lifetimeRight = LifetimeRight.of(exchange, life.lifetimes());
        Function<StreamName, Sender> senders = exchange.senders().compose(stream -> {
            lifetimeRight.accept(stream);
            return stream;
        });
        for (String condition : CONDITIONS) {
            if (exchange.request.headers().contains(condition)) {
                throw Problem.badParameter(
                        condition,
                        "header " + condition + " is about one stream; send it to /v1/streams/{stream}/events");
            }
        }
        ProducerHeaders producer = AppendRoute.producer(exchange);
        String contentType = exchange.onlyHeader(RequestHeader.CONTENT_TYPE);
        String contentEncoding = RequestHeader.joined(exchange.request.headers(), HttpHeaders.CONTENT_ENCODING);
        String eventTime = exchange.onlyHeader(RequestHeader.EVENT_TIME);
        exchange.body.collect(
                "limits.body_bytes",
                limits.bodyBytesMax(),
                (body, share) -> append(
                        exchange,
                        ids,
                        new ManyRequest(
                                contentType,
                                contentEncoding,
                                eventTime,
                                body,
                                share,
                                rescueLate,
                                producer,
                                exchange.peer.identity(),
                                life.lifetimes(),
                                name -> exchange.permit(senders.apply(name), name),
                                exchange::hasEnded,
                                senders)));
    }

    /** Checks that the caller may write to some stream, so that only writers get memory for a body. */
    private static void checkWriter(Exchange exchange) {
        Caller caller = exchange.caller();
        caller.requireKnown();
        if (!caller.isAppender()) {
            throw new Problem(Problem.Kind.FORBIDDEN, "this token has no right to write to any stream");
        }
        exchange.checkTraffic();
    }

    private void append(Exchange exchange, boolean ids, ManyRequest request) {
        long beganNs = clock.monotonicNs();
        if (ManyRequest.isShared(request.contentType())) {
            EventLoop loop = VertxLoops.of(Objects.requireNonNull(Vertx.currentContext()));
            exchange.on(
                    backend.many()
                            .appendShared(request, loop, backend.spreading() == null ? SERVER_STALL_MS : NODE_STALL_MS),
                    outcomes -> {
                        announceParts(exchange);
                        respond(exchange, outcomes, ids, true, beganNs);
                    });
            return;
        }
        exchange.onResult(backend.many().append(request), ended -> {
            exchange.body.release();
            if (ended.succeeded()) {
                exchange.guard(() -> respond(exchange, ended.result(), ids, false, beganNs));
            } else {
                exchange.refuse(ended.cause());
            }
        });
    }

    /** Announces in a header that appends may share requests. */
    static void announceParts(Exchange exchange) {
        exchange.response.headers().set(TAKES_PARTS, "1");
    }

    private void respond(Exchange exchange, List<PartOutcome> outcomes, boolean ids, boolean shared, long beganNs) {
        List<PartOutcome.Failed> failed = new ArrayList<>();
        boolean allDuplicates = true;
        for (PartOutcome outcome : outcomes) {
            if (outcome instanceof PartOutcome.Stored stored) {
                allDuplicates &= stored.result().duplicate();
            } else {
                failed.add((PartOutcome.Failed) outcome);
            }
        }
        JsonOut json = new JsonOut(PART_BYTES * outcomes.size());
        if (failed.isEmpty() || shared) {
            failed.forEach(part -> exchange.logFailure(part.problem()));
            metrics.liveAcks.add(clock.monotonicNs() - beganNs);
            exchange.json(
                    !failed.isEmpty() ? 207 : allDuplicates ? 200 : 201,
                    streams(outcomes, ids, json.ascii("{\"streams\":")).ascii("}"));
        } else {
            exchange.refuse(summary(failed, outcomes.size()).with("streams", streams(outcomes, ids, json)));
        }
    }

    private static JsonOut streams(List<PartOutcome> outcomes, boolean ids, JsonOut json) {
        String separator = "[";
        for (PartOutcome outcome : outcomes) {
            json.ascii(separator);
            if (outcome instanceof PartOutcome.Stored stored) {
                AppendRoute.write(stored.result(), ids, json);
            } else if (outcome instanceof PartOutcome.Failed failed) {
                json.ascii("{\"stream\":").string(failed.stream());
                json.ascii(",\"problem\":")
                        .value(ProblemJson.of(failed.problem()).object())
                        .ascii("}");
            }
            separator = ",";
        }
        return json.ascii("]");
    }

    /** Builds the problem of the whole request, which is retryable if any part's problem is. */
    private static Problem summary(List<PartOutcome.Failed> failed, int parts) {
        PartOutcome.Failed shown = failed.stream()
                .filter(part -> part.problem().kind().retryable())
                .findFirst()
                .orElse(failed.get(0));
        Problem cause = shown.problem();
        boolean storedNothing = failed.size() == parts && failed.stream().allMatch(PartOutcome.Failed::storedNothing);
        Problem summary = new Problem(
                        cause.kind().retryable() ? cause.kind() : Problem.Kind.CONFLICT,
                        "appends failed for " + failed.size() + " of " + parts
                                + " streams; 'streams' has each outcome. Stream '" + shown.stream() + "': "
                                + cause.detail()
                                + (failed.size() < parts ? ". The other streams have their events" : ""))
                .with("stored", (storedNothing ? Problem.Stored.NO : Problem.Stored.UNKNOWN).text());
        Object retryAfter = cause.fields().get("retry_after");
        return retryAfter == null ? summary : summary.with("retry_after", retryAfter);
    }
}
