package dev.tidemark.shard.interim;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.StreamEnd;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.KeeperWorld;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakePrefix;
import dev.tidemark.livelog.redis.SimulatedReplicas;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class EndWriterTest {
    private final KeeperStream stream = new KeeperWorld(Map.of()).stream();
    private final Queue<Promise<StreamEnd>> writes = new ArrayDeque<>();
    private final EndWriter notes = new EndWriter(
            new FakePrefix(new FakeLiveLog(), new FakePrefix.Reported(), 1, SimulatedReplicas.none()).ends(),
            1,
            "",
            new HeldShard(),
            Promise::promise);
    private Position inTier = Position.ZERO;

    @Test
    void anUploadThatOvertakesTheFirstEndDoesNotLetTheWatermarkGoBack() {
        Position first = new Position(1, 0);
        Position second = new Position(2, 0);
        upload(first);
        assertEquals(first, notes.shown(stream.id()));
        upload(second);
        Position meanwhile = notes.shown(stream.id());

        writes.remove().fail("no answer");
        assertEquals(meanwhile, notes.shown(stream.id()));
        writes.remove().fail("no answer");
        assertEquals(second, notes.shown(stream.id()));
        assertEquals(Position.ZERO, notes.trimmable(stream.id()));
    }

    private void upload(Position through) {
        inTier = through;
        notes.copied(stream);
    }

    /** Holds each write until the test ends it. */
    private final class HeldShard implements EndWriter.Ports {
        @Override
        public Future<StreamEnd> endOf(KeeperStream of) {
            Promise<StreamEnd> end = Promise.promise();
            writes.add(end);
            return end.future();
        }

        @Override
        public Position copied(StreamId id) {
            return inTier;
        }

        @Override
        public KeeperStream find(StreamName name) {
            return stream;
        }

        @Override
        public Iterator<String> youngNames() {
            return Collections.emptyIterator();
        }

        @Override
        public Collection<KeeperStream> awake() {
            return List.of(stream);
        }

        @Override
        public void noted(KeeperStream of) {}

        @Override
        public Future<Void> resyncRecords() {
            return Future.succeededFuture();
        }

        @Override
        public Future<?> pause(long ms) {
            return Future.succeededFuture();
        }
    }
}
