package dev.tidemark.livelog.entry;

import dev.tidemark.block.Block;
import dev.tidemark.block.BlockRows;
import dev.tidemark.event.BodyHash;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Headers;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.RequestMark;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.EntryEnd;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.PageCollector;
import io.vertx.core.buffer.Buffer;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.nio.charset.StandardCharsets;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads entries of a Redis stream ({@link EntryCodec} has the format). Nothing in a stream can make the decoder fail: an entry that isn't
 * exactly as the codec writes it is foreign. One decoder serves one page, on one thread. Fields that most entries have are read without a
 * detour over text.
 */
public final class EntryDecoder {
    private Buffer lastType = Buffer.buffer();
    private String lastTypeText = "";

    /** Values of the present entry by field; null for a field that the entry doesn't have. */
    private final @Nullable Buffer[] values = new @Nullable Buffer[EntryCodec.NAMES.size()];

    /** The event of an entry that isn't a pack; null for a pack or a foreign entry. */
    public @Nullable Event decode(@Nullable Response entry) {
        try {
            Position id = read(entry);
            return has(EntryCodec.DATA) ? event(id) : null;
        } catch (LiveLogException foreign) {
            return null;
        }
    }

    /** An entry with its events: one, those of a pack, or none if the entry is foreign. */
    public PageCollector.Entry entry(@Nullable Response entry) {
        Position id = entryId(entry);
        Event event = decode(entry);
        if (event != null) {
            return new PageCollector.Entry(id, List.of(event), "", event.bytes());
        }
        try {
            Position exact = read(entry);
            Block block = block();
            return new PageCollector.Entry(id, new PackedEvents(rows(block, exact)), "", block.inflatedBytes());
        } catch (LiveLogException foreign) {
            return new PageCollector.Entry(
                    id,
                    List.of(),
                    known(entry).get(0).toString(),
                    String.valueOf(entry).length());
        }
    }

    /** The counts that an entry carries. */
    public EntryEnd end(@Nullable Response entry) {
        try {
            var unused = read(entry);
            boolean packed = !has(EntryCodec.DATA);
            return new EntryEnd(
                    number(EntryCodec.ORDINAL),
                    packed ? block().count() : 1,
                    has(EntryCodec.PACKED) ? Math.max(0, number(EntryCodec.PACKED)) : 0);
        } catch (LiveLogException foreign) {
            return EntryEnd.NONE;
        }
    }

    /** The entry id of an entry's first event; that of the entry itself if it is foreign. */
    public Position firstEntryId(@Nullable Response entry) {
        try {
            Position id = read(entry);
            return has(EntryCodec.DATA) ? entryId(entry) : Position.min(id, block().firstEntry());
        } catch (LiveLogException foreign) {
            return entryId(entry);
        }
    }

    /** Reads the fields of an entry into {@link #values}, and returns the entry's id. */
    private Position read(@Nullable Response entry) {
        Response parts = list(entry);
        check(parts.size() == 2);
        Position id = exactPosition(bytes(parts.get(0)));
        readFields(list(parts.get(1)));
        return id;
    }

    private Block block() {
        Block block = known(Block.of(value(EntryCodec.BLOCK).getBytes()));
        check(block.isOneRun()
                && number(EntryCodec.COUNT) == block.count()
                && number(EntryCodec.ORDINAL) == block.firstOrdinal() + block.count() - 1);
        return block;
    }

    private static BlockRows rows(Block block, Position id) {
        BlockRows rows = known(block.rows());
        Position before = Position.ZERO;
        Set<String> types = new HashSet<>();
        for (int i = 0; i < rows.count(); i++) {
            Position entry = rows.entry(i);
            check(entry.isAfter(before) && !rows.id(i).isAfter(entry));
            check(!types.add(rows.type(i)) || isNormalized(rows.type(i)));
            before = entry;
        }
        check(before.equals(id));
        return rows;
    }

    /** The events of a pack. Each is made when it is taken. */
    private static final class PackedEvents extends AbstractList<Event> {
        private final BlockRows rows;

        PackedEvents(BlockRows rows) {
            this.rows = rows;
        }

        @Override
        public Event get(int index) {
            return rows.event(index);
        }

        @Override
        public int size() {
            return rows.count();
        }
    }

    /** Ends the decoding of a foreign entry. */
    private static LiveLogException foreign() {
        return new LiveLogException(LiveLogException.Kind.REFUSED, "Redis answered with something else than entries");
    }

    private static void check(boolean asWritten) {
        if (!asWritten) {
            throw foreign();
        }
    }

    private static <T> T known(@Nullable T parsed) {
        if (parsed == null) {
            throw foreign();
        }
        return parsed;
    }

    private static Response list(@Nullable Response part) {
        check(part != null && part.type() == ResponseType.MULTI && part.isArray());
        return known(part);
    }

    private static Buffer bytes(@Nullable Response part) {
        check(part != null && part.type() == ResponseType.BULK);
        return known(part).toBuffer();
    }

    /**
     * The entry id of an entry, see {@link #position}.
     *
     * @throws LiveLogException if Redis's response isn't an entry of a stream at all
     */
    public static Position entryId(@Nullable Response entry) {
        Response parts = list(entry);
        check(parts.size() == 2);
        return known(position(bytes(parts.get(0))));
    }

    /**
     * Parses an entry id, also one that a position can't hold exactly; see {@link Position#ofEntryId}. Null if {@code text} isn't one.
     */
    public static @Nullable Position position(Buffer text) {
        int dash = dash(text);
        long ms = Digits.parse(text, 0, dash);
        long seq = Digits.parse(text, dash + 1, text.length());
        if (ms == Digits.NONE || seq == Digits.NONE) {
            return null;
        }
        boolean plain = ms >= 0 && seq >= 0 && Math.max(ms, seq) < Position.PLAIN_MAX;
        return plain ? new Position(ms, seq) : Position.parseOrNull(text.toString());
    }

