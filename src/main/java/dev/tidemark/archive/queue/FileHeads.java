package dev.tidemark.archive.queue;

import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.queue.ExcerptReader.Found;
import dev.tidemark.event.id.Position;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Caches facts about each roll file while an archive is open: the event before the file, its number of excerpts, and
 * whether it belongs to this stream. A file's first waypoint has the stream's generation, and another stream's file
 * isn't read. Old waypoints have no generation. Such a file is judged by its neighbours: it must continue the previous
 * one, or be continued by the next. Any thread.
 */
public final class FileHeads {
    /** The facts from a file's first waypoint. */
    private record Head(Position lastBefore, boolean isOwn) {}

    private final ArchiveFolder folder;
    private final Map<Integer, Head> heads = new ConcurrentHashMap<>();
    private final Map<Integer, Long> counts = new ConcurrentHashMap<>();

    FileHeads(ArchiveFolder folder) {
        this.folder = folder;
    }

    /**
     * False only if a file is known to belong to another stream. A file that doesn't exist yet passes, and so does one
     * whose first waypoint is damaged.
     */
    boolean isOwn(int cycle, RollFileReader reader) {
        Head head = head(cycle, reader);
        return head == null || head.isOwn;
    }

    /** The id of the last event before the file; null if that can't be read. */
    @Nullable
    public Position lastBefore(int cycle, RollFileReader reader) {
        Head head = head(cycle, reader);
        return head == null || !head.isOwn ? null : head.lastBefore;
    }

    /** Number of excerpts in a file that is no longer written. */
    public long count(int cycle, RollFileReader reader) {
        return counts.computeIfAbsent(cycle, reader::count);
    }

    private @Nullable Head head(int cycle, RollFileReader reader) {
        Head known = heads.get(cycle);
        if (known != null || !isWaypointFirst(cycle, reader)) {
            return known;
        }
        Excerpt first = reader.excerpt();
        Position lastBefore = first.key();
        boolean isOwn = first.generation() == 0
                ? fits(cycle, lastBefore, first.fileBefore(), reader)
                : first.generation() == folder.generation();
        Head head = new Head(lastBefore, isOwn);
        heads.put(cycle, head);
        return head;
    }

    private static boolean isWaypointFirst(int cycle, RollFileReader reader) {
        return reader.readAny(cycle, 0) == Found.EXCERPT && reader.excerpt().isWaypoint();
    }

    /** True if a file whose waypoint has no generation continues the previous file, or is continued by the next. */
    private boolean fits(int cycle, Position lastBefore, int fileBefore, RollFileReader reader) {
        Position before = fileBefore == RollFiles.NONE ? null : last(fileBefore, reader);
        // The file passes if the previous one ends with the event that our waypoint names, or can't be read.
        if (before == null || before.equals(lastBefore)) {
            return true;
        }
        // The two disagree, and either may be the foreign one. Let the next file decide: its waypoint must name our
        // last event.
        for (int next : folder.cycles()) {
            if (next > cycle) {
                return !isWaypointFirst(next, reader) || reader.excerpt().key().equals(last(cycle, reader));
            }
        }
        // There is no next file. The previous file may have lost its end, which would explain an earlier last event. A
        // later one can't be explained, because nothing is appended to an older file.
        return before.isBefore(lastBefore);
    }

    /** Id of the last event up to the end of a file; null if that can't be read. */
    private static @Nullable Position last(int cycle, RollFileReader reader) {
        long count = reader.count(cycle);
        return count > 0 && reader.readAny(cycle, count - 1) == Found.EXCERPT
                ? reader.excerpt().key()
                : null;
    }
}
