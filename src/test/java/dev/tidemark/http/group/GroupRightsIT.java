package dev.tidemark.http.group;

import static dev.tidemark.support.client.GroupCaller.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.ConsumerSocket;
import dev.tidemark.support.client.GroupCaller;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The rights and the limits of consumers. */
@Timeout(Waiting.TEST_DEADLINE_S)
class GroupRightsIT {
    private static final List<String> JOBS = List.of("jobs/");
    private static final Rights CONSUME = new Rights(List.of(), List.of(), JOBS, false, false);

    @TempDir
    static Path dir;

    private static ServerProcess server;
    private static TokensFile tokens;
    private static String admin;
    private static String reader;
    private static String writer;
    private static String consumer;
    private static String manager;
    private static String limited;
    private static String revoked;

    @BeforeAll
    static void start() {
        Path file = dir.resolve("tokens.yaml");
        tokens = new TokensFile(file);
        admin = tokens.create("admin", new Rights(List.of(), List.of(), true, false), Long.MAX_VALUE);
        reader = tokens.create("reader", new Rights(JOBS, List.of(), false, false), Long.MAX_VALUE);
        writer = tokens.create("writer", new Rights(List.of(), JOBS, false, false), Long.MAX_VALUE);
        manager = tokens.create(
                "manager", new Rights(List.of(), List.of(), List.of(), JOBS, false, false), Long.MAX_VALUE);
        limited = tokens.create("limited", CONSUME, Long.MAX_VALUE);
        revoked = tokens.create("revoked", CONSUME, Long.MAX_VALUE);
        consumer = Command.run(List.of("token", "create", "consumer", "--consume", "jobs/", "--file", file.toString()))
                .succeeded()
                .text()
                .strip();
        server = ServerProcess.start(
                dir.resolve("data"),
                Map.of("TIDEMARK_AUTH_TOKENS_FILE", file.toString(), "TIDEMARK_LIMITS_SUBSCRIPTIONS", "2"));
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    /** A group at the end of a new stream, with the administrator's token. */
    private static GroupCaller group(String stream) {
        GroupCaller group = new GroupCaller(server.api(), stream, "g", admin);
        group.append(0, 1);
        assertEquals(201, group.put("{'after':'latest'}").status());
        return group;
    }

    /** Statuses of a request without a token, and as writer, reader, consumer and administrator. */
    private static List<Integer> statuses(GroupCaller group, String method, String path, String body) {
        return Stream.of("", writer, reader, consumer, admin)
                .map(token -> group.api()
                        .send(group.as(token).request(method, path, body))
                        .status())
                .toList();
    }

    @Test
    void eachRouteNeedsItsRight() {
        GroupCaller group = group("jobs/routes");
        String all = Api.stream(group.stream()) + "/groups";
        for (String path : List.of(all, group.path(), group.path() + "/pending")) {
            assertEquals(List.of(401, 404, 200, 200, 200), statuses(group, "GET", path, ""), path);
        }
        assertEquals(
                200,
                group.api()
                        .send(group.as(consumer).request("GET", Api.stream(group.stream()) + "/tail", ""))
                        .status());
        assertEquals(List.of(401, 403, 403, 201, 200), statuses(group, "PUT", all + "/new", ""));
        assertEquals(
                List.of(401, 403, 403, 200, 200), statuses(group, "POST", group.path() + "/take", "{'consumer':'a'}"));
        for (String verb : List.of("/ack", "/release", "/extend", "/reject")) {
            assertEquals(
                    List.of(401, 403, 403, 200, 200),
                    statuses(group, "POST", group.path() + verb, "{'consumer':'a','ids':[]}"),
                    verb);
        }
        assertEquals(List.of(401, 403, 403, 403, 200), statuses(group, "POST", group.path() + "/retry", ""));
        assertEquals(
                List.of(401, 403, 403, 403, 200),
                statuses(group, "POST", group.path() + "/move", "{'after':'latest'}"));
        assertEquals(List.of(401, 403, 403, 403, 204), statuses(group, "DELETE", group.path(), ""));
        assertEquals(List.of(401, 403, 403, 403, 204), statuses(group, "DELETE", all, ""));
        assertEquals(
                List.of(401, 403, 403, 403, 200),
                statuses(group, "PUT", group("secrets").path(), ""));
    }

    @Test
    void aManagerChangesAndDeletesOnlyTheStreamsOfItsPrefix() {
        GroupCaller own = group("jobs/managed").as(manager);
        GroupCaller other = group("jobs2").as(manager);
        for (String line : List.of(
                "200 PUT  {'expire_after':'1h'}",
                "201 POST /events 1",
                "200 PUT /groups/g {'ack_wait':'1s'}",
                "200 POST /groups/g/move {'after':'earliest'}",
                "200 POST /groups/g/retry ",
                "403 PUT  {'adopt':{'key':'secrets'}}",
                "403 POST /fold ",
                "403 GET /record ",
                "204 DELETE /groups/g ",
                "204 DELETE /groups ",
                "204 DELETE  ")) {
            String[] call = line.split(" ", -1);
            List<Integer> statuses = Stream.of(own, other)
                    .map(group -> group.api()
                            .send(group.request(call[1], Api.stream(group.stream()) + call[2], call[3]))
                            .status())
                    .toList();
            assertEquals(List.of(Integer.valueOf(call[0]), 403), statuses, line);
        }
    }

    @Test
    void aConsumerMayRepeatSettingsButNotChangeThem() {
        GroupCaller group = group("jobs/settings").as(consumer);
        assertEquals(200, group.put("{'after':'earliest','ack_wait':'30s'}").status());
        assertEquals(403, group.put("{'ack_wait':'1s'}").status());
        assertEquals("30s", group.show().getJsonObject("settings").getString("ack_wait"));
        assertEquals(0, group.show().getInteger("behind"));
    }

    @Test
    void aSocketNeedsTheRightAndOnlyAnAdministratorRetriesOnIt() throws Exception {
        GroupCaller group = group("jobs/socket");
        try (ConsumerSocket socket = new ConsumerSocket(group.as(reader), "consumer=a")) {
            assertEquals(4501, socket.raw.closeCode());
        }
        try (ConsumerSocket socket = group.as(consumer).socket("consumer=a")) {
            socket.send("{'type':'retry'}");
            assertEquals(403, socket.next("error").getInteger("status"));
        }
    }

    @Test
    void aRevokedTokenEndsItsWaitingTakeAndItsSocket() throws Exception {
        GroupCaller group = group("jobs/revoked");
        CompletableFuture<Api.Answer> waiting = group.as(revoked).takeLater("take");
        try (ConsumerSocket socket = group.as(revoked).socket("consumer=socket")) {
            group.await("consumer_count", 2);

            assertTrue(tokens.revoke("revoked"));

            assertEquals(401, waiting.get().status());
            assertEquals(4501, socket.raw.closeCode());
        }
        group.append(1, 2);
        assertEquals(1, group.take("other", 1, "10s").get(0).getInteger("deliveries"));
    }

    @Test
    void waitingTakesAndSocketsCountAsSubscriptions() throws Exception {
        GroupCaller group = group("jobs/limited");
        GroupCaller client = group.as(limited);
        CompletableFuture<Api.Answer> waiting = client.takeLater("take");
        group.await("consumer_count", 1);
        try (ConsumerSocket second = client.socket("consumer=socket");
                ConsumerSocket third = new ConsumerSocket(client, "consumer=third")) {
            assertEquals(4002, third.raw.closeCode());
            assertEquals(
                    "limits.subscriptions",
                    expect(429, client.takeLater("third").get()).getString("limit"));
            assertEquals(List.of(), client.take("at once", 1, "0s"));

            group.append(1, 3);

            assertEquals(200, waiting.get().status());
            assertEquals(1, second.events(1).size());
            assertEquals(List.of(), client.take("third", 1, "1ms"));
        }
    }
}
