package dev.tidemark.archive.queue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The folder of one generation of a stream: lists, checks, replaces and removes its roll files. All calls block.
 *
 * <p>The files are read and written by the <i>queue library</i>, Chronicle Queue. A damaged file can make that library
 * fail, hang or overwrite data, so {@link #tidy} checks the files before the library sees them. An unusable file is
 * <i>moved aside</i>: it gets a further suffix, so that it is kept but not read.
 *
 * <p>A <i>cycle</i> is the number of a roll file's day or hour. The library's <i>end mark</i> is a word that it writes
 * after the last excerpt of a file once a newer file begins.
 */
public final class ArchiveFolder {
    // The suffixes of files that were moved aside: the file is damaged, has no events, or is foreign to this archive.
    public static final String DAMAGED = ".damaged";

    public static final String EMPTY = ".empty";
    public static final String FOREIGN = ".foreign";
    /** The queue library's table of locks and names. Made anew at every open, so that a dead process's locks don't count. */
    public static final String METADATA = "metadata.cq4t";

    private static final Logger LOG = LoggerFactory.getLogger(ArchiveFolder.class);

    /**
     * Temporary directory for a <i>trial</i>: a file with an unfamiliar header is opened alone there, to see if the
     * library can read it.
     */
    private static final String TRIAL = "trial.tmp";

    private final Path path;
    private final RollFiles files;
    private final RollRule rule;
    private final Generation generation;
    private final RemovalLock removals = new RemovalLock();
    /** Lock that keeps appends and a {@link FrameRepair} apart, because both write the length words of excerpts. */
    final Object framing = new Object();

    /**
     * All files below this cycle are known to have the library's end mark. Remembering this saves the library from
     * visiting each old file whenever the archive is opened for appending.
     */
    private volatile int endedBelow = RollFiles.NONE;

    public ArchiveFolder(Path path, RollFiles files, Generation generation) {
        this.path = path;
        this.files = files;
        rule = RollRule.of(files, generation);
        this.generation = generation;
    }

    /** The same stream's folder at another path. */
    public ArchiveFolder at(Path directory) {
        return new ArchiveFolder(directory, files, generation);
    }

    /** Number of the stream's generation. */
    public long generation() {
        return generation.number();
    }

    public Path path() {
        return path;
    }

    public RollFiles files() {
        return files;
    }

    /** Decides which of the files takes an event. */
    public RollRule rule() {
        return rule;
    }

    /** The id of the event at a position, for messages. */
    public String idText(Position position) {
        return position.equals(Position.ZERO) ? "nothing" : generation.idText(position);
    }

    public Path file(int cycle) {
        return path.resolve(files.fileName(cycle));
    }

    /** Names of everything in the folder; none if it is missing. */
    public List<String> names() {
        try {
            return Disk.entries(path).stream()
                    .map(entry -> String.valueOf(entry.getFileName()))
                    .toList();
        } catch (IOException e) {
            throw Disk.failed("the archive in " + path + " can't be listed", e);
        }
    }

    /** The cycles that have a file, rising. */
    public int[] cycles() {
        return names().stream()
                .mapToInt(files::cycleOf)
                .filter(cycle -> cycle != RollFiles.NONE)
                .sorted()
                .toArray();
    }

    /**
     * Moves aside the files that would stop the queue library, make it wait, or make it discard good files. These are
     * roll files that were never finished or have a bad header, and foreign files with a roll file's suffix. A long
     * file with a bad header is repaired instead, if possible.
     *
     * @param blockBytes the size of the library's memory mappings, for a trial
     */
    public void tidy(int blockBytes) throws IOException {
        // A kill during a trial leaves a hard link to a roll file. That link would keep erased and pruned events on the
        // disk.
        Disk.deleteTree(path.resolve(TRIAL));
        for (String name : names()) {
            if (!name.endsWith(RollFiles.SUFFIX)) {
                continue;
            }
            if (files.cycleOf(name) == RollFiles.NONE) {
                moveAside(path.resolve(name), FOREIGN);
            } else if (!startsAsRollFile(path.resolve(name), blockBytes)) {
                moveAside(path.resolve(name), DAMAGED);
            }
        }
    }

    private boolean startsAsRollFile(Path file, int blockBytes) throws IOException {
        RollFileHeader.Verdict verdict = RollFileHeader.check(file);
        if (verdict != RollFileHeader.Verdict.GOOD && repair(files.cycleOf(String.valueOf(file.getFileName())))) {
            verdict = RollFileHeader.check(file);
        }
        return switch (verdict) {
            case GOOD -> true;
            case BAD -> false;
            case UNKNOWN -> opensAlone(file, blockBytes);
        };
    }

    /**
     * Repairs the damaged headers of long files before the queue library opens them. The library would fail, or replace
     * such a file with an empty one.
     *
     * @param cycles those that have a file, rising
     * @return true if a file was changed
     */
    @CanIgnoreReturnValue
    public boolean repairHeaders(int[] cycles) {
        boolean hasChanged = false;
        for (int i = 0; i < cycles.length && rule.allowsLongFiles(); i++) {
            // Check the oldest file, the newest, and each that may be long because the next day has no file. Readers
            // check the others, so that years of daily files cost nothing here.
            boolean isDue = i == 0 || i == cycles.length - 1 || cycles[i + 1] > cycles[i] + 1;
            if (isDue && FrameChecks.excerptsOfLong(this, cycles[i]) == FrameChecks.UNCLEAR) {
                hasChanged |= repairFrames(cycles[i]);
            }
        }
        return hasChanged;
    }

    /**
     * False if the queue library must not seek in a file or append to it, because an offset {@link
     * RollFileHeader#pointsOutside points outside} the file. This finds damage that has happened since {@link #tidy}. A
     * long file is repaired first.
     */
    public boolean hasSafeOffsets(int cycle) {
        if (!pointsOutside(cycle)) {
            return true;
        }
        // An append may have extended the file during the first check, so repeat it while none is running.
        synchronized (framing) {
            return !pointsOutside(cycle) || (repairFrames(cycle) && !pointsOutside(cycle));
        }
    }

    private boolean pointsOutside(int cycle) {
        try (FileChannel channel = FileChannel.open(file(cycle))) {
            return new RollFileHeader(channel).pointsOutside();
        } catch (IOException e) {
            // The caller's own use of the file will report this error.
            return false;
        }
    }

    /** Runs a {@link FrameRepair}. True if that has changed the file. After a failure, readers report the damage as it is. */
    boolean repairFrames(int cycle) {
        try {
            return repair(cycle);
        } catch (IOException e) {
            LOG.warn("{} can't be repaired: {}", file(cycle), e.toString());
            return false;
        }
    }

    private boolean repair(int cycle) throws IOException {
        synchronized (framing) {
            boolean hasChanged = rule.allowsLongFiles()
                    && Files.isWritable(file(cycle))
                    && FrameRepair.run(file(cycle), rule, cycle);
            if (hasChanged) {
                LOG.warn("{} was damaged: its header, index and lengths are rebuilt from its events", file(cycle));
            }
            return hasChanged;
        }
    }

    /** True if the queue library can read a file. The trial uses a link to the file in a separate directory. */
    private boolean opensAlone(Path file, int blockBytes) throws IOException {
        Path directory = path.resolve(TRIAL);
        Disk.deleteTree(directory);
        Disk.createDirectories(directory);
        try {
            int cycle = files.cycleOf(String.valueOf(file.getFileName()));
            ArchiveFolder alone = at(directory);
            Files.createLink(alone.file(cycle), file);
            OpenQueue queue = OpenQueue.open(alone, cycle, blockBytes);
            try {
                RollFileReader reader = queue.borrow();
                boolean read = reader.read(cycle, 0) == ExcerptReader.Found.EXCERPT;
                reader.close();
                return read;
            } finally {
                queue.release();
            }
        } catch (ArchiveException | UnsupportedOperationException e) {
            LOG.warn("{} was tried alone: {}", file, e.toString());
            return false;
        } finally {
            Disk.deleteTree(directory);
        }
    }

    /** Renames a file so that the queue library doesn't see it, and fsyncs the directory. */
    public void moveAside(Path file, String suffix) throws IOException {
        Path aside = freeName(file, suffix);
        removals.remove(() -> Files.move(file, aside));
        new DamageNotes(this).remove(String.valueOf(file.getFileName()));
        Disk.REAL.forceDirectory(path);
        if (suffix.equals(EMPTY)) {
            LOG.info("{} has no events: kept as {}, which may be deleted", file, aside.getFileName());
        } else {
            LOG.warn("{} can't be used as it is: kept as {}", file, aside.getFileName());
        }
    }

    /** Replaces a roll file with another file, atomically. */
    public void replace(int cycle, Path other) throws IOException {
        removals.remove(() ->
                Files.move(other, file(cycle), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING));
    }

    /** Deletes a roll file, if it is there. */
    public void delete(int cycle) throws IOException {
        removals.remove(() -> Files.deleteIfExists(file(cycle)));
    }

    /** Waits for running reads and refuses later ones, so that the whole folder can be deleted or renamed. */
    public void close() {
        removals.close();
    }

    int endedBelow() {
        return endedBelow;
    }

    /**
     * Records the cycle below which all files have the library's end mark.
     *
     * @param cycle {@link RollFiles#NONE} after files were replaced
     */
    public void endedBelow(int cycle) {
        endedBelow = cycle;
    }

    RemovalLock removals() {
        return removals;
    }

    /** A free name beside {@code file}. */
    public Path freeName(Path file, String suffix) {
        Path name = file.resolveSibling(file.getFileName() + suffix);
        for (int i = 2; Files.exists(name); i++) {
            name = file.resolveSibling(file.getFileName() + suffix + "-" + i);
        }
        return name;
    }

    /** Removes the queue library's table. If the folder can't be written, the table stays and the queue is opened for reading. */
    void dropMetadata() {
        try {
            Files.deleteIfExists(path.resolve(METADATA));
        } catch (IOException e) {
            LOG.warn("{} can't be removed: {}", path.resolve(METADATA), e.toString());
        }
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
