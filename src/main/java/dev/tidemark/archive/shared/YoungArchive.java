package dev.tidemark.archive.shared;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.ArchivedOrdinals;
import dev.tidemark.archive.StreamCheck;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.format.RollRule;
import dev.tidemark.archive.shared.SharedWriter.Change;
import dev.tidemark.archive.store.ReaderLease;
import dev.tidemark.archive.store.SmallArchive;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Finish;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The archive of a young stream. Each fold writes the whole archive into one entry of the shared queue. Once the archive is too large for that,
 * it moves to a folder, and all calls go there. Nobody who holds this object notices that.
 *
 * <p>A damaged entry is to the fold what lost files are: W stays, nothing is readable, and the live log is searched for the events.
 *
 * <p>The state is in the stream's {@link Row}, so there may be many of these objects. Only one of them appends.
 */
final class YoungArchive implements ArchiveAppender, ArchiveCopy.Source {
    /** Folds after which a stream moves. Each of them writes all earlier events again. */
    static final int FOLDS_MAX = 64;

    private final SharedQueue queue;
    private final Row row;
    private final StreamId id;

    /** The row's summary, decoded, and its excerpts once they were read. */
    private static final class Seen {
        final byte[] encoded;
        final Summary summary;
        volatile WeakReference<SmallArchive> archive = new WeakReference<>(null);

        Seen(byte[] encoded) {
            this.encoded = encoded;
            summary = Summary.decode(encoded);
        }
    }

    private volatile Seen seen;
    private volatile @Nullable RollRule rule;

    /** The fold under way. */
    private static final class Unforced {
        final Summary before;
        final SmallArchive.Longer archive;
        final int cycle;
        Position first = Position.ZERO;
        Position lostThrough = Position.ZERO;

        @Nullable
        Finish finish;

        Unforced(Summary before, SmallArchive archive, int cycle) {
            this.before = before;
            this.archive = archive.longer();
            this.cycle = cycle;
        }
    }

    private @Nullable Unforced unforced;

    YoungArchive(SharedQueue queue, Row row, StreamId id) {
        this.queue = queue;
        this.row = row;
        this.id = id;
        seen = new Seen(row.summary);
    }

    /** The figures stay as they were when the stream was deleted. */
    @SuppressWarnings("ReferenceEquality") // each write makes a new array
    private Seen seen() {
        Seen known = seen;
        byte[] now = row.summary;
        if (known.encoded != now && row.kind == Head.Kind.STREAM) {
            known = new Seen(now);
            seen = known;
        }
        return known;
    }

    /** Asks the folder if there is one, and else the summary. */
    private <T> T ask(Function<ArchiveAppender, T> folder, Function<Summary, T> young) {
        ArchiveAppender moved = row.folder;
        return moved == null ? young.apply(seen().summary) : folder.apply(moved);
    }

    /** The same for a read of the excerpts. */
    private <T> T look(Function<ArchiveAppender, T> folder, Function<SmallArchive, T> young) {
        SmallArchive archive = load();
        return archive == null ? folder.apply(Objects.requireNonNull(row.folder)) : young.apply(archive);
    }

    /** The excerpts, of which there are none if they turn out to be lost; null if the stream has moved. */
    private @Nullable SmallArchive load() {
        while (true) {
            boolean there = row.kind == Head.Kind.STREAM;
            Seen now = seen();
            if (row.folder != null) {
                return null;
            }
            if (!there) {
                throw SharedQueue.deleted(id);
            }
            SmallArchive archive = now.summary.body() == 0 ? SmallArchive.empty(id.generation()) : now.archive.get();
            if (archive == null) {
                byte[] excerpts = queue.log().excerpts(now.summary.body());
                archive = excerpts == null ? null : SmallArchive.of(id.generation(), excerpts);
            }
            if (archive != null) {
                now.archive = new WeakReference<>(archive);
                return archive;
            }
            // If a compaction has moved the entry meanwhile, the row has another summary.
            row.lose(now.encoded);
        }
    }

    private RollRule rule() {
        RollRule known = rule;
        if (known == null) {
            known = RollRule.of(RollFiles.of(record().fixed().roll()), id.generation());
            rule = known;
        }
        return known;
    }

    // ---- figures

    @Override
    public StreamId id() {
        return id;
    }

    @Override
    public StreamRecord record() {
        return queue.rows.record(row.head());
    }

    @Override
    public Position watermark() {
        return Position.max(
                ask(ArchiveReader::watermark, Summary::last), Objects.requireNonNullElse(row.watermark, Position.ZERO));
    }

    @Override
    public Position readableThrough() {
        return ask(ArchiveReader::readableThrough, Summary::last);
    }

    @Override
    public Position earliest() {
        return ask(ArchiveReader::earliest, Summary::first);
    }

    @Override
    public long events() {
        return ask(ArchiveReader::events, summary -> summary.count().events());
    }

    @Override
    public List<Gap> removed() {
        return ask(ArchiveReader::removed, summary -> List.of());
    }

