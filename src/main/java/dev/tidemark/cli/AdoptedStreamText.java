package dev.tidemark.cli;

import dev.tidemark.cli.terminal.LocalZone;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.wire.JsonFields;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Describes an adopted stream in text for people. */
final class AdoptedStreamText {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm", Locale.ROOT);
    private static final Set<String> WINDOW = Set.of("live_max_events", "live_max_age", "live_max_bytes");
    /** A consumer group whose consumers were idle for this long is shown as having no consumer. */
    private static final long IDLE_MS = 60_000;

    /** Beginning of the server's {@code trouble} for a key that Redis lacks. */
    private static final String NO_KEY = "there is no stream ";

    private final String name;
    private final String state;
    private final JsonFields stream;
    private final JsonFields adopted;
    private final long archived;

    /** @param stream an adopted stream, as the server describes it */
    AdoptedStreamText(JsonFields stream) {
        this.stream = stream;
        this.adopted = part(stream, "adopted");
        this.name = Terminal.inLine(stream.text("stream", ""));
        this.state = adopted.text("state", "").replace('_', ' ');
        this.archived = part(stream, "seam").number("archived_events", 0);
    }

    private static JsonFields part(JsonFields of, String member) {
        byte[] part = of.raw(member);
        if (part == null) {
            throw new JsonFields.Malformed("it has no " + member);
        }
        return JsonFields.of(part);
    }

    static boolean isAdopted(JsonFields stream) {
        return stream.has("adopted");
    }

    // ---- the state of the adoption

    /** True if all entries in Redis were read. */
    boolean isCaughtUp() {
        return state.equals("live") || state.equals("timed");
    }

    /** True if there is no such key, or Redis can't be reached. */
    boolean isMissingOrUnreachable() {
        return state.equals("away");
    }

    /** True if the source is unreachable. A key that doesn't exist yet doesn't count as that. */
    boolean isUnreadable() {
        return isMissingOrUnreachable() && !adopted.text("trouble", "").startsWith(NO_KEY);
    }

    /** True if a problem must be fixed before anything is read. */
    boolean isPaused() {
        return state.equals("paused");
    }

    String trouble() {
        return Terminal.inLine(adopted.text("trouble", ""));
    }

    String progress() {
        return name + ": " + state + ", " + count(archived) + " archived, " + count(adopted.number("behind", 0))
                + " to go";
    }

    // ---- texts

    /** The output of {@code adopt}. */
    String adopted() {
        String key = adopted.text("key", "");
        StringBuilder text = new StringBuilder(name + ": adopted from " + adopted.text("url", ""));
        text.append(key.equals(stream.text("stream")) ? "\n" : ", key " + Terminal.inLine(key) + "\n");
        if (isMissingOrUnreachable()) {
            text.append("  " + trouble() + "; what comes will be archived\n");
        } else {
            long trimmed = adopted.number("trimmed_before", 0);
            text.append("  " + count(archived) + (archived == 1 ? " entry is archived" : " entries are archived"));
            text.append(trimmed == 0 ? "\n" : "; " + count(trimmed) + " were trimmed before and can't be had back\n");
        }
        text.append(margin());
        if (!hasWindow()) {
            text.append("  nothing in Redis was changed. To let Tidemark trim: tidemark streams set " + name
                    + " live_max_events=100000\n");
        }
        return text.toString();
    }

    private boolean hasWindow() {
        JsonFields settings = part(stream, "settings");
        return WINDOW.stream()
                .anyMatch(setting -> !settings.text(setting, "none").equals("none"));
    }

    /** The output of {@code streams show}: the stream, its key, and the key's consumer groups. */
    String shown() {
        StringBuilder text = new StringBuilder(name + "   adopted, " + state + "   archived " + count(archived)
                + " since "
                + TIME.format(Instant.ofEpochMilli(stream.number("created", 0)).atZone(LocalZone.get()))
                + "   in Redis " + count(adopted.number("in_redis", 0)) + "   behind "
                + count(adopted.number("behind", 0)) + "   missing " + count(adopted.number("lost", 0)) + "\n");
        if (!trouble().isEmpty()) {
            text.append("  " + trouble() + "\n");
        }
        text.append(margin());
        String tooLarge = adopted.text("too_large");
        if (tooLarge != null) {
            text.append(
                    "  entry " + tooLarge + " is too large for the archive, and stays in Redis with all behind it. To"
                            + " let it go: tidemark streams release " + name + " " + tooLarge + "\n");
        }
        text.append(groups(adopted.objects("groups")));
        return text.toString();
    }

    /** Describes how long Tidemark may be down without missing entries; empty if no program trims, or the server doesn't know yet. */
    private String margin() {
        long marginMs = adopted.number("margin_ms", -1);
        return marginMs < 0
                ? ""
                : "  margin " + duration(marginMs) + ": producers keep " + count(adopted.number("in_redis", 0))
                        + " entries; if Tidemark is away longer than that, it misses some\n";
    }

    private String groups(List<JsonFields> groups) {
        int width = groups.stream()
                .mapToInt(group -> group.text("name", "").length())
                .max()
                .orElse(0);
        StringBuilder text = new StringBuilder();
        for (JsonFields group : groups) {
            String called = group.text("name", "");
            text.append(
                    "  group " + Terminal.inLine(called) + " ".repeat(width - called.length()) + "   " + left(group));
            text.append(called.equals(adopted.text("blocking_group")) ? "     holds the trim\n" : "\n");
        }
        return text.toString();
    }

    /** Describes the entries that a consumer group still has to read or to acknowledge. */
    private static String left(JsonFields group) {
        long behind = group.number("behind", -1);
        long pending = group.number("pending", 0);
        long idleMs = group.number("idle_ms", 0);
        String text = behind == 0 ? "delivered all" : behind < 0 ? "behind" : count(behind) + " behind";
        if (pending > 0) {
            text += ", " + count(pending) + " pending for " + duration(group.number("pending_ms", 0));
        }
        if (behind != 0 && group.number("consumers", 0) == 0) {
            text += ", no consumer";
        } else if (behind != 0 && idleMs >= IDLE_MS) {
            text += ", no consumer for " + duration(idleMs);
        }
        return text;
    }

    private static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }

    /** A duration in its largest unit of which there are at least two. */
    private static String duration(long ms) {
        long seconds = ms / 1_000;
        if (seconds < 120) {
            return seconds + " s";
        }
        if (seconds < 2 * 3_600) {
            return seconds / 60 + " min";
        }
        return seconds < 2 * 86_400 ? seconds / 3_600 + " h" : count(seconds / 86_400) + " days";
    }
}
