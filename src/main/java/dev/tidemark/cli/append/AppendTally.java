package dev.tidemark.cli.append;

import dev.tidemark.client.Appended;
import org.jspecify.annotations.Nullable;

/**
 * Counts what a run has stored for certain, and describes that as text. Immutable.
 *
 * @param texts lines that are stored as text although JSON was expected
 * @param refused those among them that are JSON, such as envelopes with a bad header
 * @param notUtf8 lines of text that aren't UTF-8
 * @param skipped lines that were left out
 * @param duplicates lines whose keys the stream knew
 */
record AppendTally(
        long events,
        long texts,
        long refused,
        long notUtf8,
        long skipped,
        long duplicates,
        long throughLine,
        String firstId,
        String lastId) {
    static final AppendTally NONE = new AppendTally(0, 0, 0, 0, 0, 0, 0, "", "");

    AppendTally plus(Batch batch, Appended appended, LineRules rules) {
        return new AppendTally(
                events + appended.count(),
                texts + (rules.allText() ? 0 : batch.texts()),
                refused + (rules.allText() ? 0 : batch.jsonAsText()),
                notUtf8 + batch.notUtf8(),
                skipped,
                duplicates + appended.duplicates(),
                batch.last(),
                firstId.isEmpty() && appended.count() > 0 ? appended.first() : firstId,
                appended.count() > 0 ? appended.last() : lastId);
    }

    AppendTally plusSkipped() {
        return new AppendTally(events, texts, refused, notUtf8, skipped + 1, duplicates, throughLine, firstId, lastId);
    }

    /**
     * Names the events that are stored for certain, and those that may be.
     *
     * @param open the batch whose outcome is unknown
     * @param isDivided true if parts of that batch were sent too
     */
    String report(@Nullable Batch open, boolean isDivided) {
        String sure = "Stored: " + events + " events, up to line " + throughLine + ", last id " + lastId + exceptions();
        if (open == null) {
            return events == 0 ? "Nothing was stored" : sure + "; nothing after that";
        }
        String lines =
                open.first() == open.last() ? "line " + open.first() : "lines " + open.first() + " to " + open.last();
        return (events == 0 ? "" : sure + ". ") + "Unknown: " + lines + (isDivided ? "" : ", all or none")
                + "; nothing after that";
    }

    /** The last line of a run that worked. */
    String summary() {
        return events
                + (events == 1 ? " event" : " events")
                + (events == 0 ? "" : ", first " + firstId + ", last " + lastId)
                + exceptions();
    }

    /** Counts the lines that weren't stored as they are, or that readers won't get as text. */
    private String exceptions() {
        return counted(
                        texts - refused,
                        "line isn't JSON and is stored as text",
                        "lines aren't JSON and are stored as text")
                + counted(
                        refused,
                        "line is refused as it is, and is stored as text",
                        "lines are refused as they are, and are stored as text")
                + counted(notUtf8, "line isn't UTF-8", "lines aren't UTF-8")
                + counted(duplicates, "line was stored before", "lines were stored before")
                + counted(skipped, "line left out", "lines left out");
    }

    private static String counted(long count, String one, String many) {
        return count == 0 ? "" : "; " + count + " " + (count == 1 ? one : many);
    }
}
