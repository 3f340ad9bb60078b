package dev.tidemark.stream;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.StreamSettings;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One stream of this process, for appends, reads and folds. Any thread; futures complete on the caller's context. */
public interface LiveStream {
    /** Number of folded events that stay in memory for a follower that may lack them. */
    int FOLLOWED_EVENTS = 1_024;

    StreamId id();

    default StreamName name() {
        return id().name();
    }

    StreamSettings settings();

    /** Time of creation, Unix milliseconds. */
    long createdMs();

    int stripes();

    default StripeId stripe(int index) {
        return new StripeId(id(), index);
    }

    /** The events that memory holds of the stream now. */
    default StreamSnapshot snapshot() {
        if (stripes() == 1) {
            return new StreamSnapshot(List.of(snapshot(0)));
        }
        List<StripeSnapshot> parts = new ArrayList<>(stripes());
        for (int i = 0; i < stripes(); i++) {
            parts.add(snapshot(i));
        }
        return new StreamSnapshot(parts);
    }

    /** The events that memory holds of a stripe now. */
    StripeSnapshot snapshot(int stripe);

    /**
     * Opens the stream's stripes, if that hasn't been done: recovers what Redis and the archive hold, and fences. Completes at once for an open stream. Fails
     * with a {@link dev.tidemark.event.id.Problem} if Redis or the archive is unreachable; the next call tries again.
     */
    Future<Void> open();

    /** True if the keepers are connected to Redis. Otherwise nothing is appended, and the live log can't be read beyond memory. */
    boolean liveLogReachable();

    /** Ordinals of refused appends in a stripe, which aren't losses. Only those that the archive doesn't account for yet. */
    List<OrdinalRange> voided(int stripe);

    /** The losses in the stream's record that end above a position. */
    Losses recordedAbove(Position watermark);

    /** This stream's membership in a spread stream; null if the stream isn't a member. */
    @Nullable
    Membership membership();

    Erasure erasure();

    /** A number that rises with each erasure, at a head also with those of the other members. */
    long erasures();

    /** The position below which entries must leave the live log, because they have erased payloads. */
    Position sweepsBelow();

    /** A position above which all new ids lie, since the stream was opened. It may be ahead of the tail. */
    Position newIdsAbove();

    /**
     * The end of the server's downtime that contains a time; 0 if there is none. If the data directory is an older copy, the original may have
     * acknowledged events then. Known while the stream is open.
     */
    long downtimeEndMs(long ms);

    /** The highest position that this member was asked to reach: the newest event of its spread stream that the member knows of. */
    Position reached();

    /** The positions up to which this member prunes for {@code archive_max_bytes}. A member never applies that limit itself. A journal is pruned in the same way. */
    ArchiveCut archiveCut();

    /** Records that the archive was pruned as far as this size limit allows. */
    void prunedTo(long bytesMax);

    /** The position up to which order is known to be final. For a member, that of its whole stream. */
    Position finalThrough();

    /** The stream's finish; null if the stream accepts more events. Known once the stream is open. */
    @Nullable
    Finish finish();

    /** True if the newest event may have a {@link dev.tidemark.event.EventExtras#sequence}. */
    boolean isSequenced();

    /** The error for an append to an adopted stream. */
    default Problem readOnly() {
        Adoption from = adoption();
        return new Problem(
                        Problem.Kind.CONFLICT,
                        from == null
                                ? "stream '" + name() + "' is the past of an adopted stream: nothing can be appended"
                                : "stream '" + name() + "' is adopted from key '" + Problem.quote(from.key())
                                        + "' of source '" + from.source() + "': write there, with XADD")
                .with("stored", Problem.Stored.NO.text());
    }

    /** The source and key that an adopted stream comes from; null for other streams. */
    @Nullable
    Adoption adoption();

    /** True if the stream ends with a loss that its record lacks, so that the next start has to detect the loss again. */
    boolean hasUnstoredLoss();

