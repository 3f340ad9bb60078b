package dev.tidemark.tier;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.BackupSource.Listed;
import dev.tidemark.tier.BackupSource.Part;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** One run of a backup: copies what is new in all streams of a {@link BackupSource} into a store. Blocks; one thread. */
public final class BackupJob {
    /** Learns how the run goes. */
    public interface Listener {
        /** @param bytes stored by the whole run so far */
        void copying(StreamName name, long bytes);

        /** A stream or journal has got new events. */
        void copied(StreamId stream, Position through, long bytes);

        /** A stream that is gone, isn't complete or has a hole, in words. */
        void note(String text);

        /** The streams that were deleted or have gaps, in words. Neither fails the run. */
        default void warn(String text) {}
    }

    private final BackupSource source;
    private final ObjectStore store;
    private final Listener listener;
    private int failures;
    private long bytesStored;

    public BackupJob(BackupSource source, ObjectStore store, Listener listener) {
        this.source = source;
        this.store = store;
        this.listener = listener;
    }

    /** Number of the streams and journals that aren't complete, and of holes. */
    public int failures() {
        return failures;
    }

    public long bytesStored() {
        return bytesStored;
    }

    /**
     * @param streams all that the server has. The backup marks its other streams as deleted
     * @throws IOException if the store can't be used, or is the backup of another server
     * @throws BackupSource.Unreachable if a request gets no response
     */
    public void run(List<Listed> streams) throws IOException {
        Set<StreamId> lacking =
                new LinkedHashSet<>(streams.stream().map(Listed::id).toList());
        Backup backup = Backup.open(store, listener::note);
        try {
            backup.streams(lacking);
            backUp(streams, lacking, backup);
        } finally {
            // No later run would find these again.
            backup.warnings().forEach(listener::warn);
        }
        failures += backup.holes().size();
    }

    private void backUp(List<Listed> streams, Set<StreamId> lacking, Backup backup) throws IOException {
        BackupRun.lacks(store, lacking);
        try {
            for (Listed stream : streams) {
                int failedBefore = failures;
                backUp(stream, backup);
                if (failures == failedBefore) {
                    lacking.remove(stream.id());
                }
            }
        } finally {
            BackupRun.lacks(store, lacking);
        }
    }

    /** Takes the step for one stream or journal. False if that fails; the others still have their turn. */
    @CanIgnoreReturnValue
    private boolean attempt(StreamName name, Backup.Step step) {
        try {
            step.run();
            return true;
        } catch (IOException e) {
            if (!source.isGone(name.owner())) {
                failures++;
                listener.note(name + " isn't complete: " + e.getMessage());
            } else if (!name.isJournal()) {
                listener.note(name + " has expired or was deleted during this run");
            }
            return false;
        }
    }

    /**
     * Copies a stream and its journals. The stream goes first, so that a history that has branched leaves the groups in the backup alone. It
     * goes again after new records, so that no group or checkpoint has passed an event that the backup lacks.
     */
    private void backUp(Listed listed, Backup backup) throws IOException {
        StreamName name = listed.id().name();
        Copy stream = new Copy(new Part(listed.id(), BackupSource.WHOLE), listed.members(), backup);
        int failedBefore = failures;
        if (attempt(name, stream)) {
            long before = bytesStored;
            attempt(name.journal(), () -> backUpJournal(name.journal(), BackupSource.WHOLE, backup));
            if (listed.isCollection()) {
                attempt(name.checkpoints(), () -> backUpCheckpoints(name.checkpoints(), listed.members(), backup));
            }
            if (bytesStored > before) {
                attempt(name, stream);
            }
            stream.report();
        } else if (failures == failedBefore && listed.members() > 1) {
            backup.spreadIsGone(listed.id());
        }
    }

    /** Copies what is new in one stream or journal, each time it runs. */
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

    /** Each member of a collection has checkpoints of its own. */
    private void backUpCheckpoints(StreamName name, int members, Backup backup) throws IOException {
        for (int i = 0; i < members; i++) {
            backUpJournal(name, members > 1 ? i : BackupSource.WHOLE, members > 1 ? backup.member(i) : backup);
        }
    }

    private void backUpJournal(StreamName name, int member, Backup backup) throws IOException {
        String record = source.journalRecord(name, member);
        StreamId journal = record == null ? null : Backup.idIn(record);
        backup.journal(name, journal);
        if (journal != null) {
            Copy records = new Copy(new Part(journal, member), 1, backup);
            records.run();
            records.report();
        }
    }

    /**
     * Copies everything that is final now; returns the id of the last event. The record is fetched after the last byte of each
     * segment, before that is stored. A server looks for a finish only if the record allows for one, so no record may be older than the events.
     */
    private Position copy(Part part, Backup backup) throws IOException {
        Position end = source.fold(part);
        backup.checkEnd(part.id(), end);
        Backup.Step record = () -> backup.record(part.id(), source.record(part));
        long before = bytesStored;
        long bytes = 1;
        while (bytes > 0 && backup.through(part.id()).isBefore(end)) {
            try {
                bytes = addSegment(part, backup, record);
            } catch (IOException | BackupSource.Unreachable first) {
                // Retention may have removed the segment while it was sent.
                bytes = addSegment(part, backup, record);
            }
            bytesStored += bytes;
        }
        if (bytesStored == before) {
            record.run();
        }
        if (part.member() != BackupSource.WHOLE && backup.through(part.id()).isBefore(end)) {
            throw new IOException("member " + part.member() + " doesn't give its newest events");
        }
        backup.endsAt(part.id(), end);
        return backup.through(part.id());
    }

    private long addSegment(Part part, Backup backup, Backup.Step record) throws IOException {
        try (InputStream segment = source.segment(part, backup.through(part.id()))) {
            return backup.add(part.id(), segment, record);
        }
    }

    /** Copies the members of a spread stream; returns the cut. Order is final up to there before any member is copied. */
    private Position copyMembers(Part whole, int members, Backup backup) throws IOException {
        // A member with a loss at its end, or with events in its window, holds the watermark below the frontier.
        Position cut = Position.max(source.fold(whole), source.end(whole).frontier());
        backup.spreadRecord(whole.id(), source.record(whole.ofMember(0)));
        List<BackupCut.Member> copied = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            Part member = whole.ofMember(i);
            // A restart during the copy may find a loss, or forget one that a later event has taken into the archive.
            Set<Gap> losses = new LinkedHashSet<>(source.end(member).losses());
            Position last = copy(member, backup.member(i));
            losses.addAll(source.end(member).losses());
            copied.add(new BackupCut.Member(
                    last,
                    losses.stream().filter(loss -> !last.isAfter(loss.to())).toList()));
        }
        // Fails if the stream was made anew meanwhile.
        backup.spreadRecord(whole.id(), source.record(whole.ofMember(0)));
        backup.cut(whole.id(), new BackupCut(cut, copied));
        return cut;
    }
}