    private static Position exactPosition(Buffer text) {
        int dash = dash(text);
        long ms = Digits.parse(text, 0, dash);
        long seq = Digits.parse(text, dash + 1, text.length());
        check(ms >= 0 && seq >= 0);
        return new Position(ms, seq);
    }

    private static int dash(Buffer text) {
        int dash = 0;
        while (dash < text.length() && text.getByte(dash) != '-') {
            dash++;
        }
        return dash;
    }

    private void readFields(Response fields) {
        check(fields.size() % 2 == 0);
        Arrays.fill(values, null);
        for (int i = 0; i < fields.size(); i += 2) {
            Buffer name = bytes(fields.get(i));
            Buffer value = bytes(fields.get(i + 1));
            int field = 0;
            while (field < values.length && !equal(name, EntryCodec.NAMES.get(field))) {
                field++;
            }
            if (field < values.length) {
                check(!has(field));
                values[field] = value;
            }
        }
    }

    private static boolean equal(Buffer text, byte[] expected) {
        boolean equal = text.length() == expected.length;
        for (int i = 0; equal && i < expected.length; i++) {
            equal = text.getByte(i) == expected[i];
        }
        return equal;
    }

    private boolean has(int field) {
        return values[field] != null;
    }

    private Buffer value(int field) {
        return known(values[field]);
    }

    private long number(int field) {
        long number = Digits.parse(value(field));
        check(number != Digits.NONE);
        return number;
    }

    private String text(int field) {
        return new String(value(field).getBytes(), StandardCharsets.ISO_8859_1);
    }

    private Event event(Position entry) {
        Position id = has(EntryCodec.ID) ? id() : entry;
        long ordinal = number(EntryCodec.ORDINAL);
        boolean late = has(EntryCodec.LATE);
        check(!id.isAfter(entry) && ordinal > 0 && (!late || number(EntryCodec.LATE) == 1));
        long time = has(EntryCodec.TIME) ? number(EntryCodec.TIME) : Event.NO_TIME;
        byte[] data = value(EntryCodec.DATA).getBytes();
        return new Event(id, entry, ordinal, time, late, type(), extras(id), data);
    }

    private Position id() {
        EventId branded = EventId.parseOrNull(text(EntryCodec.ID));
        return branded == null ? exactPosition(value(EntryCodec.ID)) : branded.position();
    }

    private String type() {
        if (!has(EntryCodec.TYPE)) {
            return ContentType.JSON;
        }
        if (!value(EntryCodec.TYPE).equals(lastType)) {
            String type = text(EntryCodec.TYPE);
            check(isNormalized(type));
            lastType = value(EntryCodec.TYPE);
            lastTypeText = type;
        }
        return lastTypeText;
    }

    private static boolean isNormalized(String type) {
        try {
            String plain = Headers.strip(type);
            return ReservedType.is(type) || (ContentType.normalize(plain).equals(plain) && Headers.areWellFormed(type));
        } catch (Problem notAType) {
            return false;
        }
    }

    private @Nullable EventExtras extras(Position id) {
        boolean numbered =
                has(EntryCodec.PRODUCER_ID) || has(EntryCodec.PRODUCER_EPOCH) || has(EntryCodec.PRODUCER_SEQ);
        boolean keyed = has(EntryCodec.KEY);
        boolean marked = has(EntryCodec.BODY) || has(EntryCodec.IDS);
        if (!numbered && !keyed && !marked && !has(EntryCodec.VOID) && !has(EntryCodec.SEQUENCE)) {
            return null;
        }
        check(!(numbered && keyed) && (!marked || numbered || keyed));
        Producer producer = null;
        if (keyed) {
            producer = Producer.idempotencyKey(utf8(EntryCodec.KEY));
        } else if (numbered) {
            producer = new Producer(
                    utf8(EntryCodec.PRODUCER_ID), number(EntryCodec.PRODUCER_EPOCH), number(EntryCodec.PRODUCER_SEQ));
            check(producer.epoch() >= 0 && producer.seq() >= 0);
        }
        return new EventExtras(
                producer,
                marked ? request(id) : null,
                has(EntryCodec.VOID) ? voided() : List.of(),
                has(EntryCodec.SEQUENCE) ? utf8(EntryCodec.SEQUENCE) : null);
    }

    private String utf8(int field) {
        byte[] bytes = value(field).getBytes();
        check(ByteScan.isUtf8(bytes, 0, bytes.length));
        return new String(bytes, StandardCharsets.UTF_8);
    }

    private RequestMark request(Position id) {
        RequestIds ids = has(EntryCodec.IDS) ? RequestIds.parseOrNull(text(EntryCodec.IDS)) : EntryCodec.idsOf(id);
        return new RequestMark(known(BodyHash.parseOrNull(text(EntryCodec.BODY))), known(ids));
    }

    private List<OrdinalRange> voided() {
        Buffer text = value(EntryCodec.VOID);
        List<OrdinalRange> ranges = new ArrayList<>();
        int start = 0;
        for (int i = 0; i <= text.length(); i++) {
            if (i == text.length() || text.getByte(i) == ',') {
                Position bounds = exactPosition(text.getBuffer(start, i));
                check(bounds.ms() > 0 && bounds.seq() >= bounds.ms());
                ranges.add(new OrdinalRange(bounds.ms(), bounds.seq()));
                start = i + 1;
            }
        }
        return ranges;
    }
}
