package dev.tidemark.collect;

import dev.tidemark.event.CopyHead;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventJson;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.json.JsonScanner;
import dev.tidemark.read.ReadPage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/**
 * The format of a collection's events. Their cursors show how far each source is copied.
 *
 * <pre>
 * copy     {"stream":"orders/17","generation":"…","id":"…","cursor":"…","at":…,"data":…}     or "omitted":true
 * notice   {"stream":"orders/17","generation":"…","cursor":"…","gap":{"from":"…","to":"…","reason":"lost"}}
 * deletion {"stream":"orders/17","generation":"…","deleted":true}
 * </pre>
 *
 * The notice for a deleted source's uncopied events has no cursor. A notice about all sources has only its gap.
 */
final class CopyFormat {
    private static final byte[] OMITTED = ",\"omitted\":true}".getBytes(StandardCharsets.US_ASCII);
    private final StreamId source;
    private final byte[] head;

    CopyFormat(StreamId source) {
        this.source = source;
        // A name has no control characters.
        String name = source.name().value().replace("\\", "\\\\").replace("\"", "\\\"");
        head = (CopyHead.STREAM + '"' + name + "\",\"generation\":\"" + source.generation() + "\",")
                .getBytes(StandardCharsets.UTF_8);
    }

    /** The copies and notices for a page that was read after a position, in order. */
    List<NewEvent> of(ReadPage page, Position after, int eventBytesMax) {
        List<NewEvent> all = new ArrayList<>();
        List<Gap> gaps =
                page.gaps().stream().sorted(Comparator.comparing(Gap::from)).toList();
        int reported = 0;
        Position at = after;
        for (Slice slice : page.events()) {
            for (int i = slice.from(); i < slice.to(); i++) {
                Position id = slice.chunk().position(i);
                for (; reported < gaps.size() && gaps.get(reported).from().isBefore(id); reported++) {
                    Gap gap = gaps.get(reported);
                    at = gap.to().isBefore(id) ? Position.max(at, gap.to()) : at;
                    all.add(notice(gap, at));
                }
                all.add(copy(slice.chunk(), i, eventBytesMax));
                at = id;
            }
        }
        // The next page reports a gap again, unless this one has entered it.
        Position end = page.cursor().position();
        for (Gap gap : gaps.subList(reported, gaps.size())) {
            if (gap.from().isBefore(end) && end.isAfter(after)) {
                at = Position.max(at, Position.min(gap.to(), end));
                all.add(notice(gap, at));
            }
        }
        return all;
    }

    private NewEvent copy(Chunk chunk, int i, int eventBytesMax) {
        if (head.length + chunk.jsonLength(i) - 1 <= eventBytesMax) {
            byte[] copy = afterHead(chunk.slab(), chunk.jsonStart(i), chunk.jsonLength(i));
            boolean mayBeTooDeep = chunk.payloadLength(i) >= 2 * Limits.JSON_DEPTH_MAX;
            if (!mayBeTooDeep || new JsonScanner(copy).isOneValue(0, copy.length)) {
                return NewEvent.json(copy);
            }
        }
        byte[] bare = new byte[EventJson.bytesMax(chunk.type(i), OMITTED, 0, 0) + CopyHead.BYTES_MAX];
        int end = EventJson.writeHead(
                source.generation(), chunk.ms(i), chunk.seq(i), chunk.time(i), chunk.late(i), chunk.type(i), bare, 0);
        System.arraycopy(OMITTED, 0, bare, end, OMITTED.length);
        return NewEvent.json(afterHead(bare, 0, end + OMITTED.length));
    }

    /** Returns a JSON object with the fields that name the source, followed by the fields of {@code object}. */
    private byte[] afterHead(byte[] object, int from, int length) {
        byte[] all = Arrays.copyOf(head, head.length + length - 1);
        System.arraycopy(object, from + 1, all, head.length, length - 1);
        return all;
    }

    private NewEvent notice(Gap gap, Position reached) {
        return notice(
                new String(head, StandardCharsets.UTF_8) + CopyHead.CURSOR + new Cursor(source.generation(), reached)
                        + "\",",
                gap.from(),
                gap.to(),
                gap.reason().text());
    }

    /** @param last the source's end; no later than {@code copied} if that isn't known */
    NewEvent ofDeletion(Position copied, Position last) {
        return notice(
                new String(head, StandardCharsets.UTF_8),
                copied,
                last.isAfter(copied) ? last : Position.ZERO,
                "deleted");
    }

    /** The event that reports the source's deletion. It is plain data, because nothing is missing. */
    NewEvent deleted() {
        return NewEvent.json(
                (new String(head, StandardCharsets.UTF_8) + "\"deleted\":true}").getBytes(StandardCharsets.UTF_8));
    }

    /** The notice that copies may be missing for the events that any source had at the time of a position. */
    NewEvent ofAllSources(Position through) {
        return notice("{", Position.ZERO, through, Gap.Reason.EXPIRED.text());
    }

    private NewEvent notice(String start, Position from, Position to, String reason) {
        String json =
                start + "\"gap\":{\"from\":" + id(from) + ",\"to\":" + id(to) + ",\"reason\":\"" + reason + "\"}}";
        return new NewEvent(json.getBytes(StandardCharsets.UTF_8), ReservedType.NOTICE, Event.NO_TIME, null);
    }

    private String id(Position position) {
        Position named = asInCursor(source.generation(), position);
        return named.equals(Position.ZERO) ? "null" : '"' + source.generation().idText(named) + '"';
    }

    /** The nearest position at or below this one that a cursor can name. The end of a loss may lie between two ids. */
    static Position asInCursor(Generation generation, Position position) {
        return generation.isAdopted() || EventId.fits(position)
                ? position
                : Objects.requireNonNull(Cursor.parseOrNull(new Cursor(generation, position).toString()))
                        .position();
    }
}
