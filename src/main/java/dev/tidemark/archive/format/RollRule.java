package dev.tidemark.archive.format;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;

/**
 * Decides which roll file an event goes to. Usually ids begin with the time, and a file has the ids of its day or hour.
 * A long file has those of later days too. Ids of adopted streams may be counters or lie in the year 2099, so the time
 * of the fold decides there. Either way, ids rise through all files, and each file begins with the last id before it.
 *
 * <p>A <i>cycle</i> is the number of a day or hour, counted from 1970. A file is named by its first cycle.
 *
 * @param idsTellTime true if the id decides, false if the time of the fold does
 */
public record RollRule(RollFiles files, boolean idsTellTime) {
    public static RollRule of(RollFiles files, Generation generation) {
        return new RollRule(files, !generation.isAdopted());
    }

    /** The cycle of the file for an event that is folded at {@code nowMs}. If there is a newer file, that one takes the event. */
    public int cycleFor(Position id, long nowMs) {
        return files.cycleOf(idsTellTime ? id : new Position(Math.max(0, nowMs), 0));
    }

    /** False if no file can have an event that is later than its name. */
    public boolean allowsLongFiles() {
        return idsTellTime && files == RollFiles.DAILY;
    }

    /** True if an event in the file of this cycle makes that a long file, because the event is of a later day. */
    public boolean isLong(int cycle, Position event) {
        return allowsLongFiles() && event.isAfter(last(cycle));
    }

    /** The cycle of the last day or hour that a file covers, given the file's cycle and its last event. */
    public int lastCycleOf(int cycle, Position last) {
        return isLong(cycle, last) ? files.cycleOf(last) : cycle;
    }

    /** The last id of a cycle's day or hour. */
    public Position last(int cycle) {
        return idsTellTime ? files.last(cycle) : Position.MAX;
    }

    /**
     * The time of the newest event in a file, as a position: the event's id, or the end of the file's day or hour.
     *
     * @param last id of that event
     */
    public Position newestTime(int cycle, Position last) {
        return idsTellTime ? last : files.last(cycle);
    }
}
