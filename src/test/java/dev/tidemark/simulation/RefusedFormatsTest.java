package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.HeaderSample;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A record that a full disk refuses begins no stored format. {@code FullDiskIT} has the appends to a server's own Redis. */
class RefusedFormatsTest {
    private static String idFile(ShardScene s) throws IOException {
        return Files.readString(s.site.directoryOf(0).resolve("id"));
    }

    private static void assertBeginsOnlyWithRoom(ShardScene s, long freeBytes, Runnable write) throws IOException {
        s.archive("s", "1");
        // The first fold begins the format of blocks in the background.
        s.run(1_000);
        String before = idFile(s);
        s.world.freeBytes = freeBytes;

        Problem refusal = assertThrows(Problem.class, write::run);

        assertTrue(refusal.detail().contains("would be left on the disk"), refusal::detail);
        assertEquals(before, idFile(s));
        s.world.freeBytes = World.ROOMY_BYTES;
        write.run();
        assertNotEquals(before, idFile(s));
    }

    @ParameterizedTest
    @ValueSource(strings = {FOLDERS, YOUNG})
    void aRefusedCreation(String settings) throws Exception {
        play(
                SERVER,
                settings,
                s -> assertBeginsOnlyWithRoom(s, 40 << 20, () -> s.create("new", Map.of("event_max_age", "1d"))));
    }

    @Test
    void aRefusedChangeOfAYoungStream() throws Exception {
        play(
                SERVER,
                YOUNG,
                s -> assertBeginsOnlyWithRoom(s, 2 << 20, () -> s.create("s", Map.of("event_max_age", "1d"))));
    }

    @Test
    void aRefusedFirstHeaderOfAYoungStream() throws Exception {
        String events = HeaderSample.lines(HeaderSample.ALL.subList(0, 3));
        play(
                SERVER,
                YOUNG,
                s -> assertBeginsOnlyWithRoom(
                        s, 2 << 20, () -> s.call(s.appending("s", HeaderSample.TYPE, events, ProducerHeaders.NONE))));
    }
}