    @Override
    public long newestFileBytes() {
        return ask(ArchiveReader::newestFileBytes, summary -> (long) summary.bytes());
    }

    @Override
    public long bytes() {
        return ask(ArchiveReader::bytes, summary -> (long) summary.bytes());
    }

    @Override
    public ArchiveCount count() {
        return ask(
                ArchiveReader::count,
                summary -> new ArchiveCount(
                        summary.last(), summary.count().lastOrdinal() == 0 ? Map.of() : Map.of(0, summary.count()), 0));
    }

    @Override
    public long provenOrdinal(int stripe) {
        return ask(folder -> folder.provenOrdinal(stripe), Summary::provenOrdinal);
    }

    @Override
    public Position provenThrough() {
        return Position.max(watermark(), ask(ArchiveAppender::provenThrough, Summary::provenThrough));
    }

    @Override
    public boolean hasProducers() {
        return ask(ArchiveAppender::hasProducers, Summary::hasProducers);
    }

    // ---- reads

    /** Reads the excerpts, so that the figures tell of their loss. */
    @Override
    public void open() {
        if (load() == null) {
            Objects.requireNonNull(row.folder).open();
        }
    }

    @Override
    public ArchivePage read(Position after, Position through, int eventsMax, int bytesMax) {
        return read(after, through, eventsMax, bytesMax, null);
    }

    @Override
    public ArchivePage read(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return page(
                after,
                through,
                folder -> folder.read(after, through, eventsMax, bytesMax, sieve),
                young -> young.forward(after, through, eventsMax, bytesMax, sieve));
    }

