package dev.tidemark.tier;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.ReservationFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides from a single server's data directory whether its tier may still have a {@link StopMark}. That marker says
 * that the tier has every event. So the server reserves no ids until its next claim has replaced the marker, and the
 * reservation file keeps recording the clean stop meanwhile.
 *
 * <p>A stop that leaves no marker says so in a file, with a digest of its reservation. Otherwise a restart during an
 * outage of the tier would stop all appends. Calls block.
 */
public final class StandingMark {
    private static final Logger LOG = LoggerFactory.getLogger(StandingMark.class);
    private static final String NOTE = "tier-stop";

    private StandingMark() {}

    /** True unless a marker is ruled out. A restored directory has no reservation, and may have come from that tier. */
    public static boolean isPossible(DataDirectory data) {
        ReservationFile.Reservation last = data.reservation().read();
        if (last == null || !last.clean()) {
            return last == null;
        }
        try {
            return !Files.readString(data.path().resolve(NOTE)).equals(digest(data));
        } catch (NoSuchFileException none) {
            return Files.exists(data.path().resolve(TierOwner.OWNED));
        } catch (IOException unreadable) {
            return true;
        }
    }

    /** Records whether a marker may stand at the clean stop that the reservation file has just got. */
    public static void note(DataDirectory data, boolean isPossible) {
        try {
            Disk.replace(data.path().resolve(NOTE), isPossible ? "" : digest(data), false);
        } catch (IOException e) {
            LOG.warn("after the next start, appends may wait for object storage: {}", e.getMessage());
        }
    }

    /** Must succeed before a marker is stored. */
    static void expect(Path data) throws IOException {
        if (Files.deleteIfExists(data.resolve(NOTE))) {
            Disk.REAL.forceDirectory(data);
        }
    }

    private static String digest(DataDirectory data) {
        return UUID.nameUUIDFromBytes(data.reservation().text().getBytes(StandardCharsets.UTF_8)) + "\n";
    }
}
