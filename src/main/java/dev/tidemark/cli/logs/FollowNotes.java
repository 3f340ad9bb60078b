package dev.tidemark.cli.logs;

import dev.tidemark.cli.logs.LogFile.Entry;
import dev.tidemark.cli.logs.LogFolder.Listing;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Prints notes for the user about a followed log: which other files are read, which lines are lost, and which may be. Not thread-safe. */
final class FollowNotes {
    /** Least duration of a condition that is reported. A shorter one is a step of an ordinary rotation. */
    private static final long LASTS_NS = 5_000_000_000L;

    private static final int REPORTED_MAX = 1_000;
    private static final int NUMBERS_MAX = 1_000;

    private final Path log;
    private final Consumer<String> out;
    private final Set<String> reported = new HashSet<>();
    private final Lasting copy = new Lasting();
    private final Lasting denied = new Lasting();
    private @Nullable LogFile named;

    /** Measures how long a condition has lasted. */
    private static final class Lasting {
        private long sinceNs = Long.MAX_VALUE;

        boolean lasts(long nowNs) {
            sinceNs = Math.min(sinceNs, nowNs);
            return nowNs - sinceNs >= LASTS_NS;
        }

        void ends() {
            sinceNs = Long.MAX_VALUE;
        }
    }

    FollowNotes(Path log, Consumer<String> out) {
        this.log = log;
        this.out = out;
    }

    void reading(LogFile file, Listing listing, LogPosition from) {
        denied.ends();
        if (listing.has(file) && !file.equals(listing.live()) && !file.equals(named)) {
            named = file;
            out.accept("reading " + (from.offset() == 0 ? "" : "the rest of ") + file.path() + ", a rotated part of "
                    + log);
        }
    }

    /**
     * Reports on the lines that are read again after a restart.
     *
     * @param file holds the lines of the previous process's last request, up to {@code end}; null if none does
     */
    void again(@Nullable LogFile file, long end) throws IOException {
        if (file == null || file.size() < end) {
            out.accept("the last lines that were read before the stop are in no file of " + log
                    + " any more; they are missing unless the server stored them then");
        }
        if (file != null && !file.path().equals(log.toAbsolutePath())) {
            named = file;
            out.accept("reading the rest of " + file.path() + ", a rotated part of " + log);
        }
    }

    /**
     * Warns that rotation by copy and truncation may lose lines.
     *
     * @param seen false if the only evidence is the log's old inode number, which a new file may have got
     */
    void truncated(LogFile copy, boolean seen) {
        once(
                "truncated",
                (seen
                                ? log + " was copied to " + copy.name() + " and truncated; lines"
                                : "if " + log + " is rotated by copy and truncation, lines")
                        + " that are written between the copy and the truncation are in no file, and may be missing."
                        + " Rotation by renaming loses none");
    }

    void crowd(int strangers) {
        if (strangers == FileMatching.STRANGERS_MAX) {
            once(
                    "crowd",
                    "of the files beside " + log + " with similar names, only the newest " + strangers
                            + " are known; an older one that changes may be taken for a rotated part");
        }
    }

    void content(LogLines read) {
        byte[] first = read.lines().get(0);
        if (first.length > 1 && first[1] == 0) {
            once(
                    "nuls",
                    "a line of " + log + " has NULs, as UTF-16 without a byte order mark has; it is stored as it is");
        }
    }

    void unended(LogFile file) {
        once(
                "unended " + file.modifiedUs(),
                "the last line of " + file.path() + " has no end, and is taken as it is; if a copy has cut that line"
                        + " in two, the next line is its rest");
    }

    /**
     * Reports a file that has long counted as a copy of the newest file.
     *
     * @param file has only bytes with which the newest file begins; null if there is none
     */
    void copy(@Nullable LogFile file, long nowNs) {
        if (file == null) {
            copy.ends();
        } else if (copy.lasts(nowNs)) {
            takenForCopy(file, log.toString());
        }
    }

    private void takenForCopy(LogFile file, String original) {
        once(
                "copy " + file.modifiedUs(),
                original + " begins with all lines of " + file.path()
                        + ", so that file is taken for a copy, and these lines are stored once");
    }

