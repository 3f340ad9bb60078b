package dev.tidemark.tier.backup;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.CopiedPages;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.backup.Restore.BackedUpStream;
import dev.tidemark.tier.segment.Segment;
import dev.tidemark.tier.segment.SegmentBlocks;
import dev.tidemark.tier.segment.SegmentCache;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentChain.Part;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks a backup or a tier: reads all events, as readers would, and compares their number with the archive's own
 * count. Writes nothing. Blocking I/O.
 *
 * <p>For a spread stream, only events up to the <i>cut</i> count: the position up to which the backup has all members.
 */
public final class BackupCheck {
    private static final long CACHE_BYTES = 8 << 20;
    private static final int PAGE_EVENTS = 10_000;
    private static final int PAGE_BYTES = 4 << 20;

    private final ObjectStore store;
    private final ChangingInventory inventory;

    /** The store's content; null until it is listed. */
    private Inventory.@Nullable Contents contents;

    /**
     * The result of checking one stream.
     *
     * @param member its number if this is only one member of a spread stream, as in the folder of a shard; otherwise -1
     * @param first id of the first event; {@link Position#ZERO} if there is none
     * @param last id of the last event
     * @param damage a message for each finding
     */
    public record Checked(
            StreamId stream,
            int member,
            int segments,
            long bytes,
            long events,
            Position first,
            Position last,
            List<String> damage) {
        public Checked {
            damage = List.copyOf(damage);
        }
    }

    public BackupCheck(ObjectStore store) {
        this.store = store;
        inventory = new ChangingInventory(store, UnaryOperator.identity(), state -> {});
    }

    /**
     * Checks all streams that weren't deleted, or only one. A journal is reported after its stream.
     *
     * @param only name of the one stream to check; null for all. If no stream has that name, the shared queue is
     *     checked
     * @return number of streams, without journals
     * @throws IOException if the store can't be read
     */
    public int run(@Nullable String only, Consumer<Checked> report) throws IOException {
        List<BackedUpStream> streams = new ArrayList<>(contents().streams());
        if (only != null) {
            // A young stream has no folder of its own. Its events are in the shared queue.
            boolean mayBeYoung = streams.stream()
                    .noneMatch(stream -> stream.record().id().name().value().equals(only));
            streams.removeIf(stream -> {
                StreamName name = stream.record().id().name();
                return !name.owner().value().equals(only) && !(mayBeYoung && name.equals(StreamName.SHARED_QUEUE));
            });
        }
        streams.sort(Comparator.comparing(stream -> stream.record().id().name(), StreamName.BY_OWNER));
        List<BackedUpStream> present = new ArrayList<>();
        for (BackedUpStream stream : streams) {
            inventory.read(stream, this::check).ifPresent(checked -> {
                present.add(stream);
                report.accept(checked);
            });
        }
        return Restore.withoutJournals(present);
    }

    private Inventory.Contents contents() throws IOException {
        if (contents == null) {
            contents = inventory.contents();
        }
        return contents;
    }

    private static Inventory.Contents contentsOf(ObjectStore store, TierListing listing) throws IOException {
        return new Inventory(store, state -> {}).of(listing, UnaryOperator.identity(), record -> Long.MAX_VALUE);
    }

    /**
     * Checks the deleted streams of a backup with their journals, as {@code --with-deleted} would restore them. A tier
     * keeps no deleted streams.
     *
     * @param only name of the streams to check; null for all
     * @param findings gets the damage that keeps a stream from being checked
     * @return number of these streams and journals
     */
    public int runDeleted(@Nullable String only, Consumer<Checked> report, Consumer<String> findings)
            throws IOException {
        if (!TierOwner.claims(store).isEmpty()) {
            return 0;
        }
        List<StreamRecord> deleted = contents().newest().values().stream()
                .filter(record -> record.deleted()
                        && (only == null || record.id().name().owner().value().equals(only)))
                .sorted(Comparator.comparing(
                                (StreamRecord record) -> record.id().name(), StreamName.BY_OWNER)
                        .thenComparingLong(StreamRecord::createdMs))
                .toList();
        List<String> known = unrecorded();
        ContentList list = deleted.isEmpty() ? ContentList.NONE : ContentList.read(store);
        for (StreamRecord record : deleted) {
            TierListing listing = UndeletedView.listingOf(store, StreamObjects.of(record.id()), list);
            Inventory.Contents revived = contentsOf(store, listing);
            revived.findings().stream().filter(what -> !known.contains(what)).forEach(findings);
            for (BackedUpStream stream : revived.streams()) {
                // A spread stream without a cut was deleted during its first backup.
                if (!BackupMembers.isWhole(stream.record()) || BackupCut.newest(store, record.id()) != null) {
                    report.accept(check(stream));
                }
            }
        }
        return deleted.size();
    }

