package dev.tidemark.server.health;

import dev.tidemark.keeper.IdReservation;
import dev.tidemark.keeper.KeeperStream;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** The health warning about streams whose ids are ahead of the clock. */
final class IdsAhead {
    private static final int NAMES_SHOWN = 5;

    /** Greatest lead of ids over the clock that is normal, after bursts and starts. */
    private static final long AHEAD_MS_MAX = 15_000;

    private IdsAhead() {}

    /** The warning; empty if all is well. Checks the streams only if the shard has ever reserved ids that far ahead. */
    static String warning(IdReservation ids, Collection<KeeperStream> awake, long nowMs) {
        long normalMs = nowMs + AHEAD_MS_MAX;
        if (Math.max(ids.usedMs(), ids.furthestMs()) <= normalMs) {
            return "";
        }
        List<KeeperStream> ahead = awake.stream()
                .filter(stream ->
                        !stream.name().isHidden() && !stream.id().generation().isAdopted())
                .filter(stream ->
                        stream.newestKnown().ms() > normalMs + stream.settings().futureToleranceMs())
                .toList();
        long newestMs =
                ahead.stream().mapToLong(stream -> stream.newestKnown().ms()).reduce(ids.usedMs(), Math::max);
        if (newestMs <= normalMs) {
            return "";
        }
        String lead =
                "ids are " + (newestMs - nowMs) / 1_000 + " s ahead of the clock: it was set back, or was ahead before";
        return ahead.isEmpty()
                ? lead
                : lead + "; reads by time miss the new events of "
                        + ahead.stream()
                                .limit(NAMES_SHOWN)
                                .map(stream -> "'" + stream.name() + "'")
                                .collect(Collectors.joining(", "))
                        + (ahead.size() > NAMES_SHOWN ? " and " + (ahead.size() - NAMES_SHOWN) + " more streams" : "")
                        + "; wait until the clock has caught up, or go on in a stream with a new name";
    }
}
