package dev.tidemark.tier.backup;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveException;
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
 * Calls block.
 */
final class AgedEvents {
    private static final int PAGE_EVENTS = 1_000;
    private static final int PAGE_BYTES = 1 << 20;
    private static final long CACHE_BYTES = 4 << 20;

    private AgedEvents() {}

    /** A record without its age limits, for a server that must keep all that the backup has. */
    static StreamRecord withoutLimits(StreamRecord record) {
        if (record.deleted() || record.id().name().isHidden()) {
            return record;
        }
        Map<Setting, Object> settings = new EnumMap<>(Setting.class);
        settings.putAll(record.settings());
        settings.remove(Setting.EVENT_MAX_AGE);
        // Without a value of its own, the stream would follow the new server's default.
        settings.put(Setting.ARCHIVE_MAX_AGE, Units.NONE);
        return record.withSettings(settings).with(record.erasure().withoutEventAge());
    }

    /**
     * A backup's record with its horizon just before the oldest aged event whose payload the backup has. Events that
     * were copied after their erasure are blanks, and stay hidden if no payload precedes them.
     */
    static StreamRecord shown(StreamRecord record, SegmentChain segments, ObjectStore store) throws IOException {
        Erasure erasure = record.erasure();
        Position last = erasure.aged().byEventAge();
        if (!last.isBefore(erasure.through()) || segments.isEmpty()) {
            return record;
        }
        SegmentBlocks blocks = new SegmentBlocks(segments, new SegmentCache(store, CACHE_BYTES));
        CopiedPages pages = new CopiedPages(blocks, record.id().generation(), -1, segments.through());
        try {
            for (int count = 1; count > 0; ) {
                Chunk events = pages.read(last, erasure.through(), PAGE_EVENTS, PAGE_BYTES, null)
                        .events();
                count = events.count();
                for (int i = 0; i < count; i++) {
                    Position event = events.position(i);
                    if (!ReservedType.isErased(events.type(i))) {
                        return record.with(erasure.lowered(last, eventsThrough(event, blocks) - 1, event));
                    }
                    last = event;
                }
            }
        } catch (ArchiveException e) {
            throw new IOException(e.getMessage(), e);
        }
        return record;
    }

    private static long eventsThrough(Position event, SegmentBlocks blocks) {
        CopiedBlocks.Address address = Objects.requireNonNull(blocks.addressAfter(event.previous()));
        return ArchiveCopy.eventsThrough(event, Objects.requireNonNull(blocks.read(address)));
    }
}
