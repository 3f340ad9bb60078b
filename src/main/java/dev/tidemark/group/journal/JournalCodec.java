package dev.tidemark.group.journal;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.group.State;
import dev.tidemark.group.Tally;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The JSON of a journal's events.
 *
 * <pre>
 *  {"group":"mail","changes":[ … ]}                        a part of a snapshot also has
 *  "part":[index, count, ms, generation, previous]
 *
 *  ["define",{"ack_wait":"30s", … }]      ["drop"]      ["join",consumer]      ["leave",consumer]
 *  ["place",from or null,position,ordinal,reset]      ["know",[to,reason,member], … ]
 *  ["count",passed,acknowledged,filtered,missed]
 *  ["hold",ids,consumer,state,deliveries,given ms,due ms,ticket,reason,failure,keys,times]        ["forget",ids]
 *
 *  position   ms-seq, as in Redis
 *  ids        runs with spaces between them: "1718000000123-4+2" stands for -4, -5 and -6
 *  failure    left out if it is empty and nothing follows
 *  keys       only with order_key (format 7): Base64 of 8 bytes for each id. Empty before times without keys
 *  times      only for events that were scheduled (format 10): their due times, written like keys
 * </pre>
 *
 * <p>Each array in {@code changes} is one {@link Change}. Three have another name there: {@code place} is
 * {@code SetPosition}, {@code know} is {@code SetKnownGaps}, and {@code hold} is {@code SetState}, for any state. The
 * formats are those in which the fields first appeared.
 */
public final class JournalCodec {

    private JournalCodec() {}

    public static byte[] write(JournalRecord record) {
        JsonArray changes = new JsonArray();
        record.changes().forEach(change -> changes.add(write(change)));
        JsonObject json = new JsonObject().put("group", record.group());
        JournalRecord.Part part = record.part();
        if (part != null) {
            json.put(
                    "part",
                    JsonArray.of(
                            part.index(),
                            part.count(),
                            part.atMs(),
                            part.generation().toString(),
                            part.previous().entryId()));
        }
        return json.put("changes", changes).toBuffer().getBytes();
    }

    private static JsonArray write(Change change) {
        if (change instanceof Change.SetState hold) {
            return write(hold);
        } else if (change instanceof Change.Forget forget) {
            return JsonArray.of("forget", write(forget.ids()));
        } else if (change instanceof Change.SetPosition set) {
            Position from = set.from();
            return JsonArray.of("place")
                    .add(from == null ? null : from.entryId())
                    .add(set.position().entryId())
                    .add(set.ordinal())
                    .add(set.reset());
        } else if (change instanceof Change.SetKnownGaps know) {
            JsonArray json = JsonArray.of("know");
            know.gaps()
                    .forEach(gap -> json.add(
                            JsonArray.of(gap.to().entryId(), gap.reason().text(), gap.member())));
            return json;
        } else if (change instanceof Change.Count count) {
            Tally tally = count.tally();
            return JsonArray.of("count", tally.passed(), tally.acknowledged(), tally.filtered(), tally.missed());
        } else if (change instanceof Change.Define define) {
            return JsonArray.of("define", new JsonObject(define.settings().written()));
        } else if (change instanceof Change.Join join) {
            return JsonArray.of("join", join.consumer());
        } else if (change instanceof Change.Leave leave) {
            return JsonArray.of("leave", leave.consumer());
        }
        return JsonArray.of("drop");
    }

    private static JsonArray write(Change.SetState hold) {
        DeliveryState state = hold.state();
        JsonArray json = JsonArray.of(
                "hold",
                write(hold.ids()),
                state.consumer(),
                state.state().text(),
                state.deliveries(),
                state.givenMs(),
                state.dueMs(),
                state.ticket(),
                state.reason());
        if (hold.keys().isEmpty() && hold.times().isEmpty()) {
            return state.failure().isEmpty() ? json : json.add(state.failure());
        }
        json.add(state.failure()).add(base64(hold.keys()));
        return hold.times().isEmpty() ? json : json.add(base64(hold.times()));
    }

