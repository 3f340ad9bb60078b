package dev.tidemark.livelog.process;

import static dev.tidemark.livelog.LiveLogContract.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.PlainRedis;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Erased payloads leave all files of our own Redis. */
class AofScrubberIT {
    private static final String ERASED = "<erased payload>";
    private static final String KEPT = "<kept payload>";

    private final Vertx vertx = Vertx.vertx();
    private ChildRedis child;
    private Path directory;

    @BeforeEach
    void start(@TempDir Path data) {
        String path = System.getProperty("tidemark.redis.path", "");
        int timeoutMs = Waiting.DEADLINE_S * 1_000;
        var settings = new ChildRedis.Settings(data, "always", 64 << 20, path, timeoutMs, timeoutMs);
        child = await(ChildRedis.start(vertx, settings, Clock.system(), () -> {}));
        directory = data.resolve("redis");
    }

    @AfterEach
    void stop() {
        await(child.stop());
        await(vertx.close());
    }

    private void scrub() {
        AofScrubber scrubber = child.newScrubbing(1_000);
        BooleanSupplier isGone = scrubber.erased();
        Waiting.await().until(() -> {
            await(scrubber.poll());
            return isGone.getAsBoolean();
        });
    }

    private List<Path> filesWith(String payload) throws IOException {
        List<Path> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, ISO_8859_1).contains(payload)) {
                    found.add(file);
                }
            }
        }
        return found;
    }

    private Path leftover(String name, String payload, Instant written) throws IOException {
        return Files.setLastModifiedTime(Files.writeString(directory.resolve(name), payload), FileTime.from(written));
    }

    /** Redis only flags the trimmed entry, because the other one shares its node. */
    @Test
    void aTrimmedEntryLeavesTheFiles() throws IOException {
        try (PlainRedis redis = PlainRedis.at(Path.of(child.address().path()))) {
            assertEquals(List.of("1-0"), redis.ask("XADD", "s", "1-0", "d", ERASED));
            assertEquals(List.of("2-0"), redis.ask("XADD", "s", "MAXLEN", "1", "2-0", "d", KEPT));
        }
        assertNotEquals(List.of(), filesWith(ERASED));

        scrub();

        // Redis removes its old files in the background.
        Waiting.await().ignoreExceptions().until(() -> filesWith(ERASED).isEmpty());
        assertNotEquals(List.of(), filesWith(KEPT));
    }

    /** A rewrite writes the first file, and then renames it to the second. */
    @Test
    void theFilesOfKilledRewritesAreRemovedAndThatOfALaterRewriteStays() throws IOException {
        for (String name : List.of("temp-rewriteaof-0.aof", "temp-rewriteaof-bg-0.aof")) {
            assertTrue(Files.exists(leftover(name, ERASED, Instant.EPOCH)));
        }
        Path later = leftover("temp-rewriteaof-00.aof", KEPT, Instant.parse("2200-01-01T00:00:00Z"));

        scrub();

        assertEquals(List.of(), filesWith(ERASED));
        assertEquals(List.of(later), filesWith(KEPT));
    }
}
