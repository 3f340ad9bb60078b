package dev.tidemark.fold;

import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.Sample;
import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.livelog.FakeLiveLog;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Events lost with a process and its Redis are announced, even if the next process is killed before it could announce them. */
class StartLossTest {
    private static Position append(FoldWorld world, int stripe) {
        return succeeded(world.keeper.append(stripe, List.of(NewEvent.json(new byte[] {'1'}))))
                .ids()
                .get(0);
    }

    /** Kills the process; Redis loses an event before the next start. */
    private static void killAndLose(FoldWorld world, int stripe, Position lost) {
        StripeId from = world.keeper.liveStream().stripe(stripe);
        world.killAndRestart(0, () -> {
            Event event = world.keeper.liveLog.events(from).stream()
                    .filter(there -> there.id().equals(lost))
                    .findFirst()
                    .orElseThrow();
            world.keeper.liveLog.removeByOthers(from, event.entry());
        });
    }

    private static void assertAnnounced(FoldWorld world, Position lost) {
        world.keeper.pass(30_000);
        world.sealAndRun();
        List<Gap> gaps = world.keeper
                .archive
                .read(Position.ZERO, Position.MAX, 100, 1 << 20)
                .gaps();
        assertTrue(
                gaps.stream().anyMatch(gap -> lost.isAfter(gap.from()) && !lost.isAfter(gap.to())),
                () -> lost + " is lost, told is " + gaps);
    }

    @Test
    void aLossIsAnnouncedThoughAnotherStripeMovedTheWatermarkPastIt() {
        FoldWorld world = new FoldWorld(Map.of(Setting.STRIPES, 2L));
        world.keeper.ask(ArchivedStripes::archived);
        world.keeper.open();
        Position lost = append(world, 1);
        world.keeper.pass(20);
        Position other = append(world, 0);
        FakeLiveLog.Image before = world.keeper.liveLog.image();
        killAndLose(world, 1, lost);
        // The second start can't say how far the loss reaches: folding the other stripe's event doesn't announce it
        // yet.
        world.killAndRestart(0);
        world.keeper.pass(30_000);
        world.sealAndRun();
        assertEquals(other, world.keeper.archive.watermark());

        world.killAndRestart(0, () -> {
            // Redis forgets the ids that were given since.
            world.keeper.liveLog.restore(before);
            world.keeper.liveLog.removeByOthers(world.keeper.liveStream().stripe(1), lost);
        });
        append(world, 1);
        assertAnnounced(world, lost);
    }

    @Test
    void aLossIsAnnouncedThoughIdsWentFarAheadAndTheFoldWasKilled() {
        for (int calls = 1; calls <= 8; calls++) {
            FoldWorld world = new FoldWorld(Map.of(Setting.ACCEPTANCE_WINDOW, 200L));
            world.keeper.ask(ArchivedStripes::archived);
            world.keeper.open();
            append(world, 0);
            world.keeper.pass(1_000);
            world.sealAndRun();
            Position lost = append(world, 0);
            killAndLose(world, 0, lost);
            world.keeper.pass(120_000);
            append(world, 0);
            append(world, 0);
            killAndLose(world, 0, append(world, 0));
            world.keeper.pass(1_000);
            world.keeper.seal();
            world.keeper.archive.killAt(calls);
            world.run();

            // The archive may now have an event from after the loss, but no record of the loss.
            world.killAndRestart(1);
            append(world, 0);
            assertAnnounced(world, lost);
        }
    }

    /** Two owners of a shard may have given the same ordinal. The archive then counts more events than ordinals, for good. */
    @Test
    void aLossIsAnnouncedThoughAnEarlierOrdinalIsArchivedTwice() {
        FoldWorld world = new FoldWorld(Map.of(Setting.ACCEPTANCE_WINDOW, 200L));
        world.keeper.ask(ArchivedStripes::archived);
        world.keeper.open();
        Position first = append(world, 0);
        world.keeper.pass(1_000);
        world.sealAndRun();
        Generation generation = world.keeper.liveStream().id().generation();
        world.killAndRestart(
                0,
                () -> ArchiveContract.fold(world.keeper.archive, generation, List.of(Sample.event(first.next(), 1))));
        world.keeper.pass(30_000);
        Position lost = append(world, 0);
        killAndLose(world, 0, lost);
        append(world, 0);
        assertAnnounced(world, lost);
    }

    /** The fold has its own connection, so it may meet a restored Redis before the keeper does. */
    @Test
    void lostEntriesThatReturnAfterTheirOrdinalsWereGivenAgainAreNotFolded() {
        FoldWorld world = new FoldWorld(Map.of(Setting.STRIPES, 2L));
        world.keeper.ask(ArchivedStripes::archived);
        world.keeper.open();
        Position kept = append(world, 0);
        append(world, 0);
        append(world, 0);
        StripeId stripe = world.keeper.liveStream().stripe(0);
        List<Event> gone = world.keeper.liveLog.events(stripe).subList(1, 3);
        FakeLiveLog.Image backup = world.keeper.liveLog.image();
        world.killAndRestart(
                0, () -> gone.forEach(event -> world.keeper.liveLog.removeByOthers(stripe, event.entry())));
        world.keeper.pass(30_000);
        Position later = append(world, 1);
        world.keeper.pass(1_000);
        Runnable unused = world.keeper.liveLog.holdClosings();
        world.keeper.liveLog.restore(backup);
        world.sealAndRun();

        Chunk archived = world.keeper
                .archive
                .read(Position.ZERO, Position.MAX, 100, 1 << 20)
                .events();
        assertEquals(
                List.of(kept, later),
                IntStream.range(0, archived.count())
                        .mapToObj(archived::position)
                        .toList());
    }
}
