package dev.tidemark.archive.format;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;

/**
 * Decides which roll file an event goes to. A <i>cycle</i> is the number of a day or hour, counted from 1970. A file is
 * named by its first cycle.
 *
 * <ul>
 *   <li>Usually an id begins with a time, and a file has the events of its day or hour.
 *   <li>A daily file may also take the events of later days. It is then a <i>long file</i>.
 *   <li>The ids of an adopted stream may be counters, or lie in the year 2099. So the time of the fold chooses the file
 *       there, and a file's name says nothing about its ids.
 * </ul>
 *
 * <p>In all cases, ids rise from file to file. Each file begins with a waypoint that has the last id before the file.
 *
 * @param idsTellTime true if the id chooses the file, false if the time of the fold does
 */
public record RollRule(RollFiles files, boolean idsTellTime) {
    public static RollRule of(RollFiles files, Generation generation) {
        return new RollRule(files, !generation.isAdopted());
    }

    /**
     * The cycle of the file for an event that is folded at {@code nowMs}. If the archive already has a newer file, the
     * writer uses that one instead.
     */
    public int cycleFor(Position id, long nowMs) {
        return files.cycleOf(idsTellTime ? id : new Position(Math.max(0, nowMs), 0));
    }

    /** True if a file may have events of later days than its name says. Only daily files that go by ids may. */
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

    /** The last position of a cycle's day or hour; {@link Position#MAX} if a file's name sets no limit to its ids. */
    public Position last(int cycle) {
        return idsTellTime ? files.last(cycle) : Position.MAX;
    }

    /**
     * The time of the newest event in a file, as a position. That is the event's id. If ids aren't times, it is the end
     * of the file's day or hour.
     *
     * @param last id of that event
     */
    public Position newestTime(int cycle, Position last) {
        return idsTellTime ? last : files.last(cycle);
    }
}
