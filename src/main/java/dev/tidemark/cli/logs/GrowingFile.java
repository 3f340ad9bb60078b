package dev.tidemark.cli.logs;

import dev.tidemark.cli.logs.LogFolder.Listing;
import dev.tidemark.cli.logs.LogLines.Limit;
import dev.tidemark.event.text.TextEncoding;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A log file that another program writes and rotates, read line by line, each once. After a rotation, the rest of the old file is read first, and then the
 * newer files. Rotation may rename, copy and truncate, and compress.
 *
 * <p>Each step lists the files anew, and {@link FileMatching} identifies them. So a running follower and a restarted one behave alike. Files change while they
 * are read, so a step counts only if a second listing after it has the same result.
 *
 * <p>Not thread-safe.
 */
final class GrowingFile {
    /** Time for a writer to end its last line in a rotated file, and for a file that is missing to turn up. */
    private static final long GRACE_NS = 1_000_000_000L;

    private static final int EARLIER_MAX = 6;
    private static final int CURRENT = -1;
    private static final byte[] NOTHING = {};

    private final LogFolder folder;
    private final FollowNotes notes;
    private Progress progress;
    /** The file in which the current position was last read. Its writer may continue after it was deleted or moved away. */
    private @Nullable LogFile open;

    private @Nullable LeftFile lastLeft;

    private long waitingSinceNs = Long.MAX_VALUE;

    /** The position after which the next lines lie, with its file. The index is {@link #CURRENT}, or that of an earlier position. */
    private record Source(int index, LogPosition position, LogFile file) {}

    /** The state of the current file, once all its whole lines are read. */
    private enum AtEnd {
        /** It is the newest file, so more lines may come. */
        NEWEST,
        /** It was rotated, and its last line has no end. */
        UNENDED_LINE,
        /** It was rotated, and then deleted or moved elsewhere. */
        MISSING,
        /** It was rotated, and nothing is left in it. */
        COMPLETE
    }

    /** @param progress null to begin at the beginning of the newest file */
    GrowingFile(LogFolder folder, @Nullable Progress progress, FollowNotes notes) throws IOException {
        this.folder = folder;
        this.notes = notes;
        this.progress = progress == null ? retryingRotation(this::beginning) : progress;
    }

    /** The state that a later process needs to continue after all lines that were read. */
    Progress progress() {
        return progress;
    }

    /** Reads the next whole lines, up to {@code linesMax} and about {@code bytesMax}; null if there are none at the moment. */
    @Nullable
    LogLines next(int linesMax, int bytesMax, long nowNs) throws IOException {
        try {
            while (true) {
                FileMatching seen = matchFiles();
                if (lastLeft != null && !lastLeft.watch(seen, progress, notes, nowNs)) {
                    watch(null);
                }
                Source source = source(seen);
                if (source != null) {
                    return read(seen, source, Limit.of(linesMax, bytesMax));
                }
                List<LogFile> later = seen.later();
                notes.copy(seen.copy(), nowNs);
                LogFile file = later.isEmpty() ? null : fileOfCurrent(seen);
                AtEnd end = atEnd(seen, file, later);
                if (end == AtEnd.NEWEST) {
                    waitingSinceNs = Long.MAX_VALUE;
                    learn(seen);
                    return null;
                }
                if (end != AtEnd.COMPLETE && !isGraceOver(nowNs)) {
                    return null;
                }
                if (end == AtEnd.UNENDED_LINE) {
                    notes.unended(Objects.requireNonNull(file));
                    return read(seen, new Source(CURRENT, progress.current(), file), Limit.upTo(file.size(), true));
                }
                if (!leave(seen, later)) {
                    return null;
                }
            }
        } catch (NoSuchFileException e) {
            return null; // rotated just now
        } catch (AccessDeniedException e) {
            notes.denied(e, nowNs); // Rotation creates a file first, and then sets its permissions.
            return null;
        }
    }