    private Checked check(BackedUpStream stream) throws IOException {
        return BackupMembers.isWhole(stream.record())
                ? checkMembers(stream)
                : check(stream, Position.ZERO, Position.MAX);
    }

    /**
     * Messages about the damage that belongs to no checked stream. Mostly these are folders without a usable record,
     * which are neither checked nor restored.
     */
    public List<String> unrecorded() throws IOException {
        return List.copyOf(contents().findings());
    }

    /** The same, without the messages about the folders of other streams than one; null for all. */
    public List<String> unrecorded(@Nullable String only) throws IOException {
        if (only == null) {
            return unrecorded();
        }
        // Without a folder of its own, the stream may lie in the shared queue.
        List<String> folders = Stream.of(new StreamName(only), new StreamName(only).journal(), StreamName.SHARED_QUEUE)
                .map(StreamObjects::folderOf)
                .toList();
        return unrecorded().stream()
                .filter(what ->
                        !what.startsWith(StreamObjects.ROOT) || folders.stream().anyMatch(what::startsWith))
                .toList();
    }

    /** True if the store belongs to a shard of a cluster, which needn't have any stream. */
    public boolean isOfShard() throws IOException {
        return TierOwner.wasAppointed(store);
    }

    /**
     * A hint to append to the message about a store without streams, if the store is a cluster's tier: the streams are
     * in the shards' folders. Otherwise empty.
     */
    public String hintAtShards() throws IOException {
        return store.list("shard-0/", "", 1).isEmpty()
                ? ""
                : "; this is the tier of a cluster, which has its streams in /shard-0 and so on";
    }

    private Checked checkMembers(BackedUpStream spread) throws IOException {
        StreamRecord whole = spread.record();
        BackupMembers backed = BackupMembers.of(store, whole);
        List<String> damage = new ArrayList<>(spread.findings());
        damage.addAll(backed.damage());
        Position begin = begin(backed);
        List<Checked> all = new ArrayList<>();
        for (BackupMembers.Member member : backed.members()) {
            BackedUpStream stream = member.backed();
            if (stream != null) {
                Checked checked = new BackupCheck(member.store())
                        .check(stream, begin, backed.cut().through());
                checked.damage()
                        .forEach(what -> damage.add("member " + member.store().member() + ": " + what));
                all.add(checked);
            }
        }
        return new Checked(
                whole.id(),
                -1,
                all.stream().mapToInt(Checked::segments).sum(),
                all.stream().mapToLong(Checked::bytes).sum(),
                all.stream().mapToLong(Checked::events).sum(),
                all.stream()
                        .map(Checked::first)
                        .filter(Position.ZERO::isBefore)
                        .reduce(Position::min)
                        .orElse(Position.ZERO),
                all.stream().map(Checked::last).reduce(Position.ZERO, Position::max),
                damage);
    }

    /**
     * The highest position up to which any member was pruned. A restored stream begins there, because only the events
     * after it are complete in all members.
     */
    private static Position begin(BackupMembers backed) throws IOException {
        Position begin = Position.ZERO;
        for (BackupMembers.Member member : backed.members()) {
            BackedUpStream stream = member.backed();
            CopiedPages.Start start = stream == null || stream.segments().isEmpty()
                    ? null
                    : Restore.start(member.store(), stream.segments().first());
            begin = start == null ? begin : Position.max(begin, start.after());
        }
        return begin;
    }

