package dev.tidemark.keeper;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.Streams;
import io.vertx.core.Future;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates, changes and deletes the members of spread streams in one shard. The <i>head</i> is member 0, whose record
 * the other members copy. Changes to one stream name run one at a time, under the {@link StreamDirectory}'s lock of
 * that name. Any thread; futures complete on the caller's context.
 *
 * <p>The head's record has the state of the whole stream. It is {@code CREATING} until all members exist, then
 * {@code LIVE}, and {@code DELETING} while the members are removed. Clients see only a live stream.
 */
public final class MemberDirectory {
    private final StreamDirectory streams;

    private final IdReservation ids;
    private final Clock clock;

    /** @param taken true if the shard may have another owner by now */
    public MemberDirectory(StreamDirectory streams, BooleanSupplier taken, IdReservation ids, Clock clock) {
        this.ids = ids;
        streams.mayBeTakenOver = taken;
        this.streams = streams;
        this.clock = clock;
    }

    /** False if the shard may have another owner, so that the records here may be outdated. */
    public boolean isOurs() {
        return !streams.mayBeTakenOver.getAsBoolean();
    }

    /** All streams of the shard. */
    public StreamDirectory streams() {
        return streams;
    }

    /**
     * The record of the stream with that name, without its losses; null if there is none. The losses are left out
     * because a head compares the texts that its members send back, and losses may change at any time.
     */
    public @Nullable StreamRecord record(StreamName name) {
        KeeperStream stream = streams.find(name);
        return stream == null ? null : stream.entry.record().withoutLosses();
    }

    /** Moves a member's frontier up to an event of another member. */
    public void reach(KeeperStream member, Position newest) {
        MemberProgress memberProgress = Objects.requireNonNull(member.memberProgress);
        if (newest.isAfter(memberProgress.reached())) {
            memberProgress.reach(newest);
            streams.keepers.reach(member);
        }
    }

    // ---- the head

    /** Creates the head of a spread stream, or merges settings into the stream that has the name. */
    public Future<Streams.Created> putHead(StreamName name, Map<Setting, ?> changes) {
        return streams.nameLocks.run(name, () -> {
            KeeperStream there = streams.find(name);
            return there == null
                    ? streams.create(streams.catalog.draftHead(name, changes), true)
                    : streams.update(there, changes, null);
        });
    }

    /**
     * Completes when the head's record would survive a loss of Redis, which a fold of the head ensures. The other
     * members are created only after that, so that they can't outlive their head.
     */
    public Future<Void> persistHead(KeeperStream head) {
        return streams.foldAll(head);
    }

    /** Ends the creation of a spread stream, unless it is being deleted by now. */
    public Future<Void> endCreation(KeeperStream head, Membership.State next) {
        return streams.reviseHead(
                head, record -> Membership.NEW_HEAD.equals(record.membership()) ? record.in(next) : record);
    }

    /** Deletes a head whose other members are gone. */
    public Future<Void> removeHead(KeeperStream head) {
        return streams.nameLocks.run(
                head.name(),
                () -> head.isDeleted()
                        ? Future.succeededFuture()
                        : streams.remove(head).mapEmpty());
    }

    // ---- the other members

    /**
     * Creates, changes or deletes a member, so that it agrees with its head. The head is queried under the lock of the
     * name. So an older response is never applied after a newer one, and a late request can't bring a deleted member
     * back.
     *
     * @param index the number that a member has in this shard; above 0
     * @param ask fetches the current record of that name from the head's shard
     * @return the fetched record
     */
    public Future<Optional<StreamRecord>> syncWithHead(
            StreamName name, int index, Supplier<Future<Optional<StreamRecord>>> ask) {
        return streams.nameLocks.run(
                name,
                () -> ask.get()
                        .compose(found -> found.map(head -> syncWithHead(head, index))
                                .orElse(Future.succeededFuture())
                                .map(found)));
    }

    /**
     * Deletes a member if its head was deleted. The head's shard is queried under the lock of the name, as in {@link
     * #syncWithHead}.
     */
    public Future<Void> removeIf(KeeperStream member, Supplier<Future<Boolean>> isHeadDeleted) {
        return streams.nameLocks.run(
                member.name(),
                () -> isHeadDeleted
                        .get()
                        .compose(is -> is && !member.isDeleted()
                                ? streams.remove(member).mapEmpty()
                                : Future.succeededFuture()));
    }

    /**
     * Applies a head's record to its member here. A member is deleted only if its head is being deleted, or if a new
     * stream has taken the name.
     */
    private Future<Void> syncWithHead(StreamRecord head, int index) {
        KeeperStream there = streams.find(head.id().name());
        boolean same = there != null && there.id().equals(head.id());
        // Four cases: the member must go, it exists and gets the head's settings, it is missing, or an older stream of
        // that name is in its place.
        if (!wants(head, index)) {
            return there != null && same ? streams.remove(there).mapEmpty() : Future.succeededFuture();
        }
        if (there != null && same) {
            return streams.update(there, difference(there.entry.record(), head), null)
                    .mapEmpty();
        }
        return there == null ? create(head, index) : streams.remove(there).compose(removed -> create(head, index));
    }

    /** True if the head's record calls for a member with this index. */
    private static boolean wants(StreamRecord head, int index) {
        Membership of = head.membership();
        return of != null
                && of.state() != Membership.State.DELETING
                && index < head.fixed().spread();
    }

    private static Map<Setting, ?> difference(StreamRecord member, StreamRecord head) {
        Map<Setting, @Nullable Object> changes = new EnumMap<>(Setting.class);
        for (Setting setting : Setting.values()) {
            if (!Objects.equals(member.settings().get(setting), head.settings().get(setting))) {
                changes.put(setting, head.settings().get(setting));
            }
        }
        return changes;
    }

    /**
     * Creates a missing member. If the stream is live, all its members have existed before. This member was lost then,
     * and may have had events.
     */
    private Future<Void> create(StreamRecord head, int index) {
        boolean lost = Objects.requireNonNull(head.membership()).isLive();
        // The lost events may have had any id up to now. The member's opening reports a gap up to this time.
        long lostBelowMs = lost ? Math.max(ids.startMs(), IdReservation.above(0, clock.wallMs())) : 0;
        Membership member = new Membership(index, Membership.State.LIVE, lostBelowMs);
        return streams.create(streams.catalog.draftMember(head, member), !lost).mapEmpty();
    }
}
