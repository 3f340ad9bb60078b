package dev.tidemark.spread;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.read.LiveFollowers;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.KeyedSerializer;
import dev.tidemark.stream.StreamEdits;
import dev.tidemark.stream.Streams.Created;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates, changes and deletes the streams of a cluster's shard. For a spread stream, one write of the head's record
 * decides the change. The head then asks every member to apply that record, and retries until all have. After a
 * take-over, the next owner continues. Any event loop.
 */
public final class SpreadChanges implements StreamEdits {
    private static final Logger LOG = LoggerFactory.getLogger(SpreadChanges.class);
    private static final long RETRY_MS = 200;
    private static final long RECHECK_MS = 5_000;

    private final MemberDirectory directory;
    private final StreamDirectory streams;
    private final SpreadPorts ports;
    private final BooleanSupplier stopping;
    private final KeyedSerializer<StreamName> rounds;

    /** @param stopping true once the shard leaves this node */
    public SpreadChanges(MemberDirectory directory, SpreadPorts ports, BooleanSupplier stopping) {
        this.directory = directory;
        this.ports = ports;
        this.stopping = stopping;
        streams = directory.streams();
        rounds = new KeyedSerializer<>(ports.callers());
    }

    /** Finishes the changes that the last owner may have begun. */
    public void resume() {
        for (KeeperStream stream : streams.view()) {
            Membership member = stream.membership();
            if (member != null && member.isHead()) {
                syncMembers(stream)
                        .onFailure(failure ->
                                LOG.warn("the members of {} may differ: {}", stream.id(), failure.getMessage()));
            } else if (member != null) {
                removeIfHeadDeleted(stream);
            }
        }
    }

    /**
     * Removes a member that has outlived its stream, which happens if Redis was lost when the tier had only the head's
     * deletion. A missing head without a tombstone removes no member, because that member may have the stream's last
     * events.
     */
    private void removeIfHeadDeleted(KeeperStream member) {
        if (member.isDeleted() || stopping.getAsBoolean()) {
            return;
        }
        int home = Shards.home(member.name(), ports.shards().count());
        ports.record(home, member.name())
                .compose(head -> head.filter(one -> one.id().equals(member.id()))
                                .isPresent()
                        ? Future.succeededFuture()
                        : directory.removeIf(
                                member,
                                () -> ports.shards().at(home, MemberCalls.class).wasDeleted(member.id())))
                .onFailure(unreachable -> ports.loops().loop().schedule(RECHECK_MS, () -> removeIfHeadDeleted(member)));
    }

    @Override
    public Future<Created> put(StreamName name, Map<Setting, ?> changes) {
        KeeperStream there = streams.find(name);
        boolean isNew = there == null
                || (there.membership() != null && !there.membership().isLive());
        if (isNew
                && changes.get(Setting.COLLECT) != null
                && !Long.valueOf(ports.shards().count()).equals(changes.get(Setting.SPREAD))) {
            return putCollection(name, changes);
        }
        long members = changes.get(Setting.SPREAD) instanceof Long wanted ? wanted : 1;
        int shards = ports.shards().count();
        if (members > shards) {
            return Future.failedFuture(Problem.badParameter(
                    Setting.SPREAD.key(),
                    "spread is " + members + ", but each member needs a shard of its own; allowed is 1 to " + shards
                            + " (cluster.shards)"));
        }
        return (members > 1 ? directory.putHead(name, changes) : streams.put(name, changes)).compose(put -> {
            if (put.stream().membership() == null) {
                return Future.succeededFuture(put);
            }
            // A stream that was being deleted has left its name free.
            return inTime(syncMembers((KeeperStream) put.stream()), name)
                    .compose(settled -> put.stream().isDeleted() ? put(name, changes) : Future.succeededFuture(put));
        });
    }

    /**
     * Creates a collection with a member in every shard, because each shard copies its own sources into its own member.
     */
    private Future<Created> putCollection(StreamName name, Map<Setting, ?> changes) {
        long shards = ports.shards().count();
        if (shards > Setting.STRIPES_MAX) {
            return Future.failedFuture(Problem.badParameter(
                    Setting.COLLECT.key(),
                    "this cluster has " + shards + " shards; collections are allowed with up to "
                            + Setting.STRIPES_MAX));
        }
        if (changes.get(Setting.SPREAD) != null) {
            return Future.failedFuture(Problem.badParameter(
                    Setting.SPREAD.key(), "a collection is spread over all " + shards + " shards; leave out spread"));
        }
        Map<Setting, @Nullable Object> all = new EnumMap<>(Setting.class);
        all.putAll(changes);
        all.put(Setting.SPREAD, shards);
        return put(name, all);
    }

