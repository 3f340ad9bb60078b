package dev.tidemark.twins;

import dev.tidemark.client.scenarios.Driver;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.function.Executable;

/** Single calls, whose whole responses are compared. */
final class CallScripts {
    private static final String ENVELOPES = "application/vnd.tidemark.events+ndjson";
    private static final String TYPE = "Content-Type";

    private CallScripts() {}

    /** Each kind of call, with its usual refusals. The reads come twice: while the room is awake, and after it has become idle. */
    static void calls(Site site) throws IOException {
        Room room = new Room(site, "room");
        room.append(1);
        room.append(5 + site.random.nextInt(5));
        reads(site, "awake: ", room);
        appends(site);
        group(site);
        durableStreams(site);
        redisPort(site);
        // To a client, a node looks like a server.
        if (site.nodes.size() == 1) {
            for (Client client : site.clients()) {
                library(site, client, room);
            }
            commands(site);
        }
        site.awaitQuiet();
        reads(site, "idle: ", room);
    }

    private static void reads(Site site, String role, Room room) {
        // A tail leaves an idle room idle, so the tails come first.
        for (String path : List.of("/v1/tails?n=2&prefix=" + room.name, room.path() + "/tail?n=3")) {
            site.call(role + path, "GET", path, "");
        }
        JsonObject unread = JsonObject.of("cursors", JsonObject.of(room.name, room.firstCursor()));
        site.call(role + "unread", "POST", "/v1/tails?n=1", unread.encode());
        String events = room.path() + "/events";
        for (String query : List.of("", "limit=2", "order=desc", Api.filter("@.even == true"), "limit=0", "other=1")) {
            site.call(role + "page with '" + query + "'", "GET", events + "?" + query, "");
        }
        site.call(role + "page after a cursor", "GET", events + "?after=" + room.firstCursor(), "");
        site.call(role + "NDJSON", "GET", events, "", "Accept", Response.NDJSON);
        site.call(role + "Durable Streams", "GET", "/v1/stream/" + room.name + "?offset=-1", "");
        redis(site, role, "XRANGE " + room.name + " - +");
    }

    private static void appends(Site site) {
        String events = "/v1/streams/s/events";
        site.call("tail of no stream", "GET", "/v1/streams/s/tail", "");
        Response first = site.call("first append", "POST", events + "?ids=true", "1", "If-None-Match", "*");
        String cursor = first.json().getString("cursor");
        for (String turn : List.of("", " again")) {
            site.call("If-Match" + turn, "POST", events, "2", "If-Match", '"' + cursor + '"');
            site.call("key" + turn, "POST", events, "3", "Idempotency-Key", "k");
            site.call("producer" + turn, "POST", events, "4", producer(2, 0));
        }
        site.call("key with another body", "POST", events, "5", "Idempotency-Key", "k");
        site.call("producer that skips", "POST", events, "5", producer(2, 2));
        site.call("fenced producer", "POST", events, "5", producer(1, 0));
        site.call("broken line", "POST", events, "5\n{\n", TYPE, Response.NDJSON);
        site.call("form", "POST", events, "a=1", TYPE, "application/x-www-form-urlencoded");
        site.call("too large", "POST", events, "x".repeat((1 << 20) + 1), TYPE, "text/plain");
        site.call("text", "POST", events + "?ack=archived", "a\nb", TYPE, "text/plain");
        site.call("bytes", "POST", events, "\u0000", TYPE, "application/octet-stream");
        site.call("payload named headers", "POST", events, "{\"headers\":{\"a\":\"b\"}}");
        String parts = Api.envelope("s", 6) + "\n" + Api.envelope("t", 7);
        site.call("many streams", "POST", "/v1/events", parts, TYPE, ENVELOPES);
        site.call("finish", "POST", events + "?finish=done", "8");
        site.call("finish again", "POST", events + "?finish=done", "");
        site.call("append after the finish", "POST", events, "9");
        site.call("many streams, one finished", "POST", "/v1/events", parts, TYPE, ENVELOPES);
        site.call("all that was stored", "GET", events, "");
        site.call("one payload", "GET", events + "/" + first.json().getString("first"), "");
        site.call("deletion", "DELETE", "/v1/streams/s", "");
        site.call("deletion again", "DELETE", "/v1/streams/s", "");
        site.call("append after the deletion", "POST", events, "10");
        site.call("cursor of the deleted stream", "GET", events + "?after=" + cursor, "");
    }

    private static String[] producer(int epoch, int seq) {
        return new String[] {"Producer-Id", "p", "Producer-Epoch", "" + epoch, "Producer-Seq", "" + seq};
    }

    private static void group(Site site) {
        Room jobs = new Room(site, "jobs");
        jobs.append(3);
        String group = jobs.path() + "/groups/g";
        String take = "{\"consumer\":\"a\",\"max\":10}";
        site.call("take from no group", "POST", group + "/take", take);
        jobs.insist("PUT", "/groups/g", "{\"ack_wait\":\"none\"}");
        List<String> ids = site.call("take", "POST", group + "/take", take).json().getJsonArray("events").stream()
                .map(event -> ((JsonObject) event).getString("id"))
                .toList();
        List<String> verbs = List.of("ack", "release", "reject");
        for (int n = 0; n < verbs.size(); n++) {
            JsonObject body = JsonObject.of("consumer", "a", "ids", List.of(ids.get(n)));
            if (verbs.get(n).equals("release")) {
                body.put("delay", "0s");
            }
            site.call(verbs.get(n), "POST", group + "/" + verbs.get(n), body.encode());
        }
        site.call("dead letters", "GET", group + "/pending?dead=true", "");
        site.call("retry", "POST", group + "/retry", "{}");
        site.call("take again", "POST", group + "/take", take);
        site.call("leave", "POST", group + "/leave", "{\"consumer\":\"a\"}");
    }

