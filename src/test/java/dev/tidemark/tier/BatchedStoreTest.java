package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BatchedStoreTest {

    private static final byte[] CONTENT = {1, 2, 3};
    private static final String RECORD = "s/a/1/stream/0.json";
    private static final String SEGMENT = "s/a/1/log/2027-01-01/1.seg";
    private static final String OTHER = "s/b/2/stream/0.json";

    @TempDir
    Path dir;

    private BatchedStore store;

    @BeforeEach
    void putThreeObjects() throws IOException {
        store = new BatchedStore(dir);
        for (String name : List.of(RECORD, SEGMENT, OTHER)) {
            store.put(name, CONTENT);
        }
    }

    /** The objects that a kill would leave. */
    private List<String> stored() throws IOException {
        return new DirectoryStore(dir)
                .list("").stream().map(ObjectStore.Stored::name).toList();
    }

    @Test
    void objectsWaitUntilAnotherKindIsWritten() throws IOException {
        assertEquals(List.of(), stored());
        store.put("contents/1", CONTENT);
        assertEquals(List.of("contents/1", SEGMENT, RECORD, OTHER), stored());
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(dir.resolve(SEGMENT))));
    }

    @Test
    void aStreamsNextObjectWaitsForItsEarlierOnes() throws IOException {
        store.put("s/a/1/stream/1.json", CONTENT);
        assertEquals(List.of(SEGMENT, RECORD, OTHER), stored());
        store.put("s/a/1/stream/2.json", CONTENT);
        assertEquals(4, stored().size());
    }

    @Test
    void readsSeeTheWaitingObjects() throws IOException {
        assertEquals(List.of(), store.list("s/c/"));
        assertEquals(List.of(), stored());
        assertArrayEquals(CONTENT, store.get(OTHER, 0, 3));
        store.put("s/c/3/stream/0.json", CONTENT);
        assertEquals(1, store.list("s/c/").size());
    }

    @Test
    void noListIsWrittenAfterAnObjectWasLost() throws IOException {
        Files.delete(dir.resolve(OTHER + ".part"));
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThrows(IOException.class, () -> store.put("contents/1", CONTENT));
        }
        assertEquals(List.of(), stored());
    }
}
