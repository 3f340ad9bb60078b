package dev.tidemark.tier.owner;

import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.FileRule;
import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.backup.Restore;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of a stream's segments its retention removes. One for each stream; one thread at a time.
 *
 * <p>The {@link RetentionRules} decide, as on the local disk. The tier can't just follow the local files, because a server
 * that has started from the tier has only the newest events. But no event is removed from the tier while the local disk
 * has it, and the segments of the newest day or hour stay. A segment counts as long, because its events may have lain in a long
 * file. Two kinds go together, like their file: the segments of a file that has expired on the disk, and those of one
 * hourly file.
 *
 * <p>Segments also go if all their events are erased, or if they lie below the stream's <i>cut</i>. That position is
 * decided elsewhere: by the head for the members of a spread stream, and by a compaction for the shared queue.
 *
 * <p>The caller asks {@link #expired}, which sends no request. For an adopted stream, the decision may need a segment's
 * <i>foot</i>, the table at its end. The result is then {@link #UNDECIDED}, and the caller calls {@link #readFoot}, and
 * asks again.
 */
final class SegmentRetention {
    /** The result of {@link #expired} if {@link #readFoot} must come first. */
    static final int UNDECIDED = -1;

    private final ObjectStore store;
    private final Clock clock;

    /** The roll file in which each segment's last block begins. Only for an adopted stream, whose ids aren't times. */
    private final Map<SegmentChain.Part, Integer> feet = new HashMap<>();

    /** A segment whose foot {@link #expired} needs, and that isn't read yet; null if there is none. */
    private SegmentChain.@Nullable Part unread;

    SegmentRetention(ObjectStore store, Clock clock) {
        this.store = store;
        this.clock = clock;
    }

    /**
     * Number of the oldest segments that are to be removed, or {@link #UNDECIDED}. Doesn't block.
     *
     * @param localBegin everything up to here is gone from the local disk
     * @param localExpired retention is known to have removed the local files up to here
     */
    int expired(TierUpload.Source stream, TierIndex.Copied copy, Position localBegin, Position localExpired) {
        SegmentChain segments = copy.segments();
        // Journals and the shared queue have no limits. Their cut shows which segments are outdated.
        boolean isHidden = stream.id().name().isHidden();
        if (!isHidden
                && !stream.settings().prunesArchive()
                && stream.cut().equals(Position.ZERO)
                && stream.erased().equals(Position.ZERO)) {
            return 0;
        }
        // Segments up to here may go. An ordinary stream keeps all that the local disk still has, and all that a
        // collection needs after its checkpoint.
        Position bound = isHidden ? stream.cut() : Position.min(localBegin, stream.prunable());
        // A server that starts from the tier restores the events from this time on: those of the last acceptance
        // window.
        long neededFromMs = segments.through().ms() - Restore.neededMs(stream.settings());
        // The oldest segments that may go at all: never the last one, nor one above the bound, nor one that a start
        // needs.
        int free = (int) segments.parts().stream()
                .limit(Math.max(0, segments.parts().size() - 1))
                .map(part -> part.range().through())
                .takeWhile(last -> !last.isAfter(bound) && last.ms() <= neededFromMs)
                .count();
        // Remove nothing while the clock can't be trusted, because ages would be wrong.
        if (free == 0 || !clock.trouble().isEmpty()) {
            return 0;
        }
        // overLimits() sets this field if it needs a foot that isn't read yet. Its result is then discarded.
        unread = null;
        int gone = isHidden ? free : overLimits(stream, copy, free, localExpired);
        // Segments with only erased events go too.
        while (gone < free && !segments.parts().get(gone).range().through().isAfter(stream.erased())) {
            gone++;
        }
        return unread == null ? gone : UNDECIDED;
    }

    /**
     * Number of the oldest segments that exceed the stream's limits.
     *
     * @param free the maximum number of segments that may be removed
     */
    private int overLimits(TierUpload.Source stream, TierIndex.Copied copy, int free, Position localExpired) {
        RetentionRules limits = RetentionRules.of(stream.settings(), clock.retentionMs());
        FileRule rule = new FileRule(stream.settings().roll(), stream.id().generation());
        List<SegmentChain.Part> parts = copy.segments().parts();
        long bytes = copy.segments().bytes();
        boolean isHourly = stream.settings().roll() == StreamSettings.Roll.HOURLY;
        int gone = 0;
        // Each iteration looks at the segments of one roll file, from "gone" up to "end".
        while (gone < free && unread == null) {
            int file = file(rule, parts, gone);
            int end = gone + 1;
            while (end < free && unread == null && file(rule, parts, end) <= file) {
                end++;
            }
            if (file >= file(rule, parts, parts.size() - 1)) {
                break;
            }
            Position last = parts.get(end - 1).range().through();
            Position newest = new Position(rule.newestMs(file, last), 0);
            CopiedPages.Start start = copy.start();
            Position first = gone == 0 && start != null
                    ? start.earliest()
                    : parts.get(gone).range().after();
            boolean isFile =
                    !last.isAfter(localExpired) || (isHourly && rule.idsTellTime() && rule.fileOf(first) == file);
            boolean goesAsFile = isFile && limits.mayRemove(newest, bytes);
            for (; gone < end; gone++) {
                SegmentChain.Part part = parts.get(gone);
                long size = part.object().bytes();
                if (!goesAsFile
                        && part.range().through().isAfter(stream.cut())
                        && !limits.removes(new RetentionRules.Oldest(newest, size, bytes - size), bytes)) {
                    return gone;
                }
                bytes -= size;
            }
        }
        return gone;
    }

    /**
     * The roll file of a segment's last event. Usually the event's id shows that.
     *
     * <p>An adopted stream's ids needn't be times, so its file is read from a foot. A foot names the file in which its
     * segment's last block begins, which may be too early for the last event. So the foot of the next segment is used,
     * or of a later one if that is damaged. The result may be too late, which only keeps a segment longer. If that foot
     * isn't cached, this method sets {@link #unread}.
     */
    private int file(FileRule rule, List<SegmentChain.Part> parts, int index) {
        if (rule.idsTellTime()) {
            return rule.fileOf(parts.get(index).range().through());
        }
        for (SegmentChain.Part next : parts.subList(Math.min(index + 1, parts.size() - 1), parts.size())) {
            Integer file = feet.get(next);
            if (file == null) {
                unread = next;
                break;
            }
            if (file != FileRule.NONE) {
                return file;
            }
        }
        return FileRule.NONE;
    }

    /** Reads the segment's foot for which {@link #expired} has returned {@link #UNDECIDED}. Blocking I/O. */
    void readFoot(SegmentChain segments) throws IOException {
        SegmentChain.Part part = Objects.requireNonNull(unread);
        feet.keySet().retainAll(Set.copyOf(segments.parts()));
        try {
            feet.put(part, FileRule.fileAt(Segment.open(store, part.object()).end()));
        } catch (SegmentCodec.Damaged e) {
            feet.put(part, FileRule.NONE);
        }
    }
}
