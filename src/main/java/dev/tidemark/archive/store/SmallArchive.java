package dev.tidemark.archive.store;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.format.ArchiveTotals;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.ProducerCheckpoint;
import dev.tidemark.archive.queue.BytesReader;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.archive.queue.SearchMarks;
import dev.tidemark.block.Block;
import dev.tidemark.block.Pool;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A part of a one-stripe archive in memory, as the excerpts that a single roll file would have. The shared queue stores
 * young streams in this form, so that the code which reads files can read them too. Immutable; any thread.
 *
 * <p>The excerpts begin with a waypoint, which has the <i>totals</i>: the counts of everything that the stream has
 * archived before. A {@code cycle} argument is the number of the day or hour whose roll file would hold the excerpt, if
 * the stream had a folder. The only stripe has the number 0.
 */
public final class SmallArchive {
    private final Generation generation;
    private final byte[] bytes;

    private final ArchiveView view;

    private SmallArchive(Generation generation, byte[] bytes, ArchiveTotals totals) {
        this.generation = generation;
        this.bytes = bytes;
        view = new ArchiveView(totals.last, totals, MissingFiles.NONE, 0);
    }

    /** Parses concatenated excerpts. Returns null if any of them is damaged. */
    public static @Nullable SmallArchive of(Generation generation, byte[] bytes) {
        ArchiveTotals totals = new ArchiveTotals();
        Excerpt excerpt = new Excerpt();
        for (int at = 0; at < bytes.length; ) {
            int length = load(bytes, at, excerpt);
            if (length == 0) {
                return null;
            }
            at += length;
            totals.read(excerpt, at);
            totals.cycle = excerpt.isWaypoint() ? excerpt.cycle() : totals.cycle;
        }
        return new SmallArchive(generation, bytes, totals);
    }

    /** Loads the excerpt at an offset, and returns its length; 0 if it is truncated or damaged. */
    static int load(byte[] bytes, int at, Excerpt into) {
        int left = bytes.length - at;
        int length = left < ExcerptCodec.HEAD_BYTES ? 0 : ExcerptCodec.intAt(bytes, at + ExcerptCodec.LENGTH_AT);
        if (length < ExcerptCodec.HEAD_BYTES || length > left) {
            return 0;
        }
        System.arraycopy(bytes, at, into.room(length), 0, length);
        return into.check(length) ? length : 0;
    }

    /** The offset in {@link #bytes} at which each excerpt ends. */
    private int[] ends() {
        IntStream.Builder ends = IntStream.builder();
        for (int at = 0; at < bytes.length; ) {
            at += ExcerptCodec.intAt(bytes, at + ExcerptCodec.LENGTH_AT);
            ends.add(at);
        }
        return ends.build().toArray();
    }

    /** The totals at the end. Must not be modified. */
    public ArchiveTotals totals() {
        return view.end();
    }

    /** The concatenated excerpts. Must not be modified. */
    public byte[] bytes() {
        return bytes;
    }

    /** Runs a read on the excerpts, or returns the value of {@code nothing} if there are none. */
    public <T> T read(Supplier<T> nothing, Function<ReaderLease, T> read) {
        return bytes.length == 0 ? nothing.get() : read.apply(new Lease());
    }

    /** Reads the oldest events with {@code after < id <= through}, as {@link ArchiveReader#read} does. */
    public ArchivePage forward(Position after, Position through, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return read(
                () -> lost(generation, after, Position.ZERO),
                lease -> new ArchiveRead(lease, generation, 0).forward(after, through, eventsMax, bytesMax, sieve));
    }

    /** Reads the newest events with {@code from <= id < before}, as {@link ArchiveReader#readReverse} does. */
    public ArchivePage reverse(Position before, Position from, int eventsMax, int bytesMax, @Nullable Sieve sieve) {
        return read(
                () -> lost(generation, from, Position.ZERO),
                lease -> new ArchiveRead(lease, generation, 0).reverse(before, from, eventsMax, bytesMax, sieve));
    }

    /** The page of an archive without excerpts. With {@link Position#ZERO} for {@code through}, it is simply empty. */
    private static ArchivePage lost(Generation generation, Position after, Position through) {
        return ArchiveRead.withoutFiles(generation, 0, after, through);
    }

    /** The entry id of the event with this ordinal above {@code after}; {@link Position#ZERO} if there is none. */
    public Position entryOf(long ordinal, Position after) {
        return read(() -> Position.ZERO, lease -> new ArchiveSearch(lease).entryOf(0, ordinal, after));
    }

    /** Starts building an archive that continues after the given totals, which the appender takes over. */
    public static Appender after(Generation generation, ArchiveTotals before) {
        return new Appender(generation, before);
    }

    /**
     * Builds a {@link SmallArchive} by appending excerpts. Writes a waypoint first, and wherever a folder would begin a
     * new file. One thread.
     */
    public static final class Appender {
        private final Generation generation;

