package dev.tidemark.catalog;

import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The two texts of a {@link StreamRecord}. They have the same attributes after different leading fields. The <i>file</i> is {@code stream.json}, its copies in
 * a tier and a backup, and a cluster's tombstone. The <i>description</i> is stored under the stream's name in the live log's registry.
 *
 * <pre>
 * file         {"format":1,"name":"quakes","generation":"04Kq…","created":1764440000123,"deleted":false,…}
 * description  {"generation":"04Kq…","created":1764440000123,"stripes":1,…}
 * attributes   "settings":{"live_max_age":"1h","stripes":1,"roll":"daily"},"adopt":{…},"key_ends":{…},
 *              "member":{"index":0,"state":"live"},"life":{"from":1764440000123,"key_gone":0,"idle_from":1},"after_loss":1764430000456,
 *              "events_format":7,"losses":[{"stripe":0,"from":"…-0","through":"…-4","ordinal":4,"passed_over":true}],
 *              "collected":"orders/","erasure":{…},"revision":3
 * </pre>
 *
 * An attribute that is null, empty or 0 is left out. Both texts begin with a {@link RecordChecksum}. The shared queue
 * stores only the attributes, in entries that have their own checksums.
 */
public final class RecordText {
    /** The message of {@link #parse} for a record that is damaged, or was edited. */
    static final String WRONG_CHECKSUM =
            "its checksum is wrong (after an edit by hand, remove the line with the checksum)";

    private static final Pattern NAME = Pattern.compile("\"name\"\\s*:\\s*(\"(?:[^\"\\\\]|\\\\.){1,1024}+\")");

    private static final Pattern LINE = Pattern.compile("line: (\\d+), column: \\d+]$");

    private static final int FORMAT = 1;
    private static final String ERASURE = "erasure";

    private RecordText() {}

    public static String file(StreamRecord record) {
        JsonObject head = RecordChecksum.newObject()
                .put("format", FORMAT)
                .put("name", record.id().name().value())
                .put("generation", record.id().generation().toString())
                .put("created", record.createdMs())
                .put("deleted", record.deleted());
        return RecordChecksum.fillIn(withAttributes(head, record).encodePrettily() + "\n");
    }

