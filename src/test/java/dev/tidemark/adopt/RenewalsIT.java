package dev.tidemark.adopt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.InstalledRedis;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.Follower;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients of a server with default lags, while another program deletes an adopted key and creates it again. */
class RenewalsIT {
    private static final String ORDERS = Api.stream("orders");
    private static final int RECONNECT = 4000;

    @TempDir
    Path dir;

    private final List<AutoCloseable> opened = new ArrayList<>();
    private final List<String> written = new ArrayList<>();
    private String source;
    private int respPort;
    private PlainRedis producer;
    private ServerProcess server;
    private Api api;
    private GroupAt group;

    @BeforeEach
    void start() throws IOException {
        RedisProcess redis = open(InstalledRedis.start(dir));
        producer = open(PlainRedis.at(redis.port()));
        source = "redis://127.0.0.1:" + redis.port();
        respPort = TestJvms.freePort();
        server = open(ServerProcess.start(
                dir.resolve("data"), Map.of("TIDEMARK_RESP_PORT", "" + respPort), "--source", source));
        api = server.api();
        assertEquals(201, api.put("orders", "{\"adopt\":{}}").status());
        renew();
        group = new GroupAt(api, "orders", "shipping");
        assertEquals(201, group.put("{}").status());
    }

    @AfterEach
    void stop() throws Exception {
        ServerProcess.closeAll(opened);
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.add(0, resource);
        return resource;
    }

    /** Replaces the key with one whose only entry has a lower id, and waits until the new stream has that entry. */
    private void renew() {
        String id = (999 - written.size()) + "-1";
        producer.text("DEL", "orders");
        producer.text("XADD", "orders", id, "order", id);
        Waiting.await().until(() -> api.get(ORDERS + "/seam").text().contains("\"tail\":\"" + id));
        written.add(id);
    }

    /** Renews the key 20 times, while each client repeats its step on a thread of its own. */
    private void renewBeside(Runnable... steps) throws Exception {
        AtomicBoolean isOver = new AtomicBoolean();
        ExecutorService clients = Executors.newCachedThreadPool();
        try {
            List<Future<?>> running = new ArrayList<>();
            for (Runnable step : steps) {
                running.add(clients.submit(() -> {
                    do {
                        step.run();
                    } while (!isOver.get());
                }));
            }
            for (int i = 0; i < 20; i++) {
                renew();
            }
            isOver.set(true);
            for (Future<?> client : running) {
                client.get();
            }
        } finally {
            isOver.set(true);
            clients.shutdown();
        }
    }

    private static void assertSucceedsOrMayBeRetried(Api.Answer answer) {
        assertTrue(
                answer.status() == 200
                        || (answer.status() == 503 && answer.text().contains("anew")),
                answer::text);
    }

    @Test
    void aRequestSucceedsOrMayBeRetried() throws Exception {
        PlainRedis reader = open(PlainRedis.at(respPort));
        renewBeside(
                () -> assertEquals(200, api.get("/v1/streams?limit=1").status()),
                () -> assertSucceedsOrMayBeRetried(api.get(ORDERS)),
                () -> assertSucceedsOrMayBeRetried(api.get(ORDERS + "/events")),
                () -> assertSucceedsOrMayBeRetried(api.get(ORDERS + "/record")),
                () -> assertSucceedsOrMayBeRetried(api.fold("orders")),
                () -> assertSucceedsOrMayBeRetried(api.get(group.path())),
                () -> {
                    String length = reader.ask("XLEN", "orders").get(0);
                    assertTrue(length.matches("[01]|-TRYAGAIN .*"), length);
                });
        assertEquals(
                List.of(),
                server.log().stream()
                        .filter(line -> line.contains("ArchiveFaults"))
                        .toList());
    }

    @Test
    void aSubscriberIsToldToConnectAgainAndTheGroupStays() {
        Follower follower = open(Follower.of(api.url(), "orders", "after=earliest"));
        follower.awaitEvents(1);
        renew();
        assertEquals(RECONNECT, follower.awaitClose());
        assertEquals(written.subList(0, 1), follower.ids());
        assertEquals(
                written.subList(1, 2),
                Api.ids(open(Follower.of(api.url(), "orders", "after=earliest")).awaitEvents(1)));
        assertEquals(written.subList(1, 2), Api.ids(group.take(10)));
    }

    @Test
    void aBackupNamesTheStreamThatItLacksAndALaterRunHasEveryEventOnce() throws Exception {
        String backup = dir.resolve("backup").toString();
        // The second run finds the backup's only stream under another name.
        Command.against(api.url(), "backup", backup).succeeded();
        renew();
        Command.against(api.url(), "backup", backup).succeeded();

        renewBeside(() -> {
            Command run = Command.against(api.url(), "backup", backup);
            assertEquals(run.err().contains("orders isn't complete") ? 1 : 0, run.exit(), run::err);
        });
        Command.against(api.url(), "backup", backup).succeeded();
        Command.run(List.of("verify", "--backup", backup)).succeeded();
        Path data = dir.resolve("restored");
        Command.run(List.of("restore", backup, "--data", data.toString())).succeeded();

        server.terminate();
        Api restored =
                open(ServerProcess.start(data, Map.of(), "--source", source)).api();
        List<String> ids = restored.get("/v1/streams").json().getJsonArray("streams").stream()
                .map(stream -> Api.stream(((JsonObject) stream).getString("stream")))
                .flatMap(stream -> restored.lines(stream + "/events").stream())
                .filter(line -> line.containsKey("id"))
                .map(event -> event.getString("id"))
                .sorted()
                .toList();
        assertEquals(written.stream().sorted().toList(), ids);
    }
}