        private final ArchiveTotals totals;

        /** Null after {@link #end}, when another appender may have them. */
        private @Nullable Buffers buffers = Buffers.SPARE.take();

        private Appender(Generation generation, ArchiveTotals before) {
            this.generation = generation;
            totals = before;
            totals.count = 0;
            totals.end = 0;
        }

        private ExcerptCodec codec() {
            return Objects.requireNonNull(buffers).codec;
        }

        private ByteArrayOutputStream out() {
            return Objects.requireNonNull(buffers).out;
        }

        /** The totals so far. Must not be modified. */
        public ArchiveTotals totals() {
            return totals;
        }

        /** Appends events that rise above all earlier ones. */
        public void events(int cycle, List<Slice> slices) {
            roll(cycle);
            List<SliceBlocks.Piece> pieces = SliceBlocks.of(slices);
            for (int p = 0; p < pieces.size(); p++) {
                write(pieces.get(p));
            }
        }

        private void write(SliceBlocks.Piece piece) {
            Block block = piece.block();
            if (block != null) {
                codec().block(block);
                write(block.count());
            }
            for (int s = 0; s < piece.events().size(); s++) {
                Slice slice = piece.events().get(s);
                for (int i = slice.from(); block == null && i < slice.to(); i++) {
                    codec().event(slice.chunk(), i);
                    write(1);
                }
                totals.events(slice);
            }
        }

        /** Appends a record for ordinals without events: lost ones, whose gap is given, or void ones. */
        public void missing(int cycle, OrdinalRange ordinals, boolean lost, Position after, Position through) {
            roll(cycle);
            codec().missing(0, ordinals, lost, after, through, totals.last);
            write(1);
            totals.missing(0, ordinals, lost);
        }

        /** Appends a checkpoint with all remembered requests of producers. */
        public void producers(int cycle, Map<Integer, List<StoredRequest>> requests) {
            roll(cycle);
            for (ProducerCheckpoint.Part part : ProducerCheckpoint.parts(requests)) {
                codec().producers(part, totals.last);
                write(1);
                totals.producers.part(part.number(), part.of(), totals.last);
            }
        }

        /**
         * Appends an existing excerpt unchanged.
         *
         * @param counts false if the totals already include the excerpt
         */
        void copy(int cycle, Excerpt excerpt, boolean counts) {
            roll(cycle);
            out().write(excerpt.bytes(), 0, excerpt.length());
            if (counts) {
                totals.read(excerpt, out().size());
            } else {
                totals.wrote(out().size());
            }
        }

        /** Writes a waypoint at the start, and where a folder would begin the file of a later day or hour (cycle). */
        private void roll(int cycle) {
            if (cycle > totals.cycle || out().size() == 0) {
                totals.cycle = Math.max(cycle, totals.cycle);
                codec().waypoint(generation.number(), totals);
                write(1);
            }
        }

        /**
         * Appends the excerpt that the codec holds. {@code span} is its number of events if it is a block, and else 1.
         */
        private void write(int span) {
            out().write(codec().bytes(), 0, codec().length());
            totals.wrote(out().size(), span);
        }

        /** The archive with all that was appended. Called once. */
        public SmallArchive end() {
            byte[] all = out().toByteArray();
            Objects.requireNonNull(buffers).giveBack();
            buffers = null;
            return new SmallArchive(generation, all, totals);
        }
    }

    /** The buffers of an appender. They are several times as large as the excerpts of a small fold, so they are reused. */
    private static final class Buffers {
        static final Pool<Buffers> SPARE = new Pool<>(Buffers::new, dropped -> {});
        private static final int BYTES_KEPT = 64 << 10;

        final ExcerptCodec codec = new ExcerptCodec();
        final ByteArrayOutputStream out = new ByteArrayOutputStream();

        void giveBack() {
            if (out.size() <= BYTES_KEPT) {
                out.reset();
                SPARE.giveBack(this);
            }
        }
    }

    /** Presents the excerpts to the readers of roll files, as an archive with a single file. */
    private final class Lease extends ReaderLease {
        private final int[] ends = ends();
        private final ExcerptReader reader = new BytesReader(bytes, ends);

        Lease() {
            super(new int[] {view.end().cycle}, view, generation.isAdopted());
        }

        @Override
        public ExcerptReader reader() {
            return reader;
        }

        @Override
        SearchMarks marks() {
            return SearchMarks.NONE;
        }

        @Override
        int fileAt(Position position) {
            return 0;
        }

        @Override
        long count(int file) {
            return ends.length;
        }

        @Override
        Position lastBefore(int file) {
            return Position.ZERO;
        }

        @Override
        void damaged(int file, String what) {
            throw new IllegalStateException("excerpts have changed in memory: " + what);
        }

        @Override
        public void close() {}
    }
}
