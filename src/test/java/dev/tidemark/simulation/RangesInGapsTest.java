package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A range that ends inside a gap reports it, however many events have survived there. */
class RangesInGapsTest {
    private static final int SURVIVORS = 12_000;

    /** A disk that is nearly full stops the folds. */
    private static final long TIGHT_BYTES = 40 << 20;

    /** Reads up to the millisecond of an event, in both directions and with a filter. */
    private static void assertReported(ShardScene s, Position lost) {
        for (boolean descending : List.of(false, true)) {
            ReadRequest request =
                    new ReadRequest(null, null, null, lost.ms() + 1, Long.MAX_VALUE, descending, View.LIVE, true);
            for (ReadRequest each : List.of(request, request.thinnedBy(Filter.parse("@.never == true")))) {
                List<Gap> gaps = s.read("s", each).gaps();
                assertTrue(History.liesIn(gaps, lost), () -> each + " lacks " + lost + " outside " + gaps);
            }
        }
    }

    /** Chooses a connection whose appends go to another stripe than an event. */
    private static void leaveStripeOf(ShardScene s, Position event) {
        for (int i = 0;
                EventId.of(s.append("s", "probe")).node() == EventId.of(event).node();
                i++) {
            s.connection = "other " + i;
        }
    }

    private static StripeId keyOf(ShardScene s, Position event) {
        return s.kept("s").stripe(EventId.of(event).node());
    }

    /** Appends an unfolded event to one of two stripes, and many to the other. Later appends go to the first stripe again. */
    private static Position appendBeforeManyOthers(ShardScene s, int others) throws IOException {
        return appendBeforeManyOthers(s, others, event -> {});
    }

    private static Position appendBeforeManyOthers(ShardScene s, int others, Consumer<Position> beforeOthers)
            throws IOException {
        s.create("s", Map.of("stripes", 2));
        Position first = s.append("s", "first");
        String own = s.connection;
        leaveStripeOf(s, first);
        String other = s.connection;
        s.run(2_000);
        s.fold("s");
        s.world.freeBytes = TIGHT_BYTES;
        s.run(5_000);
        s.connection = own;
        Position lost = s.append("s", "lost");
        s.run(2_000);
        s.connection = other;
        beforeOthers.accept(lost);
        var unused = s.flood("s", others);
        s.connection = own;
        return lost;
    }

    @ParameterizedTest
    @EnumSource(names = {"SERVER", "SERVER_WITH_TIER"})
    void anArchivedGapEndsManyEventsAfterTheRange(Plan.Kind kind) throws Exception {
        ShardScene.play(
                kind,
                ShardScene.FOLDERS + (kind == Plan.Kind.SERVER ? "" : " tier.local_max_age=1h test.file_bytes=none"),
                s -> {
                    Position lost = appendBeforeManyOthers(s, SURVIVORS);
                    StripeId key = keyOf(s, lost);
                    s.append("s", "next");
                    s.kill();
                    s.world.redis.removeByOthers(key, lost);
                    s.world.freeBytes = World.ROOMY_BYTES;
                    s.start();
                    assertReported(s, lost);
                    s.run(20_000);
                    s.fold("s");
                    assertReported(s, lost);
                    s.stopAndStart();
                    assertReported(s, lost);
                    Position before = s.read("s").gaps().get(0).from();
                    String end = new Cursor(key.stream().generation(), before.next()).toString();
                    assertEquals(
                            List.of(),
                            s.read("s", new ReadRequest(null, end, null, null, Long.MAX_VALUE, false, View.LIVE, true))
                                    .gaps());
                    if (kind == Plan.Kind.SERVER_WITH_TIER) {
                        // The file with the gap leaves the disk.
                        s.stop();
                        s.world.time.run(2 * 86_400_000L);
                        s.start();
                        s.append("s", "last");
                        s.run(120_000);
                        s.stopAndStart();
                        assertReported(s, lost);
                    }
                });
    }

