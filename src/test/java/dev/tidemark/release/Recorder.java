package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.Trees;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** Writes the folder of a {@link Release}, with that release's jar on the class path. {@code packaging/sample} runs it. */
final class Recorder {
    private final Path work;
    private final JsonObject recorded = new JsonObject();

    private Recorder(Path work) {
        this.work = work;
    }

    public static void main(String[] name) throws Exception {
        Path folder = Files.createDirectories(Release.FOLDER.resolve(name[0]));
        Files.write(folder.resolve(Release.SURFACE), Surface.lines());
        Path work = Files.createTempDirectory("tidemark-sample");
        Recorder recorder = new Recorder(work);
        recorder.server();
        recorder.cluster();
        recorder.tokens();
        recorder.recorded.put("ended_ms", System.currentTimeMillis());
        Files.writeString(work.resolve("recorded.json"), recorder.recorded.encodePrettily());
        // The archive's files are mostly holes. The excluded files name processes of this machine.
        Release.tar(
                "-czSf",
                folder.resolve(Release.SAMPLES),
                "--owner=0",
                "--group=0",
                "--exclude=*lock",
                "--exclude=child",
                "--exclude=out",
                "--exclude=redis.log",
                "--exclude=redis-server*",
                "-C",
                work,
                ".");
        Trees.delete(work);
        for (FormatSample format : List.of(
                new SpreadFormatIT(),
                new BlockFormatIT(),
                new GroupFormatIT(),
                new LifetimeFormatIT(),
                new YoungFormatIT(),
                new OrderKeyFormatIT(),
                new PiecesFormatIT(),
                new DurableFormatIT(),
                new WaitingJobsFormatIT(),
                new ErasuresFormatIT(),
                new PausedFormatIT(),
                new HeadersFormatIT(),
                new TermsFormatIT(),
                new LongFilesFormatIT(),
                new FinishedFormatIT(),
                new YoungClusterFormatIT())) {
            format.pack(Files.createDirectories(work), folder.resolve(Release.FORMATS));
            Trees.delete(work);
        }
    }

    private void server() throws Exception {
        try (RedisProcess source = RedisProcess.start()) {
            Map<String, String> settings = Release.withTier(work.resolve("tier"));

            String[] flags = {"--source", "redis://127.0.0.1:" + source.port(), "--resp-port", "" + TestJvms.freePort()
            };
            try (ServerProcess server = ServerProcess.start(work.resolve("data"), settings, flags)) {
                fill(server.api());
                adopt(server.api(), source);
                follow(server);
                foldAll(server.api());
                recorded.put("stopped", Release.streams(server.api()));
                Command.against(server.url(), "backup", work.resolve("backup").toString())
                        .succeeded();
                Files.write(
                        work.resolve("export.ndjson"),
                        Command.against(server.url(), "export", "plain")
                                .succeeded()
                                .out());
                server.terminate();
            }
            Trees.copy(work.resolve("tier"), work.resolve("stopped-tier"));
            try (ServerProcess server = ServerProcess.start(work.resolve("data"), settings, flags)) {
                recorded.put("killed", leaveUnfolded(server.api()));
                server.killWithRedis();
            }
        }
    }

    private static void fill(Api api) {
        assertEquals(
                201,
                api.put("plain", "{\"live_max_events\":5,\"tail_capacity\":64}").status());
        assertEquals(
                201, api.put("a/b ä", "{\"stripes\":3,\"roll\":\"hourly\"}").status());
        assertEquals(
                201,
                api.put("window", "{\"acceptance_window\":\"1s\",\"chunk_duration\":\"100ms\"}")
                        .status());
        for (String stream : List.of("plain", "a/b ä", "a/b ä", "window", "deleted")) {
            assertEquals(
                    201,
                    api.append(
                                    stream,
                                    IntStream.range(0, 12)
                                            .mapToObj(String::valueOf)
                                            .toList())
                            .status());
        }
        assertEquals(
                201,
                api.append("plain", "image/png", new byte[] {-119, 'P', 0, '\n'})
                        .status());
        assertEquals(201, Release.produce(api, 0).status());
        for (long agoMs : new long[] {500, 3_600_000}) {
            String time = Instant.now().minusMillis(agoMs).toString();
            assertEquals(
                    201,
                    Release.append(api, "window", "" + agoMs, "Event-Time", time)
                            .status());
        }
        assertEquals(2, api.delete("deleted").status() / 100);
    }

