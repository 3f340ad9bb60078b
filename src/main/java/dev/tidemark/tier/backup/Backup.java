package dev.tidemark.tier.backup;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.CopiedGaps;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.tier.DeletedNames;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.MemberStore;
import dev.tidemark.tier.NameList;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A backup in a store, opened for one run that adds records and segments. The caller, {@link BackupJob}, fetches these
 * from a running server. A run goes like this:
 *
 * <ol>
 *   <li>{@link #open} lists the store, to learn how far it has each stream.
 *   <li>{@link #markMissingAsDeleted} stores tombstones for the streams that the server doesn't have any more.
 *   <li>For each stream, {@link #add} stores the segments after {@link #through}, and {@link #record} the record.
 *   <li>{@link #holes} and {@link #warnings} report what the backup lacks.
 * </ol>
 *
 * <p>A spread stream has a record at the top of the backup ({@link #spreadRecord}). Each of its members is stored like
 * a stream in a subfolder, which is a {@code Backup} of its own ({@link #member}). Last comes the stream's <i>cut</i>,
 * the position up to which the backup has all members.
 *
 * <p>A backup can lack events in two ways. A <i>hole</i> is a range that the server had pruned before a run could copy
 * it; the run then counts as failed. A <i>gap</i> is a range that was lost or damaged on the server too, and only
 * causes a warning.
 *
 * <p>Stored objects are never changed, so an interrupted backup is valid as far as it got. Only one process may write
 * to a backup at a time. Calls block; one thread.
 */
public final class Backup {
    private final ObjectStore store;

    /** The state of each generation of a stream or journal, by its folder in the store. */
    private final Map<String, Known> streams = new TreeMap<>();

    /** Messages about the holes that this run has found, including those in members. */
    private final Set<String> holes = new LinkedHashSet<>();

    private final Consumer<String> onHole;

    /** The folders of spread streams' members that were opened, by member number. */
    private final Map<Integer, Backup> members = new TreeMap<>();

    /** The backup's journals whose streams the server still has, by the journal's name. */
    private final Map<StreamName, List<StreamRecord>> journals = new HashMap<>();

    /** The streams and journals that this run has marked as deleted. */
    private final List<StreamRecord> markedDeleted = new ArrayList<>();

    /** The streams in whose new events this run has found a gap, including gaps in members. */
    private final Set<StreamName> withGaps;

    /**
     * True if the backup is known to have the {@link FormatMark} for compressed blocks of events, which keeps versions
     * that can't read them away.
     */
    private boolean isMarked;

    /** The state of one stream in the backup. */
    private static final class Known {
        /** The newest record; null if there is none. */
        private ObjectStore.@Nullable Stored record;

        /** Number of stored records, which is also the number in the name of the next one. */
        private long records;

        /** The last event in the stored segments. */
        private Position through = Position.ZERO;

        /** The erasure horizon in the record that this run has fetched. */
        private Position erased = Position.ZERO;
    }

    private Backup(ObjectStore store, Consumer<String> onHole, Set<StreamName> withGaps) {
        this.withGaps = withGaps;
        this.onHole = onHole;
        this.store = store;
    }

    /** Opens a backup by listing its objects. An empty store is a new backup. */
    public static Backup open(ObjectStore store) throws IOException {
        return open(store, hole -> {});
    }

    /**
     * Opens a backup, and reports holes as they are found.
     *
     * @param onHole gets each of the {@link #holes} before its segment is stored, because no later run can find it
     */
    static Backup open(ObjectStore store, Consumer<String> onHole) throws IOException {
        return open(store, onHole, new TreeSet<>());
    }

    private static Backup open(ObjectStore store, Consumer<String> onHole, Set<StreamName> withGaps)
            throws IOException {
        Backup backup = new Backup(store, onHole, withGaps);
        for (ObjectStore.Stored object : FormatMark.checked(store.list(StreamObjects.ROOT))) {
            StreamObjects owner = StreamObjects.owning(object.name());
            StreamObjects.Range range = StreamObjects.Range.of(object.name());
            if (owner == null) {
                continue;
            }
            Known known = backup.streams.computeIfAbsent(owner.folder(), folder -> new Known());
            if (range != null) {
                known.through = Position.max(known.through, range.through());
            } else if (StreamObjects.isRecord(object.name())) {
                known.record = object;
                known.records++;
            }
        }
        return backup;
    }

    /**
     * Marks the backup's streams as deleted that the server doesn't have any more, and their journals too. A restore
     * then leaves them out. Their events stay.
     *
     * @param there all streams of the server
     * @throws IOException if the server has none of the backup's streams: then this is the backup of another server
     */
    public void markMissingAsDeleted(Set<StreamId> there) throws IOException {
        Set<String> gone = new HashSet<>(streams.keySet());
        there.forEach(stream -> gone.remove(StreamObjects.of(stream).folder()));
        List<StreamRecord> records = new ArrayList<>();
        for (String folder : gone) {
            ObjectStore.Stored record = known(new StreamObjects(folder)).record;
            if (record != null) {
                records.add(RecordText.parse(StreamObjects.text(store, record)));
            }
        }
        // If the server has none of the backup's streams, this is probably the wrong backup, and marking them all as
        // deleted would be harmful. Journals and streams with a lifetime vanish by themselves, so their absence alone
        // says nothing about the server.
        long count = gone.size()
                - records.stream()
                        .filter(record -> record.id().name().isJournal()
                                || record.settings().containsKey(Setting.EXPIRE_AFTER)
                                || record.settings().containsKey(Setting.EXPIRE_AT))
                        .count();
        if (count > 0 && gone.size() == streams.size()) {
            throw new IOException("the server has none of the " + count
                    + " streams in this backup: it is the backup of another server, or this one has lost its data");
        }
        Set<StreamName> names = there.stream().map(StreamId::name).collect(Collectors.toSet());
        for (StreamRecord record : records) {
            StreamName name = record.id().name();
            if (name.isJournal() && names.contains(name.owner())) {
                // The server's list has no journals. If the journal's stream still exists, journal() decides later.
                journals.computeIfAbsent(name, first -> new ArrayList<>()).add(record);
            } else {
                storeTombstone(record);
            }
        }
        // If an adopted Redis key is recreated, its old events become a stream of another name, with the same
        // generation. The old name has got a tombstone above, but nothing is deleted, so leave it out of the warning.
        Set<Generation> present = there.stream().map(StreamId::generation).collect(Collectors.toSet());
        markedDeleted.removeIf(record -> present.contains(record.id().generation()));
    }

    /**
     * Marks the backup's journals of a name as deleted, except the one that the server has now.
     *
     * @param name name of a journal of groups or of checkpoints; a stream's own name means its journal of groups
     * @param present the server's journal of that name; null if it has none
     */
    public void journal(StreamName name, @Nullable StreamId present) throws IOException {
        for (StreamRecord record : journals.getOrDefault(name.isJournal() ? name : name.journal(), List.of())) {
            if (!record.id().equals(present)) {
                storeTombstone(record);
            }
        }
    }

    private void storeTombstone(StreamRecord record) throws IOException {
        if (!record.deleted()) {
            StreamObjects objects = StreamObjects.of(record.id());
            add(known(objects), objects, RecordText.file(record.tombstone()));
            markedDeleted.add(record);
        }
    }

    private Known known(StreamObjects objects) {
        return streams.computeIfAbsent(objects.folder(), folder -> new Known());
    }

    /** The stream that a record belongs to. */
    public static StreamId idIn(String record) throws IOException {
        return RecordText.parse(record).id();
    }

    /** Stores a stream's record, the content of its {@code stream.json}, unless the backup's newest record is equal. */
    public void record(StreamId stream, String record) throws IOException {
        StreamRecord parsed = RecordText.parse(record);
        if (!parsed.id().equals(stream)) {
            throw new IOException("this isn't the record of " + stream + ": it was just made anew");
        }
        if (parsed.deleted()) {
            // The next run marks the whole stream. A tombstone in one member alone would hide that member from
            // restores.
            throw new IOException(stream.name() + " is just being deleted");
        }
        Known known = known(StreamObjects.of(stream));
        known.erased = parsed.erasure().through();
        if (known.record == null || !StreamObjects.text(store, known.record).equals(record)) {
            add(known, StreamObjects.of(stream), record);
            // The record lists a loss beyond the backup's end, so this run brings a new gap.
            if (parsed.losses().stream().anyMatch(loss -> loss.through().isAfter(known.through))) {
                withGaps.add(stream.name());
            }
        }
    }

    /**
     * The folder of this backup for member {@code index} of all spread streams. It stores each member like a stream.
     */
    public Backup member(int index) throws IOException {
        Backup member = members.get(index);
        if (member == null) {
            member = open(new MemberStore(store, index), hole -> report("member " + index + " of " + hole), withGaps);
            members.put(index, member);
        }
        return member;
    }

    /**
     * Stores the record of a spread stream as a whole. Call this before anything is added to its members.
     *
     * @param ofHead the text of the head's record. Its settings are kept, and its state as a member is left out
     */
    public void spreadRecord(StreamId stream, String ofHead) throws IOException {
        StreamRecord head = RecordText.parse(ofHead);
        record(
                stream,
                RecordText.file(new StreamRecord(
                        head.id(), head.settings(), head.createdMs(), false, null, head.revision(), null, null)));
    }

    /**
     * Handles a spread stream that was deleted during this run. If the backup has no cut of it yet, the stream is
     * marked as deleted, because a restore would otherwise report damage.
     */
    void spreadIsGone(StreamId stream) throws IOException {
        ObjectStore.Stored record = known(StreamObjects.of(stream)).record;
        if (record != null && BackupCut.newest(store, stream) == null) {
            storeTombstone(RecordText.parse(StreamObjects.text(store, record)));
        }
    }

    /**
     * Records that the backup has every member of a spread stream up to a cut. A cut below the stored one is ignored.
     */
    public void cut(StreamId stream, BackupCut cut) throws IOException {
        BackupCut before = BackupCut.newest(store, stream);
        if (before == null || !before.through().isAfter(cut.through())) {
            cut.store(store, stream);
        }
    }

    /** Stores a stream's next record, after the marker of the stored format that the record needs. */
    private void add(Known known, StreamObjects objects, String record) throws IOException {
        String name = objects.record(StreamObjects.EPOCH, known.records);
        Path file = Files.createTempFile("tidemark", ".json");
        try {
            FormatMark.admit(store, FormatMark.neededFor(record), file);
            Files.writeString(file, record);
            store.put(name, file);
            known.record = new ObjectStore.Stored(name, Files.size(file));
        } finally {
            // If the format marker couldn't be stored, that attempt has removed the file already.
            Files.deleteIfExists(file);
        }
        known.records++;
    }

    /** The last event of a stream that the backup has; {@link Position#ZERO} if there is none. */
    public Position through(StreamId stream) {
        return known(StreamObjects.of(stream)).through;
    }

    /**
     * Stores a segment that follows {@link #through}, after every byte of it was checked.
     *
     * @param segment as the server packed it
     * @return number of bytes; 0 if the server had nothing more
     * @throws IOException if the segment is damaged or was cut short, or has another history; then nothing is stored
     */
    public long add(StreamId stream, InputStream segment) throws IOException {
        return add(stream, segment, () -> {});
    }

    /** An action on a backup. */
    public interface Step {
        void run() throws IOException;
    }

    /** Like {@link #add(StreamId, InputStream)}, and runs a step after the checks and before the segment is stored. */
    public long add(StreamId stream, InputStream segment, Step beforeStoring) throws IOException {
        Path file = Files.createTempFile("tidemark", ".seg");
        try {
            long bytes = Files.copy(segment, file, StandardCopyOption.REPLACE_EXISTING);
            if (bytes > 0) {
                Known known = known(StreamObjects.of(stream));
                CopiedGaps gaps = new CopiedGaps();
                Segment checked = checked(file, bytes, gaps);
                Position through = checked.through();
                if (!through.isAfter(known.through)) {
                    throw new IOException("the segment ends at " + through + ", and the backup at " + known.through);
                }
                checkContinues(stream, checked, file);
                beforeStoring.run();
                reportHole(stream, known, checked);
                // Warn only of a gap that is new to the backup, and that isn't just the erased history.
                if (gaps.through().isAfter(Position.max(known.through, known.erased))) {
                    withGaps.add(stream.name());
                }
                store.put(
                        StreamObjects.of(stream)
                                .segment(new StreamObjects.Range(known.through, through, StreamObjects.EPOCH)),
                        file);
                known.through = through;
            }
            return bytes;
        } finally {
            Files.delete(file);
        }
    }

    /**
     * Checks that the server's archive reaches at least as far as the backup.
     *
     * @throws IOException if the server's archive ends before the backup does
     */
    public void checkEnd(StreamId stream, Position watermark) throws IOException {
        if (watermark.isBefore(through(stream))) {
            throw divergedHistory(stream);
        }
    }

    /**
     * Called when the server has no further segment of a stream. If its watermark still lies beyond the backup's end,
     * the events in between are missing. The stream then gets a warning of a gap, unless those events are erased.
     */
    void endsAt(StreamId stream, Position watermark) {
        Known known = known(StreamObjects.of(stream));
        if (watermark.isAfter(Position.max(known.through, known.erased))) {
            withGaps.add(stream.name());
        }
    }

    /**
     * Checks that the server's history hasn't diverged from the backup's. A segment usually begins at the backup's end,
     * and needs no check. But the server sends a segment from its tier as it is stored, so that one may begin earlier.
     * It must then contain the backup's last event, or have damage at that position.
     */
    private void checkContinues(StreamId stream, Segment next, Path file) throws IOException {
        Position end = through(stream);
        CopiedPages.Start start = CopiedPages.start(SegmentCodec.readBlock(next.packed(0, 1)));
        // Nothing to check if the segment's start is unreadable, or if the segment doesn't overlap the backup.
        if (start == null || !start.after().isBefore(end)) {
            return;
        }
        // Treat the downloaded file as a store with one segment, and look up the backup's last event in it. The cache
        // has no room (0), and -1 allows events of any stripe.
        SegmentChain.Part only = new SegmentChain.Part(
                new ObjectStore.Stored(next.name(), Files.size(file)),
                new StreamObjects.Range(start.after(), next.through(), StreamObjects.EPOCH));
        SegmentBlocks blocks = new SegmentBlocks(
                SegmentChain.EMPTY.with(only), new SegmentCache(new DirectoryStore(Disk.directoryOf(file)), 0));
        ArchivePage there = new CopiedPages(blocks, stream.generation(), -1, next.through())
                .read(end.previous(), end, 1, Integer.MAX_VALUE, null);
        if (there.events().count() == 0 && there.gaps().stream().noneMatch(gap -> gap.reason() == Gap.Reason.DAMAGED)) {
            throw divergedHistory(stream);
        }
    }

    private IOException divergedHistory(StreamId stream) {
        return new IOException("the server's history differs from the backup's: the server lacks "
                + Restore.shown(stream, through(stream))
                + ", as after a start from an older copy. Keep this backup for its events, and back up to a new place");
    }

    /** Reads a segment from its first byte to its last, and marks the backup with the format that the segment needs. */
    private Segment checked(Path file, long bytes, CopiedGaps gaps) throws IOException {
        String name = String.valueOf(file.getFileName());
        Segment segment = Segment.open(new DirectoryStore(Disk.directoryOf(file)), new ObjectStore.Stored(name, bytes));
        AtomicBoolean hasBlocks = new AtomicBoolean();
        segment.each(0, excerpts -> {
            // Look for compressed blocks of events, until one is found or the backup has their format marker.
            hasBlocks.compareAndSet(false, !isMarked && CopiedPages.hasBlocks(excerpts));
            gaps.take(excerpts);
        });
        if (hasBlocks.get()) {
            Path scratch = Files.createTempFile("tidemark", ".json");
            try {
                // The marker belongs at the top of the backup, also if this is a member's folder.
                FormatMark.admit(
                        store instanceof MemberStore part ? part.backup() : store, StoredFormat.BLOCKS, scratch);
                isMarked = true;
            } finally {
                Files.deleteIfExists(scratch);
            }
        }
        return segment;
    }

    /**
     * Reports a hole if a segment begins after the backup's end, with two exceptions. Erased events are no loss. And a
     * journal is pruned only up to a snapshot, which has the whole state, so its older events aren't needed. The backup
     * then gets a pruning marker, which makes a restore skip the journal's earlier segments.
     */
    private void reportHole(StreamId stream, Known known, Segment next) throws IOException {
        Position end = known.through;
        CopiedPages.Start start = CopiedPages.start(SegmentCodec.readBlock(next.packed(0, 1)));
        // No hole if the start is unreadable, if this is the stream's first segment, or if the segment adjoins.
        if (start == null || end.equals(Position.ZERO) || !start.after().isAfter(end)) {
            return;
        }
        if (stream.name().isJournal()) {
            store.putText(StreamObjects.of(stream).pruned(end), "{}\n", Files.createTempFile("tidemark", ".json"));
        } else if (start.after().isAfter(known.erased)) {
            report(stream.name() + " isn't complete: the server no longer has the events between "
                    + Restore.shown(stream, Position.max(end, known.erased)) + " and "
                    + Restore.shown(stream, start.after()));
        }
    }

    private void report(String hole) {
        if (holes.add(hole)) {
            onHole.accept(hole);
        }
    }

    /** A message for each added segment that doesn't continue the one before. */
    public List<String> holes() {
        return List.copyOf(holes);
    }

    /** Warnings for the operator about this run: deleted streams, and streams with gaps. They don't fail the run. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        DeletedNames.of(markedDeleted)
                .ifPresent(names -> warnings.add(
                        "streams that were deleted since the last backup, and that a restore leaves out without --with-deleted: "
                                + names));
        NameList names = new NameList();
        withGaps.forEach(name -> names.add(name.toString()));
        if (!names.isEmpty()) {
            warnings.add("streams with damaged or lost events, for which the backup has a gap: " + names);
        }
        return warnings;
    }
}
