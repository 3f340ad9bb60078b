package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.queue.ExcerptAddress;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.event.id.Position;

/**
 * Reads one page of an archive upwards. The read goes through the files by itself, up to W and over holes: where the queue library sees an
 * end, the next file's waypoint tells whether something was lost. {@link ForwardPage} collects events and gaps. One thread.
 */
final class ForwardRead {
    private final ReaderLease lease;
    private final ExcerptReader reader;
    private final ForwardPage page;
    private final Position after;

    // The place of the next excerpt, and the place behind the page's last event.
    private int file;
    private long index;
    private int fileBehind;
    private long indexBehind;

    /**
     * @param page takes the events above {@code after}
     * @param after where the page begins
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
                    if (page.take(reader.excerpt(), file == 0 && index == 1)) {
                        fileBehind = file;
                        // The next page may have to go on inside a block.
                        indexBehind = reader.excerpt().compareKey(page.seen()) > 0 ? index - 1 : index;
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
        if (read.events().count() > 0) {
            lease.marks().readThrough(read.events().last(), new ExcerptAddress(lease.cycle(fileBehind), indexBehind));
        }
        return read;
    }

    /** Leaves a place where the file has nothing more, because it ends there or has a hole. */
    private void leave() {
        boolean newest = lease.isNewest(file);
        Position nextHead = newest ? null : file + 1 < lease.files() ? lease.lastBefore(file + 1) : Position.ZERO;
        if (nextHead == null || nextHead.isAfter(page.seen()) || page.isBehindHole()) {
            long count = lease.count(file);
            if (index < count) {
                lease.damaged(file, "excerpts from " + index + " on can't be read");
                page.passedHole();
                long good = reader.jump(lease.cycle(file), index, count);
                if (good >= 0) {
                    index = good;
                    return;
                }
            }
            if (nextHead == null) {
                page.passedHole();
            }
        }
        file++;
        index = 0;
    }
}
