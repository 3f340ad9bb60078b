package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** zstd's native library can't be unpacked in the temporary directory. */
class NoTemporaryDirectoryIT {
    @TempDir
    Path work;

    @Test
    @EnabledOnOs(OS.LINUX)
    void theServerUsesItsDataDirectory() throws Exception {
        String noFolder =
                "-Djava.io.tmpdir=" + Files.createFile(work.resolve("file")).resolve("below");
        Path data = work.resolve("data");
        List<String> events = Collections.nCopies(500, "{\"origin\":\"DTW\"}");
        try (ServerProcess server = ServerProcess.startJvm(data, Map.of(), List.of(noFolder))) {
            assertEquals(201, server.api().append("s", events).status());
            assertEquals(200, server.api().fold("s").status());
            assertEquals(events, server.api().payloads("/v1/streams/s/events?limit=500"));
            String mapped = Files.readString(Path.of("/proc/" + server.pid() + "/maps"));
            assertTrue(mapped.contains(data.toRealPath() + "/libzstd"), "the library was loaded from elsewhere");
        }
    }

    @Test
    void aStartWithoutTheLibraryNamesTheRemedy() {
        List<String> noLibrary = List.of("-DZstdNativePath=" + work.resolve("missing"));
        String said = assertThrows(
                        IllegalStateException.class,
                        () -> ServerProcess.startJvm(work.resolve("data"), Map.of(), noLibrary)
                                .close())
                .getMessage();
        assertTrue(
                said.contains("zstd's native library can't be loaded") && said.contains("-Djava.io.tmpdir=DIR"), said);
    }
}
