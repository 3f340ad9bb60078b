package dev.tidemark.shard;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import dev.tidemark.tier.owner.TierUpload;
import dev.tidemark.tier.sync.TierSync;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.Optional;

/** The things that the tier asks of a shard. It asks only while that runs, when all parts are there. */
record TierPorts(Shard shard) implements TierSync.Ports {
    @Override
    public Collection<? extends LiveStream> streams() {
        return shard.streams.view();
    }

    @Override
    public TierUpload.Source source(LiveStream stream) {
        if (shard.young.queue().has(stream.id())) {
            return shard.young.source().orElseThrow();
        }
        return new TierUpload.Source(
                stream.id(),
                stream.settings(),
                () -> shard.archive(stream.id()),
                shard.folders.revision(stream.id()),
                stream.archiveCut().segments());
    }

    @Override
    public Optional<TierUpload.Source> sharedQueue() {
        return shard.young.source();
    }

    @Override
    public SafeMark withYoung(SafeMark ofSources) {
        return shard.young.withYoung(ofSources);
    }

    @Override
    public void copied(StreamId id) {
        if (id.name().isShared()) {
            shard.streams.view().stream()
                    .map(LiveStream::id)
                    .filter(shard.young.queue()::has)
                    .forEach(this::copied);
            return;
        }
        KeeperStream stream = shard.find(id);
        if (stream != null && shard.ends != null) {
            shard.ends.copied(stream);
        } else if (stream != null) {
            shard.mayTrim(stream);
        }
    }

    @Override
    public Future<Void> forget(StreamId stream, int stripes) {
        return shard.liveLog.delete(stream, stripes).compose(gone -> shard.state.dropTombstone(stream, shard.folders));
    }

    @Override
    public boolean isPressed() {
        return shard.pressure.isOn() || shard.liveLog.replicas().areMissing();
    }

    @Override
    public boolean isDiskFailing() {
        return !shard.disk.failure().isEmpty();
    }

    @Override
    public boolean wasAllFolded() {
        return shard.ids.ids.isAllFolded();
    }

    @Override
    public boolean hasAllAcknowledged(LiveStream stream) {
        return shard.lastFold.hasAllAcknowledged(stream);
    }
}
