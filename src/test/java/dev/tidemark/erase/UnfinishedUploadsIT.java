package dev.tidemark.erase;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.support.PayloadSearch;
import dev.tidemark.support.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A kill during an upload leaves a file in a folder tier, which no listing shows. Erasures and deletions reach that file too. */
class UnfinishedUploadsIT {
    private static final String SECRET = "the-secret";

    @TempDir
    Path dir;

    /** @param isLate true if the writer dies after the next start, as an ousted owner may */
    @ParameterizedTest
    @CsvSource({
        "none, erase, false",
        "none, erase, true",
        "64KiB, erase, false",
        "64KiB, erase, true",
        "none, delete, false",
        "64KiB, delete, false",
        "64KiB, delete, true"
    })
    void thePayloadsOfAnUnfinishedSegmentGo(String youngBytes, String way, boolean isLate) throws IOException {
        Path tier = Files.createDirectories(dir.resolve("tier"));
        Map<String, String> settings = Map.of(
                "TIDEMARK_TIER_URL",
                tier.toUri().toString(),
                "TIDEMARK_ERASE_WITHIN",
                "4s",
                "TIDEMARK_ARCHIVE_YOUNG_BYTES",
                youngBytes);
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
            new ErasingAt(server.api(), "s").append(List.of('"' + SECRET + '"', "2"));
            server.terminate();
        }
        Path segment = tier.resolve(PayloadSearch.filesWith(tier, SECRET).get(0));
        byte[] bytes = Files.readAllBytes(segment);
        Path unfinished = segment.resolveSibling("9" + segment.getFileName() + ".part");
        if (!isLate) {
            Files.write(unfinished, bytes);
        }
        try (ServerProcess server = ServerProcess.start(dir.resolve("data"), settings)) {
            if (isLate) {
                Files.write(unfinished, bytes);
            }
            ErasingAt stream = new ErasingAt(server.api(), "s");
            if (way.equals("erase")) {
                stream.erase("/" + stream.ids().get(0));
                stream.awaitSweep();
                assertFalse(Files.exists(unfinished));
                assertEquals(List.of(ErasingAt.BLANK, "2"), stream.payloads());
            } else {
                assertEquals(204, server.api().delete("s").status());
            }
            ErasingAt.awaitGone(tier, SECRET);
            server.assertCleanLog();
        }
    }
}
