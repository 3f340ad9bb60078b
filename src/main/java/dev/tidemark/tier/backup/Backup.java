package dev.tidemark.tier.backup;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.DeletedNames;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.MemberStore;
import dev.tidemark.tier.NameList;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.io.InputStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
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
 *   <li>{@link #repair} fetches ranges again that an earlier run had, or should have had.
 *   <li>{@link #markAsDeleted} stores the tombstone of a stream that is deleted before its copy is complete.
 *   <li>{@link #storeList} lists what the backup should hold now.
 *   <li>{@link #holes} and {@link #warnings} report what the backup lacks.
 * </ol>
 *
 * <p>A spread stream has a record at the top of the backup ({@link #spreadRecord}). Each of its members is stored like
 * a stream in a subfolder, which is a {@code Backup} of its own ({@link #member}). Last comes the stream's <i>cut</i>,
 * the position up to which the backup has all members.
 *
 * <p>A backup can lack events in two ways. A <i>hole</i> is a range that the server had pruned before a run could copy
 * it; the run then counts as failed. A <i>gap</i> is a range that was lost or damaged on the server too, and causes
 * a warning. If its cause is a damaged file, the first run that meets it fails too.
 *
 * <p>Stored objects are never changed, so an interrupted backup is valid as far as it got. Only one process may write
 * to a backup at a time. Calls block; one thread.
 */
public final class Backup {
    private final ObjectStore store;

    /** The state of each generation of a stream or journal, by its folder in the store. */
    private final NavigableMap<String, BackupFolder> streams = new TreeMap<>();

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

    /** The streams in which this run has met damage on the server that is new to the backup, including members. */
    private final Set<StreamName> withDamage;

    /** The list that the store has. */
    private ContentList list = ContentList.NONE;

    /** True once {@link #beginList} was called. */
    private boolean keepsList;

    private final List<String> forgotten = new ArrayList<>();

    private Backup(ObjectStore store, Consumer<String> onHole, Set<StreamName> withGaps, Set<StreamName> withDamage) {
        this.withGaps = withGaps;
        this.withDamage = withDamage;
        this.onHole = onHole;
        this.store = store;
    }

    /**
     * Opens a backup, and reports holes as they are found.
     *
     * @param onHole gets each of the {@link #holes} before its segment is stored, because no later run can find it
     */
    public static Backup open(ObjectStore store, Consumer<String> onHole) throws IOException {
        return open(store, onHole, new TreeSet<>(), new TreeSet<>());
    }

    private static Backup open(
            ObjectStore store, Consumer<String> onHole, Set<StreamName> withGaps, Set<StreamName> withDamage)
            throws IOException {
        Backup backup = new Backup(store, onHole, withGaps, withDamage);
        for (ObjectStore.Stored object : FormatMark.checked(store.list(StreamObjects.ROOT))) {
            StreamObjects owner = StreamObjects.owning(object.name());
            if (owner != null) {
                backup.known(owner).add(object);
            }
        }
        backup.list = ContentList.read(store);
        backup.list
                .entries()
                .forEach((folder, entry) ->
                        backup.known(new StreamObjects(folder)).expect(entry));
        return backup;
    }

    /** Stores the {@link FormatMark}, before the first record or segment. */
    void mark() throws IOException {
        Path scratch = Files.createTempFile("tidemark", ".json");
        try {
            FormatMark.mark(store, scratch);
        } finally {
            Files.deleteIfExists(scratch);
        }
    }

    /** Makes this run keep the backup's {@link ContentList}. The run must end with {@link #storeList}. */
    void beginList() {
        keepsList = true;
    }

    /** Stores the list of all that the backup should hold now, unless it is unchanged, and so for each member's folder. */
    void storeList() throws IOException {
        for (Backup member : members.values()) {
            member.storeList();
        }
        Map<String, ContentList.Entry> entries = new TreeMap<>();
        for (BackupFolder folder : streams.values()) {
            ContentList.Entry entry = folder.entry(store);
            if (!entry.record().isEmpty()) {
                entries.put(entry.folder(), entry);
            }
        }
        if (list.isDamaged() || !entries.equals(list.entries())) {
            storeList(entries);
        }
    }

    private void storeList(Map<String, ContentList.Entry> entries) throws IOException {
        String name = ContentList.name(StreamObjects.EPOCH, StreamObjects.numberOf(list.object()) + 1);
        Path file = Files.createTempFile("tidemark", ".txt");
        try {
            try (Writer out = Files.newBufferedWriter(file)) {
                ContentList.write(entries.values(), out);
            }
            store.put(name, file);
        } finally {
            Files.deleteIfExists(file);
        }
        list = new ContentList(name, entries, false);
        for (ObjectStore.Stored older : store.list(ContentList.ROOT)) {
            if (!older.name().equals(name)) {
                store.delete(older.name());
            }
        }
    }

    /**
     * The backup's streams that the server may have although its list lacks them. A long name is cut on disk, so a server
     * that can't read the record knows such a stream only when it is asked for it.
     */
    List<StreamRecord> unlistedWithLongNames(Set<StreamId> there) throws IOException {
        Set<String> listed =
                there.stream().map(stream -> StreamObjects.of(stream).folder()).collect(Collectors.toSet());
        List<StreamRecord> records = new ArrayList<>();
        for (BackupFolder folder : streams.values()) {
            String name = folder.names.folder();
            StreamRecord record = folder.names.hasCutName() && !listed.contains(name) ? folder.readRecord(store) : null;
            if (record != null && !record.deleted() && !record.id().name().isHidden()) {
                records.add(record);
            }
        }
        return records;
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
        for (String name : gone) {
            StreamRecord record = recordOfDeleted(known(new StreamObjects(name)));
            if (record != null) {
                records.add(record);
            }
        }
        // If the server has none of the backup's streams, this is probably the wrong backup, and marking them all as
        // deleted would be harmful. Journals and streams with a lifetime vanish by themselves, so their absence alone
        // says nothing about the server. Neither does that of a stream which an earlier run has marked.
        long count = gone.size()
                - records.stream()
                        .filter(record -> record.deleted()
                                || record.id().name().isJournal()
                                || record.settings().containsKey(Setting.EXPIRE_AFTER)
                                || record.settings().containsKey(Setting.EXPIRE_AT))
                        .count();
        // If an adopted Redis key is recreated, its old events become a stream of another name, with the same
        // generation. The old name gets a tombstone, but the server still has that stream.
        Set<Generation> present = there.stream().map(StreamId::generation).collect(Collectors.toSet());
        Predicate<StreamRecord> isRenamed =
                record -> present.contains(record.id().generation());
        if (count > 0 && gone.size() == streams.size() && records.stream().noneMatch(isRenamed)) {
            throw new IOException(
                    "the server has none of the " + count
                            + " streams in this backup: it is the backup of another server, or this one has lost its data."
                            + " If they were all deleted on purpose, keep this backup for their events, and back up to a new place");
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
        markedDeleted.removeIf(isRenamed);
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

    /** Marks a stream with its journals as deleted, or a journal, if the server has deleted it during this run. */
    void markAsDeleted(StreamId stream) throws IOException {
        StreamName name = stream.name();
        List<BackupFolder> folders = new ArrayList<>(List.of(known(StreamObjects.of(stream))));
        for (StreamName journal :
                name.isJournal() ? List.<StreamName>of() : List.of(name.journal(), name.checkpoints())) {
            String prefix = StreamObjects.folderOf(journal);
            folders.addAll(streams.subMap(prefix, prefix + Character.MAX_VALUE).values());
        }
        for (BackupFolder folder : folders) {
            // The events that the deletion has taken from this run aren't damaged.
            folder.end = folder.listed.end();
            StreamRecord record = recordOfDeleted(folder);
            if (record != null) {
                storeTombstone(record);
            }
        }
        withGaps.remove(name);
        withDamage.remove(name);
    }

    /** The record of a stream that the server doesn't have; null if the backup has none, or only a damaged one. */
    private @Nullable StreamRecord recordOfDeleted(BackupFolder folder) throws IOException {
        StreamRecord record = folder.readRecord(store);
        if (record == null && folder.record != null) {
            report(folder.record.name() + " is damaged, and the server doesn't have that stream any more. Remove "
                    + folder.names.folder() + " if nobody needs its events");
        }
        return record;
    }

    private void storeTombstone(StreamRecord record) throws IOException {
        BackupFolder folder = known(StreamObjects.of(record.id()));
        if (folder.hasVanished()) {
            // Nothing can bring the folder back, and an operator may have removed it on purpose.
            streams.remove(folder.names.folder());
            forgotten.add(folder.names.folder());
            return;
        }
        // Replace a damaged or missing record with its copy from the list.
        if (!folder.text.equals(folder.storedText(store))) {
            put(
                    folder,
                    Collections.max(List.of(folder.listed.record(), folder.record == null ? "" : folder.record.name())),
                    folder.text);
        }
        if (!record.deleted()) {
            add(folder, RecordText.file(record.tombstone()));
            markedDeleted.add(record);
        }
    }

    private BackupFolder known(StreamObjects objects) {
        return streams.computeIfAbsent(objects.folder(), BackupFolder::new);
    }

    /** Stores a stream's record, the content of its {@code stream.json}, unless the backup's newest record is equal. */
    public void record(StreamId stream, String record) throws IOException {
        StreamRecord parsed = RecordText.parse(record);
        if (!parsed.id().equals(stream)) {
            throw new IOException("this isn't the record of " + stream + ": it was just made anew");
        }
        if (parsed.deleted()) {
            // The caller marks the whole stream. A tombstone in one member alone would hide that member from restores.
            throw new IOException(stream.name() + " is just being deleted");
        }
        BackupFolder known = known(StreamObjects.of(stream));
        // A restore brings back the events that only archive_max_age has erased.
        known.erased = parsed.erasure().aged().byEventAge();
        known.text = known.storedText(store).equals(record) ? record : "";
        if (known.text.isEmpty()) {
            add(known, record);
            // The record lists a loss beyond the backup's end, so this run brings a new gap.
            if (parsed.losses().stream().anyMatch(loss -> loss.through().isAfter(known.through()))) {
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
            member = open(
                    new MemberStore(store, index),
                    hole -> report("member " + index + " of " + hole),
                    withGaps,
                    withDamage);
            member.keepsList = keepsList;
            member.mark();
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
                                head.id(),
                                head.settings(),
                                head.createdMs(),
                                /* deleted= */ false,
                                /* adoption= */ null,
                                head.revision(),
                                /* keyEnds= */ null,
                                /* membership= */ null)
                        .withSourcesOf(head)));
    }

    /**
     * Records that the backup has every member of a spread stream up to a cut. A cut below the stored one is ignored.
     */
    public void cut(StreamId stream, BackupCut cut) throws IOException {
        BackupCut before = BackupCut.newest(store, stream);
        if (before == null || !before.through().isAfter(cut.through())) {
            BackupFolder known = known(StreamObjects.of(stream));
            known.cut = cut.store(store, stream, known.listed.cut());
        }
    }

    private void add(BackupFolder known, String record) throws IOException {
        // The name of such a record says that the backup has a list.
        if (keepsList && list.object().isEmpty()) {
            storeList(Map.of());
        }
        long n = known.nextRecord();
        put(known, keepsList ? known.names.listedRecord(n) : known.names.record(StreamObjects.EPOCH, n), record);
    }

    private void put(BackupFolder known, String name, String record) throws IOException {
        byte[] content = record.getBytes(StandardCharsets.UTF_8);
        store.put(name, content);
        known.record = new ObjectStore.Stored(name, content.length);
        known.text = record;
    }

    /** The last event of a stream that the backup has; {@link Position#ZERO} if there is none. */
    public Position through(StreamId stream) {
        return known(StreamObjects.of(stream)).through();
    }

    /** An action on a backup. */
    public interface Step {
        void run() throws IOException;
    }

    /**
     * Stores a segment that follows {@link #through}, after every byte of it was checked.
     *
     * @param segment as the server packed it
     * @return number of bytes; 0 if the server had nothing more
     * @throws IOException if the segment is damaged or was cut short, or has another history; then nothing is stored
     */
    public long add(StreamId stream, InputStream segment, Step beforeStoring) throws IOException {
        try (ReceivedSegment received = new ReceivedSegment()) {
            received.receive(segment);
            if (received.bytes > 0) {
                BackupFolder known = known(StreamObjects.of(stream));
                Position end = known.through();
                if (!received.through.isAfter(end)) {
                    throw new IOException("the segment ends at " + received.through + ", and the backup at " + end);
                }
                // A segment usually begins at the backup's end. But one from the server's tier may begin earlier, and
                // must then have the backup's last event.
                if (received.start != null
                        && received.start.isBefore(end)
                        && !received.accountsFor(end, stream.generation())) {
                    throw divergedHistory(stream);
                }
                beforeStoring.run();
                // Warn only of a gap that is new to the backup, and that isn't just the erased history.
                if (received.gaps.through().isAfter(Position.max(end, known.erased))) {
                    withGaps.add(stream.name());
                }
                if (received.gaps.damagedThrough().isAfter(Position.max(Position.max(end, known.end), known.erased))) {
                    withDamage.add(stream.name());
                }
                store(stream, known, end, received);
            }
            return received.bytes;
        }
    }

    /** Stores a segment as the one that follows a position. */
    private void store(StreamId stream, BackupFolder known, Position after, ReceivedSegment received)
            throws IOException {
        reportHole(stream, known, after, received);
        StreamObjects.Range range = new StreamObjects.Range(after, received.through, StreamObjects.EPOCH);
        ObjectStore.Stored object = new ObjectStore.Stored(known.names.segment(range), received.bytes);
        received.storeIn(store, object.name());
        boolean hasHole = !after.equals(Position.ZERO)
                && !stream.name().isJournal()
                && received.beginsAfter(Position.max(after, known.erased));
        known.stored(
                new SegmentChain.Part(object, range),
                hasHole || received.gaps.damagedThrough().isAfter(Position.max(after, known.erased)));
    }

    // ---- repairs

    /** Fetches the segment with a stream's next events. */
    interface Fetch {
        InputStream after(Position position) throws IOException;
    }

    /** Retries once, as for new segments: retention may have removed the segment while it was being sent. */
    private static ReceivedSegment fetchTwice(Fetch fetch, Position after) throws IOException {
        try {
            return fetchOnce(fetch, after);
        } catch (IOException | BackupSource.Unreachable first) {
            return fetchOnce(fetch, after);
        }
    }

    private static ReceivedSegment fetchOnce(Fetch fetch, Position after) throws IOException {
        ReceivedSegment received = new ReceivedSegment();
        try (InputStream response = fetch.after(after)) {
            received.receive(response);
            return received;
        } catch (IOException | RuntimeException e) {
            received.close();
            throw e;
        }
    }

    /** Finds the segments of a stream that were cut short. Call this before {@link #through}. */
    void check(StreamId stream) throws IOException {
        known(StreamObjects.of(stream)).checkSizes(store);
    }

    /**
     * Fetches the ranges again that the backup lacks: those of missing or cut segments, and those that the server
     * couldn't read in an earlier run. A new segment is stored only if it has all events that the backup has in its
     * range, because it may take their place. Call this after {@link #record}.
     *
     * @return number of bytes that were stored
     */
    long repair(StreamId stream, Fetch fetch, Step beforeStoring) throws IOException {
        BackupFolder known = known(StreamObjects.of(stream));
        long bytes = 0;
        Position at = Position.ZERO;
        for (StreamObjects.Range lacking : known.lacking()) {
            boolean hasGained = false;
            // The server may divide the range differently now. Its segments wait here, by the positions that they
            // follow, until one of them brings an event.
            NavigableMap<Position, ReceivedSegment> waiting = new TreeMap<>();
            try {
                for (at = Position.max(at, lacking.after()); at.isBefore(lacking.through()); ) {
                    ReceivedSegment received = fetchTwice(fetch, at);
                    waiting.put(at, received);
                    long gain = gain(stream, known, at, received);
                    hasGained |= gain > 0;
                    if (gain < 0 || !(hasGained || received.through.isBefore(lacking.through()))) {
                        break;
                    }
                    at = received.through;
                    while (hasGained && !waiting.isEmpty()) {
                        Map.Entry<Position, ReceivedSegment> first = waiting.pollFirstEntry();
                        try (ReceivedSegment next = first.getValue()) {
                            beforeStoring.run();
                            store(stream, known, first.getKey(), next);
                            bytes += next.bytes;
                        }
                    }
                }
            } finally {
                for (ReceivedSegment needless : waiting.values()) {
                    needless.close();
                }
            }
        }
        known.deleteReplaced(store);
        for (StreamObjects.Range hole : known.holes()) {
            report(stream.name() + " isn't complete: " + known.names.segment(hole)
                    + " or others of that range are missing or damaged, and the server can't replace them."
                    + " Keep this backup, and begin a new one");
        }
        return bytes;
    }

    /** The number of events after a position that only a fetched segment has; -1 if it must not be stored. */
    private long gain(StreamId stream, BackupFolder known, Position after, ReceivedSegment received)
            throws IOException {
        if (!received.through.isAfter(after)) {
            return -1;
        }
        // A journal that begins later begins with a snapshot, and so needs no earlier event.
        return stream.name().isJournal() && received.beginsAfter(after) && !received.through.isBefore(known.through())
                ? 1
                : received.gain(known.chain(), store, stream.generation(), Position.max(after, known.erased));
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
        BackupFolder known = known(StreamObjects.of(stream));
        boolean isShort = watermark.isAfter(Position.max(known.through(), known.erased));
        if (isShort) {
            withGaps.add(stream.name());
            if (watermark.isAfter(known.end)) {
                withDamage.add(stream.name());
            }
        }
        known.end = isShort ? watermark : Position.ZERO;
    }

    private IOException divergedHistory(StreamId stream) {
        return new IOException("the server's history differs from the backup's: the server lacks "
                + Restore.shown(stream, through(stream))
                + ", as after a start from an older copy. Keep this backup for its events, and back up to a new place");
    }

    /**
     * Reports a hole if a segment begins after the backup's end, with two exceptions. Erased events are no loss. And a
     * journal is pruned only up to a snapshot, which has the whole state, so its older events aren't needed. The backup
     * then gets a pruning marker, which makes a restore skip the journal's earlier segments.
     */
    private void reportHole(StreamId stream, BackupFolder known, Position end, ReceivedSegment next)
            throws IOException {
        Position start = next.start;
        // No hole if the start is unreadable, if the segment adjoins, or if the backup has never had earlier events.
        if (start == null
                || !start.isAfter(end)
                || (end.equals(Position.ZERO) && known.listed.segment().isEmpty())) {
            return;
        }
        if (!stream.name().isJournal()) {
            // If stored segments span the hole, the run that stored them has reported the missing events.
            if (start.isAfter(known.erased) && !known.spans(end, start)) {
                report(stream.name() + " isn't complete: the server no longer has the events between "
                        + Restore.shown(stream, Position.max(end, known.erased)) + " and "
                        + Restore.shown(stream, start));
            }
        } else if (!end.equals(Position.ZERO)) {
            store.putText(known.names.pruned(end), "{}\n", Files.createTempFile("tidemark", ".json"));
            known.pruned = Position.max(known.pruned, end);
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

    /** Number of streams in which this run has met damage on the server that earlier runs haven't. */
    int damaged() {
        return withDamage.size();
    }

    /** Warnings for the operator about this run: deleted streams, and streams with gaps. They don't fail the run. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        DeletedNames.of(markedDeleted)
                .ifPresent(names -> warnings.add(
                        "streams that were deleted since the last backup, and that a restore leaves out without --with-deleted: "
                                + names));
        NameList vanished = new NameList();
        forgotten.forEach(vanished::add);
        if (!vanished.isEmpty()) {
            warnings.add("folders of deleted streams that the backup doesn't have any more: " + vanished);
        }
        NameList names = new NameList();
        withGaps.forEach(name -> names.add(name.toString()));
        if (!names.isEmpty()) {
            warnings.add("streams with damaged or lost events, for which the backup has a gap: " + names);
        }
        return warnings;
    }
}
