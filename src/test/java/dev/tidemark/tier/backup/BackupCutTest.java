package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Sample;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.MemoryStore;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class BackupCutTest {

    private static final StreamId STREAM = new StreamId(new StreamName("s"), Sample.GENERATION);

    private final MemoryStore store = new MemoryStore();

    private static BackupCut cut(long ms) {
        Gap loss = new Gap(new Position(ms, 1), new Position(ms, 2), Gap.Reason.LOST);
        return new BackupCut(
                new Position(ms, 3),
                List.of(
                        new BackupCut.Member(Position.ZERO, List.of()),
                        new BackupCut.Member(new Position(ms, 1), List.of(loss))));
    }

    @Test
    void anyChangedOrMissingByteIsNoticed() {
        String text = cut(7).text();
        assertEquals(cut(7), BackupCut.parseOrNull(text));
        for (int at = 0; at < text.length(); at++) {
            assertNull(BackupCut.parseOrNull(text.substring(0, at)));
            assertNull(BackupCut.parseOrNull(
                    text.substring(0, at) + (char) (text.charAt(at) ^ 1) + text.substring(at + 1)));
        }
    }

    @Test
    void theNewestCountsAndNoNameIsUsedTwice() throws IOException {
        assertNull(BackupCut.newest(store, STREAM));
        String first = cut(1).store(store, STREAM, "");
        assertEquals(first, cut(1).store(store, STREAM, first));
        String second = cut(2).store(store, STREAM, first);
        assertEquals(cut(2), BackupCut.newest(store, STREAM));

        // The list names a cut that has gone missing.
        store.delete(second);
        String third = cut(1).store(store, STREAM, second);
        assertTrue(first.compareTo(second) < 0 && second.compareTo(third) < 0, third);

        store.objects.put(third, new byte[1]);
        assertNull(BackupCut.newest(store, STREAM), "an older cut doesn't stand in for a damaged one");
    }

    @Test
    void aMemberThatChangesAtTheSameCutIsStored() throws IOException {
        BackupCut.Member lossy = cut(1).members().get(1);
        BackupCut.Member whole = new BackupCut.Member(lossy.last(), List.of());
        BackupCut.Member empty = new BackupCut.Member(Position.ZERO, List.of());
        String listed = "";

        for (var members : List.of(
                List.of(whole, whole),
                List.of(whole, lossy),
                List.of(lossy, lossy),
                List.of(whole, empty),
                List.of(whole, whole))) {
            BackupCut cut = new BackupCut(cut(1).through(), members);
            listed = cut.store(store, STREAM, listed);
            assertEquals(cut, BackupCut.newest(store, STREAM));
        }
    }
}
