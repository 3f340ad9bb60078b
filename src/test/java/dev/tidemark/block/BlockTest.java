package dev.tidemark.block;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.tidemark.archive.Sample;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Seed;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Blocks give back what went in, and damaged ones give nothing. {@code -Dtidemark.damaged=1000000} tries more. */
class BlockTest {
    private static final long SEED = Seed.value();
    private static final int DAMAGED = Integer.getInteger("tidemark.damaged", 20_000);

    private record Row(int stripe, Event event) {}

    private static List<Row> rows(Random random, int count) {
        boolean plain = random.nextInt(3) == 0;
        List<Row> rows = new ArrayList<>();
        long ms = random.nextBoolean() ? Sample.DAY : random.nextLong(Long.MAX_VALUE / 2);
        long seq = 0;
        for (int i = 1; i <= count; i++) {
            boolean next = random.nextInt(4) > 0;
            ms += next ? 0 : random.nextInt(1, 5_000);
            seq = next ? seq + 1 : random.nextLong(1L << random.nextInt(1, 60));
            Position id = new Position(ms, seq);
            rows.add(
                    plain
                            ? new Row(2, Sample.event(id, i))
                            : new Row(random.nextInt(3), Sample.random(id, 1 + random.nextInt(1_000), random)));
        }
        return rows;
    }

    private static Block block(List<Row> rows) {
        try (BlockWriter writer = BlockWriter.borrow()) {
            rows.forEach(row -> writer.add(row.stripe, row.event));
            return writer.finish();
        }
    }

    private static void assertRows(List<Row> expected, BlockRows actual, String what) {
        assertEquals(expected.size(), actual.count(), what);
        for (int i = 0; i < actual.count(); i++) {
            Event wanted = expected.get(i).event;
            Event read = actual.event(i);
            assertEquals(expected.get(i).stripe, actual.stripe(i), what);
            assertEquals(
                    Arrays.asList(
                            wanted.id(),
                            wanted.entry(),
                            wanted.ordinal(),
                            wanted.time(),
                            wanted.late(),
                            wanted.type(),
                            wanted.extras()),
                    Arrays.asList(
                            read.id(),
                            read.entry(),
                            read.ordinal(),
                            read.time(),
                            read.late(),
                            read.type(),
                            read.extras()),
                    what);
            assertArrayEquals(wanted.payload(), read.payload(), what);
        }
    }

    private static BlockRows read(byte[] bytes) {
        return Objects.requireNonNull(Objects.requireNonNull(Block.of(bytes)).rows());
    }

    @Test
    void everythingAboutAnEventComesBack() {
        for (long seed = SEED; seed < SEED + 500; seed++) {
            Random random = new Random(seed);
            List<Row> rows = rows(random, 1 + random.nextInt(200));
            assertRows(rows, read(block(rows).bytes().clone()), "seed " + seed);
        }
    }

    @Test
    void similarEventsShrinkAndOthersAreStoredAsTheyAre() {
        List<Row> similar =
                Sample.run(0, 1, 500).stream().map(event -> new Row(0, event)).toList();
        assertTrue(block(similar).bytes().length < block(similar).inflatedBytes() / 3);
        byte[] noise = new byte[5_000];
        new Random(1).nextBytes(noise);
        List<Row> one = List.of(new Row(0, Sample.event(Sample.at(0, 0), 1, noise)));
        assertEquals(Block.HEAD_BYTES + block(one).inflatedBytes(), block(one).bytes().length);
        assertRows(one, read(block(one).bytes()), "noise");
    }

