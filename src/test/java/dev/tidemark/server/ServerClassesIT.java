package dev.tidemark.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The training run fails, because this class has no {@code main}. */
class ServerClassesIT {

    @TempDir
    Path cache;

    @Test
    void aFailedTrainingLeavesAnEmptyArchiveSoThatNoStartRepeatsIt() throws IOException {
        Path archive = cache.resolve("classes");

        assertThrows(IOException.class, () -> new ServerClasses(archive, getClass()).writeIfRoom(600L << 20));

        assertEquals(0, Files.size(archive));
        assertFalse(Files.exists(cache.resolve("classes.work")));
    }

    @Test
    void anArchiveThatExistsStays() throws Exception {
        Path archive = Files.writeString(cache.resolve("classes"), "prepared");

        new ServerClasses(archive, getClass()).write();

        assertEquals("prepared", Files.readString(archive));
    }
}
