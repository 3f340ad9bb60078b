package dev.tidemark.resp;

import static dev.tidemark.support.client.GroupCaller.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Paths find the fields of Redis entries that have a binary value, in written and adopted streams and in their collections. */
@Timeout(Waiting.TEST_DEADLINE_S)
class BinaryFieldsIT {
    private static final int PORT = TestJvms.freePort();
    private static final int ENTRIES = 200;
    private static final int ORDERS = 4;
    private static final String STREAMS = """
            written/s,   @
            adopted/s,   @
            all-written, @.data
            all-adopted, @.data
            """;

    private static final RedisProcess SOURCE = RedisProcess.start("--appendfsync", "no");

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of(
            "TIDEMARK_RESP_PORT",
            Integer.toString(PORT),
            "TIDEMARK_RESP_WRITE",
            "true",
            "TIDEMARK_ADOPT_SOURCES_SHOP",
            "redis://127.0.0.1:" + SOURCE.port()));

    /** The restart makes reads filter the archive's blocks. */
    @BeforeAll
    static void fillAndRestart() throws IOException {
        add(PORT, "written/s");
        add(SOURCE.port(), "adopted/s");
        Api api = SERVER.sharedApi();
        expect(201, api.put("adopted/s", "{\"adopt\":{\"source\":\"shop\"}}"));
        for (String kind : List.of("written", "adopted")) {
            expect(201, api.put("all-" + kind, "{\"collect\":\"" + kind + "/\"}"));
            Waiting.await()
                    .ignoreExceptions()
                    .until(() ->
                            api.lines(Api.stream("all-" + kind) + "/events").size() > ENTRIES);
        }
        SERVER.stopAndRestart();
    }

    /** Every second entry is paid, and every tenth is due in 2080. */
    private static void add(int port, String key) throws IOException {
        try (RespSocket redis = new RespSocket(port)) {
            for (int i = 0; i < ENTRIES; i++) {
                String type = i % 2 == 0 ? "paid" : "placed";
                String due = i % 10 == 0 ? "2080-01-01T00:00:00Z" : "0";
                redis.send(RespSocket.request(
                        "XADD", key, "*", "body", "caf\u00e9", "type", type, "order", "" + i % ORDERS, "due", due));
            }
            for (int i = 0; i < ENTRIES; i++) {
                assertEquals(1, RespSocket.ids(redis.reply()).size());
            }
        }
    }

    @AfterAll
    static void stop() {
        SOURCE.close();
    }

    private static GroupCaller group(String stream, String name, String settings) {
        GroupCaller group = new GroupCaller(SERVER.api(), stream, name);
        expect(201, group.put(settings));
        return group;
    }

    @ParameterizedTest
    @CsvSource(textBlock = STREAMS)
    void filtersOfReadsAndGroups(String stream, String fields) {
        String filter = fields + ".type == \"paid\" && " + fields + "[0][1].base64";
        for (String order : List.of("asc", "desc")) {
            String path = Api.stream(stream) + "/events?order=" + order + "&" + Api.filter(filter);
            Waiting.await()
                    .untilAsserted(() ->
                            assertEquals(ENTRIES / 2, SERVER.api().events(path).size()));
        }
        GroupCaller paid = group(stream, "paid", "{'filter':'" + filter.replace("\"", "\\\"") + "'}");
        assertEquals(ENTRIES / 2, paid.drain(ENTRIES / 2).size());
    }

    @ParameterizedTest
    @CsvSource(textBlock = STREAMS)
    void orderKey(String stream, String fields) {
        GroupCaller ordered = group(stream, "ordered", "{'order_key':'" + fields + ".order'}");
        assertEquals(ORDERS, ordered.take("a", 20, "10s").size());
        assertEquals(
                List.of("0", "1", "2", "3"),
                ordered.pending("?consumer=a").stream()
                        .map(event -> event.getString("key"))
                        .toList());
    }

    @ParameterizedTest
    @CsvSource(textBlock = STREAMS)
    void dueAt(String stream, String fields) {
        GroupCaller timed = group(stream, "timed", "{'due_at':'" + fields + ".due'}");
        timed.drain(ENTRIES - ENTRIES / 10);
        assertEquals(ENTRIES / 10, timed.show().getInteger("scheduled"));
    }
}
