package dev.tidemark.spread;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendResult;
import dev.tidemark.ingest.KeyedSpreading;
import dev.tidemark.ingest.Part;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.ingest.Writes;
import dev.tidemark.remote.Shards;
import dev.tidemark.stream.Expiry;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Passes writes to the shard of their stream, or of a spread stream's member, wherever that is. Any event loop. */
public record ClusterWrites(Shards shards, SpreadMap spreads) implements Writes {

    private WriteCalls at(StreamName name, int member) {
        return shards.at(spreads.shardOf(name, member), WriteCalls.class);
    }

    /** One append, which can go to a whole stream or to a member. */
    private interface Append<T> {
        Future<T> toWhole();

        Future<T> toMember(Spread spread);
    }

    @Override
    public Future<List<Position>> store(ReadyEvents whole) {
        return route(whole.stream(), new Append<>() {
            @Override
            public Future<List<Position>> toWhole() {
                return at(whole.stream(), 0).storeWithKey(null, whole);
            }

            @Override
            public Future<List<Position>> toMember(Spread spread) {
                ReadyEvents events = whole.forMemberAmong(spread.members());
                return inMember(spread, events.member(), owner -> owner.storeWithKey(spread.id(), events));
            }
        });
    }

    @Override
    public Future<AppendResult> storePart(Part whole) {
        return route(whole.stream(), new Append<>() {
            @Override
            public Future<AppendResult> toWhole() {
                return storePart(at(whole.stream(), 0), null, whole);
            }

            @Override
            public Future<AppendResult> toMember(Spread spread) {
                Function<Part, Future<AppendResult>> store =
                        part -> inMember(spread, part.member(), owner -> storePart(owner, spread.id(), part));
                return whole.hasEventKeys()
                        ? KeyedSpreading.store(whole, spread.members(), store)
                        : store.apply(whole.forMemberAmong(spread.members()));
            }
        });
    }

    private static Future<AppendResult> storePart(WriteCalls owner, @Nullable StreamId spread, Part part) {
        return part.hasEventKeys() ? owner.storeKeyedPart(spread, part) : owner.storePart(spread, part);
    }

    /**
     * Routes an append by this node's knowledge of the stream. Tries the other route if the shard's refusal corrects
     * that knowledge.
     */
    private <T> Future<T> route(StreamName name, Append<T> append) {
        Spread known = spreads.known(name);
        return known == null
                ? asWhole(name, append)
                : append.toMember(known)
                        .recover(failure ->
                                Problem.isNotFound(failure) ? asWhole(name, append) : Future.failedFuture(failure));
    }

    private <T> Future<T> asWhole(StreamName name, Append<T> append) {
        return append.toWhole().recover(failure -> {
            Spread reported = Spread.fromRefusal(name, failure);
            if (reported == null) {
                return Future.failedFuture(failure);
            }
            spreads.learn(reported);
            return append.toMember(reported)
                    .recover(again -> Future.failedFuture(
                            Problem.isNotFound(again)
                                    ? Problem.unavailable(
                                            Problem.Stored.NO,
                                            "a member of stream '" + name
                                                    + "' is just being created or deleted; nothing was stored")
                                    : again));
        });
    }

    /** Calls a member's shard. Fails with "not found" if the member doesn't exist there; nothing was stored then. */
    private <T> Future<T> inMember(Spread spread, int member, Function<WriteCalls, Future<T>> call) {
        return call.apply(at(spread.name(), member)).andThen(done -> {
            if (done.failed() && Problem.isNotFound(done.cause())) {
                spreads.forget(spread.name());
                spreads.repairMember(spread.name(), member);
            }
        });
    }

    @Override
    public Future<Void> create(StreamName name) {
        return at(name, 0).create(name);
    }

    @Override
    public Future<Boolean> expire(StreamName name, Expiry expiry) {
        return at(name, 0).expire(name, expiry);
    }

    @Override
    public Future<String> delete(StreamName name) {
        return at(name, 0).delete(name).andThen(ended -> spreads.forget(name));
    }
}
