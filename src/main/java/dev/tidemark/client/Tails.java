package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Makes single tries of tail reads. The usual request offers to read from the members' owners directly. For a spread stream, the server then returns the owners
 * instead of the events, and the client caches them. If the owners can't be used, the request is sent without the offer. Thread-safe.
 */
final class Tails {
    private static final String DIRECT = "Tidemark-Direct";
    private static final String NOT_A_TAIL = "the answer isn't Tidemark's";
    private static final int LAYOUT_BYTES_MAX = 1 << 20;

    /** The server's response: the tail, or else the owners. */
    private record TailOrOwners<T>(
            @Nullable T tail, @Nullable JsonFields owners) {}

    private final Nodes nodes;
    private final Http home;
    private final Map<String, SpreadLayout> layouts = new ConcurrentHashMap<>();

    Tails(Nodes nodes) {
        this.nodes = nodes;
        home = nodes.home;
    }

    /** Reads a whole tail. */
    Matches tail(String stream, ReadRange range, Duration within) {
        return read(stream, range, within, tail -> new Matches(tail, 0), request -> {
            byte[] body = home.call(request, within).body();
            return TidemarkException.parsing(NOT_A_TAIL, () -> {
                JsonFields fields = JsonFields.of(body);
                return fields.has("events")
                        ? new TailOrOwners<>(new Matches(Tail.of(fields), EventReader.incomparableIn(fields)), null)
                        : new TailOrOwners<Matches>(null, fields);
            });
        });
    }

    /** Opens any range as lines of JSON. Only a plain tail is read from the owners directly. */
    InputStream lines(String stream, ReadRange range, Duration within) {
        return read(stream, range, within, Tails::asLines, request -> {
            HttpResponse<InputStream> response =
                    home.begin(request.header("Accept", Http.NDJSON), range.headWithin(within), range.body());
            if (response.request().headers().firstValue(DIRECT).isEmpty()
                    || !response.headers().firstValue("Content-Type").orElse("").startsWith("application/json")) {
                return new TailOrOwners<>(response.body(), null);
            }
            try (InputStream in = response.body()) {
                byte[] body = in.readNBytes(LAYOUT_BYTES_MAX);
                return new TailOrOwners<>(null, TidemarkException.parsing(NOT_A_TAIL, () -> JsonFields.of(body)));
            } catch (IOException e) {
                throw home.lost(e);
            }
        });
    }

    private <T> T read(
            String stream,
            ReadRange range,
            Duration within,
            Function<Tail, T> form,
            Function<HttpRequest.Builder, TailOrOwners<T>> ask) {
        int n = nodes.enabled ? range.plainTail() : -1;
        if (n >= 0) {
            long beganNs = nodes.time.nowNs();
            SpreadLayout layout = layouts.get(stream);
            if (layout == null) {
                TailOrOwners<T> response = ask.apply(range.request(home, stream).header(DIRECT, "true"));
                JsonFields owners = response.owners;
                if (owners == null) {
                    return tailOf(response);
                }
                layout = TidemarkException.parsing(NOT_A_TAIL, () -> SpreadLayout.of(owners, nodes.time.nowNs()));
                Nodes.putBounded(layouts, stream, layout);
            }
            Tail tail = direct(stream, layout, n, beganNs, within);
            if (tail != null) {
                return form.apply(tail);
            }
        }
        return tailOf(ask.apply(range.request(home, stream)));
    }

    private static <T> T tailOf(TailOrOwners<T> response) {
        T tail = response.tail;
        if (tail == null) {
            throw TidemarkException.of(TidemarkException.NOT_UNDERSTOOD, NOT_A_TAIL + ": no events in it", false, null);
        }
        return tail;
    }

    /** Reads the tail from the members' owners. Returns null if the server must merge. */
    private @Nullable Tail direct(String stream, SpreadLayout layout, int n, long beganNs, Duration within) {
        Map<Http, List<Integer>> owners = new LinkedHashMap<>();
        for (int member = 0; member < layout.owners().size(); member++) {
            String url = layout.owners().get(member);
            Http node = url.isEmpty() ? home : nodes.at(url);
            if (node == null) {
                if (beganNs - layout.receivedNs() >= Nodes.AVOID_NS) {
                    layouts.remove(stream);
                }
                return null;
            }
            owners.computeIfAbsent(node, first -> new ArrayList<>()).add(member);
        }
        TailPhases phases = new TailPhases(nodes, stream, layout, owners, beganNs, within);
        try {
            Tail tail = phases.read(n);
            layouts.replace(stream, layout, phases.layout());
            return tail;
        } catch (TailPhases.GivenUp | JsonFields.Malformed e) {
            layouts.remove(stream);
            return null;
        }
    }

    /** Writes a tail as the server would, with each event on one line. */
    private static InputStream asLines(Tail tail) {
        ByteArrayOutputStream lines = new ByteArrayOutputStream();
        for (Event event : tail.events()) {
            byte[] json = event.json();
            for (int i = 0; i < json.length; i++) {
                if (json[i] == '\n' || json[i] == '\r') {
                    json[i] = ' ';
                }
            }
            lines.writeBytes(json);
            lines.write('\n');
        }
        String end = "{\"type\":\"end\",\"cursor\":\"" + tail.cursor() + "\",\"complete\":" + tail.complete()
                + ",\"missing_members\":" + tail.missingMembers() + "}\n";
        lines.writeBytes(end.getBytes(StandardCharsets.UTF_8));
        return new ByteArrayInputStream(lines.toByteArray());
    }
}
