package dev.tidemark.http;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.RequestTarget;
import dev.tidemark.http.json.EventWriter;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.StreamState;
import dev.tidemark.spread.DirectTail;
import dev.tidemark.spread.MemberCalls;
import dev.tidemark.spread.Spread;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Handles the requests about members of spread streams: the parameter {@code member}, and the two phases of a tail that a client merges itself. */
public final class MemberRoutes {
    public static final String MEMBER = "member";

    /** A client that can merge a tail itself sends this header, and then gets the members' owners instead of the events. */
    private static final String DIRECT = "Tidemark-Direct";

    private static final Pattern NUMBERS = Pattern.compile("(?>0*\\d{1,2})(,(?>0*\\d{1,2})){0,63}");
    private static final Pattern RUN = Pattern.compile("(\\w{14})-(\\w{14})");

    private final Backend backend;
    private final Limits limits;

    MemberRoutes(Backend backend, Limits limits) {
        this.backend = backend;
        this.limits = limits;
    }

    /** Returns the members that a query names; none if the parameter is malformed, which the route then refuses. */
    public static List<Integer> namedIn(@Nullable String query) {
        for (String pair : query == null || (query.indexOf('m') < 0 && query.indexOf('%') < 0)
                ? new String[0]
                : query.split("&", -1)) {
            int equals = pair.indexOf('=');
            String value = equals > 0 && decoded(pair.substring(0, equals)).equals(MEMBER)
                    ? decoded(pair.substring(equals + 1))
                    : "";
            if (NUMBERS.matcher(value).matches()) {
                return numbers(value);
            }
        }
        return List.of();
    }

    private static String decoded(String text) {
        try {
            return RequestTarget.decode(text, "query", true);
        } catch (Problem theRouteRefusesIt) {
            return "";
        }
    }

    private static List<Integer> numbers(String list) {
        return Stream.of(list.split(",", -1)).map(Integer::valueOf).toList();
    }

    private static List<Integer> named(Parameters parameters) {
        String list = parameters.text(MEMBER);
        if (list != null && !NUMBERS.matcher(list).matches()) {
            throw Problem.badParameter(
                    MEMBER,
                    "parameter 'member' is '" + Problem.quote(list)
                            + "'; allowed are up to 64 numbers from 0 to 63, with commas between");
        }
        return list == null ? List.of() : numbers(list);
    }

    /** Returns the backend that serves a request: that of one member if the request names one. */
    public static Backend backendFor(Backend all, StreamName name, Parameters parameters) {
        return parameters.text(MEMBER) == null
                ? all
                : all.of(name, (int) parameters.number(MEMBER, 0, 0, Setting.STRIPES_MAX - 1));
    }

    private Backend.Spreading spreading(StreamName name) {
        Backend.Spreading spreading = backend.spreading();
        if (spreading == null) {
            throw Spread.notSpreadProblem(name);
        }
        return spreading;
    }

    // ---- owners

    /** Responds with the members' owners, if the client asks for that and can merge their keys. Returns true if it has responded. */
    boolean namesOwners(Exchange exchange, StreamName name) {
        Backend.Spreading spreading = backend.spreading();
        Spread spread = spreading == null || !"true".equals(exchange.request.getHeader(DIRECT))
                ? null
                : spreading.map().known(name);
        if (spreading == null || spread == null || spread.windowed() || spread.collects()) {
            return false;
        }
        JsonOut json = head(spread).ascii(",\"timeout_ms\":").number(new DirectTail(spreading.map()).timeoutMs(spread));
        json.ascii(",\"bytes_max\":").number(limits.pageBytesMax());
        exchange.json(200, owners(spread, json).ascii("}"));
        return true;
    }

    private static JsonOut head(Spread spread) {
        JsonOut json = new JsonOut(256 + 256 * spread.members())
                .ascii("{\"stream\":")
                .string(spread.name().value());
        return json.ascii(",\"generation\":\"" + spread.generation() + "\",\"spread\":")
                .number(spread.members());
    }

