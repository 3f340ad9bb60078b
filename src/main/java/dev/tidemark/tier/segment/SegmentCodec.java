package dev.tidemark.tier.segment;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.event.id.Position;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/**
 * The format of a segment, which holds consecutive excerpts of an archive. Numbers are little-endian.
 *
 * <pre>
 *   0          8        16        20
 *  +----------+--------+---------+--------+--------+-----+------+-------------+---------+----------+
 *  | TIDESEG1 | epoch  | CRC32C  | block  | block  | ... | foot | foot length | CRC32C  | TIDESEG1 |
 *  |          |  i64   | of 0-15 |        |        |     |      |     i32     |         |          |
 *  +----------+--------+---------+--------+--------+-----+------+-------------+---------+----------+
 *  |            head             |                              |               tail               |
 *
 *  block
 *  +--------+--------+--------------+----------------+--------+
 *  | packed | length | codec, i32:  | CRC32C of all  | packed |
 *  | length | i32    | 0 none,      | other bytes of | bytes  |
 *  | i32    |        | 1 deflate    | the block      |        |
 *  +--------+--------+--------------+----------------+--------+
 * </pre>
 *
 * <p>The epoch is the number of the tier's owner that wrote the segment. <i>Packed</i> means as stored, usually
 * deflated. A reader begins with the tail, which has the foot's length.
 *
 * <p>A <i>block</i> is here a part of a segment that can be read and checked alone. It isn't the archive's block of
 * compressed events, but its excerpts may be such blocks. Blocks hold whole excerpts, as {@code ExcerptCodec} writes
 * them: first a waypoint, last a checkpoint of the producers if there are any.
 *
 * <p>The <i>foot</i> is a deflated JSON object, and its CRC covers its length too. It lists the {@link Block}s. Its
 * {@code end} has the archive's totals after the last event, in the form that {@code CleanClose} uses on disk.
 *
 * <pre>
 * {"blocks":[{"first":"1764440000123-0","last":"1764440000999-7","count":812,"at":20}, …],
 *  "end":{"last":…,"events":…,"ordinals":…,"counts":…,"producers_from":…, …}}
 * </pre>
 */
public final class SegmentCodec {
    static final int HEAD_BYTES = 20;
    static final int BLOCK_HEAD_BYTES = 16;
    static final int TAIL_BYTES = 16;
    /** Greatest length of a block, unpacked: more than the greatest excerpt. */
    private static final int BLOCK_BYTES_MAX = 32 << 20;

    private static final byte[] MAGIC = "TIDESEG1".getBytes(StandardCharsets.US_ASCII);
    private static final int NONE = 0;
    private static final int DEFLATE = 1;

    private SegmentCodec() {}

    /** Thrown if a segment's bytes aren't those that were written. */
    public static final class Damaged extends IOException {
        private static final long serialVersionUID = 1L;

        Damaged(String message) {
            super(message);
        }

        Damaged(String message, Throwable cause) {
            super(message, cause);
        }
    }

    /**
     * A block as the foot describes it.
     *
     * @param first key of the first excerpt
     * @param last key of the last excerpt
     * @param count number of excerpts
     * @param at offset in the segment
     */
    public record Block(Position first, Position last, int count, long at) {
        public static Block of(ArchiveCopy.Part part, long at) {
            return new Block(part.first(), part.last(), part.count(), at);
        }
    }

    /**
     * The content of a foot.
     *
     * @param end totals at the end, a JSON object
     */
    public record Foot(List<Block> blocks, String end) {
        public Foot {
            blocks = List.copyOf(blocks);
        }

        /** Id of the last event. */
        Position through() {
            return blocks.isEmpty()
                    ? Position.ZERO
                    : blocks.get(blocks.size() - 1).last();
        }
    }

