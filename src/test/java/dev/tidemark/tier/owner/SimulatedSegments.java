package dev.tidemark.tier.owner;

import static dev.tidemark.tier.sync.NumberedStream.ID;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.runtime.Clock;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierOwner;
import dev.tidemark.tier.WatchedStore;
import dev.tidemark.tier.segment.SegmentChain;
import dev.tidemark.tier.segment.SegmentChain.Part;
import dev.tidemark.tier.sync.NumberedStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The tier of a {@link NumberedStream}, in a store in memory. Each server has a real {@link TierOwner}, {@link TierObjects} and
 * {@link TierUpload}. Only the content of objects is made up: a segment is a set of numbers.
 */
public final class SimulatedSegments {
    private static final Path UNUSED = Path.of("unused");
    private static final StreamObjects NAMES = StreamObjects.of(ID);
    private static final Tier.Pace PACE = new Tier.Pace(60_000, 60, false);
    /** Large, so that a few events fill a segment. */
    private static final int EVENT_BYTES = 256 << 10;

    private final WatchedStore store = new WatchedStore();
    private final Map<Part, BitSet> contents = new LinkedHashMap<>();
    private final BitSet readable = new BitSet();
    private int through;
    private int servers;

    /** The events that a new owner would find. */
    public BitSet events() {
        return (BitSet) readable.clone();
    }

    /** The end of the archive that a new owner would restore. */
    public int through() {
        return through;
    }

    private void put(Part part, BitSet events) {
        store.memory.objects.put(part.object().name(), new byte[0]);
        contents.put(part, events);
        readSegments();
    }

    private void readSegments() {
        readable.clear();
        through = 0;
        for (Part next : SegmentChain.of(contents.keySet(), true).parts()) {
            BitSet fresh = (BitSet) contents.get(next).clone();
            fresh.clear(0, through + 1);
            readable.or(fresh);
            through = (int) next.range().through().ms();
        }
    }

    private void forgetDeleted() {
        if (store.takeRequests().containsKey("DELETE")
                && contents.keySet()
                        .removeIf(part ->
                                !store.memory.objects.containsKey(part.object().name()))) {
            readSegments();
        }
    }

    /**
     * A segment on its way.
     *
     * @param arrive stores the segment; the sender may be dead by then
     * @param answer tells the sender that the segment is stored
     */
    public record Upload(Runnable arrive, Runnable answer) {}

    private interface Call<T> {
        T run() throws IOException;
    }

    /** For calls that fail only if the store does. */
    private static <T> T unchecked(Call<T> call) {
        try {
            return call.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The tier's side of one server. */
    public final class Owner {
        public final TierOwner claim;
        public final TierUpload upload;

        private final String id = "data-" + ++servers + ".";
        private final NumberedStream stream;
        private final BitSet events;
        private final TierIndex index = new TierIndex();
        private final TierFigures figures;
        private final TierObjects objects;
        private String seen = "";
        /** Takes the next segment to the store; null if segments are stored at once. */
        private @Nullable Runnable delayed;

        private boolean delays;

        /** @param events a live view of the events that the server has */
        public Owner(long epoch, NumberedStream stream, BitSet events, Clock clock) {
            this.stream = stream;
            this.events = events;
            claim = new TierOwner(store, id, epoch, UNUSED);
            figures = new TierFigures(clock, PACE.maxLagMs());
            objects = new WithoutFiles(clock);
            upload = new TierUpload(objects, () -> List.of(stream.source), moved -> {}, clock, PACE, figures);
        }

        /** True if the store's newest claim is this server's, whatever the server knows. */
        public boolean isNewest() {
            String newest = store.memory.objects.lowerKey("owner0");
            return newest != null && newest.endsWith(id);
        }

        /** Gives the shard's epoch in the newest claim. */
        @CanIgnoreReturnValue
        public long see() {
            seen = unchecked(claim::newest);
            return claim.newestShardEpoch();
        }

        public void succeed() {
            var unused = unchecked(() -> {
                claim.succeed(seen);
                return seen;
            });
        }

        /** Restores the stream, and gives the stop mark that counts. */
        public Optional<StopMark> restore() {
            var unused = unchecked(claim::listForRestore);
            stream.restore(through);
            return Optional.ofNullable(unchecked(() -> claim.newestMark(stream::isOf)));
        }

        public int safeMark() {
            return (int) index.safeMark(ID).ms();
        }

        public boolean hasUrgent() {
            return stream.hasUrgent(index::safeMark);
        }

        /** True if the beat has reached the tier. */
        public boolean beat() {
            upload.beat(false);
            forgetDeleted();
            return figures.isReached();
        }

        /** True if the uploads have reached the tier. */
        public boolean finish() {
            upload.finish();
            forgetDeleted();
            return figures.isReached();
        }

        public void look() {
            unlessFenced(() -> {
                objects.look.now();
                return this;
            });
        }

        public void leaveMark(String reservation) {
            stream.markAfterRescue(upload::has, reservation)
                    .ifPresent(mark -> unlessFenced(() -> {
                        upload.leave(mark);
                        return mark;
                    }));
        }

        /** Begins an upload during which anything may happen; null if nothing is new. */
        public @Nullable Upload beginUpload() {
            delays = true;
            TierObjects.Unconfirmed segment =
                    unchecked(() -> objects.storeSegment(ID, stream.settings(), stream.archive, false));
            delays = false;
            return segment == null
                    ? null
                    : new Upload(
                            delayed,
                            () -> unlessFenced(() -> {
                                objects.confirm(List.of(segment));
                                return objects.moveSafeMark(ID, stream.archive);
                            }));
        }

        private void unlessFenced(Call<?> call) {
            try {
                var unused = call.run();
            } catch (IOException refused) {
                if (isNewest()) {
                    throw new AssertionError("the tier's owner is refused", refused);
                }
            }
        }

        private final class WithoutFiles extends TierObjects {
            WithoutFiles(Clock clock) {
                super(store, index, claim, UNUSED, clock, figures);
            }

            @Override
            @Nullable
            Unconfirmed storeFrom(
                    StreamObjects names,
                    StreamSettings settings,
                    ArchiveReader archive,
                    SegmentChain segments,
                    Position after) {
                if (!archive.watermark().isAfter(segments.through())) {
                    return null;
                }
                BitSet content = events.get(0, stream.watermark + 1);
                content.clear(0, (int) after.ms() + 1);
                StreamObjects.Range range = new StreamObjects.Range(after, archive.watermark(), writer.epoch());
                Part part = new Part(
                        new ObjectStore.Stored(NAMES.segment(range), (long) content.cardinality() * EVENT_BYTES),
                        range);
                delayed = () -> put(part, content);
                if (!delays) {
                    delayed.run();
                }
                return new Unconfirmed(names, new Foot(part, 0, 0, false));
            }

            @Override
            String recordOf(ArchiveReader archive) {
                return "{}";
            }

            /** Nobody reads older events. */
            @Override
            boolean lacksStart(StreamId ofStream, ArchiveReader archive, boolean filesLeave) {
                return false;
            }
        }
    }
}
