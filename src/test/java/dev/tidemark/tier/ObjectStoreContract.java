package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The behaviour of every object store. */
abstract class ObjectStoreContract {
    @TempDir
    Path dir;

    /** An empty store. */
    abstract ObjectStore create() throws IOException;

    private byte[] put(ObjectStore store, String name, int length) throws IOException {
        byte[] bytes = new byte[length];
        new Random(length).nextBytes(bytes);
        store.put(name, Files.write(dir.resolve("content"), bytes));
        return bytes;
    }

    @Test
    void objectsComeBackWholeAndInParts() throws IOException {
        ObjectStore store = create();
        byte[] large = put(store, "s/a!20b~1/x/log/1.seg", 9 << 20);
        assertArrayEquals(large, store.get("s/a!20b~1/x/log/1.seg", 0, large.length));
        assertArrayEquals(
                Arrays.copyOfRange(large, 1_000_000, 1_000_007), store.get("s/a!20b~1/x/log/1.seg", 1_000_000, 7));
        assertArrayEquals(put(store, "empty", 0), store.get("empty", 0, 0));
        assertThrows(IOException.class, () -> store.get("s/a!20b~1/x/log/1.seg", large.length - 3, 4));
        assertThrows(IOException.class, () -> store.get("nothing", 0, 1));
    }

    @Test
    void objectsAreListedInTheOrderOfTheirNames() throws IOException {
        ObjectStore store = create();
        assertEquals(List.of(), store.list("", "", 10));
        List<ObjectStore.Stored> all = new ArrayList<>();
        for (String name : List.of("s/a/1", "s/a/2", "s/a!/1", "s/ab/1", "t")) {
            put(store, name, all.size());
            all.add(new ObjectStore.Stored(name, all.size()));
        }
        all.sort((one, other) -> one.name().compareTo(other.name()));
        assertEquals(all, store.list("", "", 10));
        assertEquals(all.subList(0, 2), store.list("", "", 2));
        assertEquals(
                List.of("s/a/1", "s/a/2"),
                store.list("s/a/", "", 10).stream()
                        .map(ObjectStore.Stored::name)
                        .toList());
        assertEquals(
                List.of("s/a/2"),
                store.list("s/a/", "s/a/1", 10).stream()
                        .map(ObjectStore.Stored::name)
                        .toList());
        assertEquals(List.of(), store.list("s/b", "", 10));
    }

    @Test
    void objectsAreCopiedWithinAStoreAndFromAnother() throws IOException {
        ObjectStore store = create();
        for (ObjectStore from : List.of(store, new MemoryStore())) {
            byte[] bytes = put(from, "s/a!20b/1.seg", from.equals(store) ? 1_000 : (8 << 20) + 1);
            store.copy(from, new ObjectStore.Stored("s/a!20b/1.seg", bytes.length), "copy/1", dir.resolve("scratch"));
            assertEquals(List.of(new ObjectStore.Stored("copy/1", bytes.length)), store.list("copy/"));
            assertArrayEquals(bytes, store.get("copy/1", 0, bytes.length));
            assertThrows(
                    IOException.class,
                    () -> store.copy(from, new ObjectStore.Stored("nothing", 1), "copy/2", dir.resolve("scratch")));
        }
    }

    @Test
    void whatWasDeletedIsGone() throws IOException {
        ObjectStore store = create();
        put(store, "a/b", 5);
        put(store, "a/c", 6);
        store.delete("a/b");
        store.delete("a/b");
        assertEquals(List.of(new ObjectStore.Stored("a/c", 6)), store.list("a/", "", 10));
        assertThrows(IOException.class, () -> store.get("a/b", 0, 5));
    }
}
