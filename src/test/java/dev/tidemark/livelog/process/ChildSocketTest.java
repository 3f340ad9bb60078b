package dev.tidemark.livelog.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ChildSocketTest {

    @TempDir
    Path dir;

    private Path directory(String permissions) throws IOException {
        return Files.setPosixFilePermissions(
                Files.createDirectory(dir.resolve("redis")), PosixFilePermissions.fromString(permissions));
    }

    @ParameterizedTest
    @ValueSource(strings = {"rwx--x---", "rwx-----x"})
    void noSocketLiesWhereOthersCanEnter(String permissions) throws IOException {
        Path open = directory(permissions);
        Path here = Files.createFile(ChildSocket.in(open));

        Path chosen = ChildSocket.choose(open);

        assertFalse(chosen.startsWith(open));
        assertThrows(IOException.class, () -> ChildSocket.prepare(here));
        ChildSocket.remove(here, open);
        ChildSocket.remove(chosen, open);
        assertTrue(Files.exists(here), "a file of others stays");
        assertFalse(Files.exists(chosen.getParent()));
    }

    @Test
    void aRemovedDirectoryIsMadeAgainButNoLinkIsFollowed() throws IOException {
        Path own = directory("rwx------");
        Files.delete(own);

        ChildSocket.prepare(own.resolve("redis.sock"));

        assertEquals("rwx------", PosixFilePermissions.toString(Files.getPosixFilePermissions(own)));
        Path link = Files.createSymbolicLink(dir.resolve("link"), own);
        assertThrows(IOException.class, () -> ChildSocket.prepare(link.resolve("redis.sock")));
    }
}