    private AtEnd atEnd(FileMatching seen, @Nullable LogFile file, List<LogFile> later) throws IOException {
        if (later.isEmpty()) {
            return AtEnd.NEWEST;
        }
        if (file != null && hasUnendedLine(file, later.get(0))) {
            return AtEnd.UNENDED_LINE;
        }
        return file != null && seen.listing().has(file) ? AtEnd.COMPLETE : AtEnd.MISSING;
    }

    /**
     * Reads the lines of an earlier process's last request again, as far as a file still has them, and moves past them.
     *
     * @param from the position of the first line
     * @param end the offset after the last one
     */
    List<byte[]> again(LogPosition from, long end) throws IOException {
        return from.offset() == end ? List.of() : retryingRotation(() -> readAgain(from, end));
    }

    private List<byte[]> readAgain(LogPosition from, long end) throws IOException {
        FileMatching seen = matchFiles();
        LogFile file = seen.current();
        for (int i = 0; i < progress.earlier().size(); i++) {
            if (progress.earlier().get(i).offset() == end && progress.current().offset() != end) {
                file = seen.earlier(i);
            }
        }
        // A state file that has only the position before the request may point into the middle of a code unit.
        boolean isBefore = progress.current().equals(from);
        LogPosition first = file != null && isBefore && from.offset() > 0 ? measured(file, from) : from;
        List<byte[]> lines = List.of();
        LogPosition behind = from;
        if (file != null) {
            boolean isWhole = file.size() >= end;
            long unit = isBefore ? encodingOf(file).unitBytes() : 1;
            Limit limit = Limit.upTo((end + unit - 1) / unit * unit, isWhole);
            LogLines read = LogLines.read(file, first, limit, begunLine(seen, file, first));
            lines = read.lines();
            behind = isWhole
                    ? read.to()
                    : LogPosition.at(file, read.to().start(), end, read.to().encoding());
        }
        if (!Objects.equals(matchFiles().current(), seen.current())) {
            throw new NoSuchFileException(folder.path().toString());
        }
        notes.again(file, end);
        progress = isBefore ? progress.at(behind) : progress;
        return lines;
    }

    private static LogPosition measured(LogFile file, LogPosition position) throws IOException {
        TextEncoding encoding = encodingOf(file);
        long unit = encoding.unitBytes();
        return LogPosition.at(file, file.afterNuls(0), (position.offset() + unit - 1) / unit * unit, encoding);
    }

    private static TextEncoding encodingOf(LogFile file) throws IOException {
        byte[] head = file.bytes(0, TextEncoding.MARK_BYTES_MAX);
        return TextEncoding.of(head, head.length);
    }

    // ---- lines

    private FileMatching matchFiles() throws IOException {
        return new FileMatching(progress, folder.list(open));
    }

    /** Finds the oldest position after which there is a whole line; null if there is none. */
    private @Nullable Source source(FileMatching seen) throws IOException {
        for (int i = 0; i < progress.earlier().size(); i++) {
            LogFile file = seen.earlier(i);
            if (file != null && hasLine(file, progress.earlier().get(i))) {
                return new Source(i, progress.earlier().get(i), file);
            }
        }
        LogFile file = fileOfCurrent(seen);
        return file != null && hasLine(file, progress.current()) ? new Source(CURRENT, progress.current(), file) : null;
    }

    private static boolean hasLine(LogFile file, LogPosition position) throws IOException {
        return file.size() > position.offset()
                && !LogLines.read(file, position, Limit.of(1, 1), NOTHING).isEmpty();
    }

    /**
     * Returns the file of the current position. That is the open file if it has left the folder, unless the newest file has replaced it; otherwise the one that
     * was found.
     */
    private @Nullable LogFile fileOfCurrent(FileMatching seen) throws IOException {
        LogFile found = seen.current();
        LogPosition position = progress.current();
        if (open == null || seen.listing().has(open) || !position.isIn(open)) {
            return found;
        }
        boolean isReplaced = found != null && found.equals(seen.listing().live()) && !hasLine(open, position);
        return isReplaced ? found : open;
    }

