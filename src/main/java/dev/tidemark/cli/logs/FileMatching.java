package dev.tidemark.cli.logs;

import dev.tidemark.cli.logs.LogFolder.Listing;
import dev.tidemark.cli.logs.Progress.UnrelatedFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Identifies the files of one listing. There is one rule: each known position belongs to the oldest file that has its bytes. A remaining file is a later part
 * of the log if it was changed since, if it isn't a {@link UnrelatedFile}, and if its name is of the log's kind.
 *
 * <p>The oldest file is the right one, because several files have the same bytes if a program begins each with the same lines. If the file that was being read
 * is gone, a shorter one counts as its copy if it ends with one of the last lines that were read. A log that is rotated by renaming has no copies
 * among its parts; see {@link LiveTraces}. The newest 1,000 strangers are remembered. Names such as {@code
 * app.2.log} are learnt at the first rotation of lines that were read.
 */
final class FileMatching {
    static final int STRANGERS_MAX = 1_000;

    private static final int PROOF_BYTES = 4 << 10;

    /** Longest time that the copy of a log takes. */
    private static final long COPY_US_MAX = 60_000_000;

    private final Progress progress;
    private final Listing listing;
    /** Files that belong to no known position, oldest first. */
    private final List<LogFile> rest = new ArrayList<>();

    private final Set<LogFile> strangers = new HashSet<>();
    /** Files of earlier positions, by their index in the progress. */
    private final Map<Integer, LogFile> earlier = new LinkedHashMap<>();

    private final @Nullable LogFile current;
    private @Nullable LogFile copy;

    FileMatching(Progress progress, Listing listing) throws IOException {
        this.progress = progress;
        this.listing = listing;
        LogPosition position = progress.current();
        List<LogFile> recent = new ArrayList<>();
        for (LogFile file : listing.rotated()) {
            if (isStranger(file)) {
                strangers.add(file);
            } else if (file.modifiedUs() >= progress.sinceUs()
                    || file.inode() == position.inode()
                    || isOldProof(position, file)) {
                recent.add(file);
            }
        }
        rest.addAll(LogNames.oldestFirst(recent));
        // Stronger evidence goes first: an unchanged file, then the position with more bytes before it.
        findEarlier((left, file) ->
                file.inode() == left.inode() && file.modifiedUs() == left.modifiedUs() && left.fits(file));
        findEarlier((left, file) -> file.modifiedUs() == left.modifiedUs() && left.fits(file));
        findEarlier((left, file) -> left.offset() > position.offset() && isChangedInto(left, file, recent));
        current = findCurrent(position);
        rest.remove(current);
        findEarlier((left, file) -> isChangedInto(left, file, recent));
    }

    @FunctionalInterface
    private interface Evidence {
        boolean holds(LogPosition position, LogFile file) throws IOException;
    }

    /** The file of the current position; null if it is gone. */
    @Nullable
    LogFile current() {
        return current;
    }

    /** The file of an earlier position; null if that is history, or gone. */
    @Nullable
    LogFile earlier(int index) {
        return earlier.get(index);
    }

    /** A file that was skipped because the newest file begins with all of it. */
    @Nullable
    LogFile copy() {
        return copy;
    }

    Listing listing() {
        return listing;
    }

    // ---- positions

    /**
     * True if an older file holds the position of a state file that has nothing else, and so doesn't say when its file began. The file must have the same time,
     * or enough matching bytes.
     */
    private static boolean isOldProof(LogPosition position, LogFile file) throws IOException {
        boolean isProof = file.modifiedUs() == position.modifiedUs()
                || (position.offset() > PROOF_BYTES && !(file instanceof GzipLogFile));
        return position.head().isEmpty() && position.offset() > 0 && isProof && position.isIn(file);
    }

    /** True if the file of an earlier position was written to or compressed again. Bytes that other files have too aren't evidence of that. */
    private boolean isChangedInto(LogPosition left, LogFile file, List<LogFile> recent) throws IOException {
        if (left.offset() == 0 || listing.hasFileOf(left.modifiedUs()) || !left.isIn(file)) {
            return false;
        }
        LogFile live = listing.live();
        return (live == null || !left.isIn(live))
                && first(recent, left, (position, other) -> !other.equals(file) && position.isIn(other)) == null;
    }

    private void findEarlier(Evidence evidence) throws IOException {
        for (int i = 0; i < progress.earlier().size(); i++) {
            LogFile file = earlier.containsKey(i)
                    ? null
                    : first(rest, progress.earlier().get(i), evidence);
            if (file != null) {
                earlier.put(i, file);
                rest.remove(file);
            }
        }
    }