    @Override
    public Future<String> delete(StreamName name) {
        return awaitFollowers(name).compose(delivered -> streams.delete(name)).compose(left -> {
            KeeperStream head = streams.find(name);
            return head == null || head.membership() == null
                    ? Future.succeededFuture(left)
                    : inTime(syncMembers(head), name)
                            .compose(gone -> streams.confirmDeletion(name))
                            .map(left);
        });
    }

    /**
     * Waits for the followers of all members of a spread stream, because the first member that is gone ends them. A
     * member that doesn't respond in time is left out.
     */
    private Future<?> awaitFollowers(StreamName name) {
        KeeperStream head = streams.find(name);
        if (head == null || head.membership() == null || !head.membership().isLive()) {
            return Future.succeededFuture();
        }
        Shards shards = ports.shards();
        Future<Void> all = Future.join(IntStream.range(0, head.settings().spread())
                        .mapToObj(member -> shards.at(Spread.shardOf(name, member, shards.count()), ShardReads.class))
                        .map(member -> member.awaitFollowers(head.id()))
                        .toList())
                .<Void>mapEmpty()
                .otherwiseEmpty();
        return ports.within(LiveFollowers.WAIT_MS_MAX, all, Future::succeededFuture);
    }

    private Future<Void> inTime(Future<Void> settled, StreamName name) {
        return ports.within(ports.holdMs(), settled, () -> Future.failedFuture(unconfirmed(name)));
    }

    private static Problem unconfirmed(StreamName name) {
        return Problem.unavailable(
                Problem.Stored.UNKNOWN,
                "not all members of stream '" + name
                        + "' have confirmed the change; it goes on when they are back. Send it again to be sure");
    }

    /** Completes when all members agree with the head's present record, and the state that follows from that is stored. */
    private Future<Void> syncMembers(KeeperStream head) {
        return rounds.run(head.name(), () -> {
            Promise<Void> settled = Promise.promise();
            repeat(head, settled);
            return settled.future();
        });
    }

    private void repeat(KeeperStream head, Promise<Void> settled) {
        if (head.isDeleted()) {
            settled.complete();
        } else if (stopping.getAsBoolean()) {
            settled.fail(unconfirmed(head.name()));
        } else {
            round(head).onComplete(settled::complete, failure -> failed(head, failure, settled));
        }
    }

    private Future<Void> round(KeeperStream head) {
        return switch (Objects.requireNonNull(head.membership()).state()) {
            // Members must not outlive their head if Redis is lost.
            case CREATING ->
                directory
                        .persistHead(head)
                        // A head with a loss may have been live, so that its missing members had events.
                        .compose(secured -> head.record().losses().isEmpty()
                                ? Future.succeededFuture()
                                : directory.endCreation(head, Membership.State.LIVE))
                        .compose(decided -> conform(head))
                        .compose(agreed -> directory.endCreation(head, Membership.State.LIVE));
            case LIVE -> conform(head);
            case DELETING -> conform(head).compose(gone -> directory.removeHead(head));
        };
    }

    /**
     * Asks all members to apply the head's record, and checks which record each has applied. A member's node may still
     * ask an earlier owner of the head.
     */
    private Future<Void> conform(KeeperStream head) {
        Shards shards = ports.shards();
        String record = LocalMembers.text(Optional.ofNullable(directory.record(head.name())));
        return Future.join(IntStream.range(1, head.settings().spread())
                        .mapToObj(member ->
                                shards.at(Spread.shardOf(head.name(), member, shards.count()), MemberCalls.class))
                        .map(member -> member.conform(head.name()))
                        .map(applied -> applied.compose(SpreadPorts::parse).map(LocalMembers::text))
                        .toList())
                .compose(all -> all.list().stream().allMatch(record::equals)
                        ? Future.succeededFuture()
                        : Future.failedFuture(unconfirmed(head.name())));
    }

    /**
     * Retries a failed round. Undoes a creation that a member's shard has refused for good, for example because that
     * shard has too many streams.
     */
    private void failed(KeeperStream head, Throwable failure, Promise<Void> settled) {
        boolean refused = SpreadPorts.is(Problem.Kind.LIMIT_REACHED, failure)
                || (failure instanceof Problem problem
                        && !problem.kind().retryable()
                        && problem.kind() != Problem.Kind.INTERNAL);
        if (refused && Membership.NEW_HEAD.equals(head.membership())) {
            Promise<Void> undone = Promise.promise();
            directory.endCreation(head, Membership.State.DELETING).onComplete(marked -> repeat(head, undone));
            undone.future().onComplete(ended -> {
                if (head.isDeleted()) {
                    settled.fail(failure);
                } else {
                    settled.handle(ended);
                }
            });
        } else {
            ports.loops().loop().schedule(RETRY_MS, () -> repeat(head, settled));
        }
    }
}