    /** Writes the members and their owners as a further field. */
    @CanIgnoreReturnValue
    JsonOut owners(Spread spread, JsonOut json) {
        json.ascii(",\"members\":[");
        for (int member = 0; member < spread.members(); member++) {
            member(spread, member, json.ascii(member == 0 ? "" : ",")).ascii("}");
        }
        return json.ascii("]");
    }

    private JsonOut member(Spread spread, int member, JsonOut json) {
        Backend.Spreading spreading = spreading(spread.name());
        int shard = spreading.map().shardOf(spread.name(), member);
        json.ascii("{\"member\":").number(member).ascii(",\"shard\":").number(shard);
        String owner = spreading.shards().clientUrl(shard);
        return owner == null
                ? json.ascii(",\"owner\":null")
                : json.ascii(",\"owner\":").string(owner);
    }

    // ---- the first phase of a direct tail: keys

    void keys(Exchange exchange, StreamName name, Parameters parameters, int n) {
        exchange.on(
                new DirectTail(spreading(name).map()).keys(name, named(parameters), n, limits.pageBytesMax()),
                responses -> exchange.json(200, keys(responses)));
    }

    private JsonOut keys(DirectTail.MemberResponses responses) {
        Spread spread = responses.spread();
        Generation generation = spread.generation();
        JsonOut json = head(spread).ascii(",\"members\":[");
        String separator = "";
        for (Map.Entry<Integer, MemberCalls.Keys> response : responses.keys().entrySet()) {
            keys(generation, response.getValue(), member(spread, response.getKey(), json.ascii(separator)))
                    .ascii("}");
            separator = ",";
        }
        return json.ascii("]}");
    }

    /** Writes a member's keys and state as further fields. */
    @CanIgnoreReturnValue
    public static JsonOut keys(Generation generation, MemberCalls.Keys keys, JsonOut json) {
        StreamState state = keys.before().own();
        json.ascii(",\"keys\":[");
        for (int i = 0; i < keys.ids().size(); i++) {
            json.ascii(i == 0 ? "" : ",").id(generation, keys.ids().get(i));
        }
        json.ascii("],\"bytes\":[");
        for (int i = 0; i < keys.bytes().size(); i++) {
            json.ascii(i == 0 ? "" : ",").number(keys.bytes().get(i));
        }
        json.ascii("],\"newest\":").id(generation, state.seam().tail());
        json.ascii(",\"tail\":").id(generation, keys.cursor().position());
        json.ascii(",\"frontier\":").id(generation, state.seam().frontier());
        json.ascii(",\"sealed\":").id(generation, keys.before().sealed());
        json.ascii(",\"expired\":").id(generation, state.expired());
        return json.ascii(",\"unsure_through\":").id(generation, keys.unsureThrough());
    }

    // ---- the second phase of a direct tail: events

    void between(Exchange exchange, StreamName name, String between) {
        List<DirectTail.Run> runs =
                Stream.of(between.split(",", -1)).map(MemberRoutes::run).toList();
        exchange.on(new DirectTail(spreading(name).map()).events(name, runs, limits.pageBytesMax()), found -> {
            List<Slice> events = found.events();
            long bytes = EventWriter.arrayBytes(events);
            exchange.countRetained(Pinned.bytes(events));
            exchange.inTurn(bytes, () -> {
                JsonOut json = new JsonOut((int) bytes + 512)
                        .ascii("{\"stream\":")
                        .string(name.value())
                        .ascii(",\"generation\":\"" + found.spread().generation() + "\"");
                if (!found.missing().isEmpty()) {
                    json.ascii(",\"missing_members\":").value(found.missing());
                }
                json.ascii(",\"events\":[");
                EventWriter.array(events, json);
                exchange.json(200, json.ascii("]}"));
            });
        });
    }

    private static DirectTail.Run run(String pair) {
        Matcher ids = RUN.matcher(pair);
        EventId first = ids.matches() ? EventId.parseOrNull(ids.group(1)) : null;
        EventId last = first == null ? null : EventId.parseOrNull(ids.group(2));
        if (first == null || last == null) {
            throw Problem.badParameter(
                    "between",
                    "'" + Problem.quote(pair)
                            + "' isn't a pair of ids; allowed is EVT…-EVT…, with commas between pairs");
        }
        return new DirectTail.Run(first.position(), last.position());
    }
}
