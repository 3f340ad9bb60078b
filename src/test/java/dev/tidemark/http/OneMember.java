package dev.tidemark.http;

import dev.tidemark.backend.Backend;
import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.spread.Spread;
import dev.tidemark.spread.SpreadMap;
import dev.tidemark.stream.LiveStream;
import java.lang.reflect.Proxy;
import java.util.Map;

/** Lets a backend of fakes serve each of its streams also as member 1 of a spread stream. */
final class OneMember extends SpreadMap {
    private OneMember() {
        super(null, shard -> null);
    }

    static Backend around(Backend fakes, ShardMap shards) {
        return new Backend(
                fakes.ingest(),
                fakes.many(),
                fakes.reads(),
                fakes.manyReads(),
                fakes.folds(),
                fakes.erasures(),
                fakes.groups(),
                fakes.groupOverview(),
                fakes.health(),
                new Backend.Spreading(new OneMember(), shards, Map.of(0, fakes)));
    }

    @Override
    public int shardOf(StreamName name, int member) {
        return 0;
    }

    /** A stream that is only asked for its membership. */
    @Override
    public LiveStream member(StreamName name, int index) {
        return index != 1
                ? null
                : (LiveStream) Proxy.newProxyInstance(
                        LiveStream.class.getClassLoader(),
                        new Class<?>[] {LiveStream.class},
                        (stream, method, arguments) -> new Membership(index, Membership.State.LIVE));
    }

    @Override
    public Spread known(StreamName name) {
        return null;
    }
}
