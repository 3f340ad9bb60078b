package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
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
            FormatMark.write(new DirectoryStore(shared.resolve("a/b/c/d/e/f")), 2, scratch);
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
}
