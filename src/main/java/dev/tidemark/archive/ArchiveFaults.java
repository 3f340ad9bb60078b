package dev.tidemark.archive;

import dev.tidemark.event.id.StreamId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The list of missing or damaged archive files that a start, a check or a read has found. The list is for operators.
 * Readers get a gap for the events of such a file. Any thread.
 *
 * <p>A file is <i>put aside</i> by renaming it, so that it is kept but not read.
 */
public final class ArchiveFaults {
    /** Greatest number of faults that are remembered and logged. */
    private static final int REMEMBERED_MAX = 1_000;

    private static final Logger LOG = LoggerFactory.getLogger(ArchiveFaults.class);

    /**
     * One missing or damaged file.
     *
     * @param file its name
     * @param what description of the fault
     * @param byQuickCheck true if a quick check of the folder found it; a later quick check notices when the file is back
     */
    public record Fault(StreamId stream, String file, String what, boolean byQuickCheck) {
        @Override
        public String toString() {
            return stream.name() + " " + file + ": " + what;
        }
    }

    private final List<Fault> faults = new CopyOnWriteArrayList<>();

    /** Damaged files that were put aside, by stream. They are reported until an operator removes them, also after a restart. */
    private final Map<StreamId, List<Path>> aside = new ConcurrentHashMap<>();

    /** The faulty records of the streams without a known name, by their folders. */
    private final Map<Path, StreamRecords.BadRecord> unnamed = new ConcurrentSkipListMap<>();

    /** Warnings of streams whose newest file may soon take no more events. */
    private final Map<StreamId, String> filling = new ConcurrentHashMap<>();

    /**
     * Records a warning that a stream's newest file is filling up. The warning lasts until the stream has {@link
     * #rolled}.
     */
    public void fillsUp(StreamId stream, String warning) {
        if (filling.put(stream, warning) == null) {
            LOG.warn("{}", warning);
        }
    }

    public boolean isFillingUp(StreamId stream) {
        return filling.containsKey(stream);
    }

    /** Records that a stream begins a new file. */
    public void rolled(StreamId stream) {
        filling.remove(stream);
    }

    /** A warning that names a file that fills up; empty if there is none. */
    public String fillingWarning() {
        return filling.values().stream().findAny().orElse("");
    }

    /** Sets the paths of a stream's damaged files that were put aside, as a quick check found them. */
    public void putAside(StreamId stream, List<Path> files) {
        if (files.isEmpty()) {
            aside.remove(stream);
        } else {
            aside.put(stream, files);
        }
    }

    /** A warning that names a file that was put aside; empty if there is none. */
    public String asideWarning() {
        int count = aside.values().stream().mapToInt(List::size).sum();
        return aside.entrySet().stream()
                .findAny()
                .map(stream -> "the damaged file " + stream.getValue().get(0).getFileName() + " of "
                        + stream.getKey().name()
                        + " was put aside" + (count > 1 ? ", and " + (count - 1) + " more" : "")
                        + "; readers are told of a gap if events are missing; it may be their only copy, so save it, and then remove the file "
                        + stream.getValue().get(0).toAbsolutePath().normalize() + " to end this warning")
                .orElse("");
    }

    /** All known faults, oldest first. */
    public List<Fault> all() {
        return List.copyOf(faults);
    }

    /** A description of each known fault, also of those without a stream. */
    public List<String> descriptions() {
        List<String> all = new ArrayList<>();
        unnamed.values().forEach(bad -> all.add(bad.explanation()));
        faults.forEach(fault -> all.add(fault.toString()));
        return all;
    }

    /** True if nothing is known to be wrong. */
    public boolean isEmpty() {
        return faults.isEmpty() && unnamed.isEmpty();
    }

    /** Records a folder whose stream has no known name, until it is {@link #named}. */
    public void addUnnamed(StreamRecords.BadRecord bad) {
        unnamed.put(bad.folder(), bad);
    }

    /** The folders whose streams have no known name, as paths from the data directory on. */
    public List<String> unnamedFolders() {
        return unnamed.values().stream()
                .map(StreamRecords.BadRecord::shownFolder)
                .toList();
    }

    public void named(StreamRecords.BadRecord bad) {
        unnamed.remove(bad.folder());
    }

    public void add(StreamId stream, String file, String what) {
        add(new Fault(stream, file, what, false));
    }

    private void add(Fault fault) {
        synchronized (this) {
            boolean isKnown = faults.stream()
                    .anyMatch(known -> known.file.equals(fault.file) && known.stream.equals(fault.stream));
            if (isKnown || faults.size() >= REMEMBERED_MAX) {
                return;
            }
            faults.add(fault);
        }
        LOG.warn("archive of {}: {} {}", fault.stream, fault.file, fault.what);
    }

    /**
     * Records the result of a folder's quick check: adds its faults, and drops those that have ended.
     *
     * @param wrong descriptions of the faults, by file
     */
    public void quickChecked(StreamId stream, Map<String, String> wrong, Predicate<String> isThere) {
        wrong.forEach((file, what) -> add(new Fault(stream, file, what, true)));
        forget(stream, fault -> fault.byQuickCheck() && !wrong.containsKey(fault.file()) && isThere.test(fault.file()));
    }

    /**
     * Records the result of a complete check of an archive: drops the faults of the files that are intact.
     *
     * @param damaged names of the damaged files
     */
    public void checked(StreamId stream, Set<String> damaged) {
        forget(stream, fault -> !damaged.contains(fault.file()));
    }

    /**
     * Records that the events which a file lacked are folded again.
     *
     * @param lost number of events that couldn't be folded again; if there are any, the file stays in the list
     */
    public void repaired(StreamId stream, String file, long lost) {
        if (lost == 0) {
            forget(stream, fault -> fault.file().equals(file));
        }
    }

    /** Drops the faults of the files older than {@code oldest}, which were pruned. File names sort by time. */
    public void pruned(StreamId stream, String oldest) {
        forget(stream, fault -> fault.file().compareTo(oldest) < 0);
    }

    public void forget(StreamId stream) {
        forget(stream, fault -> true);
        filling.remove(stream);
        aside.remove(stream);
    }

    private void forget(StreamId stream, Predicate<Fault> which) {
        faults.removeIf(fault -> fault.stream.equals(stream) && which.test(fault));
    }
}
