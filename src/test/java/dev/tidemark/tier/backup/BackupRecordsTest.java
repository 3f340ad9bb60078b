package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.tier.DirectoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupRecordsTest {
    @Test
    void aMemberThatIsBeingDeletedStaysInTheBackup(@TempDir Path folder) throws IOException {
        StreamId id = new StreamId(new StreamName("s"), Generation.random(new Random(1)));
        StreamRecord record = new StreamRecord(id, Map.of(Setting.SPREAD, 2L), 1, false, null, 1, null, null);
        DirectoryStore store = new DirectoryStore(folder);
        Backup member = Backup.open(store, note -> {}).member(0);
        member.record(id, RecordText.file(record));

        IOException refused =
                assertThrows(IOException.class, () -> member.record(id, RecordText.file(record.tombstone())));

        assertEquals("s is just being deleted", refused.getMessage());
        assertNotNull(BackupMembers.of(store, record).members().get(0).backed());
    }
}
