package dev.tidemark.archive;

import static dev.tidemark.archive.ArchiveContract.ALL;
import static dev.tidemark.archive.ArchiveContract.assertSame;
import static dev.tidemark.archive.ArchiveContract.fold;
import static dev.tidemark.archive.ArchiveContract.ids;
import static dev.tidemark.archive.ArchiveContract.readAll;
import static dev.tidemark.archive.ArchiveContract.readSomewhere;
import static dev.tidemark.archive.Sample.DAY;
import static dev.tidemark.archive.Sample.DAY_MS;
import static dev.tidemark.archive.Sample.event;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.support.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Archives of adopted streams, whose ids say nothing about files. The one on disk and the one in memory do the same. */
class AdoptedArchiveIT {
    private static final Generation GENERATION = new Generation(Long.MIN_VALUE + 4_711);
    public static final StreamRecord RECORD = new StreamRecord(
            new StreamId(new StreamName("orders"), GENERATION), StreamArchiveIT.RECORD.settings(), DAY, false);

    @TempDir
    Path root;

    private final ArchiveFiles files = new ArchiveFiles();
    private final MemoryArchive memory = new MemoryArchive(GENERATION, StreamSettings.Roll.DAILY, files.wallMs::get);
    private ArchiveAppender disk = memory;

    @BeforeEach
    void open() {
        disk = files.open(root, Disk.REAL, RECORD);
    }

    @AfterEach
    void close() {
        files.close();
    }

    private List<ArchiveAppender> both() {
        return List.of(disk, memory);
    }

    /** The process is killed; what was appended is still there. */
    private void kill() {
        memory.crash(Integer.MAX_VALUE / 2);
        open();
    }

    /** Ids as people use them, in rising order: counters, seconds, milliseconds, microseconds, the year 200,000, and the last ones. */
    private static Position nextId(Position last, int round, Random random) {
        long[] starts = {0, 1_000, DAY / 1_000, DAY, DAY * 1_000, 6_248_698_560_000_000L, Long.MAX_VALUE - 1_000};
        long ms = Math.max(last.ms(), starts[Math.min(round / 20, starts.length - 1)]);
        return ms == last.ms() && (random.nextBoolean() || ms > Long.MAX_VALUE - 50)
                ? new Position(ms, last.seq() + 1 + random.nextInt(3))
                : new Position(Math.max(ms, ms + random.nextInt(50)), last.seq() + 1);
    }

    @Test
    void anyIdIsFoundHoweverTheClockRolledTheFiles() {
        long seed = Seed.value();
        System.out.println("anyIdIsFoundHoweverTheClockRolledTheFiles: -Dtidemark.seed=" + seed);
        Random random = Seeds.random(seed);
        List<Event> model = new ArrayList<>();
        TreeSet<Long> days = new TreeSet<>();
        long[] steps = {0, 0, 60_000, DAY_MS / 3, DAY_MS, 3 * DAY_MS, -DAY_MS / 2, -2 * DAY_MS};
        for (int round = 0; round < 140; round++) {
            long nowMs = files.wallMs.addAndGet(steps[random.nextInt(steps.length)]);
            days.add(days.isEmpty() ? nowMs / DAY_MS : Math.max(nowMs / DAY_MS, days.last()));
            List<Event> slice = new ArrayList<>();
            Position last = model.isEmpty()
                    ? Position.ZERO
                    : model.get(model.size() - 1).id();
            for (int i = random.nextInt(30); i >= 0; i--) {
                last = nextId(last, round, random);
                slice.add(event(last, model.size() + slice.size() + 1));
            }
            model.addAll(slice);
            int killedAfter = random.nextInt(12);
            for (ArchiveAppender archive : both()) {
                archive.verify();
                archive.append(List.of(Sample.chunk(GENERATION, slice).slice()));
                if (killedAfter > 0) {
                    archive.force();
                }
                if (killedAfter > 1) {
                    archive.publish(last);
                }
            }
            if (killedAfter < 3) {
                kill();
            }
            for (ArchiveAppender archive : both()) {
                assertEquals(last, archive.end().watermark());
                readSomewhere(archive, model, random);
            }
        }
        assertSame(model, readAll(disk).events());
        assertEquals(List.of(), readAll(disk).gaps());
        assertEquals(days.size(), ArchiveFiles.rollFiles(root, RECORD).size());
        assertEquals(List.of(), PruningIT.damage(disk.check()));
        disk.close();
        assertEquals(List.of(), PruningIT.damage(ArchiveCheck.of(root, RECORD)));
    }