    private static ByteBuffer buffer(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static int crc(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    /** The CRC of a block, of all bytes but its own. */
    private static int blockCrc(byte[] block) {
        CRC32C crc = new CRC32C();
        crc.update(block, 0, BLOCK_HEAD_BYTES - 4);
        crc.update(block, BLOCK_HEAD_BYTES, block.length - BLOCK_HEAD_BYTES);
        return (int) crc.getValue();
    }

    // ---- writing

    public static byte[] head(long epoch) {
        byte[] head = new byte[HEAD_BYTES];
        ByteBuffer out = buffer(head).put(MAGIC).putLong(epoch);
        out.putInt(crc(head, out.position()));
        return head;
    }

    public static byte[] block(byte[] excerpts) {
        return block(excerpts, 0);
    }

    /**
     * Packs excerpts into a block.
     *
     * @param compressedBytes so many bytes of the excerpts are compressed already; if these are nearly all, they stay
     *     as they are
     */
    public static byte[] block(byte[] excerpts, int compressedBytes) {
        // Don't try to deflate if more than nine tenths are compressed already.
        byte[] deflated = compressedBytes > excerpts.length / 10 * 9 ? excerpts : deflate(excerpts);
        boolean smaller = deflated.length < excerpts.length;
        byte[] packed = smaller ? deflated : excerpts;
        byte[] block = new byte[BLOCK_HEAD_BYTES + packed.length];
        ByteBuffer out = buffer(block)
                .putInt(packed.length)
                .putInt(excerpts.length)
                .putInt(smaller ? DEFLATE : NONE)
                .putInt(0)
                .put(packed);
        out.putInt(BLOCK_HEAD_BYTES - 4, blockCrc(block));
        return block;
    }

    /** The foot, and what follows it. */
    public static byte[] foot(Foot foot) {
        JsonArray blocks = new JsonArray();
        for (Block block : foot.blocks()) {
            blocks.add(new JsonObject()
                    .put("first", block.first().entryId())
                    .put("last", block.last().entryId())
                    .put("count", block.count())
                    .put("at", block.at()));
        }
        JsonObject json = new JsonObject().put("blocks", blocks).put("end", new JsonObject(foot.end()));
        byte[] packed = deflate(json.encode().getBytes(StandardCharsets.UTF_8));
        byte[] bytes = new byte[packed.length + TAIL_BYTES];
        ByteBuffer out = buffer(bytes).put(packed).putInt(packed.length);
        out.putInt(crc(bytes, out.position())).put(MAGIC);
        return bytes;
    }

    private static byte[] deflate(byte[] bytes) {
        Deflater deflater = new Deflater(Deflater.BEST_SPEED);
        try {
            deflater.setInput(bytes);
            deflater.finish();
            ByteArrayOutputStream packed = new ByteArrayOutputStream(bytes.length / 2 + 64);
            byte[] part = new byte[8 << 10];
            while (!deflater.finished()) {
                packed.write(part, 0, deflater.deflate(part));
            }
            return packed.toByteArray();
        } finally {
            deflater.end();
        }
    }

    // ---- reading

    /** Checks the head. */
    static void checkHead(byte[] head) throws IOException {
        if (!isMagic(head, 0) || buffer(head).getInt(HEAD_BYTES - 4) != crc(head, HEAD_BYTES - 4)) {
            throw new Damaged("its head is damaged");
        }
    }

    private static boolean isMagic(byte[] bytes, int at) {
        return Arrays.equals(bytes, at, at + MAGIC.length, MAGIC, 0, MAGIC.length);
    }

    /**
     * Number of bytes of the foot and the tail together.
     *
     * @param tail the end of a segment, at least {@link #TAIL_BYTES} long
     */
    static long footBytes(byte[] tail) throws IOException {
        int length = buffer(tail).getInt(tail.length - TAIL_BYTES);
        if (!isMagic(tail, tail.length - MAGIC.length) || length < 0) {
            throw new Damaged("it has no end: it was cut short, or isn't a segment");
        }
        return (long) length + TAIL_BYTES;
    }

    /** Reads what {@link #foot} wrote. */
    static Foot readFoot(byte[] bytes) throws IOException {
        int length = bytes.length - TAIL_BYTES;
        if (buffer(bytes).getInt(length + 4) != crc(bytes, length + 4)) {
            throw new Damaged("its foot is damaged");
        }
        try {
            byte[] text = inflate(bytes, 0, length, BLOCK_BYTES_MAX);
            JsonObject json = new JsonObject(new String(text, StandardCharsets.UTF_8));
            List<Block> blocks = new ArrayList<>();
            for (Object one : json.getJsonArray("blocks", new JsonArray())) {
                JsonObject block = (JsonObject) one;
                blocks.add(new Block(
                        Position.ofEntryId(block.getString("first", "")),
                        Position.ofEntryId(block.getString("last", "")),
                        block.getInteger("count", 0),
                        block.getLong("at", 0L)));
            }
            return new Foot(blocks, json.getJsonObject("end", new JsonObject()).encode());
        } catch (DecodeException | ClassCastException | IllegalArgumentException e) {
            throw new Damaged("its foot can't be understood", e);
        }
    }

    /** The excerpts of a block. */
    public static byte[] readBlock(byte[] block) throws IOException {
        ByteBuffer head = buffer(block);
        if (block.length < BLOCK_HEAD_BYTES || head.getInt(0) != block.length - BLOCK_HEAD_BYTES) {
            throw new Damaged("a block has another length than it says");
        }
        if (head.getInt(BLOCK_HEAD_BYTES - 4) != blockCrc(block)) {
            throw new Damaged("the CRC of a block is wrong");
        }
        int length = head.getInt(4);
        return switch (head.getInt(8)) {
            case NONE -> Arrays.copyOfRange(block, BLOCK_HEAD_BYTES, block.length);
            case DEFLATE -> inflate(block, BLOCK_HEAD_BYTES, block.length - BLOCK_HEAD_BYTES, length);
            default -> throw new Damaged("a block is packed in a way that this version doesn't know");
        };
    }

    private static byte[] inflate(byte[] packed, int from, int count, int max) throws IOException {
        Inflater inflater = new Inflater();
        try {
            inflater.setInput(packed, from, count);
            ByteArrayOutputStream bytes = new ByteArrayOutputStream(Math.min(max, 4 * count));
            byte[] part = new byte[8 << 10];
            while (!inflater.finished()) {
                int more = inflater.inflate(part);
                if ((more == 0 && !inflater.finished()) || bytes.size() + more > max) {
                    throw new Damaged("it can't be unpacked");
                }
                bytes.write(part, 0, more);
            }
            return bytes.toByteArray();
        } catch (DataFormatException e) {
            throw new Damaged("it can't be unpacked", e);
        } finally {
            inflater.end();
        }
    }
}