    @Override
    public ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax) {
        return readReverse(before, from, eventsMax, bytesMax, null);
    }

    @Override
    public ArchivePage readReverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return page(
                from.previous(),
                before.previous(),
                folder -> folder.readReverse(before, from, eventsMax, bytesMax, sieve),
                young -> young.reverse(before, from, eventsMax, bytesMax, sieve));
    }

    /** A reader may have seen W before the excerpts were lost. An empty page would tell it that there was nothing. */
    private ArchivePage page(
            Position after,
            Position through,
            Function<ArchiveAppender, ArchivePage> folder,
            Function<SmallArchive, ArchivePage> young) {
        return look(
                folder,
                archive -> archive.bytes().length == 0
                        ? SmallArchive.lost(
                                id.generation(),
                                after,
                                Position.min(through, Objects.requireNonNullElse(row.watermark, Position.ZERO)))
                        : young.apply(archive));
    }

    @Override
    public <T> T read(Supplier<T> nothing, Function<ReaderLease, T> read) {
        return look(folder -> ((ArchiveCopy.Source) folder).read(nothing, read), young -> young.read(nothing, read));
    }

    @Override
    public Map<Integer, List<StoredRequest>> producers() {
        return hasProducers() ? look(ArchiveAppender::producers, SmallArchive::producers) : Map.of();
    }

    @Override
    public Map<Integer, ArchivedOrdinals> ordinalsAbove(Position after) {
        return look(
                folder -> folder.ordinalsAbove(after),
                young -> young.read(Map::of, lease -> ArchivedOrdinals.above(lease, after)));
    }

    @Override
    public Position entryOf(int stripe, long ordinal, Position after) {
        return look(folder -> folder.entryOf(stripe, ordinal, after), young -> young.entryOf(ordinal, after));
    }

    @Override
    public ArchiveCopy copy(Position after) {
        return ask(folder -> folder.copy(after), summary -> new ArchiveCopy(this, after));
    }

    @Override
    public StreamCheck check() {
        seen = new Seen(row.summary);
        return look(ArchiveAppender::check, young -> () -> YoungCheck.of(seen().summary, young, id.generation()));
    }

    // ---- writes

    @Override
    public Position prove() {
        unforced = null;
        Seen now = seen();
        // A proof waits for the force under way. An archive without an entry needs none, because each write has its
        // own.
        long body = now.summary.body();
        if (row.folder == null && body > 0 && body > queue.log().prove()) {
            row.lose(now.encoded);
        }
        return look(ArchiveAppender::prove, young -> readableThrough());
    }

    @Override
    public Position sliceEnd(Position first) {
        return ask(folder -> folder.sliceEnd(first), summary -> rule().last(cycleFor(first)));
    }

    private int cycleFor(Position event) {
        Unforced fold = unforced;
        int newest = fold == null ? seen().summary.lastCycle() : fold.archive.totals().cycle;
        return Math.max(newest, rule().cycleFor(event, queue.wallMs()));
    }

    /** Appends to the folder, or to the fold under way. */
    private void write(Position time, Consumer<ArchiveAppender> folder, ObjIntConsumer<Unforced> young) {
        Unforced fold = unforced;
        if (fold == null) {
            Summary before = seen().summary;
            SmallArchive archive = load();
            if (archive == null) {
                folder.accept(Objects.requireNonNull(row.folder));
                return;
            }
            fold = new Unforced(before, archive, cycleFor(time));
        }
        int cycle = cycleFor(time);
        unforced = null;
        young.accept(fold, cycle);
        unforced = fold;
    }

    @Override
    public void append(List<Slice> slices) {
        List<Slice> some = slices.stream().filter(slice -> !slice.isEmpty()).toList();
        if (some.isEmpty()) {
            return;
        }
        Position first = some.get(0).first();
        if (row.folder == null) {
            check(some, sliceEnd(first));
        }
        write(first, folder -> folder.append(slices), (fold, cycle) -> {
            fold.archive.events(cycle, some);
            fold.first = fold.first.equals(Position.ZERO) ? first : fold.first;
            fold.finish = Finish.atEnd(some);
        });
    }

    private void check(List<Slice> slices, Position end) {
        Unforced fold = unforced;
        Position last = fold == null ? readableThrough() : fold.archive.totals().last;
        for (Slice slice : slices) {
            for (int i = slice.from(); i < slice.to(); i++) {
                Position next = slice.chunk().position(i);
                if (!next.isAfter(last) || next.isAfter(end)) {
                    throw new ArchiveException(
                            ArchiveException.Kind.SLICE_REFUSED,
                            "ids must rise within one roll file: " + next + " after " + last);
                }
                last = next;
            }
        }
    }

    @Override
    public void appendMissing(int stripe, OrdinalRange ordinals, boolean lost, Position after, Position through) {
        write(after, folder -> folder.appendMissing(stripe, ordinals, lost, after, through), (fold, cycle) -> {
            fold.archive.missing(cycle, ordinals, lost, after, through);
            fold.lostThrough = lost ? Position.max(fold.lostThrough, through) : fold.lostThrough;
        });
    }

    @Override
    public void appendProducers(Map<Integer, List<StoredRequest>> requests) {
        write(
                Position.ZERO,
                folder -> folder.appendProducers(requests),
                (fold, cycle) -> fold.archive.producers(cycle, requests));
    }

    /** Readers see the events from here on. */
    @Override
    public void force() {
        Unforced fold = unforced;
        unforced = null;
        ArchiveAppender moved = row.folder;
        if (moved != null) {
            moved.force();
        } else if (fold != null) {
            force(fold);
        }
    }

    private void force(Unforced fold) {
        Summary now = seen().summary;
        if (now.bytes() != fold.before.bytes()) {
            throw new ArchiveException(
                    ArchiveException.Kind.DAMAGED, "the archive of " + id + " lacks what it held before this fold");
        }
        Summary next = now.folded(
                fold.archive.totals(),
                fold.first,
                fold.cycle,
                fold.lostThrough,
                fold.finish == null ? null : fold.finish.reason());
        SmallArchive archive = fold.archive.end();
        // Only the summary knows of a loss that isn't archived yet.
        boolean mayMove = next.isCertain() || next.bytes() > SharedQueue.BYTES_CEILING;
        if (mayMove && (next.bytes() > queue.bytesMax() || next.folds() > FOLDS_MAX)) {
            queue.move(row, archive.bytes());
        } else {
            queue.writer()
                    .now(new Change(
                            row.name,
                            row.generation,
                            head -> SharedQueue.living(head, id).with(next),
                            archive.bytes()));
        }
    }

    @Override
    public void publish(Position watermark) {
        ArchiveAppender moved = row.folder;
        if (moved != null) {
            moved.publish(watermark);
        } else if (!watermark.equals(readableThrough())) {
            throw new IllegalArgumentException(
                    id + " is forced up to " + readableThrough() + ": W can't become " + watermark);
        }
    }

    /** Only whole files go. So a stream moves as soon as a folder would lose one. */
    @Override
    public Position prune(Position olderThan, long bytesMax, long keptMs, Position through) {
        Summary now = seen().summary;
        if (row.folder == null) {
            if (now.firstCycle() == now.lastCycle() || !now.isCertain()) {
                return Position.MAX;
            }
            Position oldestEnds = rule().files().last(now.firstCycle());
            if (!oldestEnds.isBefore(olderThan) && now.bytes() <= bytesMax) {
                return oldestEnds;
            }
            SmallArchive archive = load();
            if (archive != null && archive.bytes().length > 0) {
                queue.move(row, archive.bytes());
            }
        }
        return ask(folder -> folder.prune(olderThan, bytesMax, keptMs, through), summary -> Position.MAX);
    }

    @Override
    public List<Gap> takeHoles() {
        return ask(ArchiveAppender::takeHoles, summary -> List.of());
    }

    @Override
    public void forgetHoles() {
        Optional.ofNullable(row.folder).ifPresent(ArchiveAppender::forgetHoles);
    }

    @Override
    public boolean mend(List<Slice> events) {
        return ask(folder -> folder.mend(events), summary -> false);
    }

    @Override
    public void close() {
        Optional.ofNullable(row.folder).ifPresent(ArchiveAppender::close);
    }
}
