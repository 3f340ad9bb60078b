package dev.tidemark.twins;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.scenarios.FaultyProxy;
import dev.tidemark.support.Waiting;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.function.Executable;

/** The clients and commands behind a proxy that responds in the server's place. */
final class GatewayScripts {
    /** A gateway sends these also after it has passed the request on. */
    private static final List<Integer> AFTER_THE_REQUEST = List.of(500, 502, 504, 408);

    private static final List<Integer> IN_ITS_PLACE = List.of(302, 404, 408, 429, 502);
    private static final int EVENTS = 100;
    private static final int BATCH_BYTES_MIN = 5_000;

    private GatewayScripts() {}

    static void statuses(Site site) throws IOException {
        site.start(1, Map.of());
        new Room(site, "warm").append(1);
        List<Executable> callers = new ArrayList<>();
        for (Client client : site.clientsOf(site.build)) {
            callers.add(() -> {
                for (int status : AFTER_THE_REQUEST) {
                    append(site, client, status);
                }
                for (int status : IN_ITS_PLACE) {
                    outlast(
                            site,
                            client.proxy(),
                            status,
                            (role, room) -> ClientFollower.following(role, client, room, Start.EARLIEST));
                    outlast(site, client.proxy(), status, (role, room) -> ClientFollower.consuming(role, client, room));
                }
            });
        }
        FaultyProxy proxy = site.closing(FaultyProxy.before(site::url));
        String url = "http://127.0.0.1:" + proxy.port();
        callers.add(() -> {
            for (int status : AFTER_THE_REQUEST) {
                appendByCommand(site, proxy, url, status);
            }
            for (int status : List.of(404, 502)) {
                outlast(site, proxy, status, (role, room) -> new CommandFollower(role, site, url, room, false));
                outlast(site, proxy, status, (role, room) -> new CommandFollower(role, site, url, room, true));
            }
        });
        Site.together(callers);
    }

    private static String text(int n) {
        return "%0220d".formatted(n);
    }

    /** Makes all calls at once, so that they share requests. */
    private static void append(Site site, Client client, int status) throws IOException {
        Room room;
        JsonArray outcomes;
        // A client that is quick enough sends no batch, and then meets no fault.
        long untilNs = Waiting.deadlineNs();
        do {
            assertTrue(System.nanoTime() < untilNs, () -> client.name() + " sends no large batch");
            room = site.newRoom();
            String stream = room.name;
            client.proxy().heal();
            client.proxy().replaceResponse(BATCH_BYTES_MIN, status);
            List<List<String>> calls = IntStream.range(0, EVENTS)
                    .mapToObj(n -> List.of(stream, text(n)))
                    .toList();
            // A client treats a status differently once Tidemark has responded to it, so it reads first.
            client.driver().begin("calls", stream, "calls", calls, "callers", 0, "warm_gate", site.folder);
            outcomes = client.driver().end().getJsonArray("outcomes");
        } while (!client.proxy().hasStruck());

        List<Integer> stored = stored(room);
        List<Integer> owed = new ArrayList<>();
        Set<String> results = new TreeSet<>();
        for (int n = 0; n < EVENTS; n++) {
            JsonObject call = outcomes.getJsonObject(n);
            if (call.containsKey("id") || (!"no".equals(call.getString("stored")) && stored.contains(n))) {
                owed.add(n);
            }
            if (!call.containsKey("id")) {
                results.add("status " + call.getValue("status") + ", stored " + call.getValue("stored"));
            }
        }
        Set<Harm> harms = Follower.harms(owed, stored);
        if (!results.isEmpty()) {
            harms.add(Harm.FAILED);
        }
        JsonObject seen = JsonObject.of("failures", List.copyOf(results));
        site.note(
                status + " after the request: " + client.name() + " append",
                client.build(),
                harms.contains(Harm.TWICE) ? seen.put("stored", stored.size()) : seen,
                harms);
    }

    private static void appendByCommand(Site site, FaultyProxy proxy, String url, int status) throws IOException {
        Room room = site.newRoom();
        proxy.replaceResponse(1, status);
        String lines = IntStream.range(0, EVENTS)
                .mapToObj(n -> "[\"" + text(n) + "\"]\n")
                .collect(Collectors.joining());
        Invocation command = site.command(url, lines, "append", room.name);
        int exit = command.exit();
        List<Integer> stored = stored(room);
        List<Integer> owed = exit == 0
                ? IntStream.range(0, EVENTS).boxed().toList()
                : command.errors().contains("Nothing was stored") ? List.of() : stored;
        Set<Harm> harms = Follower.harms(owed, stored);
        if (exit != 0) {
            harms.add(Harm.FAILED);
        }
        site.note(status + " after the request: tidemark append", null, JsonObject.of("exit", exit), harms);
    }

    private static List<Integer> stored(Room room) {
        return room.insist("GET", "/events", "").json().getJsonArray("events").stream()
                .map(event -> Integer.valueOf(
                        ((JsonObject) event).getJsonArray("data").getString(0)))
                .toList();
    }

    private interface Joining {
        Follower join(String role, Room room) throws IOException;
    }

    /** The proxy cuts a follower off, and responds to its next request. */
    private static void outlast(Site site, FaultyProxy proxy, int status, Joining joining) throws IOException {
        Room room = site.newRoom();
        room.append(2);
        proxy.heal();
        List<Follower> follower = List.of(joining.join(status + " in the server's place: ", room));
        Follower.await(follower, Follower::hasNewest);
        proxy.standIn(status, 1);
        Follower.await(follower, one -> proxy.hasEndedStandIn());
        room.finish();
        Follower.await(follower, one -> false);
        site.outcomes.add(follower.get(0).summary());
    }
}
