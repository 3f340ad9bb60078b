package dev.tidemark.cli.events;

import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.event.json.MalformedBody;

/**
 * Rules by which the lines of an input become events.
 *
 * @param type content type of lines that aren't text, {@link Batch#JSON_LINES} or {@link Batch#ENVELOPES}
 * @param allText true if each line is text, whatever it holds
 * @param badLines treatment of the lines that can't be stored as they are
 * @param split true if the lines are the elements of the input, and are called so
 */
public record LineRules(String type, boolean allText, BadLines badLines, boolean split) {
    public LineRules(String type, boolean allText, BadLines badLines) {
        this(type, allText, badLines, false);
    }

    /** JSON lines, of which each must be good. */
    public static LineRules strict() {
        return new LineRules(Batch.JSON_LINES, false, BadLines.fail);
    }

    /** True if the line makes no event: it has only JSON's white space. */
    boolean isLeftOut(byte[] line) {
        for (byte b : line) {
            if (!JsonScanner.isSpace(b)) {
                return false;
            }
        }
        return !allText;
    }

    /** True if the line can't be stored as it is. Under {@link BadLines#fail} only the server decides, because that names the place. */
    boolean isBad(byte[] line) {
        if (allText || badLines == BadLines.fail) {
            return false;
        }
        try {
            new JsonScanner(line).exactlyOneValue(0, line.length);
            return false;
        } catch (MalformedBody e) {
            return true;
        }
    }
}