    private @Nullable LogFile findCurrent(LogPosition position) throws IOException {
        LogFile live = listing.live();
        boolean inLive = live != null && position.isIn(live);
        boolean stayed = inLive && live != null && live.inode() == position.inode();
        // At a file's beginning, no bytes distinguish app-20261224.log from a neighbour.
        boolean mayBeDated =
                position.offset() > 0 || (!stayed && progress.rotatedName().isEmpty());
        List<LogFile> usual = rest.stream()
                .filter(file -> isOfKnownKind(file) || (mayBeDated && listing.isDated(file)))
                .toList();
        LogFile file =
                first(usual, position, (known, other) -> known.isIn(other) && !(stayed && listing.isCopyOfLive(other)));
        if (stayed && file == null) {
            copy = first(usual, position, LogPosition::isIn);
            return live;
        }
        if (file == null) {
            file = first(rest, position, (known, other) -> other.inode() == known.inode() && known.isIn(other));
        }
        if (file == null && position.offset() > 0) {
            file = first(rest, position, LogPosition::isIn);
        }
        if (file != null) {
            return original(file, usual, position);
        }
        if (!inLive) {
            file = shortCopy(usual, position);
        }
        if (file == null && !inLive && !position.head().isEmpty()) {
            file = shortCopy(rest, position);
        }
        return file == null && inLive ? live : file;
    }

    /** Returns the original if {@code holder} is a copy after which no truncation came. Usually {@code holder} isn't a copy, and is returned itself. */
    private LogFile original(LogFile holder, List<LogFile> usual, LogPosition position) throws IOException {
        LogFile file = holder;
        if (position.offset() > 0 && file.inode() == position.inode()) {
            return file;
        }
        List<LogFile> others = new ArrayList<>(usual.subList(usual.indexOf(holder) + 1, usual.size()));
        if (position.offset() == 0 && listing.live() != null) {
            others.add(listing.live());
        }
        for (LogFile other : others) {
            boolean isLater = other.equals(listing.live()) ? isRenamedPart(file) : isNextPart(other, file);
            if (!isLater && file.end().isIn(other) && other.size() > file.size()) {
                file = other;
            }
        }
        return file;
    }

    /**
     * Finds the copy that ends before the position: the last one that was made before the position was reached. A newer file counts only if no later part of
     * the log comes before it, because a short file may just begin with the same lines.
     */
    private @Nullable LogFile shortCopy(List<LogFile> files, LogPosition position) throws IOException {
        LogFile copy = null;
        boolean isBehindLaterPart = false;
        for (LogFile file : files) {
            boolean isNewer = file.modifiedUs() > position.modifiedUs();
            boolean isOlder = file.modifiedUs() < position.modifiedUs();
            boolean mayBe = copy == null ? !(isNewer && isBehindLaterPart) : isOlder;
            if (mayBe
                    && position.isAfterEndOf(file)
                    && (isOlder || !mayBeHalfCopied(file))
                    && endsAsCopy(file, position)) {
                copy = file;
            }
            isBehindLaterPart |= isNewer && isOfKnownKind(file);
        }
        return copy;
    }

    /**
     * False if a file that begins like the one that was being read, and is shorter, has lines of its own. The state
     * of an older release has no traces, and trusts the beginning. Otherwise, without evidence, only a large file counts as a copy, which a busy writer has outrun: it was finished at about the time
     * of the position, and has most of its bytes. In doubt, lines are stored twice rather than lost.
     */
    private boolean endsAsCopy(LogFile file, LogPosition position) throws IOException {
        long laterUs = file.modifiedUs() - position.modifiedUs();
        long bytes = file.size() - position.start();
        return switch (progress.traces().endingOf(file, position)) {
            case SAME -> true;
            case OTHER -> false;
            case UNKNOWN ->
                laterUs < 0
                        || progress.traces().equals(LiveTraces.NONE)
                        || (laterUs < COPY_US_MAX
                                && bytes >= LogFile.HEAD_BYTES
                                && bytes >= position.offset() - file.size());
        };
    }

    /**
     * True if the log was rotated by renaming since the position was last in its newest file, and a file has a name of
     * that rotation. Such a file is no copy, whatever its lines are.
     */
    private boolean isRenamedPart(LogFile file) {
        LogFile live = listing.live();
        long inode = progress.traces().inode();
        if (live == null || inode == 0 || live.inode() == inode) {
            return false;
        }
        // Before the first rotation, the file that was renamed shows the names. Compressing gives it another inode.
        String known = progress.rotatedName();
        return known.isEmpty()
                ? file instanceof GzipLogFile
                        || listing.rotated().stream()
                                .anyMatch(
                                        other -> other.inode() == inode && LogNames.isAlike(file.name(), other.name()))
                : LogNames.isAlike(file.name(), known);
    }

    private boolean isNextPart(LogFile file, LogFile before) {
        return file.modifiedUs() > before.modifiedUs() && isRenamedPart(file) && isRenamedPart(before);
    }

    private static @Nullable LogFile first(List<LogFile> files, LogPosition position, Evidence evidence)
            throws IOException {
        for (LogFile file : files) {
            if (evidence.holds(position, file)) {
                return file;
            }
        }
        return null;
    }

    // ---- later parts

