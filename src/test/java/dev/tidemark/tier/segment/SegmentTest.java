package dev.tidemark.tier.segment;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Segments, and the names of objects. */
class SegmentTest {
    private static final String NAME = "a.seg";
    private static final Position FIRST = new Position(1_764_440_000_123L, 0);
    private static final Position LAST = new Position(1_764_440_000_999L, 7);

    private final MemoryStore store = new MemoryStore();

    /** A segment with a block that can be packed and one that can't. */
    private static byte[] segment(byte[] first, byte[] second) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        List<SegmentCodec.Block> blocks = new ArrayList<>();
        bytes.writeBytes(SegmentCodec.head(3));
        for (byte[] block : List.of(first, second)) {
            blocks.add(new SegmentCodec.Block(FIRST, LAST, 5, bytes.size()));
            bytes.writeBytes(SegmentCodec.block(block));
        }
        bytes.writeBytes(SegmentCodec.foot(new SegmentCodec.Foot(blocks, "{\"events\":10}")));
        return bytes.toByteArray();
    }

    private byte[] read(byte[] segment) throws IOException {
        store.objects.put(NAME, segment);
        ByteArrayOutputStream read = new ByteArrayOutputStream();
        Segment opened = Segment.open(store, new ObjectStore.Stored(NAME, segment.length));
        opened.each(0, read::writeBytes);
        assertEquals(LAST, opened.through());
        return read.toByteArray();
    }

    @Test
    void aSegmentGivesItsExcerptsAndAnyChangedOrMissingByteIsNoticed() throws IOException {
        byte[] even = new byte[1_000];
        byte[] random = new byte[200];
        new Random(7).nextBytes(random);
        byte[] good = segment(even, random);
        byte[] all = Arrays.copyOf(even, even.length + random.length);
        System.arraycopy(random, 0, all, even.length, random.length);
        assertArrayEquals(all, read(good));
        for (int i = 0; i < good.length; i++) {
            byte[] changed = good.clone();
            changed[i] ^= 0x10;
            assertThrows(IOException.class, () -> read(changed), "byte " + i);
            byte[] cut = Arrays.copyOf(good, i);
            assertThrows(IOException.class, () -> read(cut), "cut at " + i);
        }
    }

    @Test
    void aDamagedBlockIsNoPlaceToBegin() throws IOException {
        byte[] damaged = segment(new byte[1_000], new byte[1_000]);
        store.objects.put(NAME, damaged);
        Segment segment = Segment.open(store, new ObjectStore.Stored(NAME, damaged.length));
        damaged[(int) segment.at(1) + SegmentCodec.BLOCK_HEAD_BYTES] ^= 0x10;
        assertEquals(0, segment.lastStart(LAST.next()));
    }

    @Test
    void namesSortAsTheStreamDoesAndTellTheirRange() {
        StreamId stream = new StreamId(new StreamName("Größe/1~"), new Generation(4_711));
        StreamObjects objects = StreamObjects.of(stream);
        StreamObjects.Range range = new StreamObjects.Range(FIRST, LAST, 0);
        String name = objects.segment(range);
        assertEquals(
                "s/!47r!c3!b6!c3!9fe!2f1!7e/" + stream.generation()
                        + "/log/2025-11-29/1764440000999-00000000000000000007_1764440000123-00000000000000000000_0000000000.seg",
                name);
        assertEquals(range, StreamObjects.Range.of(name));
        assertEquals(objects, StreamObjects.owning(name));
        String later = objects.segment(new StreamObjects.Range(LAST, new Position(LAST.ms(), 10), 0));
        assertEquals(-1, Integer.signum(name.compareTo(later)));
        assertEquals(objects.folder() + "stream/0000000000-0000000003.json", objects.record(0, 3));
        StreamObjects.Range anyIds =
                new StreamObjects.Range(new Position(5, 1), new Position(Long.MAX_VALUE, Long.MAX_VALUE), 0);
        assertEquals(anyIds, StreamObjects.Range.of(objects.segment(anyIds)));
        assertNull(StreamObjects.Range.of(objects.record(0, 3)));
        assertNull(StreamObjects.owning("s/notes.txt"));
    }
}
