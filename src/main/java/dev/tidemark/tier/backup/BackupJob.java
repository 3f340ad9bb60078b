package dev.tidemark.tier.backup;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.backup.BackupSource.Listed;
import dev.tidemark.tier.backup.BackupSource.Part;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of a backup: copies the new events and records of all streams from a {@link BackupSource} to a store. Blocks;
 * one thread.
 *
 * <p>A <i>hole</i> is a range of events that the server had removed before a run could copy them. A {@link Part} is a
 * stream, a journal, or one member of these. The <i>members</i> of a spread stream are copied one after another. Their
 * <i>cut</i> is the position up to which the backup has all of them.
 */
public final class BackupJob {
    /** Receives the run's progress and findings. */
    public interface Listener {
        /**
         * Reports that a stream is being copied.
         *
         * @param bytes stored by the whole run so far
         */
        void copying(StreamName name, long bytes);

        /** Reports that new events of a stream or journal were copied. */
        void copied(StreamId stream, Position through, long bytes);

        /** Reports a stream that was deleted during the run, is incomplete, or has a hole. */
        void note(String text);

        /** Reports the streams that were deleted since the last run, or have gaps. Neither fails the run. */
        default void warn(String text) {}
    }

    private final KnownSource source;
    private final PageFetch pages;
    private final ObjectStore store;
    private final Listener listener;
    /** The streams that this run has copied, or tried to, and hasn't marked as deleted. */
    private final Set<Listed> kept = new LinkedHashSet<>();

    private int failures;
    private long bytesStored;

    public BackupJob(BackupSource source, ObjectStore store, Listener listener) {
        this.source = new KnownSource(source);
        pages = new PageFetch(source, store);
        this.store = store;
        this.listener = listener;
    }

    /** Number of the run's streams, without those that were deleted before they were copied. */
    public int streams() {
        return kept.size();
    }

    /** Number of incomplete streams and journals, plus the number of holes and of newly damaged streams. */
    public int failures() {
        return failures;
    }

    public long bytesStored() {
        return bytesStored;
    }

    /**
     * Runs the backup.
     *
     * @param listed all streams of the server, in the order of their names. The backup marks its other streams as deleted
     * @throws IOException if the store can't be used, or is the backup of another server
     * @throws BackupSource.Unreachable if a request gets no response
     */
    public void run(List<Listed> listed) throws IOException {
        Backup backup = Backup.open(store, listener::note);
        backup.beginList();
        List<Listed> streams = new ArrayList<>(listed);
        // The streams that this run hasn't copied completely yet; at first, all of them.
        Set<StreamId> lacking =
                new LinkedHashSet<>(listed.stream().map(Listed::id).toList());
        for (StreamRecord record : backup.unlistedWithLongNames(lacking)) {
            Listed stream = new Listed(
                    record.id(), record.fixed().spread(), record.fixed().isCollection());
            if (!isKnownToBeGone(stream)) {
                streams.add(stream);
                lacking.add(stream.id());
            }
        }
        try {
            backup.markMissingAsDeleted(lacking);
            backUp(streams, lacking, backup);
        } finally {
            // Warn even after a failure, because no later run would find these warnings again.
            backup.warnings().forEach(listener::warn);
        }
        failures += backup.holes().size() + backup.damaged();
    }

    private void backUp(List<Listed> streams, Set<StreamId> lacking, Backup backup) throws IOException {
        backup.mark();
        // List all streams as incomplete first, so that even a killed run leaves a warning for a restore.
        UnfinishedRunFile.write(store, lacking);
        try {
            eachPage(streams, (page, before) -> {
                Map<StreamId, KnownSource.Known> known = pages.run(page, before, backup::through);
                for (Listed stream : page) {
                    if (!stream.isCollection()) {
                        // Only the response to a fold has the time for the LastRunFile, so one stream asks for that.
                        source.use(kept.isEmpty() ? null : known.get(stream.id()));
                        backUp(stream, lacking, backup, () -> copyWithJournals(stream, backup));
                        source.use(null);
                    }
                }
            });
            // Collections come last. A source that is deleted before its turn has been copied into them by then.
            for (Listed stream : streams.stream().filter(Listed::isCollection).toList()) {
                backUp(stream, lacking, backup, () -> copyWithJournals(stream, backup));
            }
            leaveOutDeletedSources(streams, lacking, backup);
        } finally {
            backup.storeList();
            UnfinishedRunFile.write(store, lacking);
        }
    }

