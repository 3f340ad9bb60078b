package dev.tidemark.shard;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.StreamEnd;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.shard.interim.EndNotes;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/** The things that the notes of ends ask of a shard. They ask only while that runs, when all parts are there. */
record EndPorts(Shard shard, TierSync tier) implements EndNotes.Ports {

    @Override
    public @Nullable KeeperStream find(StreamName name) {
        return shard.streams.find(name);
    }

    @Override
    public Iterator<String> youngNames() {
        return shard.young.queue().namesFrom("");
    }

    @Override
    public Collection<KeeperStream> awake() {
        return shard.streams.view();
    }

    @Override
    public Future<StreamEnd> endOf(KeeperStream stream) {
        return shard.fold.endOf(stream, local -> tier.over(local, stream, SafeMark.NOT_NEEDED));
    }

    @Override
    public Position copied(StreamId stream) {
        return tier.trimmable().of(stream);
    }

    @Override
    public void noted(KeeperStream stream) {
        shard.mayTrim(stream);
    }

    @Override
    public Future<Void> retell() {
        return shard.retelling.run();
    }

    @Override
    public Future<?> pause(long ms) {
        return shard.vertx.timer(Math.max(1, ms));
    }
}
