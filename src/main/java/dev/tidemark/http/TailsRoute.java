package dev.tidemark.http;

import dev.tidemark.access.Caller;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.json.EventWriter;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.ManyStreamPorts;
import dev.tidemark.read.ManyTails;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.TailEntry;
import dev.tidemark.read.View;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.VertxLoops;
import io.vertx.core.Vertx;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** {@code /v1/tails}: the newest events of the streams with a prefix, or of named ones. */
final class TailsRoute {
    static final String PATH = "/v1/tails";

    private static final List<String> OF_NAMES = List.of("n", "view", "after", "limit");
    private static final List<String> OF_PREFIX = List.of("n", "view", "after", "limit", "prefix", "count");
    private static final int CURSOR_LENGTH_MAX = 2_048;

    private final Exchange exchange;
    private final Backend backend;
    private final long bytesMax;
    private final Caller caller;
    private final NameRange range;
    private final int n;
    private final View view;
    private final int limit;
    private final Map<StreamName, String> cursors = new HashMap<>();
    private final EventLoop loop = VertxLoops.of(Objects.requireNonNull(Vertx.currentContext()));
    private final boolean counts;
    private @Nullable Long count;

    TailsRoute(Exchange exchange, Backend backend, Limits limits) {
        this.exchange = exchange;
        this.backend = backend;
        bytesMax = limits.pageBytesMax();
        caller = exchange.caller();
        caller.requireKnown();
        exchange.checkTraffic();
        exchange.compressible = true;
        Parameters parameters = Parameters.of(exchange.target.query(), exchange.onlyReads() ? OF_PREFIX : OF_NAMES);
        range = NameRange.of(parameters);
        n = (int) parameters.number("n", Limits.TAIL_DEFAULT, 0, ManyTails.N_MAX);
        counts = exchange.onlyReads() && parameters.flag("count", false);
        view = parameters.view();
        limit = (int) parameters.number("limit", ManyStreamPorts.STREAMS_MAX, 1, ManyStreamPorts.STREAMS_MAX);
    }

    void handle() {
        if (exchange.onlyReads()) {
            exchange.on(
                    backend.manyReads().names().list(range.within(caller.readable()), range.after(), limit + 1),
                    this::countAndRead);
        } else {
            StreamsBody.collect(exchange, List.of("streams", "cursors"), body -> read(named(body)));
        }
    }

    private ManyStreamPorts.Listed named(Map<String, @Nullable Object> body) {
        if (!(Objects.requireNonNullElse(body.get("cursors"), Map.of()) instanceof Map<?, ?> places)) {
            throw Problem.badParameter("cursors", "'cursors' must be an object with a cursor for each stream's name");
        }
        if (!(body.getOrDefault("streams", body.get("cursors") == null ? "" : List.of()) instanceof List<?> streams)
                || !streams.stream().allMatch(String.class::isInstance)) {
            throw Problem.badParameter("streams", "'streams' must be a list of names");
        }
        StreamsBody.checkCount(Math.max(streams.size(), places.size()));
        NavigableSet<String> names = new TreeSet<>();
        streams.forEach(name -> names.add(StreamName.ofUser(name.toString()).value()));
        places.forEach((key, place) -> {
            StreamName name = StreamName.ofUser(key.toString());
            if (!(place instanceof String cursor) || cursor.isEmpty() || cursor.length() > CURSOR_LENGTH_MAX) {
                throw Problem.badParameter(
                        "cursors",
                        "'cursors' has no cursor for stream '" + name
                                + "'; allowed is a cursor, an event id, or earliest");
            }
            names.add(name.value());
            cursors.put(name, cursor);
        });
        StreamsBody.checkCount(names.size());
        return new ManyStreamPorts.Listed(List.copyOf(names.tailSet(range.after(), false)), List.of());
    }

    private void countAndRead(ManyStreamPorts.Listed listed) {
        if (!counts || !listed.missingShards().isEmpty()) {
            read(listed);
            return;
        }
        exchange.on(backend.manyReads().names().count(range.within(caller.readable()), loop), all -> {
            count = all;
            read(listed);
        });
    }

    private void read(ManyStreamPorts.Listed listed) {
        List<StreamName> names =
                listed.names().stream().limit(limit).map(StreamName::new).toList();
        exchange.countRetained(2 * exchange.request.bytesRead() + (long) Limits.STREAM_NAME_BYTES_MAX * names.size());
        ManyTails tails = new ManyTails(
                backend.reads(),
                new ManyTails.Query(names, cursors, n, view, bytesMax, caller::mayRead, backend.spreading() != null),
                exchange.peer.backPressure.clients(),
                loop);
        exchange.on(tails.read(), page -> respond(page, listed));
    }

    private void respond(List<TailEntry> page, ManyStreamPorts.Listed listed) {
        JsonOut json = new JsonOut(Math.toIntExact(
                128 + page.stream().mapToLong(TailEntry::jsonBytes).sum()));
        int start = json.ascii("{\"streams\":[").length();
        boolean hasMore = page.size() < listed.names().size();
        boolean isComplete = !hasMore && listed.missingShards().isEmpty();
        for (TailEntry entry : page) {
            // Leave out a stream of the prefix that was deleted after it was listed.
            if (!exchange.onlyReads() || entry.failure() == null || !Problem.isNotFound(entry.failure())) {
                write(entry, json.length() == start ? json : json.comma());
                isComplete &= entry.isComplete();
            }
        }
        json.ascii("],\"complete\":").bool(isComplete);
        if (!listed.missingShards().isEmpty()) {
            json.ascii(",\"missing_shards\":").value(listed.missingShards());
        }
        if (count != null) {
            json.ascii(",\"count\":").number(count);
        }
        json.ascii(",\"next\":")
                .value(hasMore ? page.get(page.size() - 1).name().value() : null);
        exchange.json(200, json.ascii("}"));
    }

    private static void write(TailEntry entry, JsonOut json) {
        json.ascii("{\"stream\":").string(entry.name().value());
        TailAnswer tail = entry.tail();
        if (tail == null) {
            json.ascii(",\"problem\":")
                    .value(ProblemJson.of(Objects.requireNonNull(entry.failure()))
                            .object())
                    .ascii("}");
            return;
        }
        EventWriter.array(tail.events(), json.ascii(",\"events\":["));
        json.ascii("],\"complete\":").bool(entry.isComplete()).finished(entry.isFinished());
        if (tail.seam() != null) {
            json.missingMembers(tail.seam());
        }
        if (tail.behind() > 0) {
            json.ascii(",\"behind\":").number(tail.behind());
        }
        if (entry.unread() != null) {
            json.ascii(",\"unread\":").number(entry.unread().count());
        }
        json.ascii(",\"cursor\":\"" + tail.cursor() + "\"}");
    }
}