    @Test
    void aGapFromAWindowIsReportedAfterTheWindowIsGone() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of("acceptance_window", "30s"));
            Position first = s.append("s", "first");
            StripeId key = keyOf(s, first);
            s.run(1_000);
            var unused = s.flood("s", SURVIVORS);
            s.eventTimeMs = first.ms();
            Position lost = s.append("s", "lost");
            Position entry = s.kept("s").snapshot(0).arrivedThrough();
            s.eventTimeMs = 0;
            s.kill();
            s.world.redis.removeByOthers(key, entry);
            s.start();
            s.append("s", "next");
            s.run(60_000);
            s.fold("s");
            s.stopAndStart();
            assertReported(s, lost);
            s.create("s", Map.of("acceptance_window", "0s"));
            s.stopAndStart();
            assertReported(s, lost);
        });
    }

    @Test
    void theFoldPassesAHoleInAQuietStripe() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, "memory.max=1MiB " + ShardScene.FOLDERS, s -> {
            // The others push the event out of memory. Their fold must not find it in Redis either.
            Position lost =
                    appendBeforeManyOthers(s, 30_000, event -> s.world.redis.removeByOthers(keyOf(s, event), event));
            assertFalse(s.kept("s").snapshot(keyOf(s, lost).index()).floor().isBefore(lost));
            s.world.freeBytes = World.ROOMY_BYTES;
            s.run(20_000);
            s.fold("s");
            assertReported(s, lost);
            s.stopAndStart();
            assertReported(s, lost);
        });
    }

    @Test
    void theArchiveEndsInsideAGapAndTheStreamCannotOpen() throws Exception {
        ShardScene.play(Plan.Kind.SERVER, ShardScene.FOLDERS, s -> {
            s.create("s", Map.of("acceptance_window", "5s"));
            s.archive("s", "first");
            s.run(20_000);
            long nowMs = s.world.time.latestWallMs();
            s.eventTimeMs = nowMs - 1_000;
            Position survivor = s.append("s", "survivor");
            s.eventTimeMs = nowMs - 2_000;
            Position lost = s.append("s", "lost");
            StripeId key = keyOf(s, lost);
            Position entry = s.kept("s").snapshot(0).arrivedThrough();
            s.kill();
            s.world.redis.removeByOthers(key, entry);
            s.start();
            s.read("s");
            s.run(20_000);
            s.fold("s");
            assertEquals(
                    survivor,
                    s.call(backend -> backend.reads().seam(new StreamName("s"))).watermark());
            s.kill();
            s.world.redis.refuse(LiveLogException.Kind.NOT_NOW, FakeLiveLog.Command.FENCE);
            s.start();
            assertReported(s, lost);
            assertFalse(s.kept("s").snapshot().isOpen());
        });
    }

    @Test
    void aSpreadStreamReportsTheGapOfAMemberOnceInBothDirections() throws Exception {
        NodeScene.play(scene -> {
            StreamKind kind = StreamKind.SPREAD_WINDOWED;
            History stream = scene.create(kind);
            Position lost = scene.append(stream, 1);
            scene.appendToEach(stream, 12);
            scene.site().kill(scene.owner(kind, 1), false);
            StripeId key = new StripeId(stream.id, 0);
            FakeLiveLog redis = scene.keys(kind, 1);
            redis.events(key).stream()
                    .filter(event -> event.id().equals(lost))
                    .forEach(event -> redis.removeByOthers(key, event.entry()));
            stream.mayHaveGap = true;
            scene.site().start();
            scene.settle();
            scene.appendToEach(stream, 1);
            scene.site().run(60_000);
            scene.drain(scene.owner(kind, 1));
            scene.site().start();
            scene.settle();
            for (Long toMs : new Long[] {null, lost.ms() + 1}) {
                for (boolean descending : List.of(false, true)) {
                    ReadRequest request =
                            new ReadRequest(null, null, null, toMs, Long.MAX_VALUE, descending, View.LIVE, true);
                    Reads.Scan scan =
                            scene.shards().call(backend -> backend.reads().scan(kind.stream, request));
                    List<Gap> gaps = new ArrayList<>();
                    ReadPage page;
                    do {
                        page = scene.shards().call(backend -> scan.next(2, 1 << 16));
                        gaps.addAll(page.gaps());
                    } while (!page.end());
                    assertTrue(page.complete() && History.liesIn(gaps, lost), gaps::toString);
                    assertEquals(1, gaps.size(), gaps::toString);
                }
            }
        });
    }
}
