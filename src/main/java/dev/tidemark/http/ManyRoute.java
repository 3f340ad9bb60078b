package dev.tidemark.http;

import dev.tidemark.access.Caller;
import dev.tidemark.access.Right;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.HttpFigures;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.exchange.RequestHeader;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.ingest.LifeOptions;
import dev.tidemark.ingest.ManyAppends;
import dev.tidemark.ingest.ManyRequest;
import dev.tidemark.ingest.PartOutcome;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.runtime.Clock;
import io.vertx.core.http.HttpHeaders;
import java.util.ArrayList;
import java.util.List;

/** {@code POST /v1/events}: appends to many streams. Success means that all parts are stored, because many senders look only at the status. */
final class ManyRoute {
    static final String PATH = "/v1/events";

    private static final List<String> PARAMETERS = List.of("late", "finish_after_idle", "expire_after");
    private static final List<String> CONDITIONS = List.of("If-Match", "If-None-Match");
    /** Usual size of a part in the response. */
    private static final int PART_BYTES = 180;

    private final ManyAppends appends;
    private final Limits limits;
    private final HttpFigures figures;
    private final Clock clock;

    ManyRoute(ManyAppends appends, Limits limits, HttpFigures figures, Clock clock) {
        this.appends = appends;
        this.limits = limits;
        this.figures = figures;
        this.clock = clock;
    }

    void handle(Exchange exchange) {
        Caller caller = writer(exchange);
        Parameters parameters = Parameters.of(exchange.target.query(), PARAMETERS);
        boolean rescueLate = parameters.choice("late", "", "rescue").equals("rescue");
        LifeOptions life = LifeOptions.of(parameters::text);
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
                                name -> caller.must(Right.WRITE, name),
                                exchange::answered)));
    }

    /** Only writers get memory for a body. */
    private static Caller writer(Exchange exchange) {
        Caller caller = exchange.caller();
        caller.mustBeKnown();
        if (!caller.isWriter()) {
            throw new Problem(Problem.Kind.FORBIDDEN, "this token has no right to write to any stream");
        }
        exchange.checkTraffic();
        return caller;
    }

    private void append(Exchange exchange, ManyRequest request) {
        long beganNs = clock.monotonicNs();
        exchange.onResult(appends.append(request), ended -> {
            exchange.body.release();
            if (ended.succeeded()) {
                exchange.guard(() -> answer(exchange, ended.result(), beganNs));
            } else {
                exchange.refuse(ended.cause());
            }
        });
    }

    private void answer(Exchange exchange, List<PartOutcome> outcomes, long beganNs) {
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
        if (failed.isEmpty()) {
            figures.liveAcks.add(clock.monotonicNs() - beganNs);
            exchange.json(
                    allDuplicates ? 200 : 201,
                    streams(outcomes, json.ascii("{\"streams\":")).ascii("}"));
        } else {
            exchange.refuse(summary(failed, outcomes.size()).with("streams", streams(outcomes, json)));
        }
    }

    private static JsonOut streams(List<PartOutcome> outcomes, JsonOut json) {
        String separator = "[";
        for (PartOutcome outcome : outcomes) {
            json.ascii(separator);
            if (outcome instanceof PartOutcome.Stored stored) {
                AppendRoute.write(stored.result(), false, json);
            } else if (outcome instanceof PartOutcome.Failed failed) {
                json.ascii("{\"stream\":").string(failed.stream().value());
                json.ascii(",\"problem\":")
                        .value(ProblemJson.of(failed.problem()).object())
                        .ascii("}");
            }
            separator = ",";
        }
        return json.ascii("]");
    }

    /** The problem of the whole request. It is retryable if any part's problem is. */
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
