package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.Event;
import dev.tidemark.client.Follow;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.Producer;
import dev.tidemark.client.Subscriber;
import dev.tidemark.client.Subscription;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PlainRedis;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Both options of a restore, for an adopted stream, which the simulation lacks, and for a real subscriber. */
class DeletedInBackupsIT {
    @TempDir
    Path dir;

    @Test
    void aDeletedAdoptedStreamComesBackAndGoesOnWithItsKey() throws IOException {
        String backup = dir.resolve("backup").toString();
        Path restored = dir.resolve("restored");
        try (RedisProcess source = RedisProcess.start();
                PlainRedis redis = PlainRedis.at(source.port())) {
            Map<String, String> adopting = Map.of("TIDEMARK_ADOPT_SOURCES_SHOP", "redis://127.0.0.1:" + source.port());
            redis.text("XADD", "k", "1-1", "n", "old");
            try (ServerProcess first = ServerProcess.start(dir.resolve("first"), adopting)) {
                assertEquals(201, first.api().put("k", "{\"adopt\":{}}").status());
                assertEquals(201, first.api().put("stays", "{}").status());
                Waiting.await().until(() -> lines(first.api()).equals(List.of("1-1")));
                Command.against(first.url(), "backup", backup).succeeded();
                Command.against(first.url(), "streams", "delete", "k", "--yes").succeeded();
                Command second = Command.against(first.url(), "backup", backup).succeeded();
                assertEquals("1 stream: 0.0 MB new\n", second.text());
                assertTrue(second.err().endsWith("--with-deleted: k\n"), second::err);
            }
            Command.run(List.of(
                            "restore", backup, "--data", restored.toString(), "--with-deleted", "k", "--accept-loss"))
                    .succeeded();
            redis.text("XADD", "k", "2-1", "n", "new");

            try (ServerProcess second = ServerProcess.start(restored, adopting)) {
                Waiting.await().untilAsserted(() -> assertEquals(List.of("1-1", "2-1"), lines(second.api())));
            }
        }
    }

    @Test
    void aSubscriberWithACursorOfTheOldServerGetsTheNewEvents() {
        String backup = dir.resolve("backup").toString();
        Path restored = dir.resolve("restored");
        String cursor;
        try (ServerProcess first = ServerProcess.start(dir.resolve("first"))) {
            Producer producer = TidemarkClient.at(first.url()).producer("s");
            producer.append(NewEvent.text("saved"));
            Command.against(first.url(), "backup", backup).succeeded();
            cursor = producer.append(NewEvent.text("lost")).cursor();
        }
        Command.run(List.of("restore", backup, "--data", restored.toString(), "--accept-loss"))
                .succeeded();

        List<String> got = new CopyOnWriteArrayList<>();
        try (ServerProcess second = ServerProcess.start(restored)) {
            TidemarkClient client = TidemarkClient.at(second.url());
            Subscriber subscriber = new Subscriber() {
                @Override
                public void event(Event event) {
                    got.add(event.text());
                }

                @Override
                public void caughtUp(String at) {
                    got.add("caught up");
                }
            };
            try (Subscription subscription = client.subscribe("s", Follow.after(cursor), subscriber)) {
                Waiting.await().until(() -> got.contains("caught up"));
                client.producer("s").append(NewEvent.text("new"));
                Waiting.await().untilAsserted(() -> assertEquals(List.of("caught up", "new"), got));
                Waiting.await().until(() -> !cursor.equals(subscription.cursor()));
            }
        }
    }

    /** The ids of the events, and the reasons of gaps. */
    private static List<String> lines(Api api) {
        return api.lines(Api.stream("k") + "/events?on_gap=continue").stream()
                .map(line -> line.getString("id", line.getString("reason", "")))
                .filter(text -> !text.isEmpty())
                .toList();
    }
}
