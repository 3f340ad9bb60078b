package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.shared.QueueScene.Device;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs each pair of steps on one stream, in both orders, with the first held at each point of a {@link Race}. Reads are whole during the race,
 * after it, and after a restart.
 */
@Timeout(value = Waiting.TEST_DEADLINE_S, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Slow
class QueueRacesTest {
    private static final int YOUNG_BYTES = 600;
    private static final int SMALL = 300;
    private static final int TINY = 5;

    /** The stream before the race. */
    enum Shape {
        /** A small body and pieces, of which nothing is due. */
        BODY,
        /** A body and pieces, whose first move is due. */
        PIECES,
        /** The folder is ahead of the base, and a piece follows. The raise is due. */
        MOVED,
        /** A base, a body and pieces, whose move is due. */
        BASE,
        /** The folder has all, and the row is about to go. */
        DIRECT
    }

    enum Step {
        READ,
        READ_BACKWARDS,
        FOLD,
        FOLD_OF_ANOTHER,
        /** The stream becomes direct. */
        LARGE_FOLD,
        MOVE,
        /** A direct stream gets a row. */
        REST,
        CHANGE,
        COMPACTION,
        DELETION,
        /** The read of a backup. */
        COPY;

        boolean beginsOnLane() {
            return Set.of(FOLD, LARGE_FOLD, MOVE, REST, CHANGE, DELETION).contains(this);
        }
    }

    private static final Set<Step> IN_MEMORY = EnumSet.complementOf(EnumSet.of(Step.COPY));

    private final Race race = new Race();
    private QueueScene scene;
    private Device device;
    private Device another;

    private void begin(Medium medium, Shape shape) {
        QueueOptions options = new QueueOptions(YOUNG_BYTES, 60_000, 1 << 20);
        scene = new QueueScene(medium, race, options);
        another = scene.create(1).get(0);
        another.fold(TINY);
        create(shape);
    }

    private void create(Shape shape) {
        device = scene.create(1).get(0);
        IntStream.range(0, 3).forEach(n -> device.fold(shape == Shape.BODY ? TINY : SMALL));
        switch (shape) {
            case BODY, PIECES -> {}
            case MOVED -> {
                scene.tierHasFolders = false;
                device.move();
                device.fold(TINY);
                scene.tierHasFolders = true;
                assertEquals(Position.ZERO, scene.queue.catalog().base(device.id));
            }
            case BASE -> {
                device.move();
                assertEquals(device.last(), scene.queue.catalog().base(device.id));
                IntStream.range(0, 3).forEach(n -> device.fold(SMALL));
            }
            case DIRECT -> take(Step.LARGE_FOLD);
        }
        assertEquals(shape != Shape.DIRECT, scene.queue.catalog().has(device.id));
    }

    private void take(Step step) {
        switch (step) {
            case READ -> device.read(true, 4);
            case READ_BACKWARDS -> device.read(false, 2);
            case COPY -> device.copy();
            case FOLD -> device.fold(TINY);
            case FOLD_OF_ANOTHER -> another.fold(TINY);
            case LARGE_FOLD -> device.fold(YOUNG_BYTES + 1);
            case MOVE -> device.move();
            case REST -> device.rest();
            case CHANGE -> device.change();
            case COMPACTION -> scene.compact();
            case DELETION -> device.delete();
        }
    }

    /** Skips the points at which the second step would only wait for the lane. */
    private void atEachPoint(Runnable before, Step first, List<Step> second, Runnable after) {
        boolean needsLane = second.get(0).beginsOnLane();
        boolean wasHeld = true;
        for (int point = 0; wasHeld; point++) {
            before.run();
            Predicate<String> isNext = Race.number(point);
            try {
                wasHeld = race.run(
                        () -> take(first),
                        name -> !(needsLane && device.isOnLane()) && isNext.test(name),
                        () -> second.forEach(this::take));
                after.run();
            } catch (RuntimeException | AssertionError e) {
                throw new AssertionError(
                        second + " while " + first + " is at point " + point + ", " + race.heldAt + ": " + e, e);
            }
        }
    }

    private void inMemory(Shape shape, Step first, Step... second) {
        atEachPoint(() -> begin(new Medium.InMemory(), shape), first, List.of(second), () -> {
            scene.check();
            scene.tend(Long.MAX_VALUE);
            take(Step.FOLD);
            scene.restart();
            scene.check();
        });
    }

    @ParameterizedTest
    @EnumSource
    void eachPairLeavesTheStreamWhole(Shape shape) {
        for (Step first : IN_MEMORY) {
            // The direction matters only to a read that is held.
            EnumSet.complementOf(EnumSet.of(Step.COPY, Step.READ_BACKWARDS))
                    .forEach(second -> inMemory(shape, first, second));
        }
    }

    @ParameterizedTest
    @EnumSource
    void aReadOutlastsTheEntriesThatItBeganWith(Shape shape) {
        for (Step read : List.of(Step.READ, Step.READ_BACKWARDS)) {
            for (Step outdates : List.of(Step.FOLD, Step.MOVE, Step.LARGE_FOLD, Step.DELETION)) {
                inMemory(shape, read, outdates, Step.COMPACTION);
            }
            inMemory(shape, read, Step.LARGE_FOLD, Step.COMPACTION, Step.REST, Step.FOLD);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aJoinKeepsWhatCameAfterItsRead(Shape shape) {
        inMemory(shape, Step.COMPACTION, Step.MOVE, Step.FOLD, Step.FOLD);
        inMemory(shape, Step.COMPACTION, Step.LARGE_FOLD, Step.REST, Step.FOLD);
    }

    private void beginWithLostEnd(Shape shape) {
        Medium.InMemory medium = new Medium.InMemory();
        begin(medium, shape);
        scene.queue.upkeep().completeIndex();
        Position newest = medium.entries().readableThrough();
        medium.entries().damage(newest.previous(), newest);
    }

    /** The newest event is there, or in a gap. */
    private void readLostEnd(Event lost) {
        ArchivePage page = device.archive.read(lost.id().previous(), lost.id(), 1, 1);
        assertEquals(1, page.events().count() + page.gaps().size(), race.heldAt);
    }

    @ParameterizedTest
    @EnumSource(names = {"PIECES", "MOVED", "BASE"})
    void aLossThatIsFoundLateTakesNothingFromLaterFolds(Shape shape) {
        for (Step finder : List.of(Step.READ, Step.COMPACTION)) {
            boolean wasHeld = true;
            for (int point = 0; wasHeld; point++) {
                beginWithLostEnd(shape);
                Event lost = device.events.get(device.events.size() - 1);
                wasHeld = race.run(
                        finder == Step.READ ? () -> readLostEnd(lost) : scene::compact, Race.number(point), () -> {
                            readLostEnd(lost);
                            device.foldLostEnd();
                            take(Step.FOLD);
                        });
                assertTrue(scene.queue.upkeep().takeLoss());
                scene.check();
                scene.restart();
                scene.check();
            }
        }
    }

    @Test
    void aFoldIsRefusedIfAReaderFindsALossBeforeItsRound() {
        beginWithLostEnd(Shape.PIECES);
        ArchiveAppender.Force force = device.beginFold(TINY);
        readLostEnd(device.events.get(2));
        assertThrows(ArchiveException.class, () -> device.endFold(force));
        device.foldLostEnd();
        device.check();
    }

    @ParameterizedTest
    @EnumSource
    void eachWriteOfTheQueueHoldsItsLock(Shape shape) {
        for (Step step : IN_MEMORY) {
            begin(new Medium.InMemory(), shape);
            Predicate<String> isUnlocked = point -> point.matches(".* (entries|index)[.](append|force|publish|prune)")
                    && !Thread.currentThread()
                            .equals(scene.queue.writer().writing.owner());
            assertFalse(race.run(() -> take(step), isUnlocked, () -> {}), step + " " + race.heldAt);
        }
    }

    @Test
    void aFolderWithATombstoneGetsNoRow() {
        begin(new Medium.InMemory(), Shape.DIRECT);
        scene.compact();
        assertTrue(race.run(device::delete, "before the worker"::equals, () -> {
            device.rest();
            assertNull(scene.queue.row(device.id));
        }));
    }

    @Test
    void aChangeOfARowUndoesNoOther() {
        begin(new Medium.InMemory(), Shape.PIECES);
        Row row = scene.queue.row(device.id);
        Runnable slow = () -> row.change(before -> {
            race.pass("inside the change");
            return before.with(RowState.Mark.FOLDER_BEGUN, true);
        });
        assertTrue(race.run(slow, Race.number(0), () -> take(Step.FOLD)));
        assertTrue(row.is(RowState.Mark.FOLDER_BEGUN));
        scene.check();
    }

    /** The lists of folds, times and moves call nothing at which a thread could be held. */
    @Test
    void lanesThatRunAtOnceLoseNoFoldNoTimeAndNoMove() {
        begin(new Medium.InMemory(), Shape.PIECES);
        SharedQueue queue = scene.queue;
        List<Row> rows =
                scene.create(4_000).stream().map(one -> queue.row(one.id)).toList();
        Summary large = queue.row(device.id).summary();
        assertEquals(device.id, queue.moves().takeDue());
        for (int round = 0; round < 20; round++) {
            List<Change> folds = rows.stream()
                    .map(row -> Change.of(row.name, row.generation, head -> null))
                    .toList();
            IntStream.range(0, rows.size()).parallel().forEach(i -> {
                queue.writer().inNextRound(folds.get(i));
                queue.catalog().dueAt(rows.get(i).id().name(), i);
                queue.moves().queueIfDue(rows.get(i), large);
            });
            scene.await(CompletableFuture.completedFuture(null));
            assertTrue(folds.stream().allMatch(fold -> fold.done().isDone()));
            rows.forEach(row -> assertEquals(row.id().name(), queue.catalog().takeDue(rows.size())));
            assertEquals(
                    rows.size(),
                    Stream.generate(queue.moves()::takeDue)
                            .takeWhile(Objects::nonNull)
                            .count());
        }
    }

    /** Only real files can be closed or removed under a reader. */
    @ParameterizedTest
    @CsvSource({
        "READ,COMPACTION",
        "READ,MOVE",
        "READ,DELETION",
        "COPY,MOVE",
        "COPY,DELETION",
        "MOVE,READ",
        "FOLD,READ",
        "DELETION,READ"
    })
    void readsOfFilesAreWhole(Step first, Step second, @TempDir Path dir) throws IOException {
        try (Medium.InFiles files = new Medium.InFiles(dir, race)) {
            begin(files, Shape.PIECES);
            atEachPoint(
                    () -> {
                        device.delete();
                        create(Shape.BASE);
                    },
                    first,
                    List.of(second),
                    () -> device.check());
            scene.check();
        }
    }
}
