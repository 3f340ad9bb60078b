package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.support.Seed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ContentListTest {
    private final Random random = new Random(Seed.value());

    private Map<String, ContentList.Entry> entries() {
        Map<String, ContentList.Entry> entries = new TreeMap<>();
        for (int i = random.nextInt(5); i > 0; i--) {
            StreamObjects folder = StreamObjects.of(new StreamId(new StreamName("ü/" + i), Generation.random(random)));
            Position through = new Position(random.nextInt(1 << 30) + 1, random.nextInt(9));
            String segment = folder.segment(new StreamObjects.Range(Position.ZERO, through, 0));
            entries.put(
                    folder.folder(),
                    random.nextBoolean()
                            ? new ContentList.Entry(folder.folder(), folder.record(3, i), "")
                            : new ContentList.Entry(
                                    folder.folder(),
                                    folder.listedRecord(i),
                                    "{\n\t\"ü\u2028\"}\r\n",
                                    segment,
                                    folder.folder() + "cut/1",
                                    random.nextInt(1_000),
                                    through.next(),
                                    List.of(segment)));
        }
        return entries;
    }

    private static String text(Map<String, ContentList.Entry> entries) throws IOException {
        StringBuilder text = new StringBuilder();
        ContentList.write(entries.values(), text);
        return text.toString();
    }

    @Test
    void aListComesBackAsItWasWritten() throws IOException {
        for (int round = 0; round < 200; round++) {
            Map<String, ContentList.Entry> entries = entries();
            assertEquals(new ContentList("a", entries, false), ContentList.parse("a", text(entries)));
        }
    }

    @Test
    void aFlippedBitOrACutIsNoticedOrChangesNothing() throws IOException {
        for (int round = 0; round < 2_000; round++) {
            Map<String, ContentList.Entry> entries = entries();
            byte[] bytes = text(entries).getBytes(StandardCharsets.UTF_8);
            int at = random.nextInt(bytes.length);
            bytes[at] ^= (byte) (1 << random.nextInt(8));
            boolean isCut = random.nextBoolean();
            ContentList read =
                    ContentList.parse("a", new String(bytes, 0, isCut ? at : bytes.length, StandardCharsets.UTF_8));

            assertTrue(entries.values().containsAll(read.entries().values()));
            assertTrue(read.isDamaged() || read.entries().equals(entries));
            assertTrue(isCut || read.entries().size() >= entries.size() - 2);
        }
    }

    @Test
    void aFolderOfTheTierNamesItsFolderOnDisk() {
        for (String name : List.of("a", "A/ü!~%+ b", "x".repeat(200), "X".repeat(67), "ü".repeat(100))) {
            StreamId id = new StreamId(new StreamName(name), Generation.random(random));
            String folder = id.name().diskName();
            assertEquals(
                    folder + "/" + id.generation() + "/", StreamObjects.of(id).diskFolder());
            assertEquals(folder.contains("~") ? null : id.name(), StreamName.ofDiskName(folder));
        }
    }
}