    private @Nullable LogLines read(FileMatching seen, Source source, Limit limit) throws IOException {
        LogFile file = source.file();
        LogLines read = LogLines.read(file, source.position(), limit, begunLine(seen, file, source.position()));
        // Take the traces before the checks below, which notice a truncation meanwhile.
        boolean mayGrow = source.index() == CURRENT && !(file instanceof GzipLogFile);
        LiveTraces traces = mayGrow ? LiveTraces.linesOf(file, read.to().offset()) : LiveTraces.NONE;
        FileMatching after = matchFiles();
        Source still = source(after);
        boolean isStillLastLine = still == null && limit.unended() && file.equals(fileOfCurrent(after));
        boolean wasRotated = !source.equals(still) && !isStillLastLine;
        if (read.isEmpty() || wasRotated || wasTruncated(file, read)) {
            return null;
        }
        if (source.position().offset() == 0) {
            notes.passedOver(after);
        }
        learn(after);
        notes.content(read);
        notes.reading(file, after.listing(), source.position());
        if (source.index() == CURRENT) {
            progress = progress.at(read.to().in(file)).with(progress.traces().withLinesOf(traces));
            waitingSinceNs = limit.unended() ? waitingSinceNs : Long.MAX_VALUE;
        } else {
            List<LogPosition> earlier = new ArrayList<>(progress.earlier());
            earlier.replaceAll(left ->
                    left.in(file).equals(source.position().in(file)) ? read.to().in(file) : left);
            progress = progress.with(earlier, progress.strangers());
        }
        return read;
    }

    /** True if the file was truncated during a read. If that was its first one, no position shows it. */
    private static boolean wasTruncated(LogFile file, LogLines read) throws IOException {
        return !read.to().isIn(file)
                || (read.from().offset() == 0 && file.afterNuls(0) != read.to().start());
    }

    /** Returns the first half of a line that a copy has cut in two, if the offset of the second half shows that nothing lay between. */
    private byte[] begunLine(FileMatching seen, LogFile file, LogPosition position) throws IOException {
        int last = progress.earlier().size() - 1;
        LogFile copy = position.offset() == 0 ? seen.earlier(last) : null;
        if (copy == null || !goesOnIn(copy, file)) {
            return NOTHING;
        }
        long from = copy.afterNuls(progress.earlier().get(last).offset());
        return copy.bytes(from, (int) Math.min(Integer.MAX_VALUE, Math.max(0, copy.size() - from)));
    }

    private static boolean goesOnIn(LogFile copy, LogFile next) throws IOException {
        return next.afterNuls(0) == copy.size();
    }

    private boolean hasUnendedLine(LogFile file, LogFile next) throws IOException {
        return file.afterNuls(progress.current().offset()) < file.size() && !file.isDamaged() && !goesOnIn(file, next);
    }

    // ---- files

    private Progress beginning() throws IOException {
        Listing listing = folder.list(null);
        LogFile live = listing.live();
        long newestUs = listing.rotated().stream()
                .filter(listing::isUsual)
                .mapToLong(LogFile::modifiedUs)
                .max()
                .orElse(live == null ? 0 : Long.MAX_VALUE);
        long sinceUs = live == null ? newestUs : Math.min(newestUs, live.modifiedUs());
        LogPosition position = LogPosition.beginning(live == null ? 0 : live.inode(), sinceUs, TextEncoding.UTF_8);
        Progress first = new Progress(
                position, List.of(), List.of(), sinceUs, "", live == null ? LiveTraces.NONE : LiveTraces.NONE.in(live));
        if (live != null) {
            var unused = live.channel(); // A log that can't be read at the start is an error.
        }
        return first.with(List.of(), new FileMatching(first, listing).strangers(true));
    }

