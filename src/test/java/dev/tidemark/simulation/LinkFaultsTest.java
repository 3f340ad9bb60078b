package dev.tidemark.simulation;

import static dev.tidemark.simulation.StreamKind.PLAIN;
import static dev.tidemark.simulation.StreamKind.SPREAD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import io.vertx.core.Future;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Calls between nodes, while links break, fill up, or lead to a node that has lost the shard. */
class LinkFaultsTest {

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anAppendWhoseResponseIsLostIsNotRepeated(boolean withKey) throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(PLAIN);
            Owner.OfNode via = scene.connectTo(PLAIN, 1);
            scene.site().trouble(0);
            Future<?> stored = scene.writers().store(stream, via, withKey);
            scene.world().runUntil("append", 1_000);
            scene.world().links.cut(via.machine);
            assertTrue(scene.end(stored).failed());
            scene.site().run(1_000);
            scene.checkWhole(stream);
            assertEquals(3, stream.events.size());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReadWaitsForTheNextOwner(boolean isPaused) throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(PLAIN);
            scene.connectTo(PLAIN, 1);
            scene.checkWhole(stream);
            if (isPaused) {
                scene.owner(PLAIN, 0).machine.pause();
            } else {
                scene.site().kill(scene.owner(PLAIN, 0), false);
            }
            scene.checkWhole(stream);
        });
    }

    @Test
    void responsesThatExceedTheSocketArriveWhole() throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(PLAIN);
            scene.await(scene.writers().appendTo(stream, 0, 6_000));
            scene.connectTo(PLAIN, 1);
            List<Future<TailAnswer>> tails = Stream.generate(
                            () -> scene.readers().tail(stream, 4_000, View.LIVE))
                    .limit(6)
                    .toList();
            tails.forEach(
                    tail -> assertEquals(4_000, Slice.count(scene.await(tail).events())));
        });
    }

    @ParameterizedTest
    @CsvSource({"PLAIN,false", "PLAIN,true", "SPREAD,false", "SPREAD,true"})
    void aLimitHoldsOverSeveralPages(StreamKind kind, boolean descending) throws Exception {
        NodeScene.play(scene -> {
            History stream = scene.create(kind);
            scene.appendToEach(stream, 10);
            scene.connectTo(kind, 1);
            ReadRequest seven = new ReadRequest(null, null, null, null, 7, descending, View.SEALED, false);
            Set<Position> got = new TreeSet<>();
            scene.await(scene.site()
                    .send(
                            "a read",
                            backend ->
                                    backend.reads().scan(kind.stream, seven).compose(scan -> pull(scan, stream, got))));
            assertEquals(
                    (descending ? stream.events.descendingKeySet() : stream.events.keySet())
                            .stream().limit(7).collect(Collectors.toSet()),
                    got);
        });
    }

    private static Future<Void> pull(Reads.Scan scan, History stream, Set<Position> got) {
        return scan.next(3, 1 << 16).compose(page -> {
            got.addAll(stream.see(page.events()));
            return page.end() ? Future.succeededFuture() : pull(scan, stream, got);
        });
    }

    @Test
    void theBeginningOfANameIsNoStream() throws Exception {
        NodeScene.play(scene -> {
            scene.create(StreamKind.SPREAD_WINDOWED);
            Owner.OfNode via = scene.connectTo(StreamKind.SPREAD_WINDOWED, 1);
            String whole = StreamKind.SPREAD_WINDOWED.stream.value();
            // Some of these names belong to the stream's shard.
            for (int length = 1; length <= whole.length(); length++) {
                StreamName name = new StreamName(whole.substring(0, length));
                Future<Boolean> exists = scene.site()
                        .send("a look-up", backend -> via.parts.names().has(name));
                assertEquals(length == whole.length(), scene.await(exists), name.value());
            }
        });
    }

    @Test
    void streamsAreListedWithoutRedis() throws Exception {
        NodeScene.play(scene -> {
            scene.create(PLAIN);
            Owner.OfNode via = scene.connectTo(PLAIN, 1);
            scene.site().trouble(60_000);
            scene.world().prefixes.forEach(prefix -> prefix.away());
            // An owner that doesn't hear from Redis must assume this.
            scene.world().prefixes.forEach(prefix -> prefix.take());

            scene.site().run(10_000);
            Future<List<String>> names = via.send(backend -> via.parts.names().list(List.of(""), "", 9));
            assertEquals(List.of(PLAIN.stream.value()), scene.await(names));
        });
    }

    @Test
    void anyNodeListsCountsAndVerifiesAllStreams() throws Exception {
        NodeScene.play(scene -> {
            List<History> streams =
                    List.of(scene.create(PLAIN), scene.create(SPREAD), scene.create(StreamKind.STRIPED));
            for (Owner node : scene.site().processes) {
                scene.site().via = node;
                scene.operator().checkStreams(streams);
            }
        });
    }
}
