package dev.tidemark.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Health names files that are damaged now, and no others. */
class ArchiveFaultsTest {
    private static final StreamId STREAM = new StreamId(new StreamName("quakes"), new Generation(1));

    private final ArchiveFaults troubles = new ArchiveFaults();

    @Test
    void aCheckForgetsTheFilesThatAreGoodAgain() {
        troubles.add(STREAM, "one", "is damaged");
        troubles.add(STREAM, "two", "is damaged");
        troubles.checked(STREAM, Set.of("two"));
        assertEquals("two", troubles.all().get(0).file());
        assertEquals(1, troubles.all().size());
        troubles.checked(STREAM, Set.of());
        assertTrue(troubles.isEmpty());
    }

    @Test
    void aFileWhoseEventsAreAllFoldedAgainIsForgottenAndOneThatLostSomeIsNot() {
        troubles.add(STREAM, "one", "lacks its end");
        troubles.repaired(STREAM, "one", 3);
        assertEquals(1, troubles.all().size());
        troubles.repaired(STREAM, "one", 0);
        assertTrue(troubles.isEmpty());
    }

    @Test
    void aLookKeepsWhatItCannotSee() {
        troubles.add(STREAM, "one", "has a damaged event");
        troubles.quickChecked(STREAM, Map.of("two", "is missing"), file -> true);
        assertEquals(2, troubles.all().size());
        troubles.quickChecked(STREAM, Map.of(), file -> true);
        assertEquals("one", troubles.all().get(0).file());
    }
}
