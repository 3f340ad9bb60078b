package dev.tidemark.spread;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ReadyEvents;
import dev.tidemark.ingest.Writes;
import dev.tidemark.remote.Shards;
import dev.tidemark.stream.Expiry;
import io.vertx.core.Future;
import java.util.List;
import java.util.function.Supplier;

/** Passes writes to the shard of their stream, or of a spread stream's member, wherever that is. Any event loop. */
public record ClusterWrites(Shards shards, SpreadMap spreads) implements Writes {

    private WriteCalls at(StreamName name, int member) {
        return shards.at(spreads.shardOf(name, member), WriteCalls.class);
    }

    @Override
    public Future<List<Position>> store(ReadyEvents events) {
        Spread known = spreads.known(events.stream());
        return known == null ? asWhole(events) : inMember(known, events, () -> asWhole(events));
    }

    private Future<List<Position>> asWhole(ReadyEvents events) {
        WriteCalls owner = at(events.stream(), 0);
        Future<List<Position>> stored = events.key() == null ? owner.store(events) : owner.storeWithKey(null, events);
        return stored.recover(failure -> {
            Spread told = Spread.toldBy(events.stream(), failure);
            if (told == null) {
                return Future.failedFuture(failure);
            }
            spreads.learn(told);
            return inMember(
                    told,
                    events,
                    () -> Future.failedFuture(Problem.unavailable(
                            Problem.Stored.NO,
                            "a member of stream '" + told.name()
                                    + "' is just being created or deleted; nothing was stored")));
        });
    }

    /** @param ifAbsent goes on if the member isn't there, so that nothing was stored */
    private Future<List<Position>> inMember(
            Spread spread, ReadyEvents whole, Supplier<Future<List<Position>>> ifAbsent) {
        ReadyEvents events = whole.forMemberAmong(spread.members());
        WriteCalls owner = at(spread.name(), events.member());
        Future<List<Position>> stored = events.key() == null
                ? owner.storeInMember(spread.id(), events)
                : owner.storeWithKey(spread.id(), events);
        return stored.recover(failure -> {
            if (!SpreadPorts.is(Problem.Kind.NOT_FOUND, failure)) {
                return Future.failedFuture(failure);
            }
            spreads.forget(spread.name());
            spreads.missed(spread.name(), events.member());
            return ifAbsent.get();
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
