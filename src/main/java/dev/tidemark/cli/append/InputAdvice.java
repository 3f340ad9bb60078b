package dev.tidemark.cli.append;

import dev.tidemark.cli.history.ExportNotes;
import dev.tidemark.cli.history.TimeIds;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.text.OtherFormat;
import dev.tidemark.event.time.TimeText;
import java.time.ZoneOffset;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Advises the user when an input isn't in the format that the command line says: at the end of a refusal, or as a note if the lines were stored anyway. Each
 * note is printed once. Not thread-safe.
 */
final class InputAdvice {
    private static final long OLD_MS = 3_600_000;
    private static final List<String> TIME_FIELDS = List.of("time", "timestamp", "@timestamp", "ts");

    private static final String OPTIONS =
            "--text stores lines of text, --split reads an array or JSON that spans lines, and"
                    + " --whole makes one event of all. CSV must be converted first";
    static final String ARRAY = "--split makes an event of each element of an array";

    static final String ONE_LINE =
            "the input is one line, because a line ends only at LF; if its lines end at CR, convert them with tr '\\r' '\\n'";

    static final String NO_ENVELOPES =
            "for lines of plain JSON, use 'tidemark append' without --envelopes, or 'tidemark import --by-time --time-field NAME'";

    private final LineRules rules;
    private final Terminal terminal;
    private final Set<String> reportedTopics = new HashSet<>();

    private long lines;
    private boolean startsWithArray;
    private boolean startsWithObjects;
    private boolean startsWithBreak;

    InputAdvice(LineRules rules, Terminal terminal) {
        this.rules = rules;
        this.terminal = terminal;
    }

    /** Records a line that isn't left out. */
    void see(byte[] line) {
        if (lines++ == 0) {
            startsWithArray =
                    !rules.split() && OtherFormat.isJsonLine(line, line.length) && JsonScanner.first(line) == '[';
            startsWithObjects = startsWithArray && line[1] == '{';
            startsWithBreak = rules.allText() && ByteScan.hasLineBreak(line, 0, line.length);
        }
    }

    /** Prints the notes for a batch that was stored. */
    void stored(Batch batch) {
        if (batch.notUtf8() > 0) {
            note("encoding", "some lines aren't UTF-8, and are stored as their bytes; " + JsonScanner.TO_UTF_8);
        }
        Batch.Line first = batch.lines().get(0);
        boolean envelope = rules.type().equals(Batch.ENVELOPES);
        if (first.isText() && first.number() == 1 && !rules.allText() && !envelope) {
            note("format", "lines that aren't JSON are stored as text; " + OPTIONS);
        }
        if (!first.isText() && !envelope && first.number() == 1 && isExported(first.bytes())) {
            note(
                    "time",
                    "these lines look like an export, and each was stored whole as a payload; to copy a stream, use: tidemark import STREAM FILE");
        }
        if (!first.isText() && !reportedTopics.contains("time") && (envelope || first.number() == 1)) {
            note("time", oldTime(first.bytes(), envelope));
        }
    }

    /** Prints the notes that need all of the input. */
    void ended() {
        if (startsWithArray && !rules.allText() && (lines == 1 || startsWithObjects)) {
            note("format", "each array was stored as one event; " + ARRAY);
        }
        if (lines == 1 && startsWithBreak) {
            note("format", ONE_LINE);
        }
    }

    /** Returns advice for a refusal; null if there is none. */
    @Nullable
    String ofRefusal(int status) {
        if (status == 413) {
            return startsWithArray ? ARRAY : null;
        }
        return status != 400 || rules.allText() || rules.split() || lines == 0
                ? null
                : "one JSON value a line is needed; " + OPTIONS;
    }

    private static boolean isExported(byte[] line) {
        try {
            JsonFields fields = JsonFields.of(line);
            return (fields.has(ExportNotes.REDIS_ID) || EventId.parseOrNull(fields.text("id", "")) != null)
                    && Stream.of("data", "text", "base64").anyMatch(fields::has);
        } catch (JsonFields.Malformed other) {
            return false;
        }
    }

    /** The note for a line that names a time long before its arrival; else null. */
    private static @Nullable String oldTime(byte[] line, boolean envelope) {
        try {
            JsonFields fields = JsonFields.of(line);
            for (String name : envelope ? List.of("time") : TIME_FIELDS) {
                String text = TimeIds.timeText(fields.raw(name));
                boolean imported = envelope && fields.has("id");
                long ms = text == null || imported ? -1 : TimeText.parse(text, ZoneOffset.MIN, Long.MIN_VALUE);
                if (ms >= (envelope ? 0 : EventId.EPOCH_MS) && ms < System.currentTimeMillis() - OLD_MS) {
                    return "an event has the time " + Problem.quote(String.valueOf(text))
                            + ", but --from and --to find events by their time of arrival. To load history under its"
                            + " own times (from 2024 on), use a new stream and: tidemark import STREAM FILE --by-time"
                            + (envelope ? "" : " --time-field " + name);
                }
            }
            return null;
        } catch (JsonFields.Malformed | Problem noTime) {
            return null;
        }
    }

    private void note(String topic, @Nullable String text) {
        if (text != null && reportedTopics.add(topic)) {
            terminal.note(text);
        }
    }
}
