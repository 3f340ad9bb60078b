package dev.tidemark.http;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.ExpectedEnd;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.HttpMetrics;
import dev.tidemark.http.exchange.LifetimeRight;
import dev.tidemark.http.exchange.RequestHeader;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.BodyOptions;
import dev.tidemark.ingest.LifeOptions;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.ingest.Sender;
import dev.tidemark.runtime.Clock;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import java.util.List;

/** {@code POST /v1/streams/{stream}/events}: appends events. */
final class AppendRoute {
    private static final List<String> PARAMETERS = List.of(
            "ack",
            "ids",
            "late",
            "split",
            "cloudevent",
            "member",
            "finish",
            "finish_after_idle",
            "expire_after",
            "headers");

    private final Backend backend;
    private final Limits limits;
    private final List<String> eventHeaders;
    private final HttpMetrics metrics;
    private final Clock clock;

    AppendRoute(Backend backend, HttpOptions options, HttpMetrics metrics, Clock clock) {
        this.backend = backend;
        this.limits = options.limits();
        this.eventHeaders = options.eventHeaders();
        this.metrics = metrics;
        this.clock = clock;
    }

    void handle(Exchange exchange, StreamName name) {
        Parameters parameters = Parameters.of(exchange.target.query(), PARAMETERS);
        boolean archived = parameters.choice("ack", "live", "live", "archived").equals("archived");
        boolean ids = parameters.flag("ids", false);
        boolean rescueLate = parameters.choice("late", "", "rescue").equals("rescue");
        ProducerHeaders producer = producer(exchange);
        ExpectedEnd expectedEnd = ExpectedEnd.of(
                exchange.onlyHeader(RequestHeader.IF_MATCH), exchange.onlyHeader(RequestHeader.IF_NONE_MATCH));
        String contentType = exchange.onlyHeader(RequestHeader.CONTENT_TYPE);
        Sender sender = exchange.sender(name);
        boolean mayImport = exchange.caller().isAdmin();
        String eventTime = exchange.onlyHeader(RequestHeader.EVENT_TIME);
        String contentEncoding = RequestHeader.joined(exchange.request.headers(), HttpHeaders.CONTENT_ENCODING);
        String names = parameters.text("headers");
        BodyOptions options = BodyOptions.of(
                parameters.flag("split", false),
                parameters.flag("cloudevent", false),
                exchange.request.headers(),
                names == null ? null : BodyOptions.keep(names, eventHeaders, exchange.request.headers()));
        int member = (int) parameters.number("member", exchange.member, 0, Setting.STRIPES_MAX - 1);
        LifeOptions life = LifeOptions.of(parameters::text);
        LifetimeRight.of(exchange, life.lifetimes()).accept(name);
        exchange.body.collect("limits.body_bytes", limits.bodyBytesMax(), (body, share) -> {
            AppendRequest request = new AppendRequest(
                    name,
                    contentType,
                    contentEncoding,
                    eventTime,
                    body,
                    share,
                    rescueLate,
                    producer,
                    expectedEnd,
                    exchange.peer.identity(),
                    archived,
                    mayImport,
                    sender,
                    options,
                    member,
                    life,
                    backend.many()::store);
            append(exchange, request, ids);
        });
    }

    static ProducerHeaders producer(Exchange exchange) {
        String id = exchange.onlyHeader(RequestHeader.PRODUCER_ID);
        String epoch = exchange.onlyHeader(RequestHeader.PRODUCER_EPOCH);
        String seq = exchange.onlyHeader(RequestHeader.PRODUCER_SEQ);
        String key = exchange.onlyHeader(RequestHeader.IDEMPOTENCY_KEY);
        return id == null && epoch == null && seq == null && key == null
                ? ProducerHeaders.NONE
                : new ProducerHeaders(id, epoch, seq, key);
    }

    private void append(Exchange exchange, AppendRequest request, boolean ids) {
        long beganNs = clock.monotonicNs();
        Future<AppendResult> begun = request.member() == AppendRequest.WHOLE
                ? backend.ingest().append(request)
                : Future.succeededFuture()
                        .compose(now -> backend.of(request.name(), request.member())
                                .ingest()
                                .append(request));
        exchange.onResult(begun, result -> {
            exchange.body.release();
            if (result.succeeded()) {
                exchange.guard(() -> respond(exchange, result.result(), ids, beganNs));
            } else {
                exchange.refuse(result.cause());
            }
        });
    }

    private void respond(Exchange exchange, AppendResult stored, boolean ids, long beganNs) {
        (stored.ack().equals("live") ? metrics.liveAcks : metrics.archivedAcks).add(clock.monotonicNs() - beganNs);
        if (stored.skipped() != null
                || exchange.request.headers().contains(RequestHeader.PRODUCER_ID)
                || exchange.request.headers().contains(RequestHeader.IDEMPOTENCY_KEY)) {
            ManyRoute.announceParts(exchange);
        }
        int status = stored.duplicate() ? 200 : 201;
        JsonOut json = exchange.buffer(ids ? stored.ids().size() * (EventId.LENGTH + 3L) : 0);
        exchange.json(stored.complete() ? status : 202, write(stored, ids, json));
    }

    /** Adds the response to an append to {@code json}. */
    @CanIgnoreReturnValue
    static JsonOut write(AppendResult result, boolean withIds, JsonOut json) {
        List<EventId> ids = result.ids();
        byte[] cursor = result.cursor().bytes();
        json.ascii("{\"stream\":").string(result.stream().value());
        json.ascii(",\"count\":").number(result.count());
        json.ascii(",\"first\":\"").id(result.first());
        json.ascii("\",\"last\":\"").id(result.last());
        json.ascii("\",\"cursor\":\"").raw(cursor, 0, cursor.length);
        json.ascii("\",\"duplicate\":").bool(result.duplicate());
        json.ascii(",\"ack\":").string(result.ack()).finished(result.finished());
        List<Integer> skipped = result.skipped();
        if (skipped != null) {
            json.ascii(",\"duplicates\":").number(skipped.size());
        }
        if (withIds && skipped != null) {
            json.ascii(",\"skipped\":[");
            for (int i = 0; i < skipped.size(); i++) {
                json.ascii(i == 0 ? "" : ",").number(skipped.get(i));
            }
            json.ascii("]");
        }
        if (withIds && (skipped != null || ids.size() == result.count())) {
            String separator = ",\"ids\":[\"";
            for (EventId id : ids) {
                json.ascii(separator).id(id);
                separator = "\",\"";
            }
            json.ascii("\"]");
        }
        if (result.hint() != null) {
            json.ascii(",\"hint\":").string(result.hint());
        }
        return json.ascii("}");
    }
}
