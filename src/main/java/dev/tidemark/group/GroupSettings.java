package dev.tidemark.group;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Units;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a group.
 *
 * @param ackWaitMs time after which an unacknowledged event is due again; {@link Units#NONE} for never
 * @param deliveriesMax after this many deliveries, a failed event becomes dead instead of due; {@link Units#NONE} for
 *     never
 * @param pendingMax no new events are delivered while this many are pending
 * @param ordered true if only one consumer at a time may hold events
 * @param filter null for all events; fixed at creation
 * @param stopsAtGap true for {@code on_gap: stop}: takes fail at a gap, instead of reporting it and going on
 * @param orderKey the path of a key; events with the same key are delivered one after the other. Null for none; fixed
 *     at creation
 * @param waitingMax this many events may wait for their key without counting for {@code pendingMax}; 0 if it isn't set
 * @param delayMs each event is due this long after its own time; 0 if it isn't set
 * @param dueAt the path of an event's due time; null for none; fixed at creation
 * @param paused true while takes and claims deliver nothing
 */
public record GroupSettings(
        long ackWaitMs,
        long deliveriesMax,
        int pendingMax,
        boolean ordered,
        @Nullable String filter,
        boolean stopsAtGap,
        @Nullable String orderKey,
        int waitingMax,
        long delayMs,
        @Nullable String dueAt,
        boolean paused) {

    public static final GroupSettings DEFAULT =
            new GroupSettings(30_000, 10, 1_000, false, null, false, null, 0, 0, null, false);

    /** The settings with which a group behaves as in Redis. */
    public static final Map<String, @Nullable Object> OF_REDIS =
            Map.of("ack_wait", "none", "max_deliveries", "none", "max_pending", GroupLimits.TRACKED_MAX);

    private static final String NONE = "none";
    private static final long DELIVERIES_MAX = 1_000_000;

    /** @throws Problem bad request, if the settings contradict each other */
    public GroupSettings {
        if (dueAt != null && (ordered || orderKey != null || delayMs > 0)) {
            throw Problem.badParameter(
                    "due_at", "due_at can't be used with delay, ordered or order_key; leave one out");
        }
        if (ordered && orderKey != null) {
            throw Problem.badParameter(
                    KeyPath.SETTING,
                    "order_key and ordered exclude each other; use order_key for order within each key, or ordered for one order of all events");
        }
    }

    /**
     * Checks the rules that need a group's complete settings, and so can't be checked on a request that changes only
     * some.
     */
    public void checkWhole() {
        if (waitingMax > 0 && orderKey == null) {
            throw Problem.badParameter("max_waiting", "max_waiting needs order_key; without it, use max_pending");
        }
    }

    /** The name of a setting that uses {@code header()}; null if none does. */
    public @Nullable String settingWithHeader() {
        if (filter != null && Filter.parse(filter).usesHeaders()) {
            return "filter";
        }
        if (orderKey != null && KeyPath.parse(orderKey).isHeader()) {
            return KeyPath.SETTING;
        }
        return dueAt != null && KeyPath.parse(dueAt).isHeader() ? "due_at" : null;
    }

    /**
     * Returns these settings with some replaced.
     *
     * @param changes by the names of {@link #written}: strings, whole numbers and booleans, or null for the default
     * @throws Problem bad request naming the setting and what is allowed
     */
    public GroupSettings with(Map<String, @Nullable Object> changes) {
        // Start from the present settings. written() leaves out the newer ones while they are unset, so add their
        // names, because this map is also the list of allowed names.
        Map<String, @Nullable Object> all = written();
        all.put(KeyPath.SETTING, orderKey);
        all.putIfAbsent("max_waiting", null);
        all.putIfAbsent("delay", null);
        all.put("due_at", dueAt);
        all.put("paused", paused);
        Map<String, @Nullable Object> defaults = DEFAULT.written();
        defaults.put("paused", false);
        changes.forEach((key, value) -> {
            if (!all.containsKey(key)) {
                throw Problem.badParameter(
                        Problem.quote(key),
                        "unknown setting '" + Problem.quote(key) + "'; allowed are after, "
                                + String.join(", ", all.keySet()));
            }
            // Null restores a default. For these two settings, "none" does too.
            boolean unsets = NONE.equals(value) && (key.equals("delay") || key.equals("max_waiting"));
            all.put(key, value == null || unsets ? defaults.get(key) : value);
        });
        return new GroupSettings(
                NONE.equals(all.get("ack_wait"))
                        ? Units.NONE
                        : durationMs(all, "ack_wait", GroupLimits.DELAY_MS_MAX, ", or none"),
                NONE.equals(all.get("max_deliveries"))
                        ? Units.NONE
                        : count(all, "max_deliveries", DELIVERIES_MAX, ", or none"),
                (int) count(all, "max_pending", GroupLimits.TRACKED_MAX, ""),
                isSecond(all, "ordered", "false", "true"),
                filter(all.get("filter")),
                isSecond(all, "on_gap", "continue", "stop"),
                orderKey(all.get(KeyPath.SETTING)),
                all.get("max_waiting") == null
                        ? 0
                        : (int) count(all, "max_waiting", GroupLimits.TRACKED_MAX, ", or null"),
                all.get("delay") == null ? 0 : durationMs(all, "delay", GroupLimits.GROUP_DELAY_MS_MAX, ", or null"),
                dueAt(all.get("due_at")),
                isSecond(all, "paused", "false", "true"));
    }

    /** Returns all settings with the names and in the form that users write. */
    public Map<String, @Nullable Object> written() {
        Map<String, @Nullable Object> written = new LinkedHashMap<>();
        written.put("ack_wait", ackWaitMs == Units.NONE ? NONE : Units.formatDuration(ackWaitMs));
        written.put("max_deliveries", deliveriesMax == Units.NONE ? NONE : (Object) deliveriesMax);
        written.put("max_pending", pendingMax);
        written.put("ordered", ordered);
        written.put("filter", filter);
        written.put("on_gap", stopsAtGap ? "stop" : "continue");
        // The other settings are left out unless they are set.
        if (orderKey != null) {
            written.put(KeyPath.SETTING, orderKey);
        }
        if (waitingMax > 0) {
            written.put("max_waiting", waitingMax);
        }
        if (delayMs > 0) {
            written.put("delay", Units.formatDuration(delayMs));
        }
        if (dueAt != null) {
            written.put("due_at", dueAt);
        }
        if (paused) {
            written.put("paused", true);
        }
        return written;
    }

    /** Parses a duration. {@code besides} names the other allowed values, for the end of an error message. */
    private static long durationMs(Map<String, @Nullable Object> all, String key, long max, String besides) {
        String text = String.valueOf(all.get(key));
        long ms;
        try {
            ms = Units.parseDurationMs(text);
        } catch (IllegalArgumentException e) {
            throw Problem.badParameter(key, key + ": " + e.getMessage() + besides);
        }
        if (ms < 1 || ms > max) {
            throw wrong(key, text, "1ms to " + Units.formatDuration(max) + besides);
        }
        return ms;
    }

    private static long count(Map<String, @Nullable Object> all, String key, long max, String besides) {
        String text = String.valueOf(all.get(key));
        long count = text.matches("\\d{1,9}") ? Long.parseLong(text) : 0;
        if (count < 1 || count > max) {
            throw wrong(key, text, "a whole number from 1 to " + max + besides);
        }
        return count;
    }

    /** Parses a setting with two allowed values, and returns true for the second. */
    private static boolean isSecond(Map<String, @Nullable Object> all, String key, String first, String second) {
        String text = String.valueOf(all.get(key));
        if (!text.equals(first) && !text.equals(second)) {
            throw wrong(key, text, first + " or " + second);
        }
        return text.equals(second);
    }

    private static @Nullable String filter(@Nullable Object written) {
        if (written != null && !(written instanceof String)) {
            throw wrong("filter", written.toString(), "the text of a filter, or null");
        }
        return written == null ? null : Filter.parse((String) written).text();
    }

    private static @Nullable String orderKey(@Nullable Object written) {
        if (written != null && !(written instanceof String)) {
            throw wrong(KeyPath.SETTING, written.toString(), "a path such as @.user.id, or null");
        }
        return written == null ? null : KeyPath.parse((String) written).text();
    }

    private static @Nullable String dueAt(@Nullable Object written) {
        try {
            return orderKey(written);
        } catch (Problem noPath) {
            throw wrong("due_at", String.valueOf(written), "a path such as @.send_at or header(\"due\"), or null")
                    .causedBy(noPath);
        }
    }

    private static Problem wrong(String key, String text, String allowed) {
        return Problem.badParameter(key, key + " is '" + Problem.quote(text) + "'; allowed is " + allowed);
    }
}
