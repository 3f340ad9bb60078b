package dev.tidemark.cli.history;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.time.WrittenTime;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Watches the local times of a history where the zone's clocks change. A time that the clocks skip is refused. In the hour
 * that they repeat, only a step back shows where the second pass begins, so a history without one gets a note. Not
 * thread-safe.
 */
final class ClockChanges {
    static final String ADVICE = "Write the times with their offsets, such as 02:00+01:00";

    private final ZoneId zone;
    private final Consumer<String> notes;

    /** The change whose repeated hour has the last time; null if there is none. */
    private @Nullable ZoneOffsetTransition repeating;

    /** The note about that hour; null once a step back has settled its times. */
    private @Nullable String doubt;

    ClockChanges(ZoneId zone, Consumer<String> notes) {
        this.zone = zone;
        this.notes = notes;
    }

    /**
     * Checks a line's time, which has been read as {@code ms}.
     *
     * @throws Problem if the zone has no such time
     */
    void check(long line, String text, long ms) {
        ZoneOffsetTransition change = changeAt(WrittenTime.parseOrNull(text.strip()));
        if (change != null && change.isGap()) {
            throw Problem.badRequest("there is no time '" + Problem.quote(text) + "', because " + describe(change)
                    + ". " + ADVICE + ", or check --time-zone");
        }
        if (change == null || !change.equals(repeating)) {
            ended();
            doubt = change == null
                    ? null
                    : "line " + line + ": '" + Problem.quote(text) + "' came twice, because " + describe(change)
                            + ". All lines of that hour count as its first pass. " + ADVICE;
        }
        repeating = change;
        if (change != null && !Instant.ofEpochMilli(ms).isBefore(change.getInstant())) {
            doubt = null;
        }
    }

    /** Describes the change that repeats the last time; null if there is none. */
    @Nullable
    String repetition() {
        return repeating == null ? null : describe(repeating);
    }

    /** Gives the note that is due. */
    void ended() {
        if (doubt != null) {
            notes.accept(doubt);
            doubt = null;
        }
    }

    private @Nullable ZoneOffsetTransition changeAt(@Nullable WrittenTime time) {
        // A date alone is the start of its day, also where the clocks skip midnight.
        if (time == null || time.date() == null || time.dayMs() == null || time.offsetSeconds() != null) {
            return null;
        }
        LocalDateTime local = time.date().atStartOfDay().plusNanos(time.dayMs() * 1_000_000L);
        return zone.getRules().getTransition(local);
    }

    private String describe(ZoneOffsetTransition change) {
        return "the clocks of " + zone + " changed from "
                + change.getDateTimeBefore().toLocalTime() + " to "
                + change.getDateTimeAfter().toLocalTime() + " on "
                + change.getDateTimeBefore().toLocalDate();
    }
}
