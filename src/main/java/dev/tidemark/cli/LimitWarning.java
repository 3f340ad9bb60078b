package dev.tidemark.cli;

import dev.tidemark.cli.events.EraseCommand;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.event.time.TimeText;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Finds the events that new limits or lifetimes would remove from a stream. The command's clock stands in for the server's. */
final class LimitWarning {
    private static final List<Setting> LIMITS = List.of(
            Setting.EVENT_MAX_AGE,
            Setting.ARCHIVE_MAX_AGE,
            Setting.ARCHIVE_MAX_BYTES,
            Setting.EXPIRE_AFTER,
            Setting.EXPIRE_AT);

    private static final List<Map.Entry<String, Long>> SPANS = List.of(
            Map.entry("day", 86_400_000L),
            Map.entry("hour", 3_600_000L),
            Map.entry("minute", 60_000L),
            Map.entry("second", 1_000L),
            Map.entry("millisecond", 1L));

    private final TidemarkClient client;
    private final String name;
    private final JsonFields stream;
    private final long nowMs;

    private LimitWarning(TidemarkClient client, String name, long nowMs) {
        this.client = client;
        this.name = name;
        this.nowMs = nowMs;
        stream = StreamsCommand.one(client, name);
    }

    /**
     * Returns one sentence for each setting that removes events, or may do so. A wrong value and a new stream
     * get none, because the change itself deals with them.
     */
    static List<String> of(TidemarkClient client, String name, Map<String, @Nullable Object> changes, long nowMs) {
        Map<Setting, Long> limits = limitsIn(changes);
        if (limits.isEmpty()) {
            return List.of();
        }
        LimitWarning check;
        try {
            check = new LimitWarning(client, name, nowMs);
        } catch (TidemarkException e) {
            if (e.status() == 404) {
                return List.of();
            }
            if (e.status() != 403) {
                throw e;
            }
            return List.of("the token may not read the stream, so the events that a limit removes can't be counted");
        }
        List<String> warnings = new ArrayList<>();
        limits.forEach((limit, value) -> {
            String effect = check.effectOrDoubt(limit, value);
            if (!effect.isEmpty()) {
                warnings.add(limit.key() + "=" + changes.get(limit.key()) + " " + effect);
            }
        });
        return warnings;
    }

    /** The limits that the changes set; empty if a value is wrong, because the server then refuses all. */
    private static Map<Setting, Long> limitsIn(Map<String, @Nullable Object> changes) {
        Map<Setting, Long> limits = new EnumMap<>(Setting.class);
        try {
            for (Setting limit : LIMITS) {
                Object written = changes.get(limit.key());
                if (written != null && limit.read(written) instanceof Long value && value != Units.NONE) {
                    limits.put(limit, value);
                }
            }
            return limits;
        } catch (IllegalArgumentException wrong) {
            return Map.of();
        }
    }

    private String effectOrDoubt(Setting limit, long value) {
        try {
            return effect(limit, value);
        } catch (TidemarkException | CommandFailure | JsonFields.Malformed unknown) {
            return "may remove events, which can't be counted now: " + unknown.getMessage();
        } catch (IllegalArgumentException refusedByTheServerToo) {
            return "";
        }
    }

    /** Describes the events that a limit removes. Empty if the limit isn't lower than before, or if the stream is within it. */
    private String effect(Setting limit, long value) {
        String before = StreamsCommand.part(stream, "settings").text(limit.key());
        if (value >= (before == null ? Units.NONE : (Long) limit.read(before))) {
            return "";
        }
        return switch (limit) {
            case EVENT_MAX_AGE ->
                some(
                        "erases ",
                        StreamSettings.DEFAULT.with(Map.of(limit, value)).agedBeforeMs(nowMs),
                        " at once, all older than " + inWords(value));
            case ARCHIVE_MAX_AGE -> some("removes up to ", nowMs - value, " at once, all older than " + inWords(value));
            case ARCHIVE_MAX_BYTES -> bySize(value);
            // A history that is longer than its lifetime is a sign of a wrong unit.
            case EXPIRE_AFTER ->
                eventsBefore(nowMs - value).isEmpty()
                        ? ""
                        : some(
                                "deletes the stream with ",
                                TimeText.LAST_MS,
                                " after " + inWords(value) + " without an append");
            default -> value > nowMs ? "" : some("deletes the stream with ", TimeText.LAST_MS, " at once");
        };
    }

    private String some(String verb, long beforeMs, String rest) {
        String events = eventsBefore(beforeMs);
        return events.isEmpty() ? "" : verb + events + rest;
    }

    /** Returns the number of events before a time, as text; empty if there are none. */
    private String eventsBefore(long ms) {
        String events = ms <= 0 ? "0 events" : EraseCommand.countBefore(client, name, Instant.ofEpochMilli(ms));
        return events.equals("0 events") ? "" : events;
    }

    /** Estimates the effect of a size limit. Pruning removes whole files, but never the newest, and the server doesn't show their sizes. */
    private String bySize(long bytesMax) {
        JsonFields seam = StreamsCommand.part(stream, "seam");
        long bytes = seam.number("archive_bytes", 0);
        long events = seam.number("archived_events", 0);
        return bytes <= bytesMax || events == 0
                ? ""
                : "may remove about " + (long) Math.ceil(events * (1 - (double) bytesMax / bytes)) + " of " + events
                        + " events at once, because the archive has " + StreamList.size((double) bytes)
                        + "; only whole files go, so a long file may stay with all its events";
    }

    /** Spells the unit out, because 6m may have been meant as months. */
    private static String inWords(long ms) {
        Map.Entry<String, Long> span = SPANS.stream()
                .filter(unit -> ms % unit.getValue() == 0)
                .findFirst()
                .orElseThrow();
        long count = ms / span.getValue();
        return count + " " + span.getKey() + (count == 1 ? "" : "s");
    }
}
