package dev.tidemark.archive.shared;

import static dev.tidemark.archive.ArchiveContract.fold;
import static dev.tidemark.archive.ArchiveContract.ids;
import static dev.tidemark.archive.ArchiveContract.readAll;
import static dev.tidemark.archive.shared.QueueOnDisk.ID;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.Sample;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finish;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Joins, and the loss of parts of an archive. Fault model: while the server is stopped, a bit flips or a file is removed. */
class PiecesTest {
    private static final int ALL = Integer.MAX_VALUE;

    @TempDir
    Path dir;

    /** An event that doesn't compress, so that the file has its payload as it is. */
    private static Event noise(long ms, int ordinal) {
        byte[] payload = new byte[400];
        new Random(ordinal).nextBytes(payload);
        return Sample.event(Sample.at(ms, 0), ordinal, payload);
    }

    private static List<Event> foldFive(QueueOnDisk disk) {
        List<Event> events =
                IntStream.rangeClosed(1, 5).mapToObj(n -> noise(10L * n, n)).toList();
        events.forEach(event -> fold(disk.archive, List.of(event)));
        disk.tend();
        return events;
    }

    @Test
    void eventsThatCameWhileAMoveWaitedForTheTierMoveWithoutAFurtherFold() throws IOException {
        try (QueueOnDisk disk = new QueueOnDisk(dir, 1 << 10)) {
            disk.copied = Position.ZERO;
            foldFive(disk);
            disk.move();
            List<Event> later = IntStream.rangeClosed(6, 10)
                    .mapToObj(n -> noise(10L * n, n))
                    .toList();
            later.forEach(event -> fold(disk.archive, List.of(event)));

            disk.copied = Position.MAX;
            disk.move();

            assertEquals(later.get(4).id(), disk.summary().start().last);
        }
    }

    private static void damage(QueueOnDisk disk, Event event) throws IOException {
        Path file = disk.entriesFile();
        disk.reopen(() -> {
            String bytes = new String(ArchiveFiles.read(file, 0, 1 << 20), StandardCharsets.ISO_8859_1);
            int at = bytes.indexOf(new String(event.payload(), 100, 40, StandardCharsets.ISO_8859_1));
            assertTrue(at > 0);
            ArchiveFiles.flip(file, at);
        });
    }

