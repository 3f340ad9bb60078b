package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.SegmentPacker;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.segment.SegmentChain;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The checks of a segment before a backup stores it. A digit stands for an event in that millisecond. */
class ReceivedSegmentIT {
    @TempDir
    Path dir;

    private final ArchiveFiles files = new ArchiveFiles();

    @AfterEach
    void close() {
        files.close();
    }

    private static Position at(int digit) {
        return digit == 0 ? Position.ZERO : Sample.at(digit, 0);
    }

    private ReceivedSegment receive(String digits, int after) throws IOException {
        StreamArchive archive = files.open(Files.createTempDirectory(dir, "archive"));
        List<Event> events = new ArrayList<>();
        digits.chars().forEach(digit -> events.add(Sample.event(at(digit - '0'), events.size() + 1)));
        ArchiveContract.fold(archive, events);
        SegmentPacker packer = new SegmentPacker(archive.copy(at(after)));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        for (byte[] piece = packer.next(); piece.length > 0; piece = packer.next()) {
            bytes.writeBytes(piece);
        }
        ReceivedSegment received = new ReceivedSegment();
        received.receive(new ByteArrayInputStream(bytes.toByteArray()));
        return received;
    }

    /** A segment may replace stored ones only if it has all their events up to its own end. */
    @ParameterizedTest
    @CsvSource({
        "12345,12345,0,0",
        "2345,12345,0,1",
        "1245,12345,0,1",
        "1234,12345,0,1",
        "3,12345,0,4",
        "12345,2345,0,-1",
        "12345,1245,0,-1",
        "12345,1235,0,-1",
        "135,12456,0,-1",
        "12345,1234,0,0",
        "12345,2345,1,0",
        "145,12345,2,1"
    })
    void theGainIsTheNumberOfNewEvents(String stored, String sent, int after, long gain) throws IOException {
        DirectoryStore backup = new DirectoryStore(dir.resolve("backup"));
        try (ReceivedSegment old = receive(stored, 0);
                ReceivedSegment received = receive(sent, 0)) {
            old.storeIn(backup, "old.seg");
            SegmentChain chain = SegmentChain.EMPTY.with(new SegmentChain.Part(
                    new ObjectStore.Stored("old.seg", old.bytes),
                    new StreamObjects.Range(Position.ZERO, old.through, StreamObjects.EPOCH)));

            assertEquals(gain, received.gain(chain, backup, Sample.GENERATION, at(after)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aSegmentKnowsItsRangeAndItsEvents(boolean isCompressed) throws IOException {
        files.blocks = isCompressed;
        try (ReceivedSegment received = receive("12468", 2)) {
            assertEquals(at(8), received.through);
            assertTrue(received.beginsAfter(at(1)));
            assertFalse(received.beginsAfter(at(2)));
            for (int digit = 3; digit <= 9; digit++) {
                assertEquals(digit % 2 == 0, received.accountsFor(at(digit), Sample.GENERATION));
            }
        }
    }

    @Test
    void aLargeSegmentPassesThroughAFileThatIsRemoved() throws IOException {
        byte[] noise = new byte[100_000];
        Path file;
        try (ReceivedSegment received = new ReceivedSegment()) {
            assertThrows(IOException.class, () -> received.receive(new ByteArrayInputStream(noise)));
            file = received.file;
            assertEquals(noise.length, Files.size(file));
        }
        assertFalse(Files.exists(file));
    }

    @Test
    void anEmptyResponseHasNoEvents() throws IOException {
        try (ReceivedSegment received = new ReceivedSegment()) {
            received.receive(InputStream.nullInputStream());

            assertEquals(0, received.bytes);
            assertEquals(Position.ZERO, received.through);
            assertNull(received.start);
            assertFalse(received.beginsAfter(Position.ZERO));
        }
    }
}
