package dev.tidemark.archive;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The parts of {@link ArchiveAppender} that most fakes don't need. */
public interface BareAppender extends ArchiveAppender {
    @Override
    default @Nullable LongFile oldestLongFile() {
        return null;
    }

    @Override
    default long verifiedOrdinal(int stripe) {
        return 0;
    }

    @Override
    default Position verifiedThrough() {
        return end().watermark();
    }

    @Override
    default boolean isFillingUp() {
        return false;
    }

    @Override
    default boolean repairHoles(List<Slice> events) {
        return false;
    }

    @Override
    default void forgetHoles() {}

    @Override
    default List<Gap> takeHoles() {
        return List.of();
    }
}