    private interface PageStep {
        /** @param before the name before the page's first one; empty for none */
        void run(List<Listed> page, String before) throws IOException;
    }

    private static void eachPage(List<Listed> streams, PageStep step) throws IOException {
        for (int from = 0; from < streams.size(); from += PageFetch.STREAMS) {
            step.run(
                    streams.subList(from, Math.min(streams.size(), from + PageFetch.STREAMS)),
                    from == 0 ? "" : streams.get(from - 1).id().name().value());
        }
    }

    private interface Turn {
        void take() throws Gone;
    }

    /** Copies a stream, or marks it as deleted. The state of an earlier run would lack its last events and erasures. */
    private void backUp(Listed stream, Set<StreamId> lacking, Backup backup, Turn turn) throws IOException {
        int failedBefore = failures;
        try {
            turn.take();
            kept.add(stream);
        } catch (Gone e) {
            leaveOut(stream, backup);
        }
        if (failures == failedBefore) {
            lacking.remove(stream.id());
        }
    }

    private void leaveOut(Listed stream, Backup backup) throws IOException {
        kept.remove(stream);
        backup.markAsDeleted(stream.id());
        listener.note(stream.id().name() + " has expired or was deleted during this run");
    }

    /**
     * Marks the collections and their sources that were deleted after their turn. A checkpoint forgets a deleted source, so a
     * restored collection would copy it a second time. The collections are then copied again, for its last events.
     */
    private void leaveOutDeletedSources(List<Listed> streams, Set<StreamId> lacking, Backup backup) throws IOException {
        List<Listed> collections = kept.stream().filter(Listed::isCollection).toList();
        List<String> prefixes = collections.stream().map(this::prefixOf).toList();
        List<Listed> deleted = new ArrayList<>();
        eachPage(
                streams,
                (page, before) -> deleted.addAll(gone(
                        page.stream()
                                .filter(kept::contains)
                                .filter(stream -> stream.isCollection()
                                        || prefixes.stream()
                                                .anyMatch(stream.id().name().value()::startsWith))
                                .toList(),
                        () -> pages.listed(before, page.size()))));
        if (deleted.isEmpty()) {
            return;
        }
        List<Listed> whole = collections.stream()
                .filter(collection -> !lacking.contains(collection.id()) && !deleted.contains(collection))
                .toList();
        whole.forEach(collection -> lacking.add(collection.id()));
        for (Listed stream : deleted) {
            leaveOut(stream, backup);
        }
        for (Listed collection : whole) {
            Copy rest = new Copy(new Part(collection.id(), BackupSource.WHOLE), collection.members(), backup);
            backUp(
                    collection,
                    lacking,
                    backup,
                    () -> attempt(collection, collection.id().name(), rest));
            rest.report();
        }
    }

    /** Finds the deleted ones among some streams. A new list spares most of them a request. */
    private List<Listed> gone(List<Listed> streams, Supplier<List<Listed>> list) {
        Map<StreamId, BackupSource.State> states = new HashMap<>();
        if (streams.size() > 1) {
            list.get().forEach(stream -> states.compute(stream.id(), (id, none) -> stream.state()));
        }
        List<Listed> gone = new ArrayList<>();
        for (Listed stream : streams) {
            BackupSource.State state = states.get(stream.id());
            source.use(state == null ? null : new KnownSource.Known(stream.id(), state, Position.ZERO, null));
            if (isKnownToBeGone(stream)) {
                gone.add(stream);
            }
        }
        source.use(null);
        return gone;
    }

    /** The prefix of a collection's sources. If its record can't be read, any stream may be one. */
    private String prefixOf(Listed collection) {
        try {
            return recordOf(collection).settings().get(Setting.COLLECT) instanceof String prefix ? prefix : "";
        } catch (IOException unknown) {
            return "";
        }
    }

    private StreamRecord recordOf(Listed stream) throws IOException {
        return RecordText.parse(source.record(new Part(stream.id(), stream.members() > 1 ? 0 : BackupSource.WHOLE)));
    }

    /** The stream that is being copied has expired or was deleted. */
    private static final class Gone extends Exception {
        private static final long serialVersionUID = 1L;
    }