    private static String base64(List<Long> numbers) {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES * numbers.size());
        numbers.forEach(bytes::putLong);
        return Base64.getEncoder().encodeToString(bytes.array());
    }

    private static String write(List<Position> ids) {
        StringBuilder text = new StringBuilder();
        // Write each run of consecutive ids as its first id, and the number of further ones.
        for (int i = 0, more; i < ids.size(); i += more + 1) {
            Position first = ids.get(i);
            more = 0;
            while (i + more + 1 < ids.size()
                    && ids.get(i + more + 1).ms() == first.ms()
                    && ids.get(i + more + 1).seq() - first.seq() == more + 1) {
                more++;
            }
            text.append(i == 0 ? "" : " ").append(first.entryId()).append(more == 0 ? "" : "+" + more);
        }
        return text.toString();
    }

    /** Parses a record; null if the bytes aren't a valid one. */
    public static @Nullable JournalRecord readOrNull(byte[] bytes) {
        try {
            JsonObject json = new JsonObject(Buffer.buffer(bytes));
            JsonArray changes = field(json.getJsonArray("changes"));
            JsonArray part = json.getJsonArray("part");
            return new JournalRecord(
                    field(json.getString("group")),
                    IntStream.range(0, changes.size())
                            .mapToObj(i -> change(field(changes.getJsonArray(i))))
                            .toList(),
                    part == null ? null : part(part));
        } catch (DecodeException
                | ClassCastException
                | IllegalArgumentException
                | IndexOutOfBoundsException
                | Problem malformed) {
            return null;
        }
    }

    private static JournalRecord.Part part(JsonArray json) {
        return new JournalRecord.Part(
                (int) number(json, 0),
                (int) number(json, 1),
                number(json, 2),
                field(Generation.parseOrNull(text(json, 3))),
                Position.ofEntryId(text(json, 4)));
    }

    private static Change change(JsonArray json) {
        return switch (text(json, 0)) {
            case "hold" ->
                new Change.SetState(
                        new DeliveryState(
                                text(json, 2),
                                State.valueOf(text(json, 3).toUpperCase(Locale.ROOT)),
                                number(json, 4),
                                number(json, 5),
                                number(json, 6),
                                number(json, 7),
                                text(json, 8),
                                json.size() > 9 ? text(json, 9) : ""),
                        ids(text(json, 1)),
                        json.size() > 10 ? numbers(text(json, 10)) : List.of(),
                        json.size() > 11 ? numbers(text(json, 11)) : List.of());
            case "forget" -> new Change.Forget(ids(text(json, 1)));
            case "place" ->
                new Change.SetPosition(
                        json.hasNull(1) ? null : Position.ofEntryId(text(json, 1)),
                        Position.ofEntryId(text(json, 2)),
                        number(json, 3),
                        field(json.getBoolean(4)));
            case "know" ->
                new Change.SetKnownGaps(IntStream.range(1, json.size())
                        .mapToObj(i -> gap(field(json.getJsonArray(i))))
                        .toList());
            case "count" ->
                new Change.Count(new Tally(number(json, 1), number(json, 2), number(json, 3), number(json, 4)));
            case "define" ->
                new Change.Define(
                        GroupSettings.DEFAULT.with(field(json.getJsonObject(1)).getMap()));
            case "join" -> new Change.Join(text(json, 1));
            case "leave" -> new Change.Leave(text(json, 1));
            case "drop" -> new Change.Drop();
            default -> throw new IllegalArgumentException("unknown change");
        };
    }

    private static List<Long> numbers(String text) {
        LongBuffer all = ByteBuffer.wrap(Base64.getDecoder().decode(text)).asLongBuffer();
        return IntStream.range(0, all.limit()).mapToObj(all::get).toList();
    }

    private static KnownGap gap(JsonArray json) {
        return new KnownGap(
                Position.ofEntryId(text(json, 0)),
                Gap.Reason.valueOf(text(json, 1).toUpperCase(Locale.ROOT)),
                (int) number(json, 2));
    }

    private static List<Position> ids(String text) {
        List<Position> ids = new ArrayList<>();
        for (String run : text.isEmpty() ? new String[0] : text.split(" ", -1)) {
            int plus = run.indexOf('+');
            Position first = Position.ofEntryId(plus < 0 ? run : run.substring(0, plus));
            long more = plus < 0 ? 0 : Integer.parseInt(run, plus + 1, run.length(), 10);
            if (more < 0 || ids.size() + more >= GroupLimits.EVENTS_MAX) {
                throw new IllegalArgumentException("too many ids");
            }
            for (int i = 0; i <= more; i++) {
                ids.add(new Position(first.ms(), first.seq() + i));
            }
        }
        return ids;
    }

    private static String text(JsonArray json, int index) {
        return field(json.getString(index));
    }

    private static long number(JsonArray json, int index) {
        return field(json.getLong(index));
    }

    private static <T> T field(@Nullable T value) {
        if (value == null) {
            throw new IllegalArgumentException("a field is missing");
        }
        return value;
    }
}
