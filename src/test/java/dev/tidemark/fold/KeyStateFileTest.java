package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.support.Seed;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyStateFileTest {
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
            AdoptedKeyState note =
                    new AdoptedKeyState(random.nextLong(1L << 62), position(), uncounted, false, random.nextBoolean());
            assertEquals(note, KeyStateFile.parse(KeyStateFile.text(note)));
        }
    }

    @Test
    void theNoteOfAnOlderReleaseCastsNoDoubt() {
        assertEquals(
                new AdoptedKeyState(47, new Position(1_718_000_000_123L, 4), null, false, false),
                KeyStateFile.parse("{\"began\":47,\"owed\":\"1718000000123-4\"}\n"));
    }
}
