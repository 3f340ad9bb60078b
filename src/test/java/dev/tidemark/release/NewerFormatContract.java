package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.server.ServerProcess;
import dev.tidemark.server.TestJvms;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.StoreUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A build refuses each place that is marked with a newer format, and changes nothing there. */
abstract class NewerFormatContract {
    private static final int NEWER = StoredFormat.NEWEST + 1;

    @TempDir
    Path work;

    /** The build that must refuse. */
    abstract String jar();

    /** A part of the message with which that build refuses a place. */
    abstract String reason(String place);

    @BeforeEach
    void unpack() throws Exception {
        Release.tar("-xzf", Release.all().get(0).resolve(Release.SAMPLES), "--no-same-owner", "-C", work);
    }

    void mark(Path store) throws IOException {
        FormatMark.write(StoreUrl.parse(store.toUri().toString()).open(), NEWER, work.resolve("scratch"));
    }

    static List<String> files(Path folder) throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file + " " + file.toFile().length() + " "
                            + file.toFile().lastModified())
                    .sorted()
                    .toList();
        }
    }

    private void assertRefused(String place, Path kept, String data, Map<String, String> settings, String... words)
            throws IOException {
        List<String> before = files(kept);
        try (ServerProcess refusing = ServerProcess.launchJar(jar(), work.resolve(data), settings, words)) {
            refusing.awaitEnd();
            refusing.awaitLogEnd();
            String log = String.join("\n", refusing.log());
            assertEquals(1, refusing.process().exitValue(), log);
            assertFalse(log.contains("Server: ready on"), log);
            assertTrue(log.contains(reason(place)), log);
        }
        assertEquals(before, files(kept));
    }

    @Test
    void aDataDirectoryIsRefused() throws IOException {
        try (DataDirectory data = DataDirectory.open(work.resolve("data"))) {
            data.mark(NEWER);
        }
        assertRefused("data", work.resolve("data/archive"), "data", Map.of(), "serve", "--port", "0");
    }

    @Test
    void aTierIsRefused() throws IOException {
        Path tier = work.resolve("stopped-tier");
        mark(tier);
        assertRefused("copy", tier, "new", Release.withTier(tier), "serve", "--port", "0");
    }

    @Test
    void aBackupIsNotRestored() throws IOException {
        Path backup = work.resolve("backup");
        mark(backup);
        assertRefused("copy", backup, "new", Map.of(), "restore", backup.toString());
    }

    @Test
    void aClusterIsRefusedAlsoWithAnEmptyRedis() throws IOException {
        Path tier = work.resolve("cluster/tier");
        mark(tier);
        try (RedisProcess empty = RedisProcess.start()) {
            Map<String, String> settings = Release.ofNode(tier, empty.port(), TestJvms.freePort());
            assertRefused("cluster", tier, "node", settings, "serve", "--port", "0", "--take-prefix");
        }
    }
}
