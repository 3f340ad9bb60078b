package dev.tidemark.archive;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.archive.store.CleanClose;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;

/**
 * Finds the roll file of an event, for code outside this package that keeps a copy of an archive, such as the tier. A
 * file's number is that of its day or hour, counted from 1970. This class is a public view of {@link RollRule}.
 *
 * <p>Usually an event's id begins with its time, and so determines the file. The ids of an adopted stream may be
 * anything, so the time of the fold chooses the file there.
 */
public final class FileRule {
    /** Stands for "no file". */
    public static final int NONE = RollFiles.NONE;

    private final RollRule rule;

    public FileRule(StreamSettings.Roll roll, Generation generation) {
        rule = RollRule.of(RollFiles.of(roll), generation);
    }

    /**
     * True if an event's id determines its file. False for an adopted stream, where only {@link #fileAt} can name the
     * file.
     */
    public boolean idsTellTime() {
        return rule.idsTellTime();
    }

    /** The number of the day or hour in which an id lies. That is the event's file only if {@link #idsTellTime}. */
    public int fileOf(Position id) {
        return rule.files().cycleOf(id);
    }

    /**
     * The highest possible id in the same day or hour as {@code id}; {@link Position#MAX} unless {@link #idsTellTime}.
     */
    public Position endOfFile(Position id) {
        return rule.last(fileOf(id));
    }

    /**
     * The number of the roll file at the end of a copy, which is read from the text that {@link ArchiveCopy#end}
     * returns. An archive is copied in parts, and this is the file in which the last part began. {@link #NONE} if the
     * text has no totals.
     */
    public static int fileAt(String end) {
        ArchiveTotals totals = CleanClose.parse(end);
        return totals == null ? NONE : totals.cycle;
    }

    /**
     * The time from which retention counts a file's age, in Unix milliseconds. That is the time of the file's last
     * event, {@code last}. For an adopted stream, it is the end of the file's day or hour.
     */
    public long newestMs(int file, Position last) {
        return rule.newestTime(file, last).ms();
    }
}
