package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Overtaken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A store in a directory, and the addresses of stores. */
class DirectoryStoreTest extends ObjectStoreContract {
    private static final String DAY = "s/a/1/log/2026-01-01/";

    @Override
    ObjectStore create() {
        return StoreUrl.parse(dir.resolve("store").toUri().toString()).open();
    }

    @Test
    void anAddressNamesBucketPrefixAndService() {
        StoreUrl url = StoreUrl.parse("s3://events/a/b/?region=eu-1&endpoint=http://127.0.0.1:9000&path_style=true");
        assertEquals("events", url.bucket());
        assertEquals("a/b/", url.prefix());
        assertEquals("eu-1", url.region());
        assertEquals(URI.create("http://127.0.0.1:9000"), url.endpoint());
        assertEquals("", StoreUrl.parse("s3://events").prefix());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/mnt/backup",
                "file:relative",
                "s3:///prefix",
                "s3://key:secret@bucket",
                "s3://bucket?zone=1",
                "s3://bucket?endpoint=host",
                "https://bucket"
            })
    void otherAddressesAreRefused(String wrong) {
        assertThrows(IllegalArgumentException.class, () -> StoreUrl.parse(wrong));
    }

    @Test
    void aDirectoryThatCannotBeReadIsNotEmpty() throws IOException {
        ObjectStore away = new DirectoryStore(Files.createFile(dir.resolve("away")));
        assertThrows(IOException.class, () -> away.list("s/", "", 1));
    }

    @Test
    void twoNodesMayMakeTheSameDirectoriesAtOnce(@TempDir Path shared) throws Exception {
        CyclicBarrier together = new CyclicBarrier(2);
        Callable<Integer> node = () -> {
            together.await();
            Path scratch = shared.resolve("scratch-" + Thread.currentThread().getName());
            FormatMark.write(new DirectoryStore(shared.resolve("a/b/c/d/e/f")), "", 2, scratch);
            return FormatMark.of(new DirectoryStore(shared.resolve("a/b/c/d/e/f")));
        };
        ExecutorService nodes = Executors.newFixedThreadPool(2);
        try {
            for (Future<Integer> format : nodes.invokeAll(List.of(node, node))) {
                assertEquals(2, format.get());
            }
        } finally {
            nodes.shutdown();
        }
    }

    private interface Call {
        void run() throws IOException;
    }

    private static Runnable unchecked(Call call) {
        return () -> {
            try {
                call.run();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        };
    }

    private ObjectStore storeWith(Path root, String... names) throws IOException {
        ObjectStore made = new DirectoryStore(root);
        for (String name : names) {
            made.put(name, Files.writeString(dir.resolve("content"), "x"));
        }
        return made;
    }

    @Test
    void theFolderOfADayGoesWithItsLastSegment() throws IOException {
        Path root = dir.resolve("days");
        ObjectStore days = storeWith(root, DAY + "1.seg", DAY + "2.seg");
        days.delete(DAY + "1.seg");
        assertTrue(Files.exists(root.resolve(DAY + "2.seg")));
        days.delete(DAY + "2.seg");
        assertFalse(Files.exists(root.resolve(DAY)));
        days.delete(DAY + "2.seg");
        assertEquals(List.of(), days.list("s/"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"put", "list", "delete"})
    void aCallSucceedsThoughAnotherNodeRemovesTheFolderOfItsDay(String call) throws Exception {
        Overtaken.atEachPoint(point -> {
            Path root = dir.resolve("at-" + point);
            ObjectStore days = storeWith(root, DAY + "1.seg");
            ObjectStore other = new DirectoryStore(root);
            Call job = switch (call) {
                case "put" -> () -> days.put(DAY + "2.seg", dir.resolve("content"));
                case "list" -> () -> assertTrue(days.list("s/").size() <= 1);
                default -> () -> days.delete(DAY + "1.seg");
            };
            boolean isOvertaken = Overtaken.run(unchecked(job), point, unchecked(() -> other.delete(DAY + "1.seg")));
            if (isOvertaken) {
                assertEquals(
                        call.equals("put") ? List.of(new ObjectStore.Stored(DAY + "2.seg", 1)) : List.of(),
                        days.list("s/"));
            }
            return isOvertaken;
        });
    }
}
