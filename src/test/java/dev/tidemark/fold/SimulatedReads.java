package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.livelog.LiveLogReader;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.StreamReads;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.BareStreams;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StripeTails;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;

/** The reads of a simulated server. Its workers and keepers answer at once. */
public final class SimulatedReads {
    private SimulatedReads() {}

    public static StreamReads of(
            Function<StreamName, LiveStream> streams,
            Function<LiveStream, ArchiveReader> archives,
            LiveLogReader liveLog,
            SimulatedLoop loop,
            Clock clock) {
        return new StreamReads(
                new StreamReads.Ports(
                        new Found(streams),
                        archives,
                        liveLog,
                        new Inline(),
                        new Inline(),
                        new Inline(),
                        new Tails(),
                        5_000,
                        () -> loop,
                        stream -> FoldStatus.NONE,
                        stream -> 0,
                        clock),
                ReadLimits.DEFAULT,
                ClientMemory.unlimited());
    }

    private static final class Inline implements Workers {
        @Override
        public <T> Future<T> call(Callable<T> blocking) {
            try {
                return Future.succeededFuture(blocking.call());
            } catch (Exception e) {
                return Future.failedFuture(e);
            }
        }
    }

    private static final class Tails implements StripeTails {
        @Override
        public Future<StripeNewest> newest(LiveStream stream, int stripe, int n, Position top) {
            return Future.succeededFuture(StripeNewest.of(stream.snapshot(stripe), n, top));
        }

        @Override
        public Future<Chunk> payloads(LiveStream stream, int stripe, List<Position> ids) {
            return Future.succeededFuture(
                    stream.snapshot(stripe).copy(stream.id().generation(), stripe, ids));
        }

        @Override
        public void cacheTail(LiveStream stream, List<Slice> newest) {
            // Here every tail is there at once, so none is known to come from below memory.
        }
    }

    private record Found(Function<StreamName, LiveStream> streams) implements BareStreams {
        @Override
        public LiveStream find(StreamName name) {
            return streams.apply(name);
        }

        @Override
        public List<LiveStream> list(List<String> prefixes, String after, int limit) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<Created> put(StreamName name, Map<Setting, ?> changes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<LiveStream> findOrCreate(StreamName name) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<String> delete(StreamName name) {
            throw new UnsupportedOperationException();
        }
    }
}
