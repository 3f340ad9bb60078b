package dev.tidemark.stream;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Membership;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The parts of {@link LiveStream} that most fakes don't need. */
public interface BareStream extends LiveStream {
    @Override
    default @Nullable Finish finish() {
        return null;
    }

    @Override
    default Erasure erasure() {
        return Erasure.NONE;
    }

    @Override
    default boolean isOurs() {
        return true;
    }

    @Override
    default boolean isSequenced() {
        return false;
    }

    @Override
    default @Nullable Adoption adoption() {
        return null;
    }

    @Override
    default @Nullable Membership membership() {
        return null;
    }

    @Override
    default boolean hasOwnWindow() {
        return false;
    }

    @Override
    default boolean isYoung() {
        return false;
    }

    @Override
    default Runnable watch(Runnable onAdvance) {
        return follow(onAdvance);
    }

    @Override
    default long erasures() {
        return 0;
    }

    @Override
    default List<OrdinalRange> voided(int stripe) {
        return List.of();
    }

    @Override
    default Position reached() {
        return Position.ZERO;
    }

    @Override
    default boolean hasUnstoredLoss() {
        return snapshot().endsWithLoss();
    }

    @Override
    default Position sweepsBelow() {
        return Position.ZERO;
    }

    @Override
    default Position foldSoonThrough() {
        return Position.ZERO;
    }

    @Override
    default boolean hasFollowers() {
        return true;
    }

    @Override
    default boolean isIdle() {
        return false;
    }

    @Override
    default Position prunableThrough() {
        return Position.MAX;
    }

    @Override
    default ArchiveCut archiveCut() {
        return ArchiveCut.NONE;
    }

    @Override
    default void prunedTo(long bytesMax) {}

    @Override
    default FollowerClaims claims() {
        return new FollowerClaims();
    }

    @Override
    default boolean isRenewed() {
        return false;
    }

    @Override
    default Position redisLacksThrough() {
        return Position.ZERO;
    }

    @Override
    default Position finalThrough() {
        return snapshot().frontier();
    }

    @Override
    default @Nullable Position standsInThrough() {
        return null;
    }

    @Override
    default void wakeFollowers() {}

    @Override
    default @Nullable Position wholeThrough() {
        return null;
    }

    @Override
    default FoldStatus.@Nullable LiveLog liveLogAtOpening() {
        return null;
    }

    @Override
    default boolean isNewAndYoung() {
        return false;
    }

    @Override
    default long downtimeEndMs(long ms) {
        return 0;
    }

    @Override
    default @Nullable Future<Void> confirmEnd() {
        return null;
    }

    @Override
    default boolean isIdleAndWhole() {
        return false;
    }

    @Override
    default boolean areKeepersAlive(long withinMs) {
        return true;
    }

    @Override
    default boolean isWatchable() {
        return false;
    }

    @Override
    default void recordReadDepth(int events) {}

    @Override
    default int readDepth() {
        return 0;
    }

    @Override
    default Position newIdsAbove() {
        return Position.ZERO;
    }

    @Override
    default Losses recordedAbove(Position watermark) {
        return Losses.NONE;
    }

    @Override
    default List<Slice> idleTail() {
        return List.of();
    }

    @Override
    default boolean hasBegunRenewal() {
        return false;
    }
}
