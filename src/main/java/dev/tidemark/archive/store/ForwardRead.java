package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.queue.ExcerptAddress;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.event.id.Position;

/**
 * Reads the excerpts for one page in ascending order, up to W, and passes them to a {@link ForwardPage}. This class
 * crosses files and holes itself, because the queue library takes a hole for the end. The next file's first waypoint
 * shows if a file ended too early. One thread.
 *
 * <p>A <i>hole</i> is a run of unreadable excerpts. The queue library is Chronicle Queue. The <i>lease</i> is this
 * reader's access to the archive: a fixed list of the files, and a fixed end. The field {@code file} is an index into
 * that list. The lease's <i>marks</i> are the archive's caches for finding the excerpt of a position.
 */
final class ForwardRead {
    private final ReaderLease lease;
    private final ExcerptReader reader;
    private final ForwardPage page;
    private final Position after;

    // The address of the next excerpt, and the address after the page's last event.
    private int file;
    private long index;
    private int resumeFile;
    private long resumeIndex;

    /**
     * @param page receives the events above {@code after}
     * @param after start of the page, exclusive
     */
    ForwardRead(ReaderLease lease, ForwardPage page, Position after) {
        this.lease = lease;
        this.page = page;
        this.after = after;
        reader = lease.reader();
    }

    ArchivePage page() {
        ExcerptAddress start = new ArchiveSearch(lease).startAfter(after);
        file = lease.fileOf(start.cycle());
        index = start.index();
        while (!page.isDone() && file < lease.files() && !(lease.isNewest(file) && index >= lease.count(file))) {
            switch (reader.read(lease.cycle(file), index)) {
                case EXCERPT -> {
                    index++;
                    // The second argument is true for the archive's very first excerpt.
                    if (page.take(reader.excerpt(), file == 0 && index == 1)) {
                        resumeFile = file;
                        // The next page may have to go on inside a block.
                        resumeIndex = reader.excerpt().compareKey(page.seen()) > 0 ? index - 1 : index;
                    }
                }
                case DAMAGED -> {
                    lease.damaged(file, "excerpt " + index + " is damaged");
                    index++;
                    page.passedHole();
                }
                case NOTHING -> leave();
            }
        }
        ArchivePage read = page.end(lease.view().readableThrough());
        // Remember where this page ended, so that a reader who continues needs no search.
        if (read.events().count() > 0) {
            lease.marks().readThrough(read.events().last(), new ExcerptAddress(lease.cycle(resumeFile), resumeIndex));
        }
        return read;
    }

    /** Continues when no excerpt is found: after the hole if the file has more, and otherwise in the next file. */
    private void leave() {
        boolean newest = lease.isNewest(file);
        // beforeNextFile is the event that the next file's waypoint names as its predecessor. It is null if that
        // waypoint is unreadable. It is also null in the newest file: the loop stops at that file's end, so a missing
        // excerpt there is always damage. It is ZERO if the list ends with this file although it isn't the newest,
        // because the newest file is gone. There is no waypoint to compare with then, and page.end() reports the
        // missing rest.
        Position beforeNextFile = newest ? null : file + 1 < lease.files() ? lease.lastBefore(file + 1) : Position.ZERO;
        // The file has really ended if that event was seen, and no hole is pending. Otherwise the library may have
        // taken damage for the end.
        if (beforeNextFile == null || beforeNextFile.isAfter(page.seen()) || page.isAfterHole()) {
            long count = lease.count(file);
            // If the file's index counts more excerpts, jump to a readable one.
            if (index < count) {
                lease.damaged(file, "excerpts from " + index + " on can't be read");
                page.passedHole();
                long good = reader.jump(lease.cycle(file), index, count);
                if (good >= 0) {
                    index = good;
                    return;
                }
            }
            // Without the next file's waypoint, nothing shows that this file was complete, so assume a hole.
            if (beforeNextFile == null) {
                page.passedHole();
            }
        }
        file++;
        index = 0;
    }
}
