package dev.tidemark.archive;

import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.archive.store.CleanClose;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;

/**
 * Maps events to the numbers of their roll files, for code that keeps a copy of an archive. The numbers rise with time.
 * See {@link RollRule}.
 */
public final class FileRule {
    /** Stands for "no file". */
    public static final int NONE = RollFiles.NONE;

    private final RollRule rule;

    public FileRule(StreamSettings.Roll roll, Generation generation) {
        rule = RollRule.of(RollFiles.of(roll), generation);
    }

    /** True if an id determines its file. Otherwise only {@link #fileAt} does. */
    public boolean idsTellTime() {
        return rule.idsTellTime();
    }

    public int fileOf(Position id) {
        return rule.files().cycleOf(id);
    }

    /** The highest id in the file of an id. */
    public Position endOfFile(Position id) {
        return rule.last(fileOf(id));
    }

    /** The file in which the last part of a copy begins, from its {@link ArchiveCopy#end}; {@link #NONE} if that can't be read. */
    public static int fileAt(String end) {
        ArchiveTotals totals = CleanClose.parse(end);
        return totals == null ? NONE : totals.cycle;
    }

    /** The time by which retention judges a file with that last event, Unix milliseconds. */
    public long newestMs(int file, Position last) {
        return rule.newestTime(file, last).ms();
    }
}