    /** The files after the current one in their order; the newest file is the last. */
    List<LogFile> later() throws IOException {
        LogFile live = listing.live();
        if (live != null && live.equals(current)) {
            return List.of();
        }
        List<LogFile> parts = new ArrayList<>();
        for (LogFile file : rest) {
            if (file.modifiedUs() >= progress.sinceUs() && isOfTheLogsKind(file) && !isCopyOfCurrent(file)) {
                parts.add(file);
            }
        }
        List<LogFile> later = new ArrayList<>(LogNames.oldestFirst(parts));
        // Only a single file can be an unfinished copy. Checking each file would inflate compressed ones too early.
        if (later.size() == 1 && !isRenamedPart(later.get(0)) && listing.isCopyOfLive(later.get(0))) {
            copy = later.remove(0);
        }
        if (live != null && !live.isEmpty()) {
            later.add(live);
        }
        return later;
    }

    /** Files that changed since, but whose names don't say that they belong to the log. */
    List<LogFile> doubtful() {
        return rest.stream().filter(file -> !isOfTheLogsKind(file)).toList();
    }

    /** True for worker.log.2, and for worker-2.log only if the current position was found in a file such as worker-1.log. */
    private boolean isOfTheLogsKind(LogFile file) {
        return isOfKnownKind(file)
                || (current == null
                        ? progress.rotatedName().isEmpty() && listing.isDated(file)
                        : LogNames.isAlike(file.name(), current.name()));
    }

    private boolean isOfKnownKind(LogFile file) {
        return listing.isUsual(file) || LogNames.isAlike(file.name(), progress.rotatedName());
    }

    /** Files that have nothing but the beginning of the current one: copies after which no truncation came. */
    List<LogFile> copiesOfCurrent() throws IOException {
        List<LogFile> copies = new ArrayList<>();
        for (LogFile file : rest) {
            if (isOfTheLogsKind(file) && isCopyOfCurrent(file) && !mayBeHalfCopied(file)) {
                copies.add(file);
            }
        }
        return copies;
    }

    /**
     * True if the file may be the beginning of a copy of the newest file. Its few bytes can fit any other file of the log. The size is checked last, because
     * the copy may have been completed, and the newest file truncated, since the listing.
     */
    private boolean mayBeHalfCopied(LogFile file) throws IOException {
        LogPosition end = file.end();
        return end.start() == end.offset() || listing.isCopyOfLive(file) || file.size() != end.offset();
    }

    private boolean isCopyOfCurrent(LogFile file) throws IOException {
        return current != null && !isNextPart(file, current) && file.end().isIn(current);
    }

    // ---- strangers

    private boolean isStranger(LogFile file) throws IOException {
        if (progress.strangers().stream().anyMatch(stranger -> isUnchanged(stranger.end(), file))) {
            return true;
        }
        int name = LogNames.unpacked(file.name()).hashCode();
        for (UnrelatedFile stranger : progress.strangers()) {
            LogPosition end = stranger.end();
            boolean grown = name == stranger.name() && file.inode() == end.inode();
            // Compressing or copying may change name, number and time. The content stays.
            boolean remade = !grown
                    && file.modifiedUs() >= progress.sinceUs()
                    && file.inode() != progress.current().inode()
                    && listing.rotated().stream().noneMatch(other -> isUnchanged(end, other))
                    && file.size() == end.offset();
            if ((grown || remade) && end.isIn(file)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isUnchanged(LogPosition end, LogFile file) {
        return file.inode() == end.inode() && file.modifiedUs() == end.modifiedUs();
    }

    /**
     * The newest files that lie beside the log while the current position is in its newest file.
     *
     * @param isFirst true if no line was read so far, so that the position is no evidence
     */
    List<UnrelatedFile> strangers(boolean isFirst) throws IOException {
        List<LogFile> newest = listing.rotated().stream()
                .filter(file -> !(file instanceof GzipLogFile) || file.modifiedUs() >= progress.sinceUs())
                .filter(file -> strangers.contains(file) || (!earlier.containsValue(file) && !isOfEarlier(file)))
                .sorted(Comparator.comparingLong(LogFile::modifiedUs).reversed())
                .limit(STRANGERS_MAX)
                .toList();
        List<UnrelatedFile> found = new ArrayList<>();
        for (LogFile file : newest) {
            if (strangers.contains(file)
                    || file.modifiedUs() < progress.sinceUs()
                    || !(isFirst
                            ? listing.isCopyOfLive(file)
                            : progress.current().fits(file))) {
                LogPosition end = endOf(file);
                // A file of only NULs may be the beginning of a copy.
                if (end.start() < end.offset()) {
                    found.add(new UnrelatedFile(file.name().hashCode(), end));
                }
            }
        }
        return found;
    }

    private LogPosition endOf(LogFile stranger) throws IOException {
        for (UnrelatedFile known : progress.strangers()) {
            if (isUnchanged(known.end(), stranger)) {
                return known.end();
            }
        }
        return stranger.end();
    }

    private boolean isOfEarlier(LogFile file) {
        return progress.earlier().stream().anyMatch(left -> left.modifiedUs() == file.modifiedUs());
    }
}
