package dev.tidemark.tier.backup;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ObjectStore.Stored;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.StreamObjects.Range;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentChain.Part;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One generation of a stream or journal in a backup, as a run knows it. Calls that take a store block; one thread. */
final class BackupFolder {
    final StreamObjects names;

    /** The entry that the last run has left in the backup's list. */
    ContentList.Entry listed;

    /** The newest record; null if there is none. */
    @Nullable
    Stored record;

    /** The content of that record, once this run has found it intact; otherwise empty. */
    String text = "";

    String cut = "";
    Position pruned = Position.ZERO;

    /** No restore needs the events up to here, by the record that this run has fetched. */
    Position erased = Position.ZERO;

    /** The server's watermark if it can't read its newest events; otherwise {@link Position#ZERO}. */
    Position end = Position.ZERO;

    /** The segments that are readable, as far as known. */
    final List<Part> parts = new ArrayList<>();

    /** The segments that can't be opened, for example because a copy has cut them short. */
    final List<Part> unreadable = new ArrayList<>();

    /** The names of the segments with a gap for files that the server couldn't read. */
    final Set<String> withGap = new TreeSet<>();

    private boolean hasCheckedSizes;

    BackupFolder(String folder) {
        names = new StreamObjects(folder);
        listed = new ContentList.Entry(folder, "", "");
    }

    /** Adds an object of a listing, which is in name order. */
    void add(Stored object) {
        Range range = Range.of(object.name());
        if (range != null) {
            parts.add(new Part(object, range));
        } else if (StreamObjects.isRecord(object.name())) {
            record = object;
        } else if (object.name().startsWith(BackupCut.folder(names))) {
            cut = object.name();
        } else {
            pruned = Position.max(pruned, StreamObjects.prunedThrough(object.name()));
        }
    }

    /** Adds a segment that this run has stored, maybe in place of one with the same name. */
    void stored(Part segment, boolean hasGap) {
        parts.removeIf(part -> part.range().equals(segment.range()));
        unreadable.removeIf(part -> part.range().equals(segment.range()));
        parts.add(segment);
        withGap.remove(segment.object().name());
        if (hasGap) {
            withGap.add(segment.object().name());
        }
    }

    void expect(ContentList.Entry entry) {
        listed = entry;
        end = entry.end();
        withGap.addAll(entry.damaged());
    }

    /** True if the list names the folder, and the backup has nothing of it. */
    boolean hasVanished() {
        return record == null && parts.isEmpty() && !listed.record().isEmpty();
    }

    /** The last event in the readable segments. */
    Position through() {
        return parts.stream().map(part -> part.range().through()).reduce(Position.ZERO, Position::max);
    }

    SegmentChain chain() {
        return SegmentChain.of(parts, false).afterPruning(pruned);
    }

    // ---- records

    /** The number for the next record, which must sort after the listed one too. */
    long nextRecord() {
        return Math.max(StreamObjects.numberOf(newestRecord()), StreamObjects.numberOf(listed.record())) + 1;
    }

    private String newestRecord() {
        return record == null ? "" : record.name();
    }

    /** The content of the newest record; empty if that is missing. */
    String storedText(ObjectStore store) throws IOException {
        Stored object = record;
        return object == null || object.name().compareTo(listed.record()) < 0 ? "" : StreamObjects.text(store, object);
    }

    /**
     * Reads the newest record, or its copy in the list, into {@link #text}.
     *
     * @return null if neither is intact
     */
    @Nullable
    StreamRecord readRecord(ObjectStore store) throws IOException {
        boolean hasCopy = newestRecord().compareTo(listed.record()) <= 0;
        for (String candidate : List.of(storedText(store), hasCopy ? listed.text() : "")) {
            try {
                StreamRecord parsed = names.parseRecord(newestRecord(), candidate);
                text = candidate;
                return parsed;
            } catch (IOException damaged) {
                // Try the copy.
            }
        }
        return null;
    }

    // ---- segments

