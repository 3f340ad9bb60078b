package dev.tidemark.tier.backup;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.archive.FileRule;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.MemberStore;
import dev.tidemark.tier.NameList;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ParallelRequests;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Finds the streams of a backup that exceed their limits or lifetimes, before a restore writes anything. Reads the
 * records, the first event of each stream with an age limit, and the last one of each that may have expired. Sizes are
 * those of the segments; {@link RestoredLimits} has those on disk. Calls block.
 */
public final class BackedUpLimits {
    private static final long CACHE_BYTES = 1 << 20;

    /** The segments of a stream, or of one of its members. */
    private record Copy(ObjectStore store, StreamRecord record, SegmentChain segments) {}

    private record Found(StreamId stream, Set<Setting> exceeded) {}

    private BackedUpLimits() {}

    /**
     * One warning for each limit that would remove events.
     *
     * @param defaults the settings of the new server for streams without their own
     */
    public static List<String> warnings(ObjectStore backup, LimitChoice choice, StreamSettings defaults, long nowMs)
            throws IOException {
        Map<Setting, NameList> names = new EnumMap<>(Setting.class);
        ParallelRequests.run(
                backup,
                copies(backup, record -> choice.apply(record, nowMs)).values(),
                stream -> exceeded(stream, defaults, nowMs),
                found -> found.exceeded.forEach(limit -> names.computeIfAbsent(limit, none -> new NameList())
                        .add(found.stream.name().toString())));
        return RestoredLimits.warnings(names);
    }

    /** For each stream of a user, its own copy, followed by those of its members. */
    private static Map<StreamId, List<Copy>> copies(ObjectStore backup, UnaryOperator<StreamRecord> choice)
            throws IOException {
        FormatMark.check(backup);
        Map<StreamId, List<Copy>> copies = new LinkedHashMap<>();
        int membersMax = 0;
        for (Copy copy : in(backup, choice)) {
            int spread = copy.record.fixed().spread();
            membersMax = spread > 1 ? Math.max(membersMax, spread) : membersMax;
            copies.put(copy.record.id(), new ArrayList<>(List.of(copy)));
        }
        for (int member = 0; member < membersMax; member++) {
            for (Copy copy : in(new MemberStore(backup, member), choice)) {
                copies.getOrDefault(copy.record.id(), new ArrayList<>()).add(copy);
            }
        }
        return copies;
    }

    private static List<Copy> in(ObjectStore store, UnaryOperator<StreamRecord> choice) throws IOException {
        return new ChangingInventory(store, choice, state -> {})
                .contents().streams().stream()
                        .filter(stream -> !stream.record().id().name().isHidden())
                        .map(stream -> new Copy(store, stream.record(), stream.segments()))
                        .toList();
    }

    private static Found exceeded(List<Copy> stream, StreamSettings defaults, long nowMs) {
        StreamRecord record = stream.get(0).record;
        StreamSettings settings = defaults.givingWayTo(record.settings());
        FileRule files = new FileRule(settings.roll(), record.id().generation());
        long bytes = stream.stream().mapToLong(copy -> copy.segments.bytes()).sum();
        Set<Setting> exceeded = EnumSet.noneOf(Setting.class);
        Setting lifetime = RestoredLimits.lifetimeOver(record, () -> lastEvent(stream.get(0)), false, nowMs);
        if (lifetime != null) {
            exceeded.add(lifetime);
        }
        for (Copy copy : stream) {
            if (copy.segments.isEmpty() || !files.idsTellTime()) {
                continue;
            }
            Position last = copy.segments.through();
            if (settings.erasesByAge() || settings.archiveMaxAgeMs() != Units.NONE) {
                exceeded.addAll(RestoredLimits.agesExceeded(settings, files, firstEvent(copy), last, nowMs));
            }
            SegmentChain.Part oldest = copy.segments.first();
            Position newest = oldest.range().through();
            long size = oldest.object().bytes();
            if (files.fileOf(newest) < files.fileOf(last)
                    && new RetentionRules(settings.archiveMaxBytes(), Position.ZERO)
                            .removes(new RetentionRules.Oldest(newest, size, bytes - size), bytes)) {
                exceeded.add(Setting.ARCHIVE_MAX_BYTES);
            }
        }
        return new Found(record.id(), exceeded);
    }

    /** The first event that isn't erased; {@link Position#MAX} if there is none. */
    private static Position firstEvent(Copy copy) {
        Position erased = copy.record.erasure().through();
        try {
            Chunk first = pages(copy).read(erased, Position.MAX, 1, 1, null).events();
            return first.count() == 0 ? Position.MAX : first.position(0);
        } catch (ArchiveException unreadable) {
            // The restore reports the damage. The name of the first segment still has an event.
            Position known = copy.segments.first().range().through();
            return known.isAfter(erased) ? known : Position.MAX;
        }
    }

    /** The last event; an empty chunk if there is none, or if it is damaged, which gives the stream a gap at its end. */
    private static Chunk lastEvent(Copy copy) {
        Chunk none = new ChunkBuilder(copy.record.id().generation(), 0).view();
        try {
            return copy.segments.isEmpty()
                    ? none
                    : pages(copy)
                            .readReverse(copy.segments.through().next(), Position.ZERO, 1, 1, null)
                            .events();
        } catch (ArchiveException unreadable) {
            return none;
        }
    }

    private static CopiedPages pages(Copy copy) {
        SegmentBlocks blocks = new SegmentBlocks(copy.segments, new SegmentCache(copy.store, CACHE_BYTES));
        return new CopiedPages(blocks, copy.record.id().generation(), -1, copy.segments.through());
    }
}
