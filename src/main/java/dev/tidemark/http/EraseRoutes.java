package dev.tidemark.http;

import dev.tidemark.erase.Erasures;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.time.PlausibleTimes;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.FutureIds;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import java.time.Instant;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The routes that erase events. An ambiguous request is refused, and erases nothing. */
final class EraseRoutes {
    private static final Logger LOG = LoggerFactory.getLogger(EraseRoutes.class);
    private final Erasures erasures;
    private final Reads reads;
    private final Clock clock;

    EraseRoutes(Erasures erasures, Reads reads, Clock clock) {
        this.reads = reads;
        this.erasures = erasures;
        this.clock = clock;
    }

    void old(Exchange exchange, StreamName name) {
        Parameters parameters = Parameters.of(exchange.target.query(), List.of("before", "to"));
        String before = parameters.text("before");
        Long toMs = parameters.timeMs("to", PlausibleTimes.ofCutoff(clock.wallMs()));
        if (before != null && toMs == null) {
            respond(exchange, name, "the events before " + before, erasures.before(name, before));
        } else if (before == null && toMs != null) {
            respond(
                    exchange,
                    name,
                    "the events before " + Instant.ofEpochMilli(toMs),
                    checkIds(name, toMs).compose(right -> erasures.before(name, toMs)));
        } else {
            throw Problem.badParameter(
                    "before",
                    "erasing needs exactly one bound: 'before' with an event id or a cursor, or 'to' with a time");
        }
    }

    /** Refuses a time if events from before it may have later ids, and so would stay. */
    private Future<?> checkIds(StreamName name, long toMs) {
        return reads.seam(name)
                .compose(seam -> FutureIds.hideFromMs(reads, name, seam, toMs, clock.wallMs()))
                .compose(
                        hiddenMs -> hiddenMs == Long.MAX_VALUE
                                ? Future.succeededFuture()
                                : Future.failedFuture(
                                        new Problem(
                                                Problem.Kind.CONFLICT,
                                                "the newest ids of stream '" + name
                                                        + "' are ahead of the clock, so a time would miss events; erase before an id. Nothing was erased")));
    }

    void event(Exchange exchange, StreamName name) {
        String path = exchange.target.path();
        String id = path.substring(path.lastIndexOf('/') + 1);
        respond(exchange, name, "event " + id, erasures.event(name, id));
    }

    private static void respond(Exchange exchange, StreamName name, String what, Future<Seam> erasing) {
        String token = exchange.caller().name();
        String who =
                (token.isEmpty() ? "a client" : "token '" + token + "'") + " at " + exchange.request.remoteAddress();
        erasing.onComplete(ended -> {
            if (ended.succeeded() || Erasures.isRecorded(ended.cause())) {
                LOG.info("{} has erased {} of stream '{}'", who, what, name);
            }
        });
        exchange.on(erasing, seam -> {
            JsonOut json = new JsonOut(512).ascii("{\"stream\":").string(name.value());
            state(seam, json);
            exchange.json(200, json.ascii("}"));
        });
    }

    static void state(Seam seam, JsonOut json) {
        Seam.Erased erased = seam.erased();
        json.ascii(",\"erased_through\":").id(seam.generation(), erased == null ? Position.ZERO : erased.through());
        json.ascii(",\"erasing\":").bool(erased != null && erased.isSweeping());
    }
}