    /**
     * The position up to which sealed events should be folded at once, because Redis has lost some of them, or because memory or Redis is
     * short. {@link Position#ZERO} for none.
     */
    Position foldSoonThrough();

    /** The position up to which Redis was found to lack events that this process has; {@link Position#ZERO} if it never was. */
    Position redisLacksThrough();

    /** True if the event loops of all its keepers were alive within this many milliseconds. Otherwise memory may be stale. */
    boolean areKeepersAlive(long withinMs);

    /**
     * True if all appends to this stream go through this process. Otherwise another server has the stream now, and memory lacks the newest
     * events.
     */
    boolean isOurs();

    /** True if the stream was deleted, so that none of its events may be delivered any more. */
    boolean isDeleted();

    /** True if another stream has this name now, because the adopted key was recreated. Readers continue in that stream. */
    boolean isRenewed();

    /** True from the first step towards {@link #isRenewed}. The keeper and the archive may be gone then, but the name always has a stream. */
    boolean hasBegunRenewal();

    /** True if the stream has no keeper and no keys in Redis now, because nobody has used it for a while. {@link #open} ends that. */
    boolean isIdle();

    /** True if the stream is idle, and opening it would find nothing beyond its archive. */
    boolean isIdleAndWhole();

    /**
     * The newest event, if the stream was {@link #isIdleAndWhole} or its end was confirmed, and it hasn't been opened
     * since; otherwise null. An opening that fails doesn't change this.
     */
    @Nullable
    Position wholeThrough();

    /**
     * Tries to find {@link #wholeThrough} for a stream that the previous process had open, with one question to Redis and
     * no opening. Null if there is nothing to try. Never fails, and completes on the caller's context.
     */
    @Nullable
    Future<Void> confirmEnd();

    /**
     * Like {@link #wholeThrough}, but null unless the stream has followers, and its keeper lacks the connection to Redis.
     * Followers that didn't park would have kept the stream open. It can't be opened now, so its archive stands in.
     * It also stands in without followers while the disk is full, so that an operator can save the stream.
     */
    @Nullable
    Position standsInThrough();

    /** The newest events of an idle stream, if a reader has found them lately; else empty. */
    List<Slice> idleTail();

    /**
     * Records that a reader wants this many of the newest events, so that memory keeps them for a while.
     *
     * @param events {@link Integer#MAX_VALUE} to keep all that {@code tail_capacity} allows, for as long as the stream has followers
     */
    void recordReadDepth(int events);

    /** The largest number of events that {@link #recordReadDepth} has recorded lately. */
    int readDepth();

    /** The live log of a stream with one stripe, as its opening has found it; null if that isn't known. */
    FoldStatus.@Nullable LiveLog liveLogAtOpening();

    /** True if a {@code live_max_…} was set for this stream. */
    boolean hasOwnWindow();

    /** True if the stream is young: the shared queue holds its newest archived events. */
    boolean isYoung();

    /** True for a young stream that this process has created, and that hasn't been idle. */
    boolean isNewAndYoung();

    /**
     * Calls {@code onAdvance} whenever the snapshot has more events, the stream is deleted, or the live log becomes reachable or unreachable. The calls are
     * frequent and run on the keeper's event loop, so {@code onAdvance} must only set a flag and schedule work elsewhere.
     *
     * @return ends the calls; any thread
     */
    Runnable follow(Runnable onAdvance);

    /** Like {@link #follow}, but lets the stream become idle. The caller must hold this object meanwhile. */
    Runnable watch(Runnable onAdvance);

    /** Calls all listeners of {@link #follow} and {@link #watch}. */
    void wakeFollowers();

    /** The progress of the live followers. */
    FollowerClaims claims();

    /** Retention removes no event above this position, because a collection needs the copies after its checkpoint. */
    Position prunableThrough();

    /** True if the stream may become idle, or {@link #isIdleAndWhole}. */
    boolean isWatchable();

    /** False if no listener is notified when the stream advances. */
    boolean hasFollowers();
}
