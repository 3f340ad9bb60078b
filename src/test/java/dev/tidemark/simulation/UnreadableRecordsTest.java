package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.event.id.StreamId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A stream without a readable record keeps its name, and takes no other stream's. */
class UnreadableRecordsTest {
    private static final String QUEUE = "archive.young_bytes=2KiB";

    private static void assertRefused(ShardScene s, String stream) {
        assertTrue(s.has(stream));
        var unused = assertThrows(Throwable.class, () -> s.read(stream));
    }

    /** Kills a shard's owner before the tier knows {@code orders}, and returns that stream's intact description. */
    private static String killBeforeTheUpload(ShardScene s) throws IOException {
        s.archive("other", "a");
        s.world.failingRequestsPercent = 100;
        s.append("orders", "1");
        StreamId id = s.kept("orders").id();
        s.kill();
        s.world.failingRequestsPercent = 0;
        return s.world.redis.registry().get(id.name());
    }

    private static void describe(ShardScene s, StreamId stream, String description) {
        s.world.redis.register(stream, description);
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, QUEUE})
    void aStreamThatOnlyADamagedDescriptionNamesIsRefusedUntilThatIsRepaired(String settings) throws Exception {
        play(CLUSTER, settings, s -> {
            String intact = killBeforeTheUpload(s);
            StreamId id = RecordText.described("orders", intact).id();
            describe(s, id, intact.replace("stripes", "strides"));

            for (int owner = 0; owner < 2; owner++) {
                s.start();
                s.run(10_000);
                assertRefused(s, "orders");
                s.archive("new" + owner, "n");
                s.assertWhole("other", "a");
                s.kill();
            }

            describe(s, id, intact);
            s.start();
            s.assertWhole("orders", "1");
        });
    }

    @Test
    void aStreamWithADamagedDescriptionCanBeGivenUp() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            String intact = killBeforeTheUpload(s);
            StreamId id = RecordText.described("orders", intact).id();
            describe(s, id, intact.replace("stripes", "strides"));
            s.start();

            s.delete("orders");
            s.run(10_000);
            s.killAndStart();

            assertFalse(s.has("orders"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, QUEUE})
    void theTiersRecordReplacesADamagedDescription(String settings) throws Exception {
        play(CLUSTER, settings, s -> {
            s.archive("orders", "1");
            s.awaitTrim("orders");
            s.append("orders", "2");
            StreamId id = s.kept("orders").id();
            s.kill();
            describe(s, id, s.world.redis.registry().get(id.name()).replace("stripes", "strides"));
            s.start();
            s.assertWhole("orders", "1", "2");
        });
    }

    @Test
    void anOlderFolderWithADamagedRecordHidesNoYoungStream() throws Exception {
        play(SERVER_WITH_TIER, ShardScene.YOUNG, s -> {
            s.archive("orders", "1");
            s.awaitIdle("orders");
            s.stop();
            Path older = Files.createDirectories(s.directory().resolve("archive/orders/00000000007"));
            Files.writeString(older.resolve("stream.json"), "");
            s.start();
            s.assertWhole("orders", "1");
        });
    }
}
