package dev.tidemark.shard;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.livelog.ManagedLiveLog;
import dev.tidemark.read.ReadPace;
import dev.tidemark.read.StreamReads;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.VertxLoops;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.SafeMark;
import java.util.Objects;
import java.util.function.ToLongFunction;

/** Puts a shard's reads together: their workers, and the archive that each stream is read from. */
record ReadParts(Shard shard) {

    StreamReads reads(
            ManagedLiveLog managed, ToLongFunction<LiveStream> behind, long tailTimeoutMs, ClientMemory memory) {
        Workers workers = ReadPools.reads(shard.vertx);
        return new StreamReads(
                new StreamReads.Ports(
                        shard.streams,
                        this::readable,
                        managed,
                        workers,
                        shard.tier == null ? Objects.requireNonNullElse(shard.interim, workers) : shard.tier.reads,
                        ReadPools.searches(shard.machine),
                        shard.keepers,
                        tailTimeoutMs,
                        new VertxLoops(shard.vertx),
                        shard.fold::status,
                        behind,
                        shard.clock),
                ReadPace.DEFAULT,
                memory);
    }

    private ArchiveReader readable(LiveStream stream) {
        if (shard.tier == null) {
            return shard.interim == null ? shard.archive(stream.id()) : shard.interim.interim.archive(stream);
        }
        return shard.tier.over(
                shard.archive(stream.id()), stream, shard.ends == null ? SafeMark.NOT_NEEDED : shard.ends::shown);
    }
}
