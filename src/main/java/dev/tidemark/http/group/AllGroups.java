package dev.tidemark.http.group;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.GroupOverview;
import dev.tidemark.http.NameRange;
import dev.tidemark.http.Parameters;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.runtime.Clock;
import io.vertx.core.AsyncResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * One request for the groups of all streams. A page has all groups of each of its streams. The request reads one stream at a time, and ends the page early if
 * that takes long. Belongs to the connection's event loop.
 */
public final class AllGroups {
    private static final int LIMIT_DEFAULT = 100;
    private static final int LIMIT_MAX = 1_000;
    private static final int STREAMS_MAX = 1_000;

    // Together these stay below the time for which a node waits for another one's page.
    private static final long PAGE_NS = 500_000_000;
    private static final long STREAM_MS = 1_000;

    private final Exchange exchange;
    private final GroupOverview overview;
    private final Clock clock;
    private final Query query;
    private final long beganNs;
    private final List<StreamName> streams;

    private final List<GroupInfo> groups = new ArrayList<>();
    private final List<Map<String, String>> unavailable = new ArrayList<>();
    private int streamsRead;

    /** @param limit the page ends with the stream that brings it to so many groups */
    public record Query(NameRange range, int limit, boolean onlyTrouble) {
        /** @throws Problem bad request, naming the parameter that is wrong */
        public static Query of(@Nullable String query) {
            Parameters parameters = Parameters.of(query, List.of("after", "limit", "prefix", "trouble"));
            return new Query(
                    NameRange.of(parameters),
                    (int) parameters.number("limit", LIMIT_DEFAULT, 1, LIMIT_MAX),
                    parameters.flag("trouble", false));
        }
    }

    private AllGroups(Exchange exchange, GroupOverview overview, Clock clock) {
        this.exchange = exchange;
        this.overview = overview;
        this.clock = clock;
        query = Query.of(exchange.target.query());
        exchange.caller().requireKnown();
        beganNs = clock.monotonicNs();
        streams = overview.streams()
                .list(query.range.within(exchange.caller().readable()), query.range.after(), STREAMS_MAX + 1);
    }

    public static void list(Exchange exchange, GroupOverview overview, Clock clock) {
        new AllGroups(exchange, overview, clock).step();
    }

    private void step() {
        if (streamsRead == streams.size()) {
            respond(null);
        } else if (streamsRead > 0 && isFull()) {
            respond(streams.get(streamsRead - 1).value());
        } else if (!exchange.hasEnded()) {
            StreamName stream = streams.get(streamsRead++);
            exchange.onResult(overview.groups().apply(stream).timeout(STREAM_MS, TimeUnit.MILLISECONDS), result -> {
                take(stream, result);
                exchange.later(this::step);
            });
        }
    }

    private boolean isFull() {
        return streamsRead == STREAMS_MAX
                || groups.size() + unavailable.size() >= query.limit
                || clock.monotonicNs() - beganNs >= PAGE_NS;
    }

    /** Adds one stream's groups to the page. A stream that was deleted meanwhile is left out. */
    private void take(StreamName stream, AsyncResult<List<GroupInfo>> result) {
        Throwable failure = result.cause();
        if (result.succeeded()) {
            result.result().stream()
                    .filter(group -> !query.onlyTrouble || group.isInTrouble())
                    .forEach(groups::add);
        } else if (!(failure instanceof Problem problem && problem.kind() == Problem.Kind.NOT_FOUND)) {
            String detail = failure instanceof TimeoutException
                    ? "the groups weren't read within " + STREAM_MS + " ms; try again"
                    : ProblemJson.of(failure).detail();
            unavailable.add(Map.of("stream", stream.value(), "detail", detail));
        }
    }

    private void respond(@Nullable String next) {
        JsonOut json = GroupJson.openList(groups).ascii(",\"unavailable\":").value(unavailable);
        exchange.json(200, json.ascii(",\"next\":").value(next).ascii("}"));
    }
}