    @Test
    void aLossBetweenIdsWithoutRoomIsToldOnceByPagesOfAnySize() {
        List<Event> events = List.of(
                event(new Position(7, 1), 1),
                event(new Position(7, 2), 2),
                event(new Position(7, 3), 4),
                event(new Position(7, 4), 5));
        Position before = events.get(1).id();
        OrdinalRange lost = new OrdinalRange(3, 3);
        for (ArchiveAppender archive : both()) {
            archive.append(
                    List.of(Sample.chunk(GENERATION, events.subList(0, 2)).slice()));
            archive.appendMissing(0, lost, true, before, before);
            fold(archive, GENERATION, events.subList(2, 4));
            for (int size = 1; size <= 5; size++) {
                List<Gap> up = new ArrayList<>();
                Position after = Position.ZERO;
                for (boolean more = true; more; ) {
                    ArchivePage page = archive.read(after, Position.MAX, size, ALL);
                    up.addAll(page.gaps());
                    after = page.events().last();
                    more = page.more();
                }
                assertEquals(List.of(Gap.lost(before, before, lost)), up, "up, pages of " + size);
                List<Gap> down = new ArrayList<>();
                Position end = Position.MAX;
                for (boolean more = true; more; ) {
                    ArchivePage page = archive.readReverse(end, Position.ZERO.next(), size, ALL);
                    down.addAll(page.gaps());
                    end = page.events().first();
                    more = page.more();
                }
                assertEquals(up, down, "down, pages of " + size);
            }
        }
    }

    private static List<Event> counted(int first, int count) {
        List<Event> events = new ArrayList<>();
        for (int i = first; i < first + count; i++) {
            events.add(event(new Position(i, 1), i));
        }
        return events;
    }

    @Test
    void filesArePrunedByTheTimeOfTheirFolds() {
        for (int day = 0; day < 5; day++) {
            files.wallMs.set(DAY + day * DAY_MS + 5);
            for (ArchiveAppender archive : both()) {
                fold(archive, GENERATION, counted(10 * day + 1, 10));
            }
        }
        for (ArchiveAppender archive : both()) {
            Position third = Position.before(DAY + 3 * DAY_MS);
            assertEquals(third, archive.prune(new Position(DAY + 2 * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX));
            assertEquals(new Position(21, 1), archive.earliest());
            assertEquals(third, archive.prune(Position.MAX, 0, 3 * DAY_MS, Position.MAX), "all of it is needed");
            assertEquals(
                    Position.MAX, archive.prune(new Position(DAY + 9 * DAY_MS, 0), Long.MAX_VALUE, 0, Position.MAX));
            assertSame(counted(41, 10), readAll(archive).events());
        }
        assertEquals(1, ArchiveFiles.rollFiles(root, RECORD).size());
    }

    @Test
    void aLossAtTheStartOfAFileIsToldOnce() {
        Gap gap = new Gap(new Position(5, 1), new Position(9, 0), Gap.Reason.LOST, 3);
        for (ArchiveAppender archive : both()) {
            files.wallMs.set(DAY);
            fold(archive, GENERATION, counted(1, 5));
            files.wallMs.set(DAY + DAY_MS);
            archive.appendMissing(0, new OrdinalRange(6, 8), true, gap.from(), gap.to());
            fold(archive, GENERATION, counted(9, 3));
        }
        for (ArchiveAppender archive : both()) {
            assertEquals(List.of(gap), readAll(archive).gaps());
            assertEquals(
                    List.of(gap), archive.read(gap.from(), Position.MAX, 1, ALL).gaps());
            assertEquals(
                    List.of(gap),
                    archive.readReverse(Position.MAX, Position.ZERO, ALL, ALL).gaps());
            assertEquals(ids(counted(9, 3)), ids(archive.read(gap.from(), Position.MAX, ALL, ALL)));
        }
        assertEquals(2, ArchiveFiles.rollFiles(root, RECORD).size());
    }

    /** As where somebody puts a backup in place while the server runs. The names of the files stay the same. */
    @Test
    void anOlderCopyLaidOverAnIdleArchiveIsNoticed() throws IOException {
        Archive archive = new Archive(root, Limits.DEFAULT, new OpenArchives(200), Disk.REAL, files.wallMs::get);
        try (archive) {
            StreamArchive stream = archive.stream(RECORD);
            fold(stream, GENERATION, counted(1, 10));
            Path file =
                    stream.path().resolve(ArchiveFiles.rollFiles(root, RECORD).get(0));
            Path older = Files.copy(file, root.resolve("older"));
            fold(stream, GENERATION, counted(11, 10));
            assertFalse(archive.quickCheck(RECORD));
            assertFalse(archive.quickCheck(RECORD), "nothing changed");
            Files.copy(older, file, StandardCopyOption.REPLACE_EXISTING);
            assertTrue(archive.quickCheck(RECORD));
            assertEquals(new Position(10, 1), stream.verify());
        }
    }
}