    /**
     * Runs a step for a stream or its journal. A failure is reported and returns false, so that the other streams are
     * still copied.
     */
    @CanIgnoreReturnValue
    private boolean attempt(Listed stream, StreamName name, Backup.Step step) throws Gone {
        try {
            step.run();
            return true;
        } catch (IOException e) {
            source.use(null);
            if (isKnownToBeGone(stream)) {
                throw new Gone();
            }
            failures++;
            listener.note(name + " isn't complete: " + e.getMessage());
            return false;
        }
    }

    private boolean isKnownToBeGone(Listed stream) {
        try {
            return isGone(stream);
        } catch (IOException | BackupSource.Unreachable unknown) {
            return false;
        }
    }

    /** True if the server has deleted a stream, or has irrevocably begun to. Another stream may have its name by now. */
    private boolean isGone(Listed stream) throws IOException {
        StreamId id = stream.id();
        try {
            StreamRecord record = recordOf(stream);
            Membership head = record.membership();
            return record.deleted()
                    || (head != null && head.state() == Membership.State.DELETING)
                    || replaces(record.id().generation(), id);
        } catch (BackupSource.NotFound e) {
            return true;
        } catch (IOException refused) {
            // The request doesn't fit a new stream if only one of the two is spread.
            try {
                return replaces(source.generation(id.name()), id);
            } catch (BackupSource.NotFound e) {
                return true;
            }
        }
    }

    /** A recreated adopted key is no deletion: its old events get another name, and its groups stay. */
    private static boolean replaces(Generation present, StreamId stream) {
        return !present.equals(stream.generation())
                && !(present.isAdopted() && stream.generation().isAdopted());
    }

    /**
     * Copies a stream and its journals. The order has two reasons.
     *
     * <p>The stream comes first, because its history may have <i>diverged</i>: the server's archive doesn't continue
     * the backup's, for example after a restore from an older copy. The copy then fails before the backup's groups are
     * overwritten with positions from the other history.
     *
     * <p>If the journals had new records, the stream is copied again. A group may meanwhile have passed events that the
     * first copy lacks, and a restore must have those events.
     */
    private void copyWithJournals(Listed listed, Backup backup) throws Gone {
        StreamName name = listed.id().name();
        Copy stream = new Copy(new Part(listed.id(), BackupSource.WHOLE), listed.members(), backup);
        if (attempt(listed, name, stream)) {
            long before = bytesStored;
            attempt(listed, name.journal(), () -> backUpJournal(listed, name.journal(), BackupSource.WHOLE, backup));
            if (listed.isCollection()) {
                attempt(listed, name.checkpoints(), () -> backUpCheckpoints(listed, backup));
            }
            if (bytesStored > before) {
                attempt(listed, name, stream);
            }
            stream.report();
        }
    }

    /** Copies the new events of one stream or journal. May run several times. */
    private final class Copy implements Backup.Step {
        private final Part part;
        private final int members;
        private final Backup backup;
        private Position through = Position.ZERO;
        private long bytes;

        Copy(Part part, int members, Backup backup) {
            this.part = part;
            this.members = members;
            this.backup = backup;
        }

        @Override
        public void run() throws IOException {
            listener.copying(part.id().name(), bytesStored);
            long before = bytesStored;
            through = members > 1 ? copyMembers(part, members, backup) : copy(part, backup);
            bytes += bytesStored - before;
        }

        void report() {
            if (bytes > 0) {
                listener.copied(part.id(), through, bytes);
            }
        }
    }

    /** Copies a collection's checkpoints. Each member of a spread collection has its own. */
    private void backUpCheckpoints(Listed collection, Backup backup) throws IOException {
        StreamName name = collection.id().name().checkpoints();
        int members = collection.members();
        for (int i = 0; i < members; i++) {
            backUpJournal(
                    collection, name, members > 1 ? i : BackupSource.WHOLE, members > 1 ? backup.member(i) : backup);
        }
    }

    private void backUpJournal(Listed owner, StreamName name, int member, Backup backup) throws IOException {
        StreamId journal = journalOf(owner, name, member);
        backup.journal(name, journal);
        while (journal != null) {
            try {
                Copy records = new Copy(new Part(journal, member), 1, backup);
                records.run();
                records.report();
                return;
            } catch (IOException e) {
                StreamId present = journalOf(owner, name, member);
                if (journal.equals(present)) {
                    throw e;
                }
                // The stream's groups were deleted meanwhile.
                backup.markAsDeleted(journal);
                journal = present;
            }
        }
    }

