package dev.tidemark.server.health;

import dev.tidemark.adopt.AdoptionStatus;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.shard.ShardMetrics;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Metrics over all adopted streams, collected in one walk without I/O.
 *
 * @param streams number of adopted streams
 * @param behind entries that Redis has and that weren't read yet
 * @param marginMs the shortest margin; {@link Long#MAX_VALUE} if nobody trims
 * @param held entries that stay in Redis beyond the windows, because a consumer group needs them, or one is too large
 *     for the archive
 * @param warnings the first few sentences about single streams that an operator should know
 * @param more number of further ones
 */
record AdoptionTotals(int streams, long behind, long marginMs, long held, List<String> warnings, int more) {
    private static final int WARNINGS_MAX = 3;
    /** A consumer group that blocks a trim is reported after an hour, or after ten times the window. */
    private static final long BLOCKED_MS_MAX = 3_600_000;

    private static final int BLOCKED_WINDOWS_MAX = 10;

    static AdoptionTotals of(ShardMetrics shard, long nowMs) {
        int streams = 0;
        long behind = 0;
        long marginMs = Long.MAX_VALUE;
        long held = 0;
        int troubled = 0;
        List<String> warnings = new ArrayList<>();
        for (KeeperStream stream : shard.streams().view()) {
            Adoption adoption = stream.adoption();
            if (adoption == null) {
                continue;
            }
            AdoptionStatus status = shard.sources().state(stream, adoption);
            streams++;
            behind += Math.max(0, status.behind());
            marginMs = Math.min(marginMs, status.marginMs());
            held += held(stream.settings(), status);
            String warning = Stream.of(actionNeeded(stream.settings(), status, nowMs), missing(status))
                    .filter(reported -> !reported.isEmpty())
                    .collect(Collectors.joining(", and "));
            if (!warning.isEmpty() && ++troubled <= WARNINGS_MAX) {
                warnings.add(stream.name() + ": " + warning);
            }
        }
        return new AdoptionTotals(streams, behind, marginMs, held, warnings, troubled - warnings.size());
    }

    private static long held(StreamSettings settings, AdoptionStatus status) {
        boolean isHeld = !status.blockingGroup().isEmpty() || !status.tooLarge().equals(Position.ZERO);
        long kept = settings.liveMaxEvents() == Units.NONE ? 0 : settings.liveMaxEvents();
        return isHeld ? Math.max(0, status.length() - kept) : 0;
    }

    private static String missing(AdoptionStatus status) {
        return status.lost() == 0
                ? ""
                : status.lost() + (status.lost() == 1 ? " entry was" : " entries were")
                        + " lost since the start of the server, and readers are told of a gap";
    }

    private static String actionNeeded(StreamSettings settings, AdoptionStatus status, long nowMs) {
        if (!status.needsRepair().isEmpty()) {
            return status.needsRepair();
        }
        if (!status.tooLarge().equals(Position.ZERO)) {
            return "entry " + status.tooLarge()
                    + " is too large for the archive, and nothing is trimmed from there on until it is released";
        }
        return blocksForLong(settings, status, nowMs)
                ? "consumer group '" + status.blockingGroup() + "' has kept the trim from going on since "
                        + Instant.ofEpochMilli(status.blockedSinceMs()).truncatedTo(ChronoUnit.SECONDS) + ", and holds "
                        + held(settings, status) + " entries"
                : "";
    }

    private static boolean blocksForLong(StreamSettings settings, AdoptionStatus status, long nowMs) {
        long windowMs = settings.liveMaxAgeMs() == Units.NONE ? BLOCKED_MS_MAX : settings.liveMaxAgeMs();
        long patienceMs = Math.min(BLOCKED_MS_MAX, BLOCKED_WINDOWS_MAX * Math.min(BLOCKED_MS_MAX, windowMs));
        return !status.blockingGroup().isEmpty()
                && (nowMs - status.blockedSinceMs() >= patienceMs
                        || status.length() / BLOCKED_WINDOWS_MAX > settings.liveMaxEvents());
    }
}
