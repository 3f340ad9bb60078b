package dev.tidemark.archive.store;

import dev.tidemark.archive.Removal;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.YieldPoints;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The marker file of a clean stop. It holds the archive's totals at that time, when everything was fsynced, so that
 * recovery can start from there. Later appends don't make the marker wrong, so it is never removed. The marker itself
 * isn't fsynced: if it is torn or missing, recovery finds the end without it.
 *
 * <p>The file {@code clean-close} has two lines: a JSON object, and the CRC32C of that line in hex.
 */
public final class CleanClose {
    public static final String FILE = "clean-close";

    private static final Logger LOG = LoggerFactory.getLogger(CleanClose.class);

    private CleanClose() {}

    static void write(Path folder, ArchiveTotals end) {
        try {
            write(folder.resolve(FILE), end, false);
        } catch (IOException e) {
            LOG.warn("no marker of the clean stop in {}: {}", folder, e.toString());
        }
    }

    /** Writes totals into any file, in the form of the marker. */
    static void write(Path file, ArchiveTotals end, boolean forced) throws IOException {
        String line = line(end);
        Disk.replace(file, line + "\n" + crc(line) + "\n", forced);
    }

    /** Totals as a JSON object, in one line. */
    public static String line(ArchiveTotals end) {
        JsonObject ordinals = new JsonObject();
        JsonObject counts = new JsonObject();
        end.stripes().forEach((stripe, count) -> {
            ordinals.put(String.valueOf(stripe), count.lastOrdinal());
            counts.put(
                    String.valueOf(stripe),
                    JsonArray.of(count.uncounted(), count.events(), count.lost(), count.voided()));
        });
        JsonObject json = new JsonObject()
                .put("format", 1)
                .put("cycle", end.cycle)
                .put("count", end.count)
                .put("last", end.last.entryId())
                .put("events", end.events)
                .put("earlier_bytes", end.earlierBytes)
                .put("file_before", end.fileBefore)
                .put("since_waypoint", end.sinceWaypoint)
                .put("ordinals", ordinals)
                .put("counts", counts)
                .put("producers_from", end.producers.from().entryId())
                .put("producers_through", end.producers.through().entryId());
        return (end.removal == Removal.UNKNOWN ? json : json.put("moved", end.removal == Removal.MOVED)).encode();
    }

    /** Reads the marker; null if there is none that can be trusted. */
    public static @Nullable ArchiveTotals read(Path folder) {
        return totals(folder.resolve(FILE));
    }

    /** Reads totals from a file in the form of the marker; null if there are none that can be trusted. */
    static @Nullable ArchiveTotals totals(Path file) {
        YieldPoints.pass();
        try {
            String[] lines = Files.readString(file).split("\n", -1);
            if (lines.length != 3 || !lines[1].equals(crc(lines[0]))) {
                return null;
            }
            return parse(lines[0]);
        } catch (NoSuchFileException e) {
            return null;
        } catch (IOException | DecodeException | ClassCastException | IllegalArgumentException e) {
            LOG.warn("{} isn't used: {}", file, e.toString());
            return null;
        }
    }

    /** Reads what {@link #line} wrote; null if it has no totals. */
    public static @Nullable ArchiveTotals parse(String line) {
        JsonObject json = new JsonObject(line);
        if (json.getInteger("format", 0) != 1) {
            return null;
        }
        ArchiveTotals end = new ArchiveTotals();
        end.cycle = json.getInteger("cycle", RollFiles.NONE);
        end.count = json.getLong("count", 0L);
        end.last = Position.ofEntryId(json.getString("last", ""));
        end.events = json.getLong("events", 0L);
        end.earlierBytes = json.getLong("earlier_bytes", 0L);
        end.fileBefore = json.getInteger("file_before", RollFiles.NONE);
        end.sinceWaypoint = json.getLong("since_waypoint", 0L);
        end.removal = json.containsKey("moved") ? Removal.of(json.getBoolean("moved")) : Removal.UNKNOWN;
        Map<Integer, StripeCount> stripes = new TreeMap<>();
        JsonObject counts = json.getJsonObject("counts", new JsonObject());
        for (Map.Entry<String, Object> stripe : json.getJsonObject("ordinals", new JsonObject())) {
            long last = ((Number) stripe.getValue()).longValue();
            stripes.put(Integer.valueOf(stripe.getKey()), count(last, counts.getJsonArray(stripe.getKey())));
        }
        end.take(stripes);
        end.producers.set(
                Position.ofEntryId(json.getString("producers_from", Position.ZERO.entryId())),
                Position.ofEntryId(json.getString("producers_through", Position.ZERO.entryId())));
        return end.cycle >= 0 && end.count > 0 ? end : null;
    }

    /**
     * Builds a stripe's count from a marker.
     *
     * @param counts null in a marker of an older format, which has no counts
     */
    private static StripeCount count(long last, @Nullable JsonArray counts) {
        return counts == null || counts.size() != 4
                ? StripeCount.uncounted(last)
                : new StripeCount(last, counts.getLong(0), counts.getLong(1), counts.getLong(2), counts.getLong(3));
    }

    private static String crc(String line) {
        CRC32C crc = new CRC32C();
        crc.update(line.getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(crc.getValue());
    }
}
