package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.KeyNote;
import dev.tidemark.support.Seed;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyNoteFileTest {
    private final Random random = new Random(Seed.value());

    private Position position() {
        return random.nextInt(5) == 0
                ? Position.ZERO
                : new Position(random.nextLong(1L << 62), random.nextLong(1L << 62));
    }

    @Test
    void aNoteIsReadAsItWasWritten() {
        for (int i = 0; i < 1_000; i++) {
            Position uncounted = random.nextBoolean() ? position() : null;
            KeyNote note = new KeyNote(random.nextLong(1L << 62), position(), uncounted, false, random.nextBoolean());
            assertEquals(note, KeyNoteFile.parse(KeyNoteFile.text(note)));
        }
    }

    @Test
    void theNoteOfAnOlderReleaseCastsNoDoubt() {
        assertEquals(
                new KeyNote(47, new Position(1_718_000_000_123L, 4), null, false, false),
                KeyNoteFile.parse("{\"began\":47,\"owed\":\"1718000000123-4\"}\n"));
    }
}
