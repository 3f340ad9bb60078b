package dev.tidemark.http;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.Event;
import dev.tidemark.event.Fields;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Headers;
import dev.tidemark.event.Limits;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.Searcher;
import dev.tidemark.http.follow.FollowRoutes;
import dev.tidemark.http.json.EventWriter;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.http.json.RangeResponse;
import dev.tidemark.http.json.SearchJson;
import dev.tidemark.http.json.TailPieces;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.runtime.VertxBuffers;
import dev.tidemark.search.FoundTail;
import dev.tidemark.search.NewestBy;
import dev.tidemark.search.Search;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Routes for events: the newest ones, a range, the exact bytes of one event. */
final class ReadRoutes {
    private static final List<String> TAIL_PARAMETERS =
            List.of("n", "view", "control", "member", "keys", "between", "filter");
    private static final List<String> RANGE_PARAMETERS = List.of(
            "after",
            "before",
            "from",
            "to",
            "limit",
            "order",
            "view",
            "on_gap",
            "control",
            "member",
            "filter",
            NewestBy.PARAMETER);

    /** Room for the JSON around the events of a tail. */
    private static final int FRAME_BYTES = 1_536;
    /** Most field names that an error lists. */
    private static final int NAMES_SHOWN = 50;

    private final Backend backend;
    private final MemberRoutes members;
    private final FollowRoutes follow;
    private final Limits limits;

    ReadRoutes(Backend backend, MemberRoutes members, FollowRoutes follow, Limits limits) {
        this.backend = backend;
        this.members = members;
        this.follow = follow;
        this.limits = limits;
    }

    // ---- the newest events

    void tail(Exchange exchange, StreamName name) {
        Parameters parameters = Parameters.of(exchange.target.query(), TAIL_PARAMETERS);
        int n = (int) parameters.number("n", Limits.TAIL_DEFAULT, 0, Limits.TAIL_MAX);
        View view = parameters.view();
        boolean control = parameters.flag("control", true);
        boolean lines = Accept.of(exchange.request.getHeader(HttpHeaders.ACCEPT)) == Accept.NDJSON;
        Filter filter = parameters.filter();
        if (isPhase(exchange, name, parameters, n)) {
            return;
        }
        Reads reads = MemberRoutes.backendFor(backend, name, parameters).reads();
        if (filter == null) {
            exchange.on(
                    reads.tail(name, n, view, limits.pageBytesMax()),
                    tail -> tail(exchange, reads, tail, null, lines, control));
        } else {
            Search search = Searcher.search(exchange, reads, name, filter, null);
            exchange.on(
                    search.tail(n, view, limits.pageBytesMax())
                            .compose(found -> search.hint().map(found::with)),
                    found -> tail(exchange, reads, found.tail(), found, lines, control));
        }
    }

    /** @param found null without a filter */
    private static void tail(
            Exchange exchange,
            Reads reads,
            TailAnswer tail,
            @Nullable FoundTail found,
            boolean lines,
            boolean control) {
        long bytes = EventWriter.arrayBytes(tail.events());
        exchange.countRetained(Exchange.isSmall(bytes) ? 0 : Pinned.bytes(tail.events()));
        Seam known = tail.seam();
        if (lines && known == null && control && tail.events().isEmpty()) {
            // Only the seam shows if the stream is finished.
            exchange.on(reads.seam(tail.stream().name()), seam -> tailLines(exchange, tail, found, seam, bytes, true));
        } else if (lines) {
            exchange.inTurn(bytes, () -> tailLines(exchange, tail, found, known, bytes, control));
        } else {
            exchange.on(
                    known == null ? reads.seam(tail.stream().name()) : Future.succeededFuture(known),
                    seam -> exchange.inTurn(bytes, () -> tail(exchange, tail, found, bytes, seam)));
        }
    }

    /** Handles the requests of a client that merges the tail of a spread stream itself. Returns false for other requests. */
    private boolean isPhase(Exchange exchange, StreamName name, Parameters parameters, int n) {
        String between = parameters.text("between");
        boolean keys = parameters.flag("keys", false);
        if ((keys || between != null)
                && (parameters.view() != View.LIVE
                        || (between != null && (keys || parameters.text("member") != null)))) {
            throw Problem.badParameter(
                    keys ? "keys" : "between",
                    "'keys' and 'between' are for the live view, and 'between' goes without 'keys' and 'member'");
        }
        if (parameters.text("filter") != null) {
            if (keys || between != null) {
                throw Problem.badParameter("filter", "'filter' goes without 'keys' and 'between'");
            }
            return false;
        }
        if (keys) {
            members.keys(exchange, name, parameters, n);
        } else if (between != null) {
            members.between(exchange, name, between);
        } else {
            return parameters.view() == View.LIVE
                    && parameters.text("member") == null
                    && members.namesOwners(exchange, name);
        }
        return true;
    }

    private static void tail(Exchange exchange, TailAnswer tail, @Nullable FoundTail found, long bytes, Seam seam) {
        boolean whole = bytes <= TailAnswer.SMALL_BYTES_MAX;
        JsonOut json = whole ? exchange.buffer(bytes + FRAME_BYTES) : new JsonOut(FRAME_BYTES);
        json.ascii("{\"stream\":").string(tail.stream().name().value()).ascii(",\"events\":[");
        if (whole) {
            EventWriter.array(tail.events(), json);
            exchange.last(Accept.JSON, tailEnd(tail, found, seam, json));
        } else {
            JsonOut end = tailEnd(tail, found, seam, new JsonOut(FRAME_BYTES));
            new TailPieces(exchange, tail.events(), Accept.JSON, end).start(json, bytes - 1);
        }
    }

