package dev.tidemark.loadtest.compare.aged;

import dev.tidemark.loadtest.compare.streams.QuietStreams;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The files and objects of all devices of an aged fleet that has a tier and {@code archive_max_age}. */
record AgedTier(double rollFiles, long segments, long objects) {
    private static final Duration STOP_MAX = Duration.ofMinutes(2);

    /** The size is that of {@code auto} in a large fleet. Uploads don't wait, because real ones would be days apart. */
    private static final Map<String, String> SETTINGS = Map.of(
            "TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB",
            "TIDEMARK_TIER_MAX_LAG", "1s",
            "TIDEMARK_TIER_UPLOADS_PER_MINUTE", "100000");

    /** @param maxAgeDays above the fleet's age, so that no event expires */
    static AgedTier measure(AgedFleet fleet, Tidemark.Start start, int maxAgeDays)
            throws IOException, InterruptedException {
        Path tier = ServerProcess.newDirectory(start.parent(), "tier");
        Map<String, String> limited = Map.of(
                "TIDEMARK_TIER_URL",
                tier.toUri().toString(),
                "TIDEMARK_STREAMS_DEFAULTS_ARCHIVE_MAX_AGE",
                maxAgeDays + "d");
        try (Tidemark server = Tidemark.start(
                start.withJvm(AgedTidemark.QUICK_COMPILER).with(SETTINGS).with(limited))) {
            AgedRequests requests = new AgedRequests(fleet, server);
            requests.importHistory();
            requests.check(fleet.eventsEach());
            QuietStreams.await("the uploads don't end", () -> server.metric("tidemark_tier_lag_seconds") == 0);
            server.terminate(STOP_MAX);
            List<String> names = Disk.inodes(tier).stream()
                    .filter(Files::isRegularFile)
                    .map(file -> tier.relativize(file).toString())
                    .toList();
            return of(AgedTidemark.footprint(fleet, server, AgedStore.NONE).rollFiles(), names);
        }
    }

    /**
     * Counts the devices' objects. A segment that was replaced by a longer one stays for ten minutes, so segments with the same beginning
     * count once.
     */
    static AgedTier of(double rollFiles, List<String> names) {
        List<String> objects = names.stream()
                .filter(name -> name.startsWith("s/" + AgedFleet.DEVICES))
                .map(name -> name.replaceFirst("/log/[^_]+_([^_]+)_.*\\.seg$", "/$1.seg"))
                .distinct()
                .toList();
        return new AgedTier(
                rollFiles,
                objects.stream().filter(name -> name.endsWith(".seg")).count(),
                objects.size());
    }
}
