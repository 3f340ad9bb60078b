package dev.tidemark.cli.append;

import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.json.JsonScanner;

/**
 * Rules by which the lines of an input become events.
 *
 * @param type content type of lines that aren't text, {@link Batch#JSON_LINES} or {@link Batch#ENVELOPES}
 * @param allText true if each line is text, whatever it holds
 * @param badLines treatment of the lines that can't be stored as they are
 * @param split true if the lines are the elements of the input, and messages call them elements
 * @param headers the member of an envelope with each event's headers, and its comma; empty for none
 */
public record LineRules(String type, boolean allText, BadLines badLines, boolean split, String headers) {

    public LineRules(String type, boolean allText, BadLines badLines, boolean split) {
        this(type, allText, badLines, split, "");
    }

    /** True if the line makes no event: it has only JSON's white space. */
    boolean isLeftOut(byte[] line) {
        return !allText && new JsonScanner(line).space(0, line.length) == line.length;
    }

    /** True if all of an input without LF may be many lines that end at CR. It may also be one line with a progress bar. */
    boolean refusesAsOnlyLine(byte[] line) {
        return allText && badLines != BadLines.text && ByteScan.hasLineBreak(line, 0, line.length);
    }

    /** True if the line can't be stored as it is. Under {@link BadLines#fail} only the server decides, because its error names the position. */
    boolean isBad(byte[] line) {
        return !allText && badLines != BadLines.fail && !new JsonScanner(line).isOneValue(0, line.length);
    }
}
