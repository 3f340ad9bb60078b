package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.Beginning;
import dev.tidemark.archive.QueueComparison;
import dev.tidemark.archive.format.Blanking;
import dev.tidemark.archive.format.EventRewrite;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Compares unseen entries by their content: the ids of their events, the revisions of their records, and their tombstones. */
public final class UnseenEntries implements QueueComparison {
    private static final int PAGE_EVENTS = 1_000;
    private static final int PAGE_BYTES = 1 << 20;
    private static final byte[] EMPTY_ENTRY =
            EntryHeader.of(EntryHeader.Kind.MARK).entry(new byte[0]);

    /**
     * A stream that the shard has.
     *
     * @param archive includes the events that only the tier has
     * @param copied the tier has the stream up to here
     * @param tail the stream's newest event, if the stream is open
     */
    public record Present(StreamRecord record, ArchiveReader archive, Position copied, Position tail) {}

    private final SharedQueue queue;
    private final Function<StreamId, @Nullable Present> shard;

    /** The events of each stream whose payloads must go. */
    private final Map<StreamId, Erasure> erased = new LinkedHashMap<>();

    private final Map<StreamId, Present> present = new HashMap<>();

    /** The streams of which nothing may stay here: deleted ones, and those of other shards. */
    private final Set<StreamId> deleted = new HashSet<>();

    /** @param shard returns null for a stream that the shard lacks */
    UnseenEntries(SharedQueue queue, Function<StreamId, @Nullable Present> shard) {
        this.queue = queue;
        this.shard = shard;
    }

    @Override
    public void add(byte[] block) {
        for (Event entry : EventRewrite.events(block)) {
            EntryHeader header = read(ByteBuffer.wrap(entry.payload()));
            if (header == null) {
                continue;
            }
            StreamId id = header.id();
            erased.computeIfAbsent(id, this::lookUp);
            erased.merge(id, header.erasure(), Erasure::and);
            // Each shard of a cluster begins with the whole queue of a single server.
            if (header.kind() == EntryHeader.Kind.TOMBSTONE
                    || !queue.options().isOurs().test(id.name())) {
                deleted.add(id);
            }
        }
    }

    /** Finds a stream in the shard, and returns its erased and expired events. */
    private Erasure lookUp(StreamId id) {
        Present stream = shard.apply(id);
        if (stream == null) {
            return Erasure.NONE;
        }
        present.put(id, stream);
        Erasure erasure = stream.record().erasure();
        Position through = Position.max(erasure.aged().requested(), expired(stream.archive()));
        return erasure.raised(through, 0, Position.ZERO, 0);
    }

    private static Position expired(ArchiveReader archive) {
        try {
            archive.open();
            return Beginning.of(archive.removed()).recorded();
        } catch (ArchiveException unreadable) {
            return Position.ZERO;
        }
    }

    @Override
    public List<StreamId> streams() {
        return erased.keySet().stream().filter(id -> !deleted.contains(id)).toList();
    }

    @Override
    public List<StreamId> absent() {
        return streams().stream().filter(id -> !present.containsKey(id)).toList();
    }

    @Override
    public void findTombstones() {
        Set<StreamId> absent = Set.copyOf(absent());
        if (!absent.isEmpty()) {
            queue.log().readHeaders(0, queue.log().written(), (entry, header, excerpts) -> {
                if (header.kind() == EntryHeader.Kind.TOMBSTONE && absent.contains(header.id())) {
                    deleted.add(header.id());
                }
            });
        }
    }

    @Override
    public void markDeleted(StreamId stream) {
        deleted.add(stream);
    }

    /** The header of a stream's state or deletion; null for any other entry. */
    private static @Nullable EntryHeader read(ByteBuffer entry) {
        EntryHeader header = EntryHeader.read(entry);
        boolean isOfStream = header != null
                && (header.kind() == EntryHeader.Kind.STREAM || header.kind() == EntryHeader.Kind.TOMBSTONE);
        return isOfStream ? header : null;
    }

    private boolean isUndoneDeletion(EntryHeader header) {
        return header.kind() == EntryHeader.Kind.TOMBSTONE && present.containsKey(header.id());
    }

    @Override
    public byte[] swept(byte[] block) {
        return EventRewrite.withPayloads(block, entry -> {
            ByteBuffer rest = ByteBuffer.wrap(entry);
            EntryHeader header = read(rest);
            if (header == null || isUndoneDeletion(header)) {
                return entry;
            }
            return deleted.contains(header.id())
                    ? EMPTY_ENTRY
                    : header.entry(Blanking.of(SharedLog.rest(rest), erasedOf(header)));
        });
    }

    private Erasure erasedOf(EntryHeader header) {
        return Objects.requireNonNull(erased.get(header.id()));
    }

    @Override
    public Finding compared(byte[] block) {
        Finding worst = Finding.NEEDLESS;
        for (Event entry : EventRewrite.events(block)) {
            ByteBuffer rest = ByteBuffer.wrap(entry.payload());
            EntryHeader header = read(rest);
            if (header != null && worst != Finding.LACKING) {
                worst = worst.or(compared(header, SharedLog.rest(rest)));
            }
        }
        return worst;
    }

    private Finding compared(EntryHeader header, byte[] excerpts) {
        if (deleted.contains(header.id())) {
            return isUndoneDeletion(header) ? Finding.LACKING : Finding.NEEDLESS;
        }
        List<Position> events = EventRewrite.events(excerpts).stream()
                .map(Event::id)
                .filter(id -> !erasedOf(header).covers(id))
                .toList();
        Present stream = present.get(header.id());
        if (stream == null) {
            // The queue gets a new stream before Redis does, so the creation of an empty one may have been refused.
            return events.isEmpty() ? Finding.NEEDLESS : Finding.LACKING;
        }
        if (queue.rows.record(header).revision() > stream.record().revision()) {
            return Finding.LACKING;
        }
        return events.isEmpty() ? Finding.NEEDLESS : compared(events, stream);
    }

    private static Finding compared(List<Position> events, Present stream) {
        Position last = events.get(events.size() - 1);
        if (last.isAfter(stream.copied())) {
            boolean mayCome =
                    !last.isAfter(Position.max(stream.tail(), stream.archive().watermark()));
            return mayCome ? Finding.AWAITED : Finding.LACKING;
        }
        Set<Position> missing = new HashSet<>(events);
        try {
            for (Position at = events.get(0).previous(); at.isBefore(last); ) {
                ArchivePage page = stream.archive().read(at, last, PAGE_EVENTS, PAGE_BYTES);
                for (int i = 0; i < page.events().count(); i++) {
                    missing.remove(page.events().position(i));
                }
                at = page.more() && page.events().count() > 0 ? page.events().last() : last;
            }
        } catch (ArchiveException unreadable) {
            return Finding.LACKING;
        }
        return missing.isEmpty() ? Finding.NEEDLESS : Finding.LACKING;
    }
}
