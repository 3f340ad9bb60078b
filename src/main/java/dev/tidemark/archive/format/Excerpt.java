package dev.tidemark.archive.format;

import static dev.tidemark.archive.format.ExcerptCodec.HEAD_BYTES;
import static dev.tidemark.archive.format.ExcerptCodec.intAt;
import static dev.tidemark.archive.format.ExcerptCodec.longAt;
import static dev.tidemark.archive.format.ExcerptCodec.shortAt;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestMark;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A reusable buffer with one excerpt, which is one record of an archive file, and accessors for its fields.
 * {@link ExcerptCodec} draws the layout, which explains all offsets here. Not thread-safe.
 *
 * <p>A reader copies bytes from a file into {@link #room}, and calls {@link #check}. Then it asks for the excerpt's
 * kind, and uses the accessors of that kind. Most accessors don't check the kind. The next read overwrites the content.
 *
 * <ul>
 *   <li>An <i>event</i> ({@link #hasEvents}, without a {@link #block()}) is one uncompressed event.
 *   <li>A <i>block</i> ({@link #block()}) is several events, compressed together.
 *   <li><i>Missing ordinals</i> ({@link #isMissing}) have no events. Their events were lost, or their appends refused.
 *   <li>A <i>waypoint</i> ({@link #isWaypoint}) has the archive's totals up to its place.
 *   <li>A part of a <i>producer checkpoint</i> ({@link #isProducers}) lists recent requests, so that their retries are
 *       recognized after a restart.
 * </ul>
 *
 * <p>Every excerpt has a {@link #key}, a position by which the file is sorted. A <i>cycle</i> is the number of a roll
 * file's day or hour, and identifies the file. An <i>old</i> waypoint was written by an earlier version, and lacks some
 * fields at its end.
 */
public final class Excerpt {
    private final CRC32C crc = new CRC32C();
    private byte[] bytes = new byte[ExcerptCodec.waypointBytes(1)];
    private int length;
    /** The content type that was decoded last; see {@link #type}. */
    private String lastType = ContentType.JSON;
    /** Null unless the excerpt is a block. Lies in {@link #bytes}, until someone asks for {@link #block()}. */
    private @Nullable Block block;
    /**
     * The events of the block that was decompressed last. A reader's page often ends inside a block, and its next page
     * then needs the same block.
     */
    private WeakReference<BlockRows> inflated = new WeakReference<>(null);

    /** Returns a buffer for an excerpt of {@code wanted} bytes. Fill it, and then call {@link #check}. */
    public byte[] room(int wanted) {
        block = null;
        if (bytes.length < wanted) {
            bytes = new byte[Math.max(wanted, bytes.length * 2)];
        }
        return bytes;
    }

    /** True if the first {@code available} bytes of the buffer are an excerpt, by version, length and CRC. */
    public boolean check(int available) {
        length = 0;
        block = null;
        boolean isBlock =
                available >= HEAD_BYTES && kind() == ExcerptCodec.BLOCK && bytes[0] == ExcerptCodec.VERSION_OF_BLOCKS;
        if (available < HEAD_BYTES || (bytes[0] != ExcerptCodec.VERSION && !isBlock)) {
            return false;
        }
        int claimed = intAt(bytes, ExcerptCodec.LENGTH_AT);
        if (claimed < HEAD_BYTES
                || claimed > available
                || ExcerptCodec.crc(crc, bytes, claimed) != intAt(bytes, ExcerptCodec.CRC_AT)) {
            return false;
        }
        length = claimed;
        if (isBlock) {
            block = Block.within(bytes, HEAD_BYTES, length);
            return block != null && compareKey(block.last()) == 0;
        }
        return keyMs() >= 0 && keySeq() >= 0;
    }

    /** Drops a buffer that a large event has made large. */
    public void trim() {
        block = null;
        if (bytes.length > ExcerptCodec.BUFFER_KEPT) {
            bytes = new byte[ExcerptCodec.BUFFER_AT_FIRST];
            length = 0;
        }
    }

    public byte[] bytes() {
        return bytes;
    }

    public int length() {
        return length;
    }

    int kind() {
        return bytes[1];
    }

    /**
     * True for an event, and for a block of events. The accessors for a single event don't work on a block: use them on
     * its parts, see {@link #anyPart}.
     */
    public boolean hasEvents() {
        return kind() == ExcerptCodec.EVENT || block != null;
    }

    /** The block; null for any other kind. It stays valid after the next read. */
    public @Nullable Block block() {
        block = block == null ? null : block.detached();
        return block;
    }

    /** Like {@link #block()}, but not copied, and so valid only until the next read. */
    public @Nullable Block lentBlock() {
        return block;
    }

    /**
     * Number of events in a block; 1 for any other kind. Distances in an archive, such as that between two waypoints,
     * are sums of spans. A count of excerpts would say little about a distance, because one block may hold many events.
     */
    public int span() {
        return block == null ? 1 : block.count();
    }

    /** Id of the first event in a block; the key of any other kind. */
    public Position firstKey() {
        return block == null ? key() : block.first();
    }

    /** Decompresses a block that was read into this buffer, and returns its events. The last result is cached. */
    public BlockRows rows(Block of) {
        BlockRows rows = inflated.get();
        if (rows == null || !Arrays.equals(rows.block().bytes(), of.bytes())) {
            rows = inflate(of);
            inflated = new WeakReference<>(rows);
        }
        return rows;
    }

    /**
     * Decompresses a block.
     *
     * @throws ArchiveException if that fails although the CRCs are right, which no fault of a disk explains
     */
    public static BlockRows inflate(Block block) {
        BlockRows rows = block.rows();
        if (rows == null) {
            throw notInflated(block);
        }
        return rows;
    }

    /** Like {@link #inflate(Block)}, for events that are needed only during the call. */
    public static void inflate(Block block, Consumer<BlockRows> to) {
        if (!block.lendRows(to)) {
            throw notInflated(block);
        }
    }

    private static ArchiveException notInflated(Block block) {
        return new ArchiveException(ArchiveException.Kind.DAMAGED, "the " + block + " can't be inflated");
    }

    /**
     * Tests the events of a block one by one, and returns true at the first match. Each event is passed as an excerpt
     * of its own, a <i>part</i>, which is valid only during the call. An excerpt that isn't a block is tested itself.
     * These parts have nothing to do with the parts of a checkpoint.
     */
    public boolean anyPart(Predicate<Excerpt> wanted) {
        if (block == null) {
            return wanted.test(this);
        }
        BlockRows rows = rows(Objects.requireNonNull(block()));
        ExcerptCodec codec = new ExcerptCodec();
        Excerpt part = new Excerpt();
        for (int i = 0; i < rows.count(); i++) {
            codec.event(rows.stripe(i), rows.event(i));
            part.bytes = codec.bytes();
            part.length = codec.length();
            if (wanted.test(part)) {
                return true;
            }
        }
        return false;
    }

    /** Passes all parts to {@code taker}; see {@link #anyPart}. */
    public void eachPart(Consumer<Excerpt> taker) {
        var unused = anyPart(part -> {
            taker.accept(part);
            return false;
        });
    }

    public boolean isMissing() {
        return kind() == ExcerptCodec.MISSING;
    }

    public boolean isProducers() {
        return kind() == ExcerptCodec.PRODUCERS;
    }

    public boolean isWaypoint() {
        return kind() == ExcerptCodec.WAYPOINT;
    }

    /**
     * True for a waypoint that marks a hole. When a damaged file is copied, such a waypoint takes the place of the
     * unreadable excerpts, so that readers of the copy still get a gap.
     */
    public boolean marksHole() {
        return isWaypoint() && has(ExcerptCodec.HOLE);
    }

    /** The highest position that an event before this excerpt can have. */
    public Position before() {
        return hasEvents() ? firstKey().previous() : key();
    }

    /** The stripe of an event, of a block's first event, of missing ordinals, or of a checkpoint's requests. */
    public int stripe() {
        return intAt(bytes, ExcerptCodec.STRIPE_AT);
    }

    long keyMs() {
        return longAt(bytes, ExcerptCodec.KEY_AT);
    }

    long keySeq() {
        return longAt(bytes, ExcerptCodec.KEY_AT + 8);
    }

    /** Id of the event, or of the last one in a block; in an excerpt of another kind, id of the event before it. */
    public Position key() {
        return new Position(keyMs(), keySeq());
    }

    public int compareKey(Position position) {
        return Position.compare(keyMs(), keySeq(), position.ms(), position.seq());
    }

    /** Ordinal of an event. */
    public long ordinal() {
        return longAt(bytes, HEAD_BYTES);
    }

    /** The range of ordinals in an excerpt of missing ordinals. */
    public OrdinalRange ordinals() {
        return new OrdinalRange(longAt(bytes, HEAD_BYTES), longAt(bytes, HEAD_BYTES + 8));
    }

    /** True for missing ordinals whose events were lost. False for void ordinals, and for all other kinds. */
    public boolean isLost() {
        return isMissing() && has(ExcerptCodec.LOST);
    }

    /** For missing ordinals, the position after which their gap begins. */
    public Position missingAfter() {
        return position(HEAD_BYTES + 16);
    }

    /** For missing ordinals, the last position of their gap. */
    public Position missingThrough() {
        return position(HEAD_BYTES + 32);
    }

    /** Number of events archived before a waypoint. */
    public long eventsBefore() {
        return longAt(bytes, HEAD_BYTES);
    }

    /** For a waypoint, the total bytes of all roll files before the one that it lies in. */
    long earlierBytes() {
        return longAt(bytes, HEAD_BYTES + 8);
    }

    /** For a waypoint, the cycle of the previous roll file; {@link RollFiles#NONE} if there is none. */
    public int fileBefore() {
        return (int) longAt(bytes, HEAD_BYTES + 16);
    }

    /**
     * The cycle of the file that a waypoint was written to; {@link RollFiles#NONE} for an old waypoint or another kind.
     */
    public int cycle() {
        return isWaypoint() && has(ExcerptCodec.CYCLE) ? (int) longAt(bytes, length - 16) : RollFiles.NONE;
    }

    /** Number of the stream's generation in a waypoint; 0 in an old waypoint, which has none. */
    public long generation() {
        return isWaypoint() && has(ExcerptCodec.GENERATION) ? longAt(bytes, length - 8) : 0;
    }

    /**
     * For a waypoint, each stripe's counts of archived, lost and void ordinals so far. An old waypoint has only each
     * stripe's last ordinal. All lower ordinals are then assumed to be archived events.
     */
    public Map<Integer, StripeCount> stripesBefore() {
        // After the fixed fields come 12 bytes for each stripe (its number and last ordinal), the producers' bounds,
        // and then the counts of each stripe. An old waypoint ends before the counts.
        int stripes = intAt(bytes, ExcerptCodec.WAYPOINT_BYTES - 4);
        int countsAt = ExcerptCodec.WAYPOINT_BYTES + 12 * stripes + ExcerptCodec.BOUNDS_BYTES;
        boolean counted = length >= countsAt + ExcerptCodec.COUNT_BYTES * stripes;
        Map<Integer, StripeCount> counts = Map.of();
        for (int i = 0; i < stripes; i++) {
            int ordinal = ExcerptCodec.WAYPOINT_BYTES + 12 * i;
            int at = countsAt + ExcerptCodec.COUNT_BYTES * i;
            long last = longAt(bytes, ordinal + 4);
            StripeCount count = counted
                    ? new StripeCount(
                            last,
                            longAt(bytes, at),
                            longAt(bytes, at + 8),
                            longAt(bytes, at + 16),
                            longAt(bytes, at + 24))
                    : StripeCount.uncounted(last);
            if (stripes == 1) {
                return Map.of(intAt(bytes, ordinal), count);
            }
            counts = i == 0 ? new TreeMap<>() : counts;
            counts.put(intAt(bytes, ordinal), count);
        }
        return counts;
    }

    /** For a waypoint, the last ordinal of stripe 0 so far. */
    public long lastOrdinalBefore() {
        int stripes = intAt(bytes, ExcerptCodec.WAYPOINT_BYTES - 4);
        for (int i = 0, at = ExcerptCodec.WAYPOINT_BYTES; i < stripes; i++, at += 12) {
            if (intAt(bytes, at) == 0) {
                return longAt(bytes, at + 4);
            }
        }
        return 0;
    }

    /** Copies a waypoint's {@link ProducerBounds} into {@code bounds}. An old waypoint has none, which gives zeros. */
    void takeProducersBefore(ProducerBounds bounds) {
        int at = ExcerptCodec.WAYPOINT_BYTES + 12 * intAt(bytes, ExcerptCodec.WAYPOINT_BYTES - 4);
        if (length < at + ExcerptCodec.BOUNDS_BYTES) {
            bounds.set(Position.ZERO, Position.ZERO);
        } else {
            bounds.set(position(at), position(at + 16));
        }
    }

    /** Number of this part of a producer checkpoint, from 0. */
    int partNumber() {
        return intAt(bytes, HEAD_BYTES);
    }

    /** Number of parts of a producer checkpoint. */
    int parts() {
        return intAt(bytes, HEAD_BYTES + 4);
    }

    /** Content of this part of a producer checkpoint. */
    public ProducerCheckpoint.Part producersPart() {
        ByteBuffer from = buffer(HEAD_BYTES + 8);
        int count = from.getInt();
        List<StoredRequest> requests = new ArrayList<>(count);
        StoredRequest last = null;
        for (int i = 0; i < count; i++) {
            last = RequestBytes.request(from, last);
            requests.add(last);
        }
        return new ProducerCheckpoint.Part(stripe(), partNumber(), parts(), requests);
    }

    private ByteBuffer buffer(int at) {
        return ByteBuffer.wrap(bytes, 0, length).order(ByteOrder.LITTLE_ENDIAN).position(at);
    }

    /** Entry id of an event. */
    public Position entry() {
        return has(ExcerptCodec.ENTRY) ? position(HEAD_BYTES + 8) : key();
    }

    /** The ordinals of refused appends before this event. The event lists them, so that they don't count as lost. */
    public List<OrdinalRange> voidedOrdinals() {
        return has(ExcerptCodec.VOIDED) ? extras(extrasAt(typeAt())).voided() : List.of();
    }

    /** True if an event has a producer. */
    public boolean hasProducer() {
        return has(ExcerptCodec.PRODUCER);
    }

    /**
     * Describes the producer's request whose first event this is. Null if the event has no producer, or if its id
     * doesn't have the form of Tidemark's own ids.
     */
    @Nullable
    public StoredRequest storedRequest() {
        return StoredRequest.of(key(), entry(), extras(extrasAt(typeAt())));
    }

    /** The number of bytes that an event counts towards the size limit of a reader's page. */
    public long weight() {
        int type = typeAt();
        return ArchivePage.weight(type(type), length - payloadAt(extrasAt(type)));
    }

    /** A copy of an event's payload. */
    public byte[] payload() {
        return Arrays.copyOfRange(bytes, payloadAt(extrasAt(typeAt())), length);
    }

    /** A copy of an event. */
    Event event() {
        int typeAt = typeAt();
        return new Event(
                key(),
                entry(),
                ordinal(),
                has(ExcerptCodec.TIME) ? longAt(bytes, typeAt - 8) : Event.NO_TIME,
                has(ExcerptCodec.LATE),
                type(typeAt),
                has(ExcerptCodec.EXTRAS) ? extras(extrasAt(typeAt)) : null,
                payload());
    }

    /**
     * Loads the excerpt at an offset of concatenated excerpts, and returns the offset after it. Throws if the excerpt
     * is damaged.
     */
    public int load(byte[] excerpts, int at) {
        int left = excerpts.length - at;
        int claimed = left < HEAD_BYTES ? 0 : Math.max(0, Math.min(left, intAt(excerpts, at + ExcerptCodec.LENGTH_AT)));
        System.arraycopy(excerpts, at, room(claimed), 0, claimed);
        if (!check(claimed)) {
            throw new ArchiveException(ArchiveException.Kind.DAMAGED, "an excerpt is damaged");
        }
        return at + claimed;
    }

    /** Adds an event to a chunk. */
    public void addTo(ChunkBuilder chunk) {
        Position id = key();
        int typeAt = typeAt();
        int extrasAt = extrasAt(typeAt);
        boolean plain = !has(ExcerptCodec.EXTRAS);
        int payload = plain ? extrasAt : payloadAt(extrasAt);
        chunk.add(
                stripe(),
                id,
                has(ExcerptCodec.ENTRY) ? entry() : id,
                ordinal(),
                has(ExcerptCodec.TIME) ? longAt(bytes, typeAt - 8) : Event.NO_TIME,
                has(ExcerptCodec.LATE),
                type(typeAt),
                plain ? null : extras(extrasAt),
                bytes,
                payload,
                length - payload);
    }

    private int flags() {
        return bytes[2];
    }

    private boolean has(int flag) {
        return (flags() & flag) != 0;
    }

    private Position position(int at) {
        return new Position(longAt(bytes, at), longAt(bytes, at + 8));
    }

    // The next three methods compute offsets in an event. An optional field is present only if its flag is set, so each
    // offset depends on the fields before it. A text takes 2 bytes for its length, and a position takes 16.

    private int typeAt() {
        return HEAD_BYTES + 8 + (has(ExcerptCodec.ENTRY) ? 16 : 0) + (has(ExcerptCodec.TIME) ? 8 : 0);
    }

    private int extrasAt(int typeAt) {
        return has(ExcerptCodec.TYPE) ? typeAt + 2 + shortAt(bytes, typeAt) : typeAt;
    }

    private int payloadAt(int extrasAt) {
        int at = extrasAt;
        if (has(ExcerptCodec.PRODUCER)) {
            at += 2 + shortAt(bytes, at) + 16;
        }
        if (has(ExcerptCodec.REQUEST)) {
            at += RequestBytes.markBytes(bytes, at);
        }
        if (has(ExcerptCodec.SEQUENCE)) {
            at += 2 + shortAt(bytes, at);
        }
        if (has(ExcerptCodec.VOIDED)) {
            at += 4 + 16 * intAt(bytes, at);
        }
        return at;
    }

    private EventExtras extras(int start) {
        int at = start;
        Producer producer = null;
        if (has(ExcerptCodec.PRODUCER)) {
            int idLength = shortAt(bytes, at);
            String id = new String(bytes, at + 2, idLength, StandardCharsets.UTF_8);
            at += 2 + idLength;
            producer = new Producer(id, longAt(bytes, at), longAt(bytes, at + 8));
            at += 16;
        }
        RequestMark request = null;
        if (has(ExcerptCodec.REQUEST)) {
            request = RequestBytes.mark(buffer(at));
            at += RequestBytes.markBytes(bytes, at);
        }
        String sequence = null;
        if (has(ExcerptCodec.SEQUENCE)) {
            sequence = new String(bytes, at + 2, shortAt(bytes, at), StandardCharsets.UTF_8);
            at += 2 + shortAt(bytes, at);
        }
        return new EventExtras(producer, request, voided(at), sequence);
    }

    /** Decodes an event's void ordinals: a count, and then the first and last ordinal of each range. */
    private List<OrdinalRange> voided(int start) {
        if (!has(ExcerptCodec.VOIDED)) {
            return List.of();
        }
        int count = intAt(bytes, start);
        List<OrdinalRange> ranges = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            int at = start + 4 + 16 * i;
            ranges.add(new OrdinalRange(longAt(bytes, at), longAt(bytes, at + 8)));
        }
        return ranges;
    }

    /** Decodes an event's content type. Neighbours mostly have the same type, so the last string is used again. */
    private String type(int at) {
        if (!has(ExcerptCodec.TYPE)) {
            return ContentType.JSON;
        }
        int typeLength = shortAt(bytes, at);
        if (!isLastType(at + 2, typeLength)) {
            lastType = new String(bytes, at + 2, typeLength, StandardCharsets.ISO_8859_1);
        }
        return lastType;
    }

    private boolean isLastType(int at, int typeLength) {
        if (lastType.length() != typeLength) {
            return false;
        }
        for (int i = 0; i < typeLength; i++) {
            if (lastType.charAt(i) != (char) (bytes[at + i] & 0xff)) {
                return false;
            }
        }
        return true;
    }

    @Override
    public String toString() {
        return "excerpt of kind " + kind() + " at " + keyMs() + "-" + keySeq() + ", " + length + " bytes";
    }

    /**
     * True if this excerpt is in order after an event with the given id. Events must have higher ids. An excerpt
     * without events may also have that id as its key.
     */
    public boolean mayFollow(Position event) {
        int order = block == null ? compareKey(event) : firstKey().compareTo(event);
        return order > 0 || (order == 0 && !hasEvents());
    }
}