    /** Finds the {@link #unreadable} segments. Opens them all only if their sizes differ from the list's. */
    void checkSizes(ObjectStore store) throws IOException {
        boolean differs = bytesThrough(listed.through()) != listed.bytes();
        hasCheckedSizes = true;
        for (Part part : List.copyOf(parts)) {
            if (differs || withGap.contains(part.object().name())) {
                try {
                    var unused = Segment.open(store, part.object());
                } catch (SegmentCodec.Damaged e) {
                    parts.remove(part);
                    unreadable.add(part);
                }
            }
        }
    }

    private long bytesThrough(Position last) {
        return Stream.concat(parts.stream(), unreadable.stream())
                .filter(part -> !part.range().through().isAfter(last))
                .mapToLong(part -> part.object().bytes())
                .sum();
    }

    /** The ranges for which no readable segment is there, and that a restore needs. */
    List<Range> holes() {
        List<Range> holes = new ArrayList<>(chain().holes());
        Position last = unreadable.stream().map(part -> part.range().through()).reduce(listed.through(), Position::max);
        if (last.isAfter(through())) {
            holes.add(new Range(through(), last, StreamObjects.EPOCH));
        }
        holes.removeIf(hole -> !hole.through().isAfter(erased));
        return holes;
    }

    /** True if readable segments cover a range, with events or with gaps. */
    boolean spans(Position after, Position last) {
        return !last.isAfter(through())
                && holes().stream()
                        .noneMatch(hole ->
                                hole.after().isBefore(last) && hole.through().isAfter(after));
    }

    /** The ranges that the server may have again: the {@link #holes}, and the segments with a gap. */
    List<Range> lacking() {
        return Stream.concat(
                        holes().stream(),
                        chain().parts().stream()
                                .filter(part -> withGap.contains(part.object().name()))
                                .map(Part::range)
                                .filter(range -> range.through().isAfter(erased)))
                .sorted(Comparator.comparing(Range::after))
                .toList();
    }

    /** Deletes the segments that are unreadable or have a gap, once intact ones cover their range. */
    void deleteReplaced(ObjectStore store) throws IOException {
        List<Part> flawed = new ArrayList<>(unreadable);
        parts.stream().filter(part -> withGap.contains(part.object().name())).forEach(flawed::add);
        for (Part old : flawed) {
            Position after = old.range().after();
            List<Part> others = parts.stream()
                    .filter(part -> unreadable.contains(old)
                            || !withGap.contains(part.object().name()))
                    .toList();
            if (SegmentChain.of(others, false)
                    .afterPruning(after)
                    .unbroken(after)
                    .covers(old)) {
                store.delete(old.object().name());
                parts.remove(old);
                unreadable.remove(old);
            }
        }
    }

    // ---- the list

    /** The folder's entry for the next list. It keeps expecting the objects that this run couldn't replace. */
    ContentList.Entry entry(ObjectStore store) throws IOException {
        if (text.isEmpty()) {
            var unused = readRecord(store);
        }
        List<Part> all = Stream.concat(parts.stream(), unreadable.stream()).toList();
        Part last = all.stream()
                .max(Comparator.comparing(part -> part.range().through()))
                .orElse(null);
        boolean isAhead = last != null && !last.range().through().isBefore(listed.through());
        Position through = last != null && isAhead ? last.range().through() : listed.through();
        List<String> damaged = all.stream()
                .filter(part -> unreadable.contains(part)
                        || withGap.contains(part.object().name()))
                .map(part -> part.object().name())
                .sorted()
                .toList();
        // The sizes are those that a run has checked or stored.
        boolean isChecked = hasCheckedSizes || listed.segment().isEmpty();
        return new ContentList.Entry(
                names.folder(),
                Collections.max(List.of(newestRecord(), listed.record())),
                text,
                last != null && isAhead ? last.object().name() : listed.segment(),
                Collections.max(List.of(cut, listed.cut())),
                isChecked ? bytesThrough(through) : listed.bytes(),
                end.isAfter(through) ? end : Position.ZERO,
                damaged);
    }
}
