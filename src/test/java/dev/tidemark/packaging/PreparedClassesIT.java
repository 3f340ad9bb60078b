package dev.tidemark.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.build.Nightly;
import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Nightly
class PreparedClassesIT {
    @TempDir
    Path dir;

    private Process launch(String jvmOptions, String... arguments) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                Stream.concat(Stream.of("bin/tidemark"), Stream.of(arguments)).toList());
        builder.environment().put("XDG_CACHE_HOME", dir.resolve("a cache").toString());
        builder.environment().put("JDK_JAVA_OPTIONS", jvmOptions);
        return builder.redirectErrorStream(true).start();
    }

    @Test
    void theServerStartsFromTheClassesThatWerePrepared() throws Exception {
        assertEquals(0, launch("", "--prepare").waitFor());
        try (Stream<Path> files = Files.list(dir.resolve("a cache/tidemark"))) {
            assertEquals(List.of(), files.filter(Files::isDirectory).toList());
        }

        Path loaded = dir.resolve("loaded");
        String data = dir.resolve("data").toString();
        Process server = launch("-Xlog:class+load:file=" + loaded, "serve", "--port", "0", "--data", data);
        try (BufferedReader log = server.inputReader()) {
            assertTrue(log.lines().anyMatch(line -> line.contains("ready on")));
        } finally {
            server.destroy();
            server.waitFor();
        }
        List<String> ours = Files.readAllLines(loaded).stream()
                .filter(line -> line.contains("] dev.tidemark."))
                .toList();
        long prepared = ours.stream()
                .filter(line -> line.contains("shared objects file"))
                .count();
        assertTrue(prepared > 0.9 * ours.size(), prepared + " of " + ours.size());
    }
}
