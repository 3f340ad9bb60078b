package dev.tidemark.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Aged;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RecordTextTest {
    private static final List<Object> WRITTEN =
            List.of(1, 7, 64, "none", "20ms", "90s", "3d", "2KiB", "5GiB", "refuse", "rescue", "hourly");

    private static StreamRecord record(Random random) {
        Map<Setting, Object> settings = new EnumMap<>(Map.of(Setting.STRIPES, 1L));
        for (int i = random.nextInt(40); i > 0; i--) {
            Setting setting = List.of(Setting.values()).get(random.nextInt(Setting.values().length));
            try {
                settings.put(setting, setting.parse(WRITTEN.get(random.nextInt(WRITTEN.size()))));
            } catch (IllegalArgumentException ofAnotherForm) {
                // The setting stays as it is.
            }
        }
        // Stripes and spread contradict each other.
        settings.computeIfPresent(
                Setting.SPREAD, (spread, k) -> settings.get(Setting.STRIPES).equals(1L) ? k : null);
        settings.computeIfPresent(
                Setting.COLLECT,
                (collect, prefix) -> settings.get(Setting.STRIPES).equals(1L) ? prefix : null);
        Adoption adoption = new Adoption(
                "shop", "a \"key\" é", random.nextBoolean(), random.nextBoolean(), List.of("g"), random.nextInt(3));
        StreamRecord.KeyEnds ends =
                new StreamRecord.KeyEnds(random.nextInt(9), new Position(random.nextInt(9), random.nextInt(9)));
        return new StreamRecord(
                new StreamId(new StreamName("orders/é"), Generation.random(random)),
                settings,
                random.nextLong(1L << 42),
                false,
                random.nextBoolean() ? adoption : null,
                random.nextInt(3),
                random.nextBoolean() ? ends : null,
                random.nextBoolean()
                        ? new Membership(
                                random.nextInt(64),
                                List.of(Membership.State.values()).get(random.nextInt(3)),
                                random.nextInt(2))
                        : null);
    }

    /** A cluster's next owner may have nothing but the description. */
    @Test
    void bothTextsGiveEveryAttributeBack() throws IOException {
        for (int seed = 0; seed < 300; seed++) {
            Random random = new Random(seed);
            StreamRecord record = record(random);
            for (int left = random.nextInt(4); left > 0; left--) {
                StoredLoss loss = new StoredLoss(
                        random.nextInt(3),
                        new Position(random.nextInt(9), random.nextInt(9)),
                        new Position(1 + random.nextLong(1L << 42), random.nextInt(3)).previous(),
                        random.nextLong(1L << 40),
                        random.nextBoolean());
                record = record.with(loss)
                        .with(record.erasure()
                                .raised(loss.from(), left, loss.through(), seed)
                                .with(loss.through(), seed));
                assertEquals(loss, record.loss(loss.stripe()), "seed " + seed);
            }
            assertEquals(record, RecordText.parse(RecordText.file(record)), "seed " + seed);
            assertEquals(record, RecordText.described("orders/é", RecordText.description(record)), "seed " + seed);
            assertEquals(record.tombstone(), RecordText.parse(RecordText.file(record.tombstone())), "seed " + seed);
        }
    }

    @Test
    void aTextThatIsCutShortIsRefused() {
        StreamRecord record = record(new Random(1));
        String file = RecordText.file(record).strip();
        String description = RecordText.description(record);
        IntStream.range(0, file.length())
                .forEach(end -> assertThrows(IOException.class, () -> RecordText.parse(file.substring(0, end))));
        IntStream.range(0, description.length())
                .forEach(end -> assertNull(RecordText.described("s", description.substring(0, end))));
    }

    /** Finishes are stored without a life in streams with these settings, so none may leave the list. */
    @Test
    void someSettingsAloneShowThatAStreamMayBeFinished() {
        assertEquals(
                "finish_after_idle expire_after expire_from expire_at content_type collect event_max_age",
                Stream.of(Setting.values())
                        .filter(setting -> with(setting).mayEnd())
                        .map(Setting::key)
                        .collect(Collectors.joining(" ")));
    }

    private static StreamRecord with(Setting setting) {
        StreamId id = new StreamId(new StreamName("s"), new Generation(1));
        return new StreamRecord(id, Map.of(setting, setting.defaultValue()), 1, false);
    }

    private static List<String> withEachBitFlipped(String text) {
        List<String> flipped = new ArrayList<>();
        for (int bit = 0; bit < 8 * text.getBytes(StandardCharsets.UTF_8).length; bit++) {
            byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
            bytes[bit / 8] ^= (byte) (1 << (bit % 8));
            flipped.add(new String(bytes, StandardCharsets.UTF_8));
        }
        return flipped;
    }

    @Test
    void eachFlippedBitIsNoticed() {
        for (int seed = 0; seed < 4; seed++) {
            StreamRecord record = record(new Random(seed));
            record = record.with(record.erasure().with(new Position(7, seed), seed));
            for (String file : withEachBitFlipped(RecordText.file(seed == 0 ? record.tombstone() : record))) {
                assertThrows(IOException.class, () -> RecordText.parse(file), file);
            }
            for (String description : withEachBitFlipped(RecordText.description(record))) {
                assertNull(RecordText.described("s", description), description);
            }
        }
    }

    /** Older releases write such files, and an operator may remove the line after an edit. */
    @Test
    void aFileWithoutTheLineOfItsChecksumIsRead() throws IOException {
        StreamId id = new StreamId(new StreamName("crc32c:checksum"), new Generation(1));
        StreamRecord record = new StreamRecord(id, Map.of(), 1, false);
        String file = RecordText.file(record);
        String bare = withoutChecksum(file);
        assertNotEquals(file, bare);
        assertEquals(record, RecordText.parse(file));
        assertEquals(record, RecordText.parse(bare));
    }

    private static String withoutChecksum(String file) {
        return file.replaceFirst(" *\"checksum\".*\n", "");
    }

    private static StreamRecord withEveryField() {
        Position old = new Position(5, 0);
        Position single = new Position(9, 0);
        Erasure erasure = Erasure.NONE
                .raised(old, 2, new Position(6, 0), 7, Aged.Cause.EVENT_MAX_AGE)
                .with(single, 8)
                .withProof(single, "cursor");
        return new StreamRecord(
                new StreamId(new StreamName("s"), new Generation(1)),
                Map.of(Setting.STRIPES, 1L),
                1,
                false,
                new Adoption("shop", "orders", true, false, List.of("g"), 2),
                3,
                new StreamRecord.KeyEnds(1, old),
                new Membership(1, Membership.State.LIVE, 4),
                new StreamRecord.Life(1, 2, 3),
                4,
                8,
                List.of(new StoredLoss(0, old, single, 3, true)),
                erasure,
                false,
                null);
    }

    @Test
    void withoutAChecksumEachFlippedBitOfANameIsNoticed() throws IOException {
        String bare = withoutChecksum(RecordText.file(withEveryField()));
        assertEquals(withEveryField(), RecordText.parse(bare));
        List<MatchResult> names =
                Pattern.compile("\"([a-z_]+)\" :").matcher(bare).results().toList();
        assertTrue(names.size() > 45, bare);
        for (MatchResult name : names) {
            for (String flipped : withEachBitFlipped(name.group(1))) {
                String file = bare.substring(0, name.start(1)) + flipped + bare.substring(name.end(1));
                assertThrows(IOException.class, () -> RecordText.parse(file), flipped);
            }
        }
    }

    @Test
    void withoutAChecksumAnAddedFieldOrTheNameOfASettingIsNoDamage() throws IOException {
        JsonObject edited = new JsonObject(withoutChecksum(RecordText.file(withEveryField())));
        Stream.of("comment", "note", "text").forEach(name -> edited.put(name, "by hand"));
        JsonObject names = new JsonObject();
        Stream.of(Setting.values()).forEach(setting -> names.put(setting.key(), 1));
        assertEquals(
                withEveryField(), RecordText.parse(edited.put("earlier", names).encode()));
    }
}