    /** An adopted stream with a gap behind its first entry. */
    private static void adopt(Api api, RedisProcess source) {
        source.ask("XADD", "orders", "1-1", "n", "1", "n", "again");
        assertEquals(201, api.put("orders", "{\"adopt\":{}}").status());
        Waiting.await()
                .until(() -> api.ndjson("/v1/streams/orders/events").text().contains("again"));
        source.ask(
                "EVAL",
                "for i = 2, 6 do redis.call('XADD', 'orders', 'MAXLEN', 2, i .. '-1', 'n', i) end return 1",
                "0");
        Waiting.await()
                .until(() -> api.ndjson("/v1/streams/orders/events?on_gap=continue")
                        .text()
                        .contains("6-1"));
    }

    private void follow(ServerProcess server) throws Exception {
        Path log = Files.writeString(work.resolve("app.log"), "1\n2\n3\n");
        Process follower = new ProcessBuilder(Command.command(
                        List.of("append", "log", "--url", server.url(), "--follow-file", log.toString())))
                .start();
        Waiting.await()
                .ignoreExceptions()
                .until(() -> server.api().events("/v1/streams/log/events").size() == 3);
        follower.destroyForcibly().waitFor();
    }

    private static void foldAll(Api api) {
        for (String stream : Release.streams(api).fieldNames()) {
            Waiting.await().until(() -> {
                api.fold(stream);
                return api.watermark(stream).compareTo(api.seam(stream).getString("tail")) >= 0;
            });
        }
    }

    private static JsonObject leaveUnfolded(Api api) {
        JsonObject left = JsonObject.of(
                "produced",
                Release.produce(api, 1).json(),
                "keyed",
                Release.keyed(api).json());
        for (String stream : List.of("plain", "a/b ä", "window", "never-folded")) {
            assertEquals(
                    201, api.append(stream, List.of("\"unfolded\"", "\"too\"")).status());
        }
        assertEquals(200, api.put("plain", "{\"live_max_events\":50}").status());
        return left.put("streams", Release.streams(api))
                .put("metrics", new JsonArray(List.copyOf(Release.metrics(api))));
    }

    private void cluster() throws Exception {
        Path data = Files.createTempDirectory("tidemark-node");
        try (RedisProcess redis = RedisProcess.start(
                        Files.createDirectories(work.resolve("cluster/redis")), TestJvms.freePort());
                ServerProcess node = ServerProcess.start(
                        data, Release.ofNode(work.resolve("cluster/tier"), redis.port(), TestJvms.freePort()))) {
            fill(node.api());
            foldAll(node.api());
            recorded.put("cluster", leaveUnfolded(node.api()));
            node.kill();
        }
        Trees.delete(data);
    }

    private void tokens() throws Exception {
        Path settings = Files.createTempFile("tidemark", ".yaml");
        Files.writeString(settings, "auth: {tokens_file: '" + work.resolve("tokens.yaml") + "'}");
        for (String rights : List.of("reader --read a/ --expires 36500d", "writer --write plain", "admin --admin")) {
            List<String> words = new ArrayList<>(List.of("token", "create", "--config", settings.toString()));
            words.addAll(List.of(rights.split(" ")));
            recorded.put(
                    rights.split(" ")[0], Command.run(words).succeeded().text().strip());
        }
        Files.delete(settings);
    }
}
