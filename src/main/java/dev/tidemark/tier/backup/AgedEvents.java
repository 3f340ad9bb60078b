package dev.tidemark.tier.backup;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.CopiedBlocks;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.IOException;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/**
 * Lets a restore bring back the events that only an age limit has erased. {@code archive_max_age} usually removes whole
 * files, which a backup keeps. In a long file it raises the horizon instead, and that must not hide the backup's events.
 * Pruned events whose erasure somebody has requested stay hidden. Calls block.
 */
final class AgedEvents {
    private static final int PAGE_EVENTS = 1_000;
    private static final int PAGE_BYTES = 1 << 20;
    private static final long CACHE_BYTES = 4 << 20;

    private AgedEvents() {}

    /** A record without its age limits and with new lifetimes, for a server that must keep all that the backup has. */
    static StreamRecord withoutLimits(StreamRecord record, long nowMs) {
        if (record.deleted() || record.id().name().isHidden()) {
            return record;
        }
        Map<Setting, Object> settings = new EnumMap<>(Setting.class);
        settings.putAll(record.settings());
        settings.remove(Setting.EVENT_MAX_AGE);
        // Without a value of its own, the stream would follow the new server's default.
        settings.put(Setting.ARCHIVE_MAX_AGE, Units.NONE);
        return record.withSettings(settings)
                .with(record.erasure().withoutEventAge())
                .withNewLife(nowMs);
    }

    /** A backup's record with the erasures that a restore must honour, and no others. */
    static StreamRecord shown(StreamRecord record, SegmentChain segments, ObjectStore store) throws IOException {
        if (segments.isEmpty() || !record.erasure().needsRecord()) {
            return record;
        }
        SegmentBlocks blocks = new SegmentBlocks(segments, new SegmentCache(store, CACHE_BYTES));
        CopiedPages pages = new CopiedPages(blocks, record.id().generation(), -1, segments.through());
        try {
            return record.with(
                    withRequests(lowered(record.erasure(), pages, blocks), pages, blocks, record.createdMs()));
        } catch (ArchiveException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /**
     * Lowers the horizon to just before the oldest aged event whose payload the backup has. Events that were copied
     * after their erasure are blanks, and stay hidden if no payload precedes them.
     */
    private static Erasure lowered(Erasure erasure, CopiedPages pages, SegmentBlocks blocks) {
        Position last = erasure.aged().byEventAge();
        for (int count = 1; count > 0 && last.isBefore(erasure.through()); ) {
            Chunk events = pages.read(last, erasure.through(), PAGE_EVENTS, PAGE_BYTES, null)
                    .events();
            count = events.count();
            for (int i = 0; i < count; i++) {
                Position event = events.position(i);
                if (!ReservedType.isErased(events.type(i))) {
                    return erasure.lowered(last, eventsThrough(event, blocks) - 1, event);
                }
                last = event;
            }
        }
        return erasure;
    }

    /** Turns the requests for pruned events into erasures, with stamps from {@code fromMs} on. */
    private static Erasure withRequests(Erasure erasure, CopiedPages pages, SegmentBlocks blocks, long fromMs) {
        Erasure all = erasure;
        Position requested = erasure.aged().requested();
        if (requested.isAfter(erasure.through())) {
            ArchivePage before =
                    pages.readReverse(requested.next(), erasure.through().next(), 1, 1, null);
            Position found = before.events().count() == 0
                    ? Position.ZERO
                    : before.events().last();
            Chunk after = pages.read(requested, Position.MAX, 1, 1, null).events();
            Position next = after.count() == 0 ? Position.ZERO : after.position(0);
            long events = after.count() > 0
                    ? eventsThrough(next, blocks) - 1
                    : found.equals(Position.ZERO) ? erasure.horizon().events() : eventsThrough(found, blocks);
            // The horizon also covers the events that were pruned before a run could copy them.
            all = erasure.raised(before.gaps().isEmpty() ? found : requested, events, next, fromMs);
        }
        for (Position event : erasure.aged().singles().tailSet(all.through(), false)) {
            all = all.with(event, fromMs);
        }
        return all;
    }

    private static long eventsThrough(Position event, SegmentBlocks blocks) {
        CopiedBlocks.Address address = Objects.requireNonNull(blocks.addressAfter(event.previous()));
        return ArchiveCopy.eventsThrough(event, Objects.requireNonNull(blocks.read(address)));
    }
}
