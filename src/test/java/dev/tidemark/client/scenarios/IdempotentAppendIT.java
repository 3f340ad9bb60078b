package dev.tidemark.client.scenarios;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.build.Nightly;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A worker that appends with an idempotency key leaves one event, also if it is killed before its acknowledgement. */
class IdempotentAppendIT {
    @Test
    @Nightly
    void aKillBetweenTheAppendAndTheAcknowledgementLeavesOneEvent(@TempDir Path folder) throws Exception {
        try (GuardedServer server = new GuardedServer(folder, null)) {
            Path token =
                    Files.writeString(folder.resolve("token"), server.token("worker", "consume:* append:*", 3_600));
            List<Driver> first = Driver.start(server::url, token);
            try {
                Driver.each(first, "mentions", (killed, stream) -> {
                    String inbox = stream + "-inbox";
                    server.put(inbox, "", JsonObject.of());
                    server.post(stream, "/events?finish=done", "application/x-ndjson", "1\n2\n");
                    server.put(stream, "/groups/g", JsonObject.of("ack_wait", "1s", "ordered", true));
                    killed.begin(
                            "consume",
                            stream,
                            "group",
                            "g",
                            "max",
                            1,
                            "notify",
                            inbox,
                            "gate",
                            folder.resolve("never"));
                    killed.awaitFirstLine();
                    killed.close();

                    try (Driver next = Driver.start(killed.name, server::url, token)) {
                        List<JsonObject> handled = next.run("consume", stream, "group", "g", "max", 1, "notify", inbox);
                        assertEquals(2, handled.get(0).getInteger("deliveries"));
                    }
                    assertEquals(
                            List.of(1, 2),
                            server.get(inbox, "/events").getJsonArray("events").stream()
                                    .map(event -> ((JsonObject) event).getValue("data"))
                                    .toList());
                });
            } finally {
                first.forEach(Driver::close);
            }
        }
    }
}
