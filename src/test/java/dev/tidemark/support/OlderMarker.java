package dev.tidemark.support;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Turns a stream's pruning marker into one of 0.5.0, which doesn't say whether the files have moved to the tier. */
public final class OlderMarker {
    private OlderMarker() {}

    public static void writeIn(Path data, String stream) throws IOException {
        Path marker;
        try (Stream<Path> files = Files.walk(data.resolve("archive").resolve(stream))) {
            marker = files.filter(file -> file.endsWith("pruned")).findAny().orElseThrow();
        }
        JsonObject totals = new JsonObject(Files.readAllLines(marker).get(0));
        assertNotNull(totals.remove("moved"));
        CRC32C crc = new CRC32C();
        crc.update(totals.encode().getBytes(StandardCharsets.UTF_8));
        Files.writeString(marker, totals.encode() + "\n" + Long.toHexString(crc.getValue()) + "\n");
    }
}
