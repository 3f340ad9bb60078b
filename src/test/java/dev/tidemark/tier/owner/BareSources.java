package dev.tidemark.tier.owner;

import dev.tidemark.archive.QueueComparison;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.tier.owner.TierUpload.Source;
import dev.tidemark.tier.owner.TierUpload.Visit;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** The parts of {@link TierUpload.Sources} that most fakes don't need. */
public interface BareSources extends TierUpload.Sources {
    @Override
    default Visit next() {
        return new Visit(all(), List.of(), List.of(), true);
    }

    @Override
    default Optional<Source> queue() {
        return all().stream().filter(source -> source.id().name().isShared()).findAny();
    }

    @Override
    default void pruned(StreamId stream, long bytes) {}

    @Override
    default Collection<Source> lacking() {
        return List.of();
    }

    @Override
    default QueueComparison compareUnseen() throws IOException {
        throw new IOException("there is no shared queue");
    }

    @Override
    default void eraseAgain(StreamId stream, Erasure inTier) {}

    @Override
    default void buryInQueue(StreamId stream) throws IOException {}

    @Override
    default void checkHistory() throws IOException {}

    @Override
    default Collection<Source> wakeIfPruned(StreamId folder) {
        return List.of();
    }
}