    @Test
    void aBlockNeverOutgrowsItsLimit() {
        int largest = Block.INFLATED_BYTES_MAX;
        while (!BlockWriter.takes(largest, "application/octet-stream", null)) {
            largest--;
        }
        byte[] noise = new byte[largest];
        new Random(1).nextBytes(noise);
        List<Row> rows = new ArrayList<>();
        try (BlockWriter writer = BlockWriter.borrow()) {
            while (writer.hasRoom()) {
                rows.add(new Row(0, Sample.event(Sample.at(rows.size(), 0), rows.size() + 1, noise)));
                writer.add(0, rows.get(rows.size() - 1).event);
            }
            assertEquals(4, rows.size());
            assertRows(rows, read(writer.finish().bytes()), "full");
            rows.forEach(row -> writer.add(0, row.event));
            assertThrows(IllegalArgumentException.class, () -> writer.add(0, rows.get(0).event));
        }
    }

    @Test
    void aBodyInflatesOnlyToItsExactLength() {
        byte[] body = "{\"origin\":\"DTW\",\"delay\":66}".repeat(3_000).getBytes(StandardCharsets.US_ASCII);
        byte[] stored = Zstd.deflate(7, body.length, false, to -> to.put(body));
        assertTrue(stored.length < 1_000);
        byte[] to = new byte[body.length + 1];
        Zstd.inflate(stored, 7, stored.length, to, body.length);
        assertArrayEquals(body, Arrays.copyOf(to, body.length));
        assertThrows(IllegalArgumentException.class, () -> Zstd.inflate(stored, 7, stored.length, to, body.length - 1));
        assertThrows(IllegalArgumentException.class, () -> Zstd.inflate(stored, 7, stored.length, to, body.length + 1));
        assertThrows(IllegalArgumentException.class, () -> Zstd.inflate(stored, 8, stored.length, to, body.length));
    }

    private static byte[] damaged(byte[] good, Random random) {
        byte[] bytes = good.clone();
        int at = random.nextInt(random.nextBoolean() ? Block.HEAD_BYTES + 12 : bytes.length) % bytes.length;
        int to = Math.min(bytes.length, at + 1 + random.nextInt(64));
        switch (random.nextInt(6)) {
            case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
            case 1 -> Arrays.fill(bytes, at, to, random.nextBoolean() ? 0 : (byte) 0xff);
            case 2 -> bytes = Arrays.copyOf(bytes, at);
            case 3 -> bytes = Arrays.copyOf(bytes, bytes.length + 1 + random.nextInt(64));
            case 4 -> System.arraycopy(good, random.nextInt(bytes.length - (to - at) + 1), bytes, at, to - at);
            default -> bytes[at] = (byte) random.nextInt();
        }
        return bytes;
    }

    /** Each damaged block is also tried with a CRC that fits, as only a writer with a bug would make it. */
    @Test
    void aDamagedBlockGivesNoEventAndTakesBoundedMemory() {
        Random random = new Random(SEED);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        byte[] good = {};
        long mostBytes = 0;
        int refused = 0;
        for (int tried = 0; tried < DAMAGED; ) {
            if (tried % 100 == 0) {
                good = block(rows(random, 1 + random.nextInt(30))).bytes();
            }
            byte[] bytes = damaged(good, random);
            if (Arrays.equals(good, bytes)) {
                continue;
            }
            String what = "seed " + SEED + ", block " + tried++;
            assertNull(Block.of(bytes), what);
            if (bytes.length < Block.HEAD_BYTES) {
                continue;
            }
            ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putInt(Block.CRC_AT, Block.crc(bytes));
            long before = threads.getCurrentThreadAllocatedBytes();
            Block block = Block.of(bytes);
            BlockRows rows = block == null ? null : block.rows();
            for (int i = 0; rows != null && i < rows.count(); i++) {
                assertNotNull(rows.event(i), what);
            }
            refused += rows == null ? 1 : 0;
            mostBytes = Math.max(mostBytes, threads.getCurrentThreadAllocatedBytes() - before);
        }
        System.out.println(DAMAGED + " damaged blocks, all refused; with a fitting CRC " + refused
                + " refused, and at most " + mostBytes + " bytes allocated for one");
        assertTrue(refused > DAMAGED / 2);
        assertTrue(mostBytes < 2 * Block.INFLATED_BYTES_MAX, "allocated " + mostBytes);
    }
}
