package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Program;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The setup of the tests that open a sample of a format. Each test gets the sample unpacked in {@link #work}, with the answers that were
 * recorded. The tests run again with each {@link Release}'s sample of that name.
 */
@ParameterizedClass
@MethodSource("dev.tidemark.release.FormatSample#places")
abstract class FormatSample {
    private static final String RECORDED = "recorded.json";

    private final Path sample;
    private final Duration later;
    private final List<String> folders;

    @Parameter
    Path place;

    @TempDir
    Path work;

    JsonObject recorded;

    /** A sample with a single server's data directory, its tier and its backup. */
    FormatSample(Path sample, Duration later) {
        this(sample, later, List.of("data", "tier", "backup"));
    }

    /** @param later time from the end of the recording to the clocks of the servers that tests start */
    FormatSample(Path sample, Duration later, List<String> folders) {
        this.sample = sample;
        this.later = later;
        this.folders = folders;
    }

    /** Writes the sample's folders into a directory, and gives the answers that the tests compare with. */
    abstract JsonObject record(Path into) throws Exception;

    /** The folders with samples: those of the builds that began the formats, and those of releases. */
    static Stream<Path> places() throws IOException {
        return Stream.concat(Stream.of(Release.FOLDER.getParent()), Release.all().stream())
                .map(folder -> folder.resolve(Release.FORMATS))
                .filter(Files::isDirectory);
    }

    @BeforeEach
    void unpack() throws Exception {
        assertTrue(
                Files.exists(sample),
                () -> sample + " is missing; only the build that wrote this format can record it");
        Path packed = place.resolve(sample.getFileName());
        assumeTrue(Files.exists(packed), "that release is older than this format");
        Release.tar("-xzf", packed, "--no-same-owner", "-C", work);
        recorded = new JsonObject(Files.readString(work.resolve(RECORDED)));
    }

    /** Records a sample in the empty directory {@code into}, and packs it into a file of {@code folder}. */
    void pack(Path into, Path folder) throws Exception {
        JsonObject answers = record(into);
        Files.writeString(
                into.resolve(RECORDED),
                answers.put("ended_ms", System.currentTimeMillis()).encode());
        Path packed = Files.createDirectories(folder).resolve(sample.getFileName());
        List<Object> words = new ArrayList<>(List.of("-czSf", packed, "--owner=0", "--group=0", "--numeric-owner"));
        words.addAll(List.of(
                "--exclude=lock",
                "--exclude=child",
                "--exclude=out",
                "--exclude=redis.*",
                "--exclude=redis-server*",
                "-C",
                into,
                RECORDED));
        words.addAll(folders);
        Release.tar(words.toArray());
    }

    /** Starts a server on a folder of {@link #work}. */
    ServerProcess start(String data, Map<String, String> settings) {
        return ServerProcess.start(work.resolve(data), withClock(settings));
    }

    /** Runs a start on the unpacked sample. */
    interface Run {
        void with(Function<Map<String, String>, ServerProcess> start) throws Exception;
    }

    /**
     * Kills the first start on the sample after its first rename, then after its second, and so on, until the server gets ready first. Files are
     * replaced by renames, so these are the states that a kill can leave. Each time, the next start must pass the check.
     *
     * @param first runs the first start, and its Redis if that is external
     */
    void killAtEachPoint(String data, Run first, Executable check) throws Throwable {
        Path trace = work.resolve("trace");
        String renames = "rename,renameat,renameat2";
        List<String> strace = List.of(
                Program.STRACE.path(),
                "-D",
                "-f",
                "--seccomp-bpf",
                "-o",
                trace.toString(),
                "-e",
                "trace=" + renames,
                "-e",
                "signal=none",
                "-e",
                "inject=" + renames + ":delay_enter=100ms");
        AtomicBoolean wasReady = new AtomicBoolean();
        int points = 0;
        while (!wasReady.get()) {
            int point = ++points;
            Files.writeString(trace, "");
            first.with(settings -> {
                ServerProcess server = ServerProcess.launch(work.resolve(data), withClock(settings), strace);
                Waiting.await().pollInterval(Duration.ofMillis(10)).until(() -> {
                    wasReady.set(server.isReady());
                    return wasReady.get()
                            || Files.readAllLines(trace).stream()
                                            .filter(line -> line.contains(" = 0"))
                                            .count()
                                    >= point;
                });
                server.killWithRedis();
                return server;
            });
            assertDoesNotThrow(check, "killed after rename " + point);
            for (Path entry : Disk.entries(work)) {
                Disk.deleteTree(entry);
            }
            unpack();
        }
        assertTrue(points > 3, "the start has only " + points + " points");
        System.out.println(sample + ": the first start was killed at " + points + " points");
    }

    private Map<String, String> withClock(Map<String, String> settings) {
        Map<String, String> all = new HashMap<>(settings);
        long seconds = (recorded.getLong("ended_ms") - System.currentTimeMillis()) / 1_000 + later.toSeconds();
        all.put("TIDEMARK_TEST_CLOCK_OFFSET", seconds + "s");
        return all;
    }

    static void assertMarked(ServerProcess server) throws IOException {
        String id = Files.readString(server.data().resolve("id"));
        assertTrue(id.endsWith("format " + StoredFormat.newest() + "\n"), id);
    }

    /** Starts the server that was killed. */
    ServerProcess startKilled() throws IOException {
        return start("data", Release.withTier(work.resolve("tier")));
    }

    /** Starts a server on an empty disk, which it fills from the tier. */
    ServerProcess startFilled() throws IOException {
        return start("filled", Release.withTier(work.resolve("tier")));
    }

    /** Restores the sample's backup, and starts a server there. */
    ServerProcess startRestored(String... options) {
        restore("backup", options);
        return start("restored", Map.of());
    }

    /** Restores a backup in {@link #work} into the folder {@code restored}. */
    void restore(String backup, String... options) {
        List<String> words = new ArrayList<>(List.of(
                "restore",
                work.resolve(backup).toString(),
                "--data",
                work.resolve("restored").toString()));
        words.addAll(List.of(options));
        Command.run(words).succeeded();
    }
}