    private static void durableStreams(Site site) {
        String path = "/v1/stream/notes";
        site.call("Durable Streams: create", "PUT", path, "a", TYPE, "text/plain");
        site.call("Durable Streams: another type", "POST", path, "1");
        site.call("Durable Streams: close", "POST", path, "b", TYPE, "text/plain", "Stream-Closed", "true");
        site.call("Durable Streams: append after that", "POST", path, "c", TYPE, "text/plain");
        site.call("Durable Streams: read", "GET", path + "?offset=-1", "");
    }

    private static void redisPort(Site site) {
        for (String command : List.of(
                "XADD r * a 1",
                "XADD r * headers mine a 2",
                "XLEN r",
                "XREVRANGE r + -",
                "XGROUP CREATE r g 0",
                "XREADGROUP GROUP g a COUNT 1 STREAMS r >",
                "XPENDING r g",
                "XDEL r 1-1",
                "XREAD STREAMS none 0")) {
            redis(site, "", command);
        }
        site.call("entries over HTTP", "GET", "/v1/streams/r/events", "");
    }

    private static void redis(Site site, String role, String command) {
        site.note(role + command, site.withLease(() -> ask(site, command), reply -> reply.contains("-TRYAGAIN")));
    }

    private static List<String> ask(Site site, String command) {
        try (PlainRedis redis = PlainRedis.at(site.nodes.get(0).redisPort())) {
            // Of an error, only its code counts.
            return redis.ask(command.split(" ")).stream()
                    .map(part -> part.replaceFirst("^(-[A-Z]+) .*", "$1"))
                    .toList();
        }
    }

    private static void library(Site site, Client client, Room room) throws IOException {
        String own = client.id();
        List<JsonObject> events = IntStream.range(0, 3)
                .mapToObj(n -> JsonObject.of("data", room.payload(n)))
                .toList();
        run(site, client, "append", "append", own, "events", events);
        run(site, client, "append bytes", "append", own, "events", List.of(JsonObject.of("base64", "AP8K")));
        run(
                site,
                client,
                "append with a wrong condition",
                "append",
                own,
                "events",
                events.subList(0, 1),
                "if_match",
                room.firstCursor());
        run(site, client, "tail", "tail", own, "n", 2);
        run(site, client, "tails", "tails", own, "prefix", room.name);
        run(site, client, "finish", "finish", own);
        run(site, client, "append after the finish", "append", own, "events", events.subList(0, 1));
        run(site, client, "read", "read", own);
        run(site, client, "follow", "follow", own, "after", "earliest");
        run(site, client, "consume", "consume", own, "group", "g", "max", 2);
        run(site, client, "delete", "delete", own);
        run(site, client, "tail of no stream", "tail", own, "n", 1);
    }

    /** Runs a command of a {@link Driver} to its end. */
    private static void run(Site site, Client client, String what, String op, String stream, Object... fields)
            throws IOException {
        client.driver().begin(op, stream, fields);
        client.driver().end();
        List<JsonObject> lines = client.driver().printed();
        lines.forEach(line -> line.remove("message"));
        site.note(client.name() + ": " + what, client.build(), lines, Set.of());
    }

    private static void commands(Site site) throws IOException {
        command(site, "1\n2\n3\n", "append c");
        command(site, "4\n{\n", "append broken");
        command(site, "4\n", "append c --if-empty");
        command(site, "", "tail c -n 2 --output json");
        command(site, "", "tail none");
        command(site, "", "tail c --other");
        command(site, "", "streams finish c");
        command(site, "5\n", "append c");
        command(site, "", "read c --reverse --output data");
        command(site, "", "export c");
        command(site, "", "consume c g --output data");
        command(site, "", "streams delete c --yes");
    }

    private static void command(Site site, String input, String words) throws IOException {
        site.note(
                "tidemark " + words
                        + (input.isEmpty() ? "" : " < " + input.strip().replace('\n', ' ')),
                site.command(site.url(), input, words.split(" ")).seen());
    }

    /** The calls of a newcomer to a room with a live page, while Redis is unreachable. */
    static void withoutRedis(Site site, Room room, List<Client> clients) throws IOException {
        String role = "without Redis: ";
        List<Executable> callers = new ArrayList<>();
        callers.add(() -> site.call(role + "append", "POST", "/v1/streams/refused/events", "1"));
        Map.of(
                        room.path() + "/tail?n=3", Response.JSON,
                        room.path() + "/events", Response.JSON,
                        room.path() + "/events?order=asc", Response.NDJSON,
                        "/v1/stream/" + room.name + "?offset=-1", Response.JSON)
                .forEach((path, type) -> callers.add(() -> {
                    Response read = Response.get(site.url() + path, "Accept", type);
                    site.noteAttempt(role + path + " as " + type, read.seen(), !read.isComplete());
                }));
        callers.add(() -> {
            List<String> entries = ask(site, "XRANGE " + room.name + " - +");
            site.noteAttempt(role + "XRANGE", entries, !entries.contains("data"));
        });
        callers.add(() -> {
            Invocation tail = site.command(site.url(), "", "tail", room.name, "--output", "json");
            site.noteAttempt(role + "tidemark tail", tail.seen(), tail.exit() != 0);
        });
        for (Client client : clients) {
            callers.add(() -> {
                client.driver().begin("read", room.name);
                // A client repeats an incomplete read for a long time.
                Site.eventually(() -> client.ending() != null || client.hasMet("\"complete\":false"));
                boolean isWhole = Follower.FINISHED.equals(client.ending());
                site.noteAttempt(
                        role + client.name() + " read",
                        isWhole ? client.driver().printed() : "not whole",
                        !isWhole);
            });
        }
        Site.together(callers);
    }
}