    /** The journal that a stream has now; null if it has none. */
    private @Nullable StreamId journalOf(Listed owner, StreamName name, int member) throws IOException {
        String text = source.journalRecord(name, member);
        // A journal doesn't name its stream's generation, and a deleted stream has none.
        if (isGone(owner)) {
            throw new IOException(owner.id().name() + " was deleted");
        }
        StreamRecord record = text == null ? null : RecordText.parse(text);
        return record == null || record.deleted() ? null : record.id();
    }

    /**
     * Copies all events that are final now, and returns the id of the last one.
     *
     * <p>The stream's record is fetched after the last byte of each segment, and stored before that segment. So the
     * backup's record is never older than its events. That matters for a finished stream. Its record gets a flag before
     * the finish event is stored, and a server looks for that event only if the flag is set. With an older record, the
     * restored stream would seem unfinished.
     */
    private Position copy(Part part, Backup backup) throws IOException {
        Backup.Step record = () -> backup.record(part.id(), source.record(part));
        backup.check(part.id());
        Position end;
        try {
            end = source.fold(part);
        } catch (IOException noFold) {
            // The disk may be full, or Redis unreachable. The archived events are worth copying all the more.
            try {
                copyThrough(Position.MAX, part, backup, record);
            } catch (IOException second) {
                noFold.addSuppressed(second);
            }
            throw noFold;
        }
        // `end` is the server's watermark after a fold. If the backup reaches further, the histories have diverged, and
        // this throws.
        backup.checkEnd(part.id(), end);
        long before = bytesStored;
        copyThrough(end, part, backup, record);
        if (bytesStored == before) {
            // No segment was stored, so the record wasn't either. The settings may have changed all the same.
            record.run();
        }
        bytesStored += backup.repair(part.id(), after -> source.segment(part, after), record);
        if (part.member() != BackupSource.WHOLE && backup.through(part.id()).isBefore(end)) {
            throw new IOException("member " + part.member() + " doesn't give its newest events");
        }
        // If the backup still ends below the watermark, the run will warn that the stream has a gap.
        backup.endsAt(part.id(), end);
        return backup.through(part.id());
    }

    /** Fetches segments until the backup reaches a position, or the server has no more. */
    private void copyThrough(Position end, Part part, Backup backup, Backup.Step record) throws IOException {
        // 1 only lets the loop begin.
        long bytes = 1;
        while (bytes > 0 && backup.through(part.id()).isBefore(end)) {
            try {
                bytes = addSegment(part, backup, record);
            } catch (IOException | BackupSource.Unreachable first) {
                // Retry once: retention may have removed the segment while it was being sent.
                bytes = addSegment(part, backup, record);
            }
            bytesStored += bytes;
        }
    }

    private long addSegment(Part part, Backup backup, Backup.Step record) throws IOException {
        try (InputStream segment = source.segment(part, backup.through(part.id()))) {
            return backup.add(part.id(), segment, record);
        }
    }

    /**
     * Copies the members of a spread stream, and returns the cut. The cut is chosen first, at a position up to which
     * order is final.
     */
    private Position copyMembers(Part whole, int members, Backup backup) throws IOException {
        // The watermark alone may be too low: a member with a loss at its end, or with events in its window, holds it
        // below the frontier.
        Position cut = Position.max(source.fold(whole), source.end(whole).frontier());
        backup.spreadRecord(whole.id(), source.record(whole.ofMember(0)));
        List<BackupCut.Member> copied = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            Part member = whole.ofMember(i);
            // Fetch the losses before and after the copy. A restart in between may find a new loss, or stop listing one
            // that has been archived with a later event.
            Set<Gap> losses = new LinkedHashSet<>(source.end(member).losses());
            Position last = copy(member, backup.member(i));
            losses.addAll(source.end(member).losses());
            // Keep only the losses at the member's end. Those that a copied event has followed are in the segments.
            copied.add(new BackupCut.Member(
                    last,
                    losses.stream().filter(loss -> !last.isAfter(loss.to())).toList()));
        }
        // Fails if the stream was recreated meanwhile.
        backup.spreadRecord(whole.id(), source.record(whole.ofMember(0)));
        backup.cut(whole.id(), new BackupCut(cut, copied));
        return cut;
    }
}
