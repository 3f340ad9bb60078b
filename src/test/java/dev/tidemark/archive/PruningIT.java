package dev.tidemark.archive;

import static dev.tidemark.archive.ArchiveContract.ALL;
import static dev.tidemark.archive.ArchiveContract.ids;
import static dev.tidemark.archive.ArchiveContract.readAll;
import static dev.tidemark.archive.Sample.DAY_MS;
import static dev.tidemark.archive.Sample.at;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.check.QuickCheck;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finding;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Overtaken;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pruned files never look lost, and lost ones never pruned: after a kill between any two steps, and for those who read meanwhile. */
class PruningIT {
    private static final int DAYS = 6;
    private static final int EACH = 20;

    @TempDir
    Path dir;

    private final ArchiveFiles files = new ArchiveFiles();

    @AfterEach
    void close() {
        files.close();
    }

    static List<Finding> damage(StreamCheck check) {
        List<Finding> damage = new ArrayList<>();
        boolean end = false;
        while (!end) {
            CheckProgress progress = check.next();
            progress.findings().stream().filter(Finding::isDamage).forEach(damage::add);
            end = progress.end();
        }
        return damage;
    }

    @Test
    void aKillBetweenAnyTwoStepsLeavesAWholeArchive() throws IOException {
        List<Event> events = files.days(dir, DAYS, EACH);
        List<byte[]> removed = new ArrayList<>();
        for (int day = 0; day < 4; day++) {
            removed.add(Files.readAllBytes(ArchiveFiles.file(dir, day)));
        }
        StreamArchive archive = files.open(dir);
        assertEquals(at(4 * DAY_MS + EACH - 1, 0), archive.prune(at(4 * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX));
        for (int left = 4; left >= 0; left--) {
            archive.close();
            if (left < 4) {
                // The kill came before this one was deleted.
                Files.write(ArchiveFiles.file(dir, left), removed.get(left));
            }
            assertEquals(List.of(), damage(ArchiveCheck.of(dir, StreamArchiveIT.RECORD)), left + " were deleted");
            archive = files.open(dir);
            archive.open();
            ArchivePage page = readAll(archive);
            assertEquals(ids(events.subList(left * EACH, events.size())), ids(page));
            assertEquals(List.of(), page.gaps());
            assertEquals(0, archive.count().missing());
            assertEquals(events.size(), archive.count().of(0).events());
            assertEquals(events.size() - left * EACH, archive.events());
        }
        assertEquals(at(4 * DAY_MS + EACH - 1, 0), archive.prune(at(4 * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX));
        assertEquals(2 * EACH, archive.events());
    }

    @Test
    void aPrunedFileIsNotMissedAfterAKill() {
        files.days(dir, 1, EACH);
        StreamArchive killed = files.open(dir);
        ArchiveContract.fold(killed, Sample.run(DAY_MS, EACH + 1, EACH));
        assertEquals(Position.MAX, killed.prune(at(DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX));
        assertEquals(EACH, killed.events());
        try (Archive next = new Archive(dir, Limits.DEFAULT)) {
            assertFalse(next.quickCheck(StreamArchiveIT.RECORD));
            assertEquals(List.of(), next.faults().all());
        }
        assertEquals(List.of(), damage(ArchiveCheck.of(dir, StreamArchiveIT.RECORD)));
    }

    @Test
    void aFileThatIsLostBehindPrunedOnesIsDamage() throws IOException {
        files.days(dir, DAYS, EACH);
        StreamArchive archive = files.open(dir);
        assertEquals(at(2 * DAY_MS + EACH - 1, 0), archive.prune(at(2 * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX));
        archive.close();
        Files.delete(ArchiveFiles.file(dir, 2));
        List<Finding> damage = damage(ArchiveCheck.of(dir, StreamArchiveIT.RECORD));
        assertEquals(1, damage.size(), damage::toString);
        assertEquals(Finding.Kind.MISSING, damage.get(0).kind());
        assertTrue(damage.get(0).what().contains(" " + EACH + " events"), damage::toString);
        archive = files.open(dir);
        archive.open();
        Position pruned = at(DAY_MS + EACH - 1, 0);
        assertEquals(
                List.of(
                        new Gap(Position.ZERO, pruned, Gap.Reason.EXPIRED),
                        new Gap(pruned, at(2 * DAY_MS + EACH - 1, 0), Gap.Reason.DAMAGED)),
                archive.removed());
        assertEquals(EACH, archive.count().missing());
    }

    @Test
    void whoReadsOrChecksMeanwhileSeesNoDamage() {
        files.days(dir, 60, EACH);
        StreamArchive archive = files.open(dir);
        ArchiveCheck check = archive.check();
        AtomicBoolean done = new AtomicBoolean();
        List<CompletableFuture<Long>> readers = new ArrayList<>();
        for (int i = 0; i < 2; i++) {
            readers.add(CompletableFuture.supplyAsync(() -> {
                long pages = 0;
                while (!done.get()) {
                    Position after = Position.ZERO;
                    boolean more = true;
                    while (more) {
                        ArchivePage page = archive.read(after, Position.MAX, EACH / 2, ALL);
                        assertEquals(List.of(), page.gaps());
                        more = page.more();
                        after = page.events().last();
                        pages++;
                    }
                }
                return pages;
            }));
        }
        for (int day = 1; day < 60; day++) {
            archive.prune(at(day * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
            assertEquals(at(day * DAY_MS, 0), archive.earliest());
        }
        done.set(true);
        readers.forEach(reader -> assertTrue(reader.join() > 0));
        assertEquals(List.of(), damage(check));
        assertEquals(List.of(), damage(archive.check()));
    }

    /** The rebuilt archive's first file has no event, so that a second waypoint counts the pruned events too. */
    @Test
    void aCopyThatBeginsWithProducersHasNoDamage(@TempDir Path other) {
        StreamArchive archive = files.open(dir);
        Event old = ArchiveContract.marked(1, 1, "p", 0);
        ArchiveContract.fold(archive, List.of(old));
        archive.appendProducers(Map.of(0, ArchiveContract.requests(old)));
        List<Event> later = Sample.run(DAY_MS, 2, 3);
        ArchiveContract.fold(archive, later);

        new StreamRecords(other).create(StreamArchiveIT.RECORD);
        AtomicLong foldMs = new AtomicLong();
        try (Archive copies = new Archive(other, Limits.DEFAULT, foldMs::get);
                ArchiveRebuild rebuild =
                        new ArchiveRebuild(copies, StreamArchiveIT.RECORD, Position.ZERO, foldMs::set)) {
            rebuild.take(archive.copy(old.id()).next(1 << 20).excerpts());
            rebuild.publish();
        }

        StreamArchive rebuilt = files.open(other);
        assertEquals(ids(later), ids(readAll(rebuilt)));
        assertEquals(List.of(), readAll(rebuilt).gaps());
        assertEquals(
                List.of(),
                rebuilt.readReverse(Position.MAX, Position.ZERO, ALL, ALL).gaps());
        assertEquals(List.of(), damage(rebuilt.check()));
    }

    @Test
    void aLookThatAPruningOvertakesMissesNoFile() throws Exception {
        Overtaken.atEachPoint(point -> {
            Path root = dir.resolve("at-" + point);
            var unused = files.days(root, 2, EACH);
            try (Archive archives = new Archive(root, Limits.DEFAULT, files.wallMs::get)) {
                StreamArchive archive = archives.stream(StreamArchiveIT.RECORD);
                archive.open();
                boolean isOvertaken = Overtaken.run(() -> archive.quickCheck(QuickCheck.Result.NONE), point, () -> {
                    ArchiveContract.fold(archive, Sample.run(2 * DAY_MS, 2 * EACH + 1, EACH));
                    var next = archive.prune(at(2 * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
                });
                assertEquals(List.of(), archives.faults().all(), "at point " + point);
                return isOvertaken;
            }
        });
    }

    /** The first day's file ends with the record of a loss that reaches into the second day. */
    @ParameterizedTest
    @ValueSource(strings = {"nothing", "void", "producers"})
    void aLossStaysAsLongAsTheEventsAfterIt(String afterRecord) {
        StreamArchive archive = files.open(dir);
        Event old = ArchiveContract.marked(1, 1, "p", 0);
        ArchiveContract.fold(archive, List.of(old));
        Gap loss = new Gap(old.id(), at(DAY_MS + 5, 0), Gap.Reason.LOST);
        archive.appendMissing(0, new OrdinalRange(2, 3), true, loss.from(), loss.to());
        if (afterRecord.equals("void")) {
            archive.appendMissing(0, new OrdinalRange(4, 4), false, loss.from(), loss.to());
        } else if (afterRecord.equals("producers")) {
            archive.appendProducers(Map.of(0, ArchiveContract.requests(old)));
        }
        int next = afterRecord.equals("void") ? 5 : 4;
        ArchiveContract.fold(archive, Sample.run(DAY_MS + 10, next, EACH));
        ArchiveContract.fold(archive, Sample.run(2 * DAY_MS, next + EACH, EACH));

        archive.prune(at(DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
        assertEquals(List.of(loss), readAll(archive).gaps());

        archive.prune(at(2 * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
        assertEquals(EACH, archive.events());
        assertEquals(List.of(), readAll(archive).gaps());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, DAYS - 1})
    void aFileThatVanishesDuringACheckDoesNotPassForPruned(int day) throws IOException {
        files.days(dir, DAYS, EACH);
        StreamArchive archive = files.open(dir);
        archive.prune(at(2 * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX);
        archive.close();
        Path file = ArchiveFiles.file(dir, day);

        try (ArchiveCheck check = ArchiveCheck.of(dir, StreamArchiveIT.RECORD)) {
            assertFalse(check.next().end());
            Files.delete(file);

            List<Finding> damage = damage(check);
            assertTrue(damage.stream().anyMatch(finding -> finding.what().contains("can't be read")), damage::toString);
        }
    }
}
