package dev.tidemark.tier.sync;

import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.tier.owner.Tier;
import dev.tidemark.tier.owner.TierUpload;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.stream.Stream;

/**
 * Uploads the records of new streams whose first appends wait for that. One upload serves all streams that were waiting
 * in line. Any thread.
 */
final class NewStreamUploads {
    private record Waiting(LiveStream stream, Promise<Void> uploaded) {}

    private final Queue<Waiting> line = new ConcurrentLinkedQueue<>();
    private final TierSync.Ports shard;
    private final Tier tier;
    private final Workers uploads;

    /** @param uploads the one thread that writes to the tier */
    NewStreamUploads(TierSync.Ports shard, Tier tier, Workers uploads) {
        this.shard = shard;
        this.tier = tier;
        this.uploads = uploads;
    }

    /** Completes, on any thread, once each later owner of the shard will find the stream in the tier. */
    Future<Void> add(LiveStream stream) {
        Promise<Void> uploaded = Promise.promise();
        line.add(new Waiting(stream, uploaded));
        uploads.call(Executors.callable(this::uploadWaiting)).onFailure(uploaded::tryFail);
        return uploaded.future();
    }

    private void uploadWaiting() {
        List<Waiting> waiting =
                Stream.generate(line::poll).takeWhile(Objects::nonNull).toList();
        try {
            if (!waiting.isEmpty()) {
                upload(waiting.stream().map(Waiting::stream).toList());
            }
            waiting.forEach(one -> one.uploaded.tryComplete());
        } catch (IOException | RuntimeException failure) {
            waiting.forEach(one -> one.uploaded.tryFail(failure));
        }
    }

    private void upload(List<LiveStream> streams) throws IOException {
        Collection<TierUpload.Source> sources =
                TierSync.distinct(streams.stream().flatMap(stream -> shard.sources(stream).stream()));
        List<TierUpload.Source> folders = sources.stream()
                .filter(source -> !source.id().name().isShared())
                .toList();
        // The record of a young stream is an entry of the shared queue.
        if (folders.size() < sources.size()) {
            tier.upload.copyQueue();
        }
        if (!folders.isEmpty()) {
            tier.upload.uploadNow(folders);
        }
        if (!folders.stream().allMatch(folder -> tier.upload.has(folder.id(), Position.ZERO))) {
            throw new IOException("the tier lacks the record of a new stream");
        }
        // A successor stores its claim before it lists the streams. So it either shows here, or finds these records.
        tier.checkOwner();
    }
}