    /** @throws IOException if the text can't be understood, or its checksum is wrong */
    public static StreamRecord parse(String file) throws IOException {
        try {
            JsonObject json = RecordChecksum.verified(file);
            if (json.getInteger("format", 0) != FORMAT) {
                throw new IOException("its format is " + json.getValue("format") + "; known is " + FORMAT);
            }
            return record(json.getString("name", ""), json, settings(json));
        } catch (DecodeException e) {
            // The parser's own text is about its features, and may quote the file.
            Matcher line = LINE.matcher(String.valueOf(e.getMessage()));
            throw new IOException("it isn't valid JSON" + (line.find() ? " in line " + line.group(1) : ""), e);
        } catch (ClassCastException e) {
            throw new IOException("a field has a value of the wrong type", e);
        } catch (IllegalArgumentException | Problem e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** The name in a text that {@link #parse} refuses; null if none is legible. The name may be damaged too. */
    public static @Nullable StreamName nameIn(String damaged) {
        Matcher field = NAME.matcher(damaged);
        try {
            return field.find() ? new StreamName(new JsonArray("[" + field.group(1) + "]").getString(0)) : null;
        } catch (DecodeException | Problem noName) {
            return null;
        }
    }

    public static String description(StreamRecord record) {
        JsonObject head = RecordChecksum.newObject()
                .put("generation", record.id().generation().toString())
                .put("created", record.createdMs())
                .put("stripes", record.stripes());
        return RecordChecksum.fillIn(withAttributes(head, record).encode());
    }

    /** The record of a stream as the registry describes it; null if the entry is damaged, or isn't ours. */
    public static @Nullable StreamRecord described(String name, String description) {
        try {
            JsonObject json = RecordChecksum.verified(description);
            Map<Setting, Object> settings = settings(json);
            settings.put(Setting.STRIPES, json.getLong("stripes", 1L));
            return record(name, json, settings);
        } catch (DecodeException | ClassCastException | IllegalArgumentException | Problem notOurs) {
            return null;
        }
    }

    /** The JSON of a record without its id, its time of creation and its deletion flag. */
    public static String attributes(StreamRecord record) {
        return withAttributes(new JsonObject(), record).encode();
    }

    /** The record with these {@link #attributes}. */
    public static StreamRecord of(StreamId id, long createdMs, String attributes) {
        JsonObject json = new JsonObject(attributes)
                .put("generation", id.generation().toString())
                .put("created", createdMs);
        return record(id.name().value(), json, settings(json));
    }

    /** The erasures in any text of a record. Cheap if there are none. */
    public static Erasure erasureIn(String text) {
        return text.contains(ERASURE) ? ErasureText.of(new JsonObject(text).getJsonObject(ERASURE)) : Erasure.NONE;
    }

    /** The chosen settings, as users write them. */
    public static JsonObject settingsOf(StreamRecord record) {
        JsonObject settings = new JsonObject();
        new TreeMap<>(record.settings())
                .forEach((setting, value) -> settings.put(setting.key(), setting.format(value)));
        return settings;
    }

    private static JsonObject withAttributes(JsonObject json, StreamRecord record) {
        json.put("settings", settingsOf(record));
        Adoption adoption = record.adoption();
        if (adoption != null) {
            json.put("adopt", json(adoption));
        }
        StreamRecord.KeyEnds ends = record.keyEnds();
        if (ends != null) {
            json.put(
                    "key_ends",
                    JsonObject.of(
                            "began",
                            ends.began(),
                            "lost_through",
                            ends.lostThrough().entryId()));
        }
        Membership member = record.membership();
        if (member != null) {
            json.put("member", json(member));
        }
        StreamRecord.Life life = record.life();
        if (life != null) {
            JsonObject times = JsonObject.of("from", life.fromMs(), "key_gone", life.keyGoneMs());
            json.put("life", life.idleFromMs() == 0 ? times : times.put("idle_from", life.idleFromMs()));
        }
        if (record.afterLoss() != 0) {
            json.put("after_loss", record.afterLoss());
        }
        if (record.replaces()) {
            json.put("replaces", true);
        }
        if (record.collected() != null) {
            json.put("collected", record.collected());
        }
        if (record.eventsFormat() != 0) {
            json.put("events_format", record.eventsFormat());
        }
        if (!record.losses().isEmpty()) {
            json.put(
                    "losses",
                    new JsonArray(record.losses().stream().map(RecordText::json).toList()));
        }
        if (record.erasure().needsRecord()) {
            json.put(ERASURE, ErasureText.json(record.erasure()));
        }
        return record.revision() == 0 ? json : json.put("revision", record.revision());
    }

    private static StreamRecord record(String name, JsonObject json, Map<Setting, Object> settings) {
        Generation generation = Generation.parseOrNull(json.getString("generation", ""));
        if (generation == null) {
            throw new IllegalArgumentException("there is no generation");
        }
        JsonObject adopt = json.getJsonObject("adopt");
        JsonObject ends = json.getJsonObject("key_ends");
        JsonObject member = json.getJsonObject("member");
        JsonObject life = json.getJsonObject("life");
        return new StreamRecord(
                new StreamId(new StreamName(name), generation),
                settings,
                json.getLong("created", 0L),
                json.getBoolean("deleted", false),
                adopt == null ? null : adoption(adopt),
                json.getLong("revision", 0L),
                ends == null ? null : keyEnds(ends),
                member == null ? null : membership(member),
                life == null
                        ? null
                        : new StreamRecord.Life(
                                life.getLong("from", 0L), life.getLong("key_gone", 0L), life.getLong("idle_from", 0L)),
                json.getLong("after_loss", 0L),
                json.getInteger("events_format", 0),
                json.getJsonArray("losses", new JsonArray()).stream()
                        .map(RecordText::loss)
                        .toList(),
                ErasureText.of(json.getJsonObject(ERASURE)),
                json.getBoolean("replaces", false),
                json.getString("collected"));
    }

    private static JsonObject json(StoredLoss loss) {
        return new JsonObject()
                .put("stripe", loss.stripe())
                .put("from", loss.from().entryId())
                .put("through", loss.through().entryId())
                .put("ordinal", loss.ordinal())
                .put("passed_over", loss.isPassedOver());
    }

    private static StoredLoss loss(Object stored) {
        if (!(stored instanceof JsonObject json)) {
            throw new IllegalArgumentException("a loss isn't an object");
        }
        return new StoredLoss(
                json.getInteger("stripe", 0),
                Position.ofEntryId(json.getString("from", "")),
                Position.ofEntryId(json.getString("through", "")),
                json.getLong("ordinal", 0L),
                json.getBoolean("passed_over", false));
    }

    private static JsonObject json(Membership member) {
        JsonObject json = JsonObject.of(
                "index", member.index(), "state", member.state().name().toLowerCase(Locale.ROOT));
        return member.lostBelowMs() == 0 ? json : json.put("lost_below", member.lostBelowMs());
    }

    private static Membership membership(JsonObject json) {
        return new Membership(
                json.getInteger("index", 0),
                Membership.State.valueOf(json.getString("state", "").toUpperCase(Locale.ROOT)),
                json.getLong("lost_below", 0L));
    }

    private static Map<Setting, Object> settings(JsonObject json) {
        Map<Setting, Object> settings = new EnumMap<>(Setting.class);
        for (Map.Entry<String, Object> entry : json.getJsonObject("settings", new JsonObject())) {
            Setting setting = Setting.byKey(entry.getKey());
            if (setting == null) {
                throw new IllegalArgumentException("there is no setting " + Problem.quote(entry.getKey()));
            }
            settings.put(setting, setting.parse(entry.getValue()));
        }
        return settings;
    }

    private static JsonObject json(Adoption adoption) {
        return new JsonObject()
                .put("source", adoption.source())
                .put("key", adoption.key())
                .put("hold", adoption.hold())
                .put("respect_groups", adoption.respectGroups())
                .put("ignore_groups", new JsonArray(adoption.ignoreGroups()))
                .put("ignore_idle_ms", adoption.ignoreIdleMs());
    }

    private static Adoption adoption(JsonObject json) {
        return new Adoption(
                json.getString("source"),
                json.getString("key"),
                json.getBoolean("hold", false),
                json.getBoolean("respect_groups", true),
                json.getJsonArray("ignore_groups", new JsonArray()).stream()
                        .map(String::valueOf)
                        .toList(),
                json.getLong("ignore_idle_ms", 0L));
    }

    private static StreamRecord.KeyEnds keyEnds(JsonObject json) {
        return new StreamRecord.KeyEnds(
                json.getLong("began", 0L), Position.ofEntryId(json.getString("lost_through", "")));
    }
}
