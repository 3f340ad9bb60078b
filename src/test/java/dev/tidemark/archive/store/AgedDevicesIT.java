package dev.tidemark.archive.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.PastDays;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Slow devices after a year, in real processes. */
@Nightly
class AgedDevicesIT {
    private static final int DAYS = 365;
    private static final int EVENTS_A_DAY = 24;
    private static final int IMPORT_DAYS = 20;

    /** The default of a server with 1,000 streams. */
    private static final int YOUNG_BYTES = 64 << 10;

    private final Map<String, List<String>> devices = new TreeMap<>();

    @TempDir
    Path work;

    @Test
    void aYearStaysWholeInFewFiles() throws Exception {
        String backup = work.resolve("backup").toString();
        try (ServerProcess server = startWithTier("data")) {
            importYear(server);
            Command.against(server.url(), "backup", backup).succeeded();
            server.killWithRedis();
        }
        Path restored = work.resolve("restored");
        Command.run(List.of("restore", backup, "--data", restored.toString())).succeeded();
        try (ServerProcess server = ServerProcess.start(restored)) {
            for (String device : devices.keySet()) {
                assertEquals(devices.get(device), Api.ids(readRestored(server, device)), device);
            }
            assertFewFiles(server);
            assertSizeIsTrue(server, 0);
            server.terminate();
        }
        assertDamageCostsOneBlock(restored, "damaged", 100);

        List<String> year;
        try (ServerProcess killed = startWithTier("data")) {
            assertWhole(killed);
            year = devices.remove("limited");
            assertEquals(
                    200,
                    killed.api().put("limited", "{\"archive_max_age\":\"30d\"}").status());
            Waiting.await().untilAsserted(() -> assertThirtyDaysOf(year, killed));
            killed.terminate();
        }
        try (ServerProcess filled = startWithTier("filled")) {
            assertWhole(filled);
            assertThirtyDaysOf(year, filled);
        }
    }

    private void assertDamageCostsOneBlock(Path restored, String device, int day) throws IOException {
        Path file = PastDays.rollFiles(restored, device).get(0);
        Files.delete(file.resolveSibling(CleanClose.FILE));
        ArchiveFiles.flip(file, blockOfDay(file, day) + 200);
        List<String> left = new ArrayList<>(devices.get(device));
        left.subList(day * EVENTS_A_DAY, (day + 1) * EVENTS_A_DAY).clear();
        try (ServerProcess server = ServerProcess.start(restored)) {
            List<JsonObject> lines = readRestored(server, device);
            assertEquals("damaged", lines.remove(day * EVENTS_A_DAY).getString("reason"));
            assertEquals(left, Api.ids(lines));
        }
    }

    private ServerProcess startWithTier(String data) throws IOException {
        return ServerProcess.start(
                work.resolve(data),
                Map.of(
                        "TIDEMARK_TIER_URL",
                        Files.createDirectories(work.resolve("tier")).toUri().toString(),
                        "TIDEMARK_TIER_MAX_LAG",
                        "1s",
                        "TIDEMARK_ARCHIVE_YOUNG_BYTES",
                        (YOUNG_BYTES >> 10) + "KiB"));
    }

    /** Lets the moves to the folders keep up, as they do in a real year. The size includes the events in the shared queue. */
    private void importYear(ServerProcess server) {
        PastDays days = new PastDays(EVENTS_A_DAY);
        for (int ago = DAYS; ago > 0; ago -= IMPORT_DAYS) {
            for (String device : List.of("damaged", "limited")) {
                devices.computeIfAbsent(device, first -> new ArrayList<>())
                        .addAll(days.archive(server.api(), device, ago, Math.max(0, ago - IMPORT_DAYS)));
            }
            Waiting.await().untilAsserted(() -> assertSizeIsTrue(server, 2 * YOUNG_BYTES));
        }
    }

    private static List<JsonObject> read(ServerProcess server, String device) {
        List<JsonObject> lines = server.api().lines(Api.stream(device) + "/events?on_gap=continue");
        assertEquals("end", lines.remove(lines.size() - 1).getString("type"));
        return lines;
    }

    /** A restored stream ends with a gap for the time after its backup. */
    private static List<JsonObject> readRestored(ServerProcess server, String device) {
        List<JsonObject> lines = read(server, device);
        assertEquals("lost", lines.remove(lines.size() - 1).getString("reason"));
        return lines;
    }

    private void assertWhole(ServerProcess server) throws IOException {
        for (String device : devices.keySet()) {
            assertEquals(devices.get(device), Api.ids(server.api().events(Api.stream(device) + "/events")), device);
        }
        assertFewFiles(server);
    }

    private void assertFewFiles(ServerProcess server) throws IOException {
        for (String device : devices.keySet()) {
            List<Path> files = PastDays.rollFiles(server.data(), device);
            assertTrue(files.size() <= 2, files::toString);
        }
    }

    private void assertSizeIsTrue(ServerProcess server, long queuedMax) throws IOException {
        for (String device : devices.keySet()) {
            long more = server.api().seam(device).getLong("archive_bytes") - usedBytes(server, device);
            assertTrue(more > -16_000 && more < 16_000 + queuedMax, device + " reports " + more + " bytes too many");
        }
    }

    private static long usedBytes(ServerProcess server, String device) throws IOException {
        Path folder = server.data().resolve("archive/" + device);
        Process du = new ProcessBuilder("du", "-sk", folder.toString()).start();
        String kib = new String(du.getInputStream().readAllBytes(), StandardCharsets.UTF_8).split("\\s")[0];
        return kib.isEmpty() ? 0 : Long.parseLong(kib) << 10;
    }

    private static void assertThirtyDaysOf(List<String> year, ServerProcess server) {
        List<String> left = Api.ids(read(server, "limited").stream()
                .filter(line -> !line.containsKey("type"))
                .toList());
        // Midnight may have passed since the import.
        assertTrue(left.size() >= 29 * EVENTS_A_DAY && left.size() <= 35 * EVENTS_A_DAY, left.size() + " are left");
        assertEquals(year.subList(year.size() - left.size(), year.size()), left);
    }

    /** The place of a day's block, in a file with one block a day. All other excerpts are short. */
    private static int blockOfDay(Path file, int day) {
        ByteBuffer bytes = ByteBuffer.wrap(ArchiveFiles.read(file, 0, 1 << 20)).order(ByteOrder.LITTLE_ENDIAN);
        int at = RollFileHeader.FIRST_EXCERPT_AT;
        for (int passed = 0; bytes.getInt(at) < 400 || passed++ < day; ) {
            assertTrue(bytes.getInt(at) > 0, "the file ends early");
            at += Integer.BYTES + bytes.getInt(at) + 3 & ~3;
        }
        return at;
    }
}