    /** Checks all events. The result counts those with {@code begin < id <= cut} that lie above the erasure horizon. */
    private Checked check(BackedUpStream stream, Position begin, Position cut) throws IOException {
        Membership membership = stream.record().membership();
        int member = membership == null ? -1 : membership.index();
        StreamId id = stream.record().id();
        SegmentChain segments = stream.segments();
        if (segments.isEmpty()) {
            return new Checked(id, member, 0, 0, 0, Position.ZERO, Position.ZERO, stream.findings());
        }
        List<String> damage = new ArrayList<>(stream.findings());
        SegmentBlocks blocks = new SegmentBlocks(segments, new SegmentCache(store, CACHE_BYTES));
        CopiedPages pages = new CopiedPages(blocks, id.generation(), -1, segments.through());
        CopiedPages.Start start = Restore.start(store, segments.first());
        // "events" counts all events in the segments, for the comparison with the archive's own count. "counted" is
        // only those between begin and cut, for the report.
        long events = 0;
        long counted = 0;
        Position first = Position.ZERO;
        // Events before the first segment's start were pruned, and aren't missing.
        Position at = start == null ? Position.ZERO : start.after();
        Position last = at;
        boolean more = true;
        try {
            while (more) {
                ArchivePage page = pages.read(at, Position.MAX, PAGE_EVENTS, PAGE_BYTES, null);
                damage.addAll(unreadable(id, page, segments, blocks));
                Chunk read = page.events();
                for (int i = 0; i < read.count() && !read.position(i).isAfter(cut); i++) {
                    if (read.position(i)
                            .isAfter(Position.max(
                                    begin, stream.record().erasure().through()))) {
                        last = read.position(i);
                        first = counted++ == 0 ? last : first;
                    }
                }
                at = read.count() > 0 ? read.last() : at;
                events += page.events().count();
                more = page.more() && page.events().count() > 0;
            }
        } catch (ArchiveException e) {
            throw new IOException(e.getMessage(), e);
        }
        // A damaged checkpoint of producers makes no gap.
        blocks.damage().forEach((segment, why) -> {
            if (damage.stream().noneMatch(what -> what.contains(segment.object().name()))) {
                damage.add(Restore.damaged(segment, why));
            }
        });
        damage.addAll(miscounted(segments, start, events));
        return new Checked(id, member, segments.parts().size(), segments.bytes(), counted, first, last, damage);
    }

    private static List<String> unreadable(StreamId id, ArchivePage page, SegmentChain segments, SegmentBlocks blocks) {
        return page.gaps().stream()
                .filter(gap -> gap.reason() == Gap.Reason.DAMAGED)
                .map(gap -> "events between " + Restore.shown(id, gap.from()) + " and " + Restore.shown(id, gap.to())
                        + " can't be read" + cause(segments.after(gap.from()), gap, blocks))
                .toList();
    }

    /** Names the segment in which a gap begins, unless the gap is that of a missing segment. */
    private static String cause(Part segment, Gap gap, SegmentBlocks blocks) {
        String why = blocks.damage().get(segment);
        if (why != null) {
            return ": " + Restore.damaged(segment, why);
        }
        return segment.range().after().isAfter(gap.from())
                ? ""
                : ": they were missing when " + segment.object().name() + " was copied";
    }

    /**
     * Compares the number of events that were read with the totals in the segments. Returns a finding if they differ.
     */
    private List<String> miscounted(SegmentChain segments, CopiedPages.@Nullable Start start, long events)
            throws IOException {
        long before = start == null ? 0 : start.eventsBefore();
        // The last segment says how many events were ever archived, and the first how many of them came before it. With
        // 1,000 ever archived and 200 before, 800 must have been read. An unreadable total counts as a match.
        long missing = start == null ? 0 : archived(segments, events + before) - before - events;
        // A negative number means more events than the count. That is right if the archive has lost some after they
        // were copied, because its count then no longer has them. So allow as many as it records as lost.
        if (missing == 0
                || (missing < 0
                        && -missing
                                <= ArchiveCopy.lost(
                                        Segment.open(store, segments.last().object())
                                                .end()))) {
            return List.of();
        }
        return List.of(missing > 0 ? missing + " events are missing" : -missing + " events are there more than once");
    }

    /**
     * Number of events that were ever archived, according to the last segment; {@code unknown} if that segment is
     * damaged.
     */
    private long archived(SegmentChain segments, long unknown) throws IOException {
        try {
            return ArchiveCopy.events(
                    Segment.open(store, segments.last().object()).end());
        } catch (SegmentCodec.Damaged e) {
            return unknown;
        }
    }
}
