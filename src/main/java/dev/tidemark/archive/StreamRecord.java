package dev.tidemark.archive;

import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The content of {@code stream.json}. This file decides; the registry in Redis is a copy.
 *
 * <pre>
 * {"format":1,"name":"quakes","generation":"04Kq…","created":1764440000123,"deleted":false,
 *  "settings":{"live_max_age":"1h","stripes":1,"roll":"daily"}}
 * </pre>
 *
 * @param id name and generation
 * @param settings settings that were chosen for this stream; the others follow the configuration's defaults. {@code stripes} and
 *     {@code roll} are always there
 * @param createdMs Unix milliseconds
 * @param deleted true for a tombstone: the rest of the stream is still to be removed
 * @param adoption where an adopted stream comes from; null for a managed one, and for the past of an adopted one
 * @param revision number of changes since the creation, which tells the newer one of two copies; left out of the texts if 0
 * @param keyEnds the ends of an adopted stream that its events don't show; null if there are none
 */
public record StreamRecord(
        StreamId id,
        Map<Setting, Long> settings,
        long createdMs,
        boolean deleted,
        @Nullable Adoption adoption,
        long revision,
        @Nullable KeyEnds keyEnds) {
    private static final int FORMAT = 1;

    public StreamRecord {
        settings = Map.copyOf(settings);
    }

    /**
     * The ends of an adopted stream. They stand here because a tier and a backup copy the record, and of the archive only the part up to the
     * last event.
     *
     * @param began the ordinal before the stream's first entry
     * @param lostThrough end of the newest loss that no entry followed; {@link Position#ZERO} for none
     */
    public record KeyEnds(long began, Position lostThrough) {}

    /** The record of a stream without {@link KeyEnds}. */
    public StreamRecord(
            StreamId id,
            Map<Setting, Long> settings,
            long createdMs,
            boolean deleted,
            @Nullable Adoption adoption,
            long revision) {
        this(id, settings, createdMs, deleted, adoption, revision, null);
    }

    /** A record that was never changed. */
    public StreamRecord(
            StreamId id, Map<Setting, Long> settings, long createdMs, boolean deleted, @Nullable Adoption adoption) {
        this(id, settings, createdMs, deleted, adoption, 0);
    }

    /** The record of a managed stream. */
    public StreamRecord(StreamId id, Map<Setting, Long> settings, long createdMs, boolean deleted) {
        this(id, settings, createdMs, deleted, null);
    }

    /** The settings that hold for as long as the stream exists. */
    public StreamSettings fixed() {
        Map<Setting, Long> fixed = new EnumMap<>(Setting.class);
        settings.forEach((setting, value) -> {
            if (setting.fixedAtCreation()) {
                fixed.put(setting, value);
            }
        });
        return StreamSettings.DEFAULT.with(fixed);
    }

    /** Names and time ranges of the archive's roll files. */
    public RollFiles rollFiles() {
        return RollFiles.of(fixed().roll());
    }

    /** The content of the file. */
    public String format() {
        JsonObject json = new JsonObject()
                .put("format", FORMAT)
                .put("name", id.name().value())
                .put("generation", id.generation().toString())
                .put("created", createdMs)
                .put("deleted", deleted)
                .put("settings", written());
        if (adoption != null) {
            json.put("adopt", format(adoption));
        }
        if (keyEnds != null) {
            json.put(
                    "key_ends",
                    new JsonObject().put("began", keyEnds.began).put("lost_through", keyEnds.lostThrough.entryId()));
        }
        return withRevision(json).encodePrettily() + "\n";
    }

    private JsonObject withRevision(JsonObject json) {
        return revision == 0 ? json : json.put("revision", revision);
    }

    private JsonObject written() {
        JsonObject written = new JsonObject();
        for (Setting setting : Setting.values()) {
            Long value = settings.get(setting);
            if (value != null) {
                written.put(setting.key(), setting.format(value));
            }
        }
        return written;
    }

    private static JsonObject format(Adoption adoption) {
        return new JsonObject()
                .put("source", adoption.source())
                .put("key", adoption.key())
                .put("hold", adoption.hold())
                .put("respect_groups", adoption.respectGroups())
                .put("ignore_groups", new JsonArray(adoption.ignoreGroups()))
                .put("ignore_idle_ms", adoption.ignoreIdleMs());
    }

    private static @Nullable Adoption adoption(@Nullable JsonObject json) {
        return json == null
                ? null
                : new Adoption(
                        json.getString("source"),
                        json.getString("key"),
                        json.getBoolean("hold", false),
                        json.getBoolean("respect_groups", true),
                        json.getJsonArray("ignore_groups", new JsonArray()).stream()
                                .map(String::valueOf)
                                .toList(),
                        json.getLong("ignore_idle_ms", 0L));
    }

    /** @throws IOException if the text can't be understood */
    public static StreamRecord parse(String text) throws IOException {
        try {
            JsonObject json = new JsonObject(text);
            if (json.getInteger("format", 0) != FORMAT) {
                throw new IOException("its format is " + json.getValue("format") + "; known is " + FORMAT);
            }
            return of(json.getString("name", ""), json, settings(json));
        } catch (DecodeException | ClassCastException | IllegalArgumentException | Problem e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private static Map<Setting, Long> settings(JsonObject json) {
        Map<Setting, Long> settings = new EnumMap<>(Setting.class);
        for (Map.Entry<String, Object> entry : json.getJsonObject("settings", new JsonObject())) {
            Setting setting = Setting.byKey(entry.getKey());
            if (setting == null) {
                throw new IllegalArgumentException("there is no setting " + Problem.quote(entry.getKey()));
            }
            settings.put(setting, setting.parse(entry.getValue()));
        }
        return settings;
    }

    private static StreamRecord of(String name, JsonObject json, Map<Setting, Long> settings) {
        Generation generation = Generation.parseOrNull(json.getString("generation", ""));
        if (generation == null) {
            throw new IllegalArgumentException("there is no generation");
        }
        StreamId id = new StreamId(new StreamName(name), generation);
        return new StreamRecord(
                id,
                settings,
                json.getLong("created", 0L),
                json.getBoolean("deleted", false),
                adoption(json.getJsonObject("adopt")),
                json.getLong("revision", 0L),
                keyEnds(json.getJsonObject("key_ends")));
    }

    private static @Nullable KeyEnds keyEnds(@Nullable JsonObject json) {
        return json == null
                ? null
                : new KeyEnds(json.getLong("began", 0L), Position.ofEntryId(json.getString("lost_through", "")));
    }

    /** End of the newest loss that no entry of an adopted stream followed; {@link Position#ZERO} for none. */
    public Position lostThrough() {
        return keyEnds == null ? Position.ZERO : keyEnds.lostThrough;
    }

    /**
     * The stream's entry in the live log's registry, with what must be known if the archive isn't there:
     * <code>{"generation":"04Kq…","created":1764440000123,"stripes":1,"settings":{}}</code>
     */
    public String describe() {
        return withRevision(new JsonObject()
                        .put("generation", id.generation().toString())
                        .put("created", createdMs)
                        .put("stripes", fixed().stripes())
                        .put("settings", written()))
                .encode();
    }

    /** The record of a stream as the registry describes it; null if the entry isn't ours. */
    public static @Nullable StreamRecord described(String name, String description) {
        try {
            JsonObject json = new JsonObject(description);
            Map<Setting, Long> settings = settings(json);
            settings.put(Setting.STRIPES, json.getLong("stripes", 1L));
            return of(name, json, settings);
        } catch (DecodeException | ClassCastException | IllegalArgumentException | Problem notOurs) {
            return null;
        }
    }
}
