package dev.tidemark.group.journal;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One event of a journal. Without a {@code part}, it has new changes to one group. With a {@code part}, it is one of
 * the consecutive records of a snapshot, whose changes together rebuild all groups.
 *
 * @param group the name of the group that the changes apply to; empty in the snapshot of a stream without groups
 * @param part null unless the record belongs to a snapshot
 */
public record JournalRecord(
        String group, List<Change> changes, @Nullable Part part) {

    /**
     * Identifies a record as one part of a snapshot. A snapshot counts only with all its parts.
     *
     * @param index the number of this part, from 0
     * @param count the number of the snapshot's parts
     * @param atMs time of the snapshot, Unix milliseconds
     * @param generation the generation of the stream whose groups these are
     * @param previous id of the first part of the previous snapshot; zero if there is none. Once this snapshot is
     *     stored safely, the records before that id are pruned
     */
    public record Part(int index, int count, long atMs, Generation generation, Position previous) {

        boolean isLast() {
            return index == count - 1;
        }

        boolean precedes(Part next) {
            return next.equals(new Part(index + 1, count, atMs, generation, previous));
        }
    }
}