    /** Readers in both directions get all other events, and one gap that has the lost event and none of the others. */
    private static void assertLacksOnly(Event lost, List<Event> all, ArchiveReader archive) {
        List<Position> left =
                ids(all).stream().filter(id -> !id.equals(lost.id())).toList();
        List<ArchivePage> forward = new ArrayList<>(List.of(readAll(archive)));
        while (forward.get(0).more()) {
            forward.add(0, archive.read(forward.get(0).events().last(), Position.MAX, ALL, ALL));
        }
        Collections.reverse(forward);
        List<ArchivePage> reverse =
                new ArrayList<>(List.of(archive.readReverse(Position.MAX, Position.ZERO, ALL, ALL)));
        while (reverse.get(0).more()) {
            reverse.add(0, archive.readReverse(reverse.get(0).events().first(), Position.ZERO, ALL, ALL));
        }
        for (List<ArchivePage> pages : List.of(forward, reverse)) {
            assertEquals(
                    left, pages.stream().flatMap(page -> ids(page).stream()).toList());
            List<Gap> gaps =
                    pages.stream().flatMap(page -> page.gaps().stream()).toList();
            assertEquals(1, gaps.size(), gaps::toString);
            Gap gap = gaps.get(0);
            assertEquals(
                    List.of(lost.id()),
                    ids(all).stream()
                            .filter(id -> id.isAfter(gap.from()) && !id.isAfter(gap.to()))
                            .toList());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDamagedPieceCostsOnlyItsOwnEvents(boolean isJoined) throws IOException {
        try (QueueOnDisk disk = new QueueOnDisk(dir, 1_000)) {
            List<Event> events = foldFive(disk);
            Event lost = events.get(2);
            damage(disk, lost);
            assertLacksOnly(lost, events, disk.archive);
            assertNotEquals(List.of(), QueueOnDisk.findings(disk.archive));
            if (isJoined) {
                disk.join();
                assertEquals(0, disk.summary().parts().newestPiece());
                assertLacksOnly(lost, events, disk.archive);
            }
            disk.queue.moves().tend(ID);
            assertEquals(events.get(4).id(), disk.queue.catalog().base(ID));
            assertLacksOnly(lost, events, disk.archive);
            disk.reopen(() -> {});
            assertLacksOnly(lost, events, disk.archive);
            assertEquals(4, disk.archive.events());
        }
    }

    @Test
    void aDamagedNewestPieceIsFoldedAgain() throws IOException {
        try (QueueOnDisk disk = new QueueOnDisk(dir, 64 << 10)) {
            List<Event> events = foldFive(disk);
            damage(disk, events.get(4));
            assertEquals(events.get(3).id(), disk.archive.verify());
            assertEquals(5, disk.archive.verifiedOrdinal(0));
            assertEquals(ids(events.subList(0, 4)), ids(readAll(disk.archive)));
            fold(disk.archive, events.subList(4, 5));
            for (int round = 0; round < 2; round++) {
                ArchiveContract.assertSame(events, readAll(disk.archive).events());
                assertEquals(List.of(), readAll(disk.archive).gaps());
                assertEquals(List.of(), QueueOnDisk.findings(disk.archive));
                disk.reopen(() -> {});
            }
        }
    }

    @Test
    void aFolderThatEndsBelowItsBaseIsAGap() throws IOException {
        try (QueueOnDisk disk = new QueueOnDisk(dir, 1_000)) {
            List<Event> events =
                    List.of(noise(1, 1), noise(2, 2), noise(Sample.DAY_MS + 1, 3), noise(Sample.DAY_MS + 2, 4));
            events.subList(0, 3).forEach(event -> fold(disk.archive, List.of(event)));
            disk.move();
            assertEquals(events.get(2).id(), disk.queue.catalog().base(ID));
            fold(disk.archive, events.subList(3, 4));
            disk.reopen(() -> Files.delete(QueueOnDisk.rollFiles(disk.folder()).get(1)));
            assertLacksOnly(events.get(2), events, disk.archive);
            assertNotEquals(List.of(), QueueOnDisk.findings(disk.archive));
            disk.join();
            assertLacksOnly(events.get(2), events, disk.archive);
            disk.queue.moves().leave(ID);
            assertLacksOnly(events.get(2), events, disk.archive);
        }
    }

    @Test
    void aDirectStreamTakesItsFinishIntoItsRow() throws IOException {
        try (QueueOnDisk disk = new QueueOnDisk(dir, 1_000)) {
            Position end = Sample.at(4, 0);
            Event finish =
                    new Event(end, end, 4, Event.NO_TIME, false, Finish.STORED_TYPE, null, Finish.payload("done"));
            fold(disk.archive, List.of(noise(1, 1), noise(2, 2), noise(3, 3), finish));
            disk.tend();
            assertFalse(disk.queue.catalog().has(ID));
            disk.queue.changes().prepareIdle(ID, Position.ZERO).join();
            assertEquals(
                    new Finish(end, "done"),
                    disk.queue.catalog().find(ID.name()).finish());
        }
    }

    @Test
    void aJoinCompressesSingleEventsIntoOneBlock() throws IOException {
        try (QueueOnDisk disk = new QueueOnDisk(dir, 64 << 10)) {
            Random random = new Random(1);
            List<Event> events = new ArrayList<>();
            for (int n = 1; n <= 100; n++) {
                String json = "{\"device\":\"boiler-0417\",\"firmware\":\"2.14.1\",\"status\":\"running\",\"uptime_s\":"
                        + 30 * n + ",\"temperature\":" + random.nextInt(400, 700) / 10.0 + ",\"pressure_kpa\":"
                        + random.nextInt(140, 180) + ",\"site\":{\"city\":\"Rotterdam\",\"hall\":\"B\"}}";
                events.add(Sample.event(Sample.at(30_000L * n, 0), n, json.getBytes(StandardCharsets.UTF_8)));
                fold(disk.archive, events.subList(n - 1, n));
            }
            int before = disk.summary().parts().bytes();
            disk.join();
            Summary.Parts parts = disk.summary().parts();
            assertEquals(0, parts.pieceBytes());
            assertTrue(parts.bodyBytes() < before / 8, parts.bodyBytes() + " of " + before);
            ArchiveCopy.Part body = disk.archive.copy(Position.ZERO).next(ALL);
            assertEquals(2, body.count(), "a waypoint and a block");
            assertTrue(body.blockBytes() > 0);
            ArchiveContract.assertSame(events, readAll(disk.archive).events());
        }
    }
}
