package dev.tidemark.cli;

import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import java.util.List;
import java.util.Locale;

/** The lines of {@code streams list}: how large each stream is, how far back it reaches, and how fast it grows. */
final class StreamList {
    private static final List<String> UNITS = List.of("B", "kB", "MB", "GB", "TB");

    private final long nowMs;
    private final int width;
    private final boolean withTotal;

    /**
     * @param streams the streams to be listed, as the server describes them
     * @param withTotal true for a last column with the number of appended events. Scripts rely on the other columns alone
     */
    StreamList(long nowMs, List<JsonFields> streams, boolean withTotal) {
        this.withTotal = withTotal;
        this.nowMs = nowMs;
        this.width = streams.stream().mapToInt(stream -> name(stream).length()).reduce("STREAM".length(), Math::max);
    }

    private static String name(JsonFields stream) {
        return Problem.visible(stream.text("stream", ""));
    }

    String heading() {
        return line("STREAM", "TOTAL", "LIVE", "ARCHIVED", "SIZE", "OLDEST", "NEWEST", "EVENTS/S") + "\n";
    }

    String line(JsonFields stream) {
        boolean known = stream.has("live_bytes");
        return line(
                        name(stream),
                        stream.text("appended", "-"),
                        stream.text("live_events", "-"),
                        stream.text("archived_events", "-"),
                        known ? size((double) bytes(stream)) : "-",
                        age(stream, stream.text("earliest", "")),
                        age(stream, newest(stream)),
                        rate(stream))
                + spread(stream) + (stream.isTrue("finished") ? "  finished" : "") + "\n";
    }

    /** The column {@code SIZE}; 0 if it isn't known. */
    static long bytes(JsonFields stream) {
        return stream.number("live_bytes", 0) + stream.number("archive_bytes", 0);
    }

    /** A last line with the size of all streams. */
    static String sum(List<JsonFields> streams) {
        long live = streams.stream()
                .mapToLong(stream -> stream.number("live_bytes", 0))
                .sum();
        long all = streams.stream().mapToLong(StreamList::bytes).sum();
        long unknown =
                streams.stream().filter(stream -> !stream.has("live_bytes")).count();
        return streams.size() + (streams.size() == 1 ? " stream: " : " streams: ") + size((double) all) + ", of which "
                + size((double) (all - live)) + " in archives and " + size((double) live) + " in Redis"
                + (unknown == 0 ? "" : "; the size of " + unknown + " isn't known now") + "\n";
    }

    /** A remark after the columns of a spread stream. */
    private static String spread(JsonFields stream) {
        return !stream.has("spread")
                ? ""
                : "  spread " + stream.number("spread", 0)
                        + (stream.has("missing_members") ? ", some members don't answer" : "");
    }

    private String line(String name, String total, Object... columns) {
        return name
                + " ".repeat(width - name.length())
                + String.format(Locale.ROOT, "  %10s  %12s  %8s  %6s  %6s  %8s", columns)
                + (withTotal ? String.format(Locale.ROOT, "  %12s", total) : "");
    }

    static String size(double bytes) {
        int unit = 0;
        double number = bytes;
        while (number >= 1_000 && unit < UNITS.size() - 1) {
            number /= 1_000;
            unit++;
        }
        return String.format(Locale.ROOT, unit == 0 || number >= 100 ? "%.0f %s" : "%.1f %s", number, UNITS.get(unit));
    }

    /** Id of the newest event. The tail isn't an event if the stream ends with a loss. */
    private static String newest(JsonFields stream) {
        String tail = stream.text("tail", "");
        return stream.objects("losses").stream()
                .filter(loss -> tail.equals(loss.text("to")))
                .map(loss -> loss.text("from", ""))
                .findFirst()
                .orElse(tail);
    }

    /** The time since the event with this id; -1 if there is none, or if its id isn't a time. */
    private long sinceMs(JsonFields stream, String event) {
        Generation generation = Generation.parseOrNull(stream.text("generation", ""));
        Position position = generation == null ? null : generation.idOrNull(event);
        return position == null || !position.hasTime() ? -1 : Math.max(0, nowMs - position.ms());
    }

    private String age(JsonFields stream, String event) {
        return age(sinceMs(stream, event));
    }

    /** A length of time in its greatest sensible unit; a dash for a negative one. */
    static String age(long ms) {
        long seconds = ms / 1_000;
        if (ms < 0) {
            return "-";
        }
        return seconds < 120
                ? seconds + "s"
                : seconds < 7_200
                        ? seconds / 60 + "m"
                        : seconds < 172_800 ? seconds / 3_600 + "h" : seconds / 86_400 + "d";
    }

    /**
     * Estimates the events per second from the live log, which holds the newest events, by default those of the last hour. An adopted stream has no rate,
     * because its live log counts only the events that aren't archived yet.
     */
    private String rate(JsonFields stream) {
        long sinceMs = sinceMs(stream, stream.text("first_live", ""));
        Generation generation = Generation.parseOrNull(stream.text("generation", ""));
        return sinceMs < 0 || generation == null || generation.isAdopted()
                ? "-"
                : String.format(
                        Locale.ROOT, "%.1f", stream.number("live_events", 0) * 1_000.0 / Math.max(1_000, sinceMs));
    }
}
