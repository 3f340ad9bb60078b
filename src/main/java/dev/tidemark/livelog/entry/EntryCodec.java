package dev.tidemark.livelog.entry;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.RequestMark;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import io.vertx.redis.client.Request;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes an event as an entry of a Redis stream:
 *
 * <pre>
 *   entry id   ms-seq of the event's entry position
 *   data       payload, the bytes as they came                                      always
 *   n          ordinal, decimal, from 1                                             always
 *   type       content type                                                         unless application/json
 *   time       claimed time, Unix ms, decimal                                       if claimed
 *   late       1                                                                    if late
 *   id         event id (EVT…; ms-seq where no event id fits)                       if it isn't the entry id
 *   pid        producer id, UTF-8  \
 *   epoch      its epoch, decimal   > all three or none                             if the writer gave them
 *   seq        request's number    /
 *   key        idempotency key, UTF-8; never together with pid                      if the writer gave it
 *   body       hash of the request's body, 32 hex digits                            first event of a request with pid or key
 *   ids        ids of the request's events ({@link RequestIds})                     with body, unless it is just this event's id
 *   void       ordinals that refused appends used up before it: 5-8,11-11           if there are any
 *   sseq       {@link EventExtras#sequence}, UTF-8                                  if there is one
 *   p          {@link NewEntries#packedBefore}, decimal                             unless 0
 * </pre>
 *
 * A pack is one entry with several events:
 *
 * <pre>
 *   entry id   that of its last event
 *   block      the events, as a {@link Block}
 *   n          ordinal of the last event
 *   c          number of events
 *   p          as above, also if it is 0
 * </pre>
 *
 * Fields stand in this order. Numbers have no sign but minus, and no leading zeros. A reader skips fields that it doesn't know. A field that comes twice, or
 * isn't as above, makes the entry foreign ({@link EntryDecoder}).
 */
public final class EntryCodec {
    static final int DATA = 0;
    static final int ORDINAL = 1;
    static final int TYPE = 2;
    static final int TIME = 3;
    static final int LATE = 4;
    static final int ID = 5;
    static final int PRODUCER_ID = 6;
    static final int PRODUCER_EPOCH = 7;
    static final int PRODUCER_SEQ = 8;
    static final int KEY = 9;
    static final int BODY = 10;
    static final int IDS = 11;
    static final int VOID = 12;
    static final int SEQUENCE = 13;
    static final int PACKED = 14;
    static final int BLOCK = 15;
    static final int COUNT = 16;

    /** Names of the fields, by the numbers above. */
    static final List<byte[]> NAMES = Stream.of(
                    "data", "n", "type", "time", "late", "id", "pid", "epoch", "seq", "key", "body", "ids", "void",
                    "sseq", "p", "block", "c")
            .map(EntryCodec::ascii)
            .toList();

    private static final int ALWAYS = bit(DATA) | bit(ORDINAL);
    private static final int PRODUCER = bit(PRODUCER_ID) | bit(PRODUCER_EPOCH) | bit(PRODUCER_SEQ);
    private static final byte[] YES = ascii("1");
    /** Rough upper bounds of bytes on the wire: of an entry without payload and type, and of what few entries have besides. */
    private static final long OVERHEAD = 160;

    private static final long EXTRAS = 2_000;

    private EntryCodec() {}

    public static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    private static int bit(int field) {
        return 1 << field;
    }

    /** The fields of the event's entry, as a bit set. Entries of one shape have the same names in the same order. */
    public static int shape(Event event) {
        EventExtras extras = event.extras();
        return ALWAYS
                | (event.type().equals(ContentType.JSON) ? 0 : bit(TYPE))
                | (event.hasTime() ? bit(TIME) : 0)
                | (event.late() ? bit(LATE) : 0)
                | (event.id().equals(event.entry()) ? 0 : bit(ID))
                | (event.voided().isEmpty() ? 0 : bit(VOID))
                | (event.sequence() == null ? 0 : bit(SEQUENCE))
                | (extras == null ? 0 : shape(event.id(), extras.producer(), extras.request()));
    }

    private static int shape(Position id, @Nullable Producer producer, @Nullable RequestMark request) {
        int shape = producer == null ? 0 : producer.isIdempotencyKey() ? bit(KEY) : PRODUCER;
        return request == null ? shape : shape | bit(BODY) | (request.ids().equals(idsOf(id)) ? 0 : bit(IDS));
    }

    /** The ids of a request with one event; null if no event id fits. */
    static @Nullable RequestIds idsOf(Position id) {
        return EventId.fits(id) ? RequestIds.of(List.of(id)) : null;
    }

    /** The name of the field that counts the events without an entry of their own. This field follows those of a shape. */
    public static byte[] packedName() {
        return NAMES.get(PACKED);
    }

    /** Adds the names of a shape's fields. */
    public static void addNames(int shape, Request request) {
        for (int field = 0; field < NAMES.size(); field++) {
            if ((shape & bit(field)) != 0) {
                request.arg(NAMES.get(field));
            }
        }
    }

    /** Adds entry id and values of an event, in the order of {@link #addNames}. */
    public static void addValues(Event event, int shape, Request request) {
        request.arg(Digits.ofEntryId(event.entry()));
        for (int field = 0; field < NAMES.size(); field++) {
            if ((shape & bit(field)) != 0) {
                request.arg(value(event, field));
            }
        }
    }

    /** Adds entry id, names and values of an event, as {@code XADD} takes them. */
    public static void addEntry(Event event, Request request) {
        request.arg(Digits.ofEntryId(event.entry()));
        int shape = shape(event);
        for (int field = 0; field < NAMES.size(); field++) {
            if ((shape & bit(field)) != 0) {
                request.arg(NAMES.get(field)).arg(value(event, field));
            }
        }
    }

    private static byte[] value(Event event, int field) {
        return switch (field) {
            case DATA -> event.payload();
            case ORDINAL -> Digits.of(event.ordinal());
            case TYPE -> event.type().getBytes(StandardCharsets.UTF_8);
            case TIME -> Digits.of(event.time());
            case LATE -> YES;
            case ID ->
                EventId.fits(event.id()) ? ascii(EventId.of(event.id()).toString()) : Digits.ofEntryId(event.id());
            case VOID -> voidText(event.voided());
            case SEQUENCE -> Objects.requireNonNull(event.sequence()).getBytes(StandardCharsets.UTF_8);
            default -> value(Objects.requireNonNull(event.extras()), field);
        };
    }

    private static byte[] value(EventExtras extras, int field) {
        Producer producer = Objects.requireNonNull(extras.producer());
        return switch (field) {
            case PRODUCER_ID, KEY -> producer.id().getBytes(StandardCharsets.UTF_8);
            case PRODUCER_EPOCH -> Digits.of(producer.epoch());
            case PRODUCER_SEQ -> Digits.of(producer.seq());
            default -> {
                RequestMark request = Objects.requireNonNull(extras.request());
                yield ascii(
                        field == BODY
                                ? request.body().toString()
                                : request.ids().toString());
            }
        };
    }

    private static byte[] voidText(List<OrdinalRange> ranges) {
        StringBuilder text = new StringBuilder();
        ranges.forEach(range -> text.append(text.isEmpty() ? "" : ",").append(range));
        return ascii(text.toString());
    }

    /** Rough number of bytes that the event takes on the wire. */
    public static long wireBytes(Event event) {
        return OVERHEAD + event.type().length() + event.payload().length + (event.extras() == null ? 0 : EXTRAS);
    }
}
