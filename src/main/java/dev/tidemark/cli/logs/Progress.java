package dev.tidemark.cli.logs;

import java.util.List;

/**
 * All that a follower knows of a log and its rotated files.
 *
 * @param current the position after the newest line that was read
 * @param earlier the positions at which earlier files were left, oldest first; a slow writer may add lines there
 * @param strangers files that lay beside the log before its next rotation, so they aren't a later part of it
 * @param sinceUs files that were last changed before this time are history, Unix microseconds
 * @param rotatedName name of the last rotated file that held a position, which shows how the others are named; empty if there was none
 */
record Progress(
        LogPosition current,
        List<LogPosition> earlier,
        List<UnrelatedFile> strangers,
        long sinceUs,
        String rotatedName,
        LiveTraces traces) {
    /**
     * A file that isn't to be read.
     *
     * @param name hash code of its name
     * @param end the position at its end
     */
    record UnrelatedFile(int name, LogPosition end) {}

    Progress {
        earlier = List.copyOf(earlier);
        strangers = List.copyOf(strangers);
    }

    /** The progress of a state file that has only a position. */
    static Progress of(LogPosition position) {
        return new Progress(position, List.of(), List.of(), position.modifiedUs() + 1, "", LiveTraces.NONE);
    }

    Progress at(LogPosition position) {
        return new Progress(position, earlier, strangers, sinceUs, rotatedName, traces);
    }

    Progress with(List<LogPosition> positions, List<UnrelatedFile> others) {
        return new Progress(current, positions, others, sinceUs, rotatedName, traces);
    }

    Progress with(LiveTraces others) {
        return new Progress(current, earlier, strangers, sinceUs, rotatedName, others);
    }
}
