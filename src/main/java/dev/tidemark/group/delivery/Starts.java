package dev.tidemark.group.delivery;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.time.TimeText;
import dev.tidemark.group.GroupStream;
import dev.tidemark.group.Start;
import dev.tidemark.group.journal.Change;
import dev.tidemark.group.journal.KnownGap;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Resolves a {@link Start}, such as {@code earliest}, {@code latest}, an id or a time, to a group's position in the
 * stream. The group then gets the events after that position.
 *
 * <p>Gaps may follow the position. A group that starts at an id or a time reports them all. One that starts at
 * {@code earliest} or {@code latest} skips those that don't concern it, such as events that had expired before.
 */
final class Starts {

    private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");

    private Starts() {}

    /**
     * A resolved start.
     *
     * @param set the change that moves a group there
     * @param known the skipped gaps that reach beyond the start. The group remembers them, so that it won't report them
     */
    record Found(Change.SetPosition set, List<KnownGap> known) {}

    static Future<Found> find(GroupStream source, Start start) {
        return source.open().compose(opened -> {
            Position exact = start.position();
            if (exact != null) {
                return afterPosition(source, exact, next -> List.of());
            }
            if (start.equals(Start.LATEST)) {
                return Pages.first(source, source.newestFirst())
                        .compose(last -> afterPosition(
                                source, Objects.requireNonNullElse(last.id(), Position.ZERO), Starts::old));
            }
            return start.equals(Start.EARLIEST)
                    ? afterPosition(source, Position.ZERO, Starts::expired)
                    : named(source, start.after());
        });
    }

    private static Future<Found> named(GroupStream source, String after) {
        Generation generation = source.id().generation();
        // Accept an id in Redis's form, ms-seq, too. A date also has dashes, but doesn't parse as such an id.
        Position ofRedis = after.contains("-") ? Position.parseOrNull(after) : null;
        String id = ofRedis == null ? after : generation.idText(ofRedis);
        if (Cursor.parseOrNull(id) != null || generation.idOrNull(id) != null) {
            return source.resolve(id).compose(position -> afterPosition(source, position, next -> List.of()));
        }
        if (!DATE.matcher(after).lookingAt()) {
            throw Problem.badParameter(
                    "after",
                    "after is '" + Problem.quote(after) + "'; allowed is earliest, latest, a cursor or an id of this"
                            + " stream, or a time such as 2026-01-31 or 2026-01-31T08:00:00Z");
        }
        return atTime(source, TimeText.parseBound(after));
    }

    /**
     * Finds the start for the events from a time on. A time after the last event acts like {@code latest}, and skips no
     * future events.
     */
    private static Future<Found> atTime(GroupStream source, long ms) {
        Generation generation = source.id().generation();
        // No event can be older than this, so the time means the earliest event.
        if (ms <= (generation.isAdopted() ? 0 : EventId.EPOCH_MS)) {
            return find(source, Start.EARLIEST);
        }
        Position before = generation.lastBelow(new Position(ms, 0));
        return Pages.first(source, source.newestFirst())
                .compose(last ->
                        Objects.requireNonNullElse(last.id(), Position.ZERO).isAfter(before)
                                ? afterPosition(source, before, next -> List.of())
                                : find(source, Start.LATEST));
    }

    /**
     * Selects the gaps that a group skips when it begins at the earliest event: those that retention has caused so far.
     */
    private static List<Gap> expired(Pages.First next) {
        return next.gaps().stream()
                .takeWhile(gap -> gap.reason() == Gap.Reason.EXPIRED)
                .toList();
    }

    /**
     * Selects the gaps that a group skips when it begins at the end: all earlier losses, including one after the last
     * event.
     */
    private static List<Gap> old(Pages.First next) {
        // gapsMet() has the gaps that a take would report at once: those that begin before the next event. Without a
        // next event, it has those that the read has passed completely, so that no new event can fall into them.
        return Stream.concat(expired(next).stream(), next.gapsMet().stream())
                .distinct()
                .toList();
    }

    /**
     * Finds the start after a position.
     *
     * @param passing selects the gaps after that position that the group skips without reporting them
     */
    private static Future<Found> afterPosition(
            GroupStream source, Position position, Function<Pages.First, List<Gap>> passing) {
        long lastOrdinal = source.lastOrdinal();
        return Pages.first(source, source.above(position)).map(next -> {
            List<Gap> passed = passing.apply(next);
            // Move the start to the end of the gaps that the group skips.
            Position start = passed.stream().map(Gap::to).reduce(position, Position::max);
            Position id = next.id();
            // Events may survive inside a skipped gap. Don't start after the first of them.
            if (id != null) {
                start = Position.max(
                        position, Position.min(start, source.id().generation().lastBelow(id)));
            }
            // The ordinal at the start: the one before the next event, or the stream's last if no event follows.
            long ordinal = id == null ? lastOrdinal : next.ordinal() - 1;
            // The ordinal is known only if no gap remains between the start and the next event. Otherwise -1 stands for
            // unknown.
            boolean whole = passed.containsAll(next.gaps());
            return new Found(
                    new Change.SetPosition(null, start, whole ? ordinal : -1, false), KnownGap.above(start, passed));
        });
    }
}