    /** Reports a missing file between two rotated files, by the numbers in names such as app.log.3. */
    private void holes(LogFile left, LogFile next, Listing listing) {
        int from = LogNames.number(left.name());
        boolean isLive = next.equals(listing.live());
        if (!LogNames.unpacked(left.name()).endsWith("." + from)
                || !(isLive || LogNames.isAlike(left.name(), next.name()))) {
            return;
        }
        int to = isLive ? 0 : LogNames.number(next.name());
        String stem = LogNames.unpacked(left.path().toString()).replaceFirst("\\d+$", "");
        // Numbers that count up, as days do, have no end to compare with.
        int missing = IntStream.range(to + 1, from < NUMBERS_MAX ? from : 0)
                .filter(number ->
                        !Files.exists(Path.of(stem + number)) && !Files.exists(Path.of(stem + number + ".gz")))
                .max()
                .orElse(0);
        if (missing > 0 && listing.opaque().isEmpty()) {
            out.accept("there is no " + stem + missing + " between " + left.name() + " and " + next.name()
                    + "; if that file was deleted, its lines are missing");
        }
    }

    void writtenToGone(LogFile file, long bytes) {
        out.accept("at least " + bytes + " bytes of " + log + " are missing: a writer has continued in " + file.name()
                + ", which is compressed, moved or deleted now. Use delaycompress, and let each writer reopen the log");
    }

    void denied(AccessDeniedException e, long nowNs) {
        if (denied.lasts(nowNs)) {
            once("denied " + e.getFile(), "no right to read " + e.getFile() + "; waiting for it");
        }
    }

    /**
     * Reports possible losses when the follower moves on to the next file.
     *
     * @param left the file that was read to its end; null if it is gone
     */
    void leaving(FileMatching seen, @Nullable LogFile left, LogFile next, Progress progress) throws IOException {
        long offset = progress.current().offset();
        if (left == null && offset > 0) {
            out.accept("the place in " + log + " is gone: the file was truncated or deleted, and no rotated file"
                    + " beside it has its lines. Lines that weren't read by then are missing; going on with "
                    + next.path());
        } else if (left != null && seen.current() == null) {
            out.accept(log + " was moved away, deleted or replaced. The old file was read to its end; going on with the"
                    + " first line of " + next.path() + ". Files that came and went in between can't be seen, and lines"
                    + " that a rewritten log repeats are stored again");
        } else if (left != null && left.isDamaged()) {
            out.accept(left.path() + " breaks off after " + left.size() + " bytes of text; the rest is missing");
        } else if (left != null) {
            long hole = next.afterNuls(0);
            long lost = hole - Math.max(offset, left.size());
            if (lost > 0 && hole < next.size()) {
                out.accept(lost + " bytes of " + log + " are missing: they were written after the copy " + left.name()
                        + " was made, and before the truncation");
            }
        }
        LogFile found = seen.current();
        if (found != null) {
            if (found.size() < offset
                    && found.modifiedUs() > progress.current().modifiedUs()
                    && progress.traces().endingOf(found, progress.current()) != LiveTraces.Ending.SAME) {
                out.accept(found.path()
                        + " begins like the file that was being read, and is shorter, so it is taken for a copy"
                        + " and not read. If it is none, its lines and the unread rest of that file weren't stored");
            }
            holes(found, next, seen.listing());
            for (LogFile passed : seen.copiesOfCurrent()) {
                if (passed.size() > 0) {
                    takenForCopy(passed, found.name());
                }
            }
        }
        for (Entry file : seen.listing().opaque()) {
            if (file.modifiedUs() >= progress.sinceUs()) {
                once(
                        "opaque " + file.modifiedUs(),
                        file.path() + " can't be read; it needs the right to read, and gzip or no compression. Its"
                                + " lines are missing unless they were read before the rotation");
            }
        }
        passedOver(seen);
    }

    void passedOver(FileMatching seen) {
        for (LogFile file : seen.doubtful()) {
            once("doubtful " + file.name(), file.path() + " isn't read: its name isn't like that of a rotated " + log);
        }
    }

    private void once(String key, String note) {
        if (reported.size() == REPORTED_MAX) {
            reported.clear();
        }
        if (reported.add(key)) {
            out.accept(note);
        }
    }
}