    /** Records in which files the positions were found, and which files lie beside the log. */
    private void learn(FileMatching seen) throws IOException {
        LogFile found = seen.current();
        LogFile live = seen.listing().live();
        LogPosition position = progress.current();
        List<Progress.UnrelatedFile> strangers = progress.strangers();
        boolean isInLive = found != null && found.equals(live);
        boolean isInCopy = found != null && !isInLive && live != null && live.inode() == position.inode();
        if (isInLive) {
            strangers = seen.strangers(false);
            notes.crowd(strangers.size());
        } else if (isInCopy) {
            notes.truncated(Objects.requireNonNull(found), Objects.equals(live, open));
        }
        open = fileOfCurrent(seen);
        // The time at which a position was reached identifies its copy, so a shorter copy mustn't change that time.
        boolean moves = found != null && found.size() >= position.offset();
        progress = new Progress(
                found != null && moves ? position.in(found) : position,
                earlier(seen),
                strangers,
                progress.sinceUs(),
                found == null || found.equals(live) ? progress.rotatedName() : found.name(),
                found != null && found.equals(live) ? progress.traces().in(found) : progress.traces());
    }

    /** The earlier positions whose files still exist. */
    private List<LogPosition> earlier(FileMatching seen) {
        List<LogPosition> earlier = new ArrayList<>();
        for (int i = 0; i < progress.earlier().size(); i++) {
            LogPosition left = progress.earlier().get(i);
            LogFile file = seen.earlier(i);
            boolean isAmongLast = i >= progress.earlier().size() - EARLIER_MAX;
            if (file != null) {
                earlier.add(left.in(file));
            } else if (isAmongLast && seen.listing().hasFileOf(left.modifiedUs())) {
                earlier.add(left);
            }
        }
        return earlier;
    }

    /** Goes to the beginning of the next file. False if the files have changed meanwhile. */
    private boolean leave(FileMatching seen, List<LogFile> later) throws IOException {
        LogFile next = later.get(0);
        var unused = next.channel(); // While the file is open, no other file can get its inode number.
        FileMatching after = matchFiles();
        if (source(after) != null
                || !Objects.equals(after.current(), seen.current())
                || after.later().indexOf(next) != 0) {
            return false;
        }
        LogFile found = after.current();
        LogFile left = fileOfCurrent(after);
        notes.leaving(after, left, next, progress);
        watch(left == null || left instanceof GzipLogFile ? null : new LeftFile(left, left.size()));
        learn(after);
        LogPosition position = progress.current();
        List<LogPosition> earlier = new ArrayList<>(progress.earlier());
        long sinceUs = later.stream().mapToLong(LogFile::modifiedUs).min().orElseThrow();
        for (LogFile passed : after.copiesOfCurrent()) {
            earlier.add(passed.end());
        }
        if (found != null) {
            earlier.add(position.in(found));
            sinceUs = Math.min(sinceUs, found.modifiedUs());
        }
        // A copy that is being made may stay older than the newest file.
        LogFile copy = after.copy();
        sinceUs = copy == null ? sinceUs : Math.min(sinceUs, copy.modifiedUs());
        LogPosition beginning = LogPosition.beginning(next.inode(), next.modifiedUs(), position.encoding());
        progress = new Progress(
                beginning,
                earlier,
                progress.strangers(),
                sinceUs,
                progress.rotatedName(),
                progress.traces().withLinesOf(LiveTraces.NONE));
        open = next;
        waitingSinceNs = Long.MAX_VALUE;
        return true;
    }

    private void watch(@Nullable LeftFile left) {
        lastLeft = left;
        folder.watch(left == null ? null : left.file);
    }

    private boolean isGraceOver(long nowNs) {
        waitingSinceNs = Math.min(waitingSinceNs, nowNs);
        return nowNs - waitingSinceNs >= GRACE_NS;
    }

    @FunctionalInterface
    private interface Step<T> {
        T run() throws IOException;
    }

    /** Repeats a step until no rotation disturbs it. */
    private static <T> T retryingRotation(Step<T> step) throws IOException {
        for (int tries = 1; ; tries++) {
            try {
                return step.run();
            } catch (NoSuchFileException e) {
                if (tries == 1_000) {
                    throw e;
                }
            }
        }
    }
}
