package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.View;
import dev.tidemark.simulation.ManyFollowsTest.Client;
import dev.tidemark.simulation.ManyFollowsTest.Messages;
import dev.tidemark.simulation.ScriptedClient.Read;
import dev.tidemark.simulation.machine.DiskImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A copy of a whole data directory is put back with its Redis. Only the readers' cursors show what the stream has lost. */
class OlderDirectoryTest {
    private static final StreamName NAME = new StreamName("s");

    private static String cursor(ShardScene s) {
        return s.call(backend -> backend.reads().tail(NAME, 0, View.LIVE, 1 << 16))
                .cursor()
                .toString();
    }

    @Test
    void aCursorAtTheEndOfAWindowGetsNoGapAfterAKill() throws Exception {
        play(SERVER, FOLDERS, s -> {
            s.create("s", Map.of("acceptance_window", "1s"));
            s.eventTimeMs = s.world.time.wallMs() - 100;
            s.append("s", "seen");
            s.eventTimeMs = 0;
            s.run(1_500);
            s.world.saveRedis().run();
            s.run(500);
            assertEquals(List.of("seen"), s.read("s").events());
            // The frontier of a quiet stream is the id of its last entry in Redis, which no event has.
            String issued =
                    new Cursor(s.kept("s").id().generation(), s.kept("s").frontier()).toString();
            s.append("s", "unseen");
            s.killAndStart();

            Read read = readAfter(s, issued);
            assertEquals(List.of(), read.gaps());
            assertEquals(List.of("unseen"), read.events());
        });
    }

    private static Read readAfter(ShardScene s, String cursor) {
        return s.read("s", ReadRequest.all(View.LIVE).startingAfter(cursor));
    }

    @ParameterizedTest
    @CsvSource({
        FOLDERS + ",1,true",
        FOLDERS + ",1,false",
        YOUNG + ",1,true",
        YOUNG + ",1,false",
        FOLDERS + ",3,true",
        FOLDERS + ",3,false"
    })
    void aCursorThatTheStreamNeverIssuedGetsAGap(String settings, int stripes, boolean stops) throws Exception {
        play(SERVER, settings, s -> {
            s.create("s", Map.of("stripes", stripes));
            s.archive("s", "kept");
            String right = cursor(s);
            if (stops) {
                s.stop();
            } else {
                s.kill();
            }
            DiskImage copy = new DiskImage(s.directory());
            Runnable olderRedis = s.world.saveRedis();
            s.start();
            s.append("s", "seen");
            String unknown = cursor(s);
            s.run(20_000);
            Position unseen = s.append("s", "unseen");
            s.stop();
            copy.putBack(s.directory());
            olderRedis.run();
            s.world.time.run(60_000);
            s.start();

            for (List<String> later : List.of(List.<String>of(), List.of("new"))) {
                later.forEach(event -> s.archive("s", event));
                Read read = readAfter(s, unknown);
                assertEquals(later, read.events());
                assertEquals(
                        List.of(Gap.Reason.LOST),
                        read.gaps().stream().map(Gap::reason).toList());
                assertTrue(History.liesIn(read.gaps(), unseen), read::toString);
                assertEquals(List.of(), readAfter(s, right).gaps());

                ReadPage page = s.call(backend -> backend.reads()
                        .scan(NAME, ReadRequest.all(View.LIVE).startingAfter(unknown))
                        .compose(scan -> scan.next(10, 1 << 16)));
                assertEquals(List.of(), readAfter(s, page.cursor().toString()).gaps());
                assertEquals(
                        later,
                        readAfter(s, EventId.of(read.gaps().get(0).to()).toString())
                                .events());

                Messages got = new Client(s).page("s", unknown);
                s.run(2_000);
                assertEquals(
                        Stream.of(List.of("hello", "lost"), later, List.of("caught_up"))
                                .flatMap(List::stream)
                                .toList(),
                        got.all);
                s.stopAndStart();
            }
        });
    }

    @ParameterizedTest
    @CsvSource({FOLDERS + ",1", YOUNG + ",1", FOLDERS + ",3"})
    void aKillBeforeTheFirstAppendGivesNoCursorAGap(String settings, int stripes) throws Exception {
        play(SERVER, settings, s -> {
            s.killAndStart();
            s.create("s", Map.of("stripes", stripes));
            String empty = cursor(s);
            s.append("s", "one");
            Read read = readAfter(s, empty);
            assertEquals(List.of("one"), read.events());
            assertEquals(List.of(), read.gaps());
            Messages got = new Client(s).page("s", empty);
            s.run(2_000);
            assertEquals(List.of("hello", "one", "caught_up"), got.all);
        });
    }

    @ParameterizedTest
    @CsvSource({FOLDERS + ",1", YOUNG + ",1", FOLDERS + ",3"})
    void restartsGiveNoCursorAGap(String settings, int stripes) throws Exception {
        play(SERVER, settings, s -> {
            s.create("s", Map.of("stripes", stripes));
            List<String> cursors = new ArrayList<>();
            for (int round = 0; round < 3; round++) {
                s.append("s", "one");
                cursors.add(cursor(s));
                s.appendAll("s", List.of("two", "three"), ProducerHeaders.NONE);
                cursors.add(cursor(s));
                if (round == 0) {
                    s.stop();
                } else {
                    s.site.kill(round == 2);
                }
                s.world.time.run(30_000);
                s.start();
                cursors.add(cursor(s));
            }
            s.archive("s", "last");
            cursors.forEach(
                    cursor -> assertEquals(List.of(), readAfter(s, cursor).gaps(), cursor));
        });
    }
}