    private static JsonOut tailEnd(TailAnswer tail, @Nullable FoundTail found, Seam seam, JsonOut json) {
        json.ascii("],\"complete\":").bool(tail.complete()).missingMembers(seam);
        json.finished(isFinished(tail, seam));
        if (found != null) {
            SearchJson.tail(found, json);
        }
        if (tail.behind() > 0) {
            json.ascii(",\"behind\":").number(tail.behind());
        }
        json.ascii(",\"cursor\":\"").ascii(tail.cursor().toString());
        return json.ascii("\",\"seam\":").seam(seam).ascii("}\n");
    }

    private static boolean isFinished(TailAnswer tail, @Nullable Seam seam) {
        return Finish.atEnd(tail.events()) != null
                || (seam != null && seam.isFinishedAt(tail.cursor().position()));
    }

    private static void tailLines(
            Exchange exchange,
            TailAnswer tail,
            @Nullable FoundTail found,
            @Nullable Seam seam,
            long bytes,
            boolean control) {
        JsonOut end = new JsonOut(control ? 128 : 0);
        if (control) {
            RangeResponse.endFields(tail.cursor().toString(), tail.complete(), end);
            if (found != null) {
                SearchJson.tail(found, end);
            }
            if (tail.seam() != null) {
                end.missingMembers(tail.seam());
            }
            end.finished(isFinished(tail, seam));
            end.ascii("}\n");
        }
        new TailPieces(exchange, tail.events(), Accept.NDJSON, end).start(new JsonOut(0), bytes);
    }

    // ---- a range

    void range(Exchange exchange, StreamName name) {
        Accept form = Accept.of(exchange.request.getHeader(HttpHeaders.ACCEPT));
        if (form == Accept.EVENT_STREAM && !exchange.isHead()) {
            follow.eventStream(exchange);
            return;
        }
        boolean lines = form == Accept.NDJSON;
        Parameters parameters = Parameters.of(exchange.target.query(), RANGE_PARAMETERS);
        boolean control = parameters.flag("control", true);
        ReadRequest request = new ReadRequest(
                parameters.text("after"),
                parameters.text("before"),
                parameters.timeMs("from"),
                parameters.timeMs("to"),
                lines
                        ? parameters.number("limit", Long.MAX_VALUE, 1, Long.MAX_VALUE)
                        : parameters.number("limit", Limits.READ_DEFAULT, 1, Limits.READ_JSON_MAX),
                parameters.choice("order", "asc", "asc", "desc").equals("desc"),
                parameters.view(),
                parameters.choice("on_gap", "fail", "fail", "continue").equals("continue"));
        new RangeResponse(
                        exchange,
                        MemberRoutes.backendFor(backend, name, parameters).reads(),
                        name,
                        request,
                        form,
                        control,
                        limits.pageBytesMax())
                .start(parameters.filter(), parameters.newestBy(Searcher.keyIndexes(exchange)));
    }

    // ---- one event

    void event(Exchange exchange, StreamName name) {
        String id = exchange.target.last("id");
        String field = Parameters.of(exchange.target.query(), List.of("field")).text("field");
        exchange.on(exchange.page(0, 1, () -> backend.reads().event(name, id)), event -> {
            exchange.countRetained(event.bytes());
            exchange.inTurn(event.bytes(), () -> event(exchange, id, event, field));
        });
    }

    private static void event(Exchange exchange, String id, Event event, @Nullable String field) {
        // Only an adopted stream's ids have Redis's form.
        boolean isAdopted = Position.parseOrNull(id) != null;
        byte[] body = field == null ? event.payload() : field(event, isAdopted, field);
        String type = field == null ? ReservedType.shown(event.type()) : "application/octet-stream";
        EventImages.guard(exchange, type);
        var headers = exchange.response.headers();
        headers.set("event-id", isAdopted ? event.id().entryId() : id);
        if (event.id().hasTime()) {
            headers.set("event-at", Long.toString(event.id().ms()));
        }
        if (event.hasTime()) {
            headers.set("event-time", Long.toString(event.time()));
        }
        String stored = Headers.json(event.type());
        if (stored != null) {
            headers.set("event-headers", stored);
        }
        // A stored payload must never act as one of our pages, so this policy lets browsers run nothing in it.
        headers.set("content-security-policy", "default-src 'none'; sandbox");
        exchange.respondWith(200, type, VertxBuffers.wrap(Unpooled.wrappedBuffer(body)));
    }

    /** Returns the exact bytes of one field of an adopted stream's entry. */
    private static byte[] field(Event event, boolean isAdopted, String name) {
        if (!isAdopted) {
            throw Problem.badParameter(
                    "field",
                    "parameter 'field' is only for adopted streams, whose events are the fields of a Redis entry");
        }
        byte[] value = Fields.value(event.payload(), name.getBytes(StandardCharsets.UTF_8));
        if (value == null) {
            throw Problem.notFound("entry " + event.id() + " has no field '" + Problem.quote(name) + "'; it has "
                    + fieldNames(event.payload()));
        }
        return value;
    }

    private static String fieldNames(byte[] payload) {
        List<byte[]> fields = Fields.fromJson(payload);
        String names = IntStream.range(0, fields.size() / 2)
                .limit(NAMES_SHOWN)
                .mapToObj(i -> Problem.quote(new String(fields.get(2 * i), StandardCharsets.UTF_8)))
                .collect(Collectors.joining(", "));
        int more = fields.size() / 2 - NAMES_SHOWN;
        return more > 0 ? names + " and " + more + " more" : names;
    }
}
