package dev.tidemark.cli.logs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.support.Imitated;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands' files as on Windows. A zip file has no modes and no inodes either, and its directories can't be opened. */
class WindowsFilesTest {
    private static final Rights READER = new Rights(List.of("*"), List.of(), false, false);

    private FileSystem files;

    @BeforeEach
    void open(@TempDir Path dir) throws IOException {
        files = FileSystems.newFileSystem(dir.resolve("drive.zip"), Map.of("create", "true"));
    }

    @AfterEach
    void close() throws IOException {
        files.close();
    }

    @Test
    void tokensAreCreatedAndRevoked() {
        TokensFile tokens = new TokensFile(files.getPath("/tokens.yaml"));
        tokens.create("one", READER, Long.MAX_VALUE);
        tokens.create("two", READER, Long.MAX_VALUE);
        assertTrue(tokens.revoke("one"));
        assertEquals("two", tokens.list(leftOut -> {}).get(0).name());
    }

    @Test
    void followingALogIsRefused() throws IOException {
        Path log = Files.writeString(files.getPath("/app.log"), "line\n");
        assertTrue(assertThrows(CommandFailure.class, () -> LogFile.Entry.of(log))
                .message()
                .contains("WSL 2"));
    }

    @Test
    void directoriesAreMadeWithoutBeingOpened() throws Throwable {
        assertThrows(IOException.class, () -> Disk.createDirectories(files.getPath("/on/linux")));
        Imitated.on("Windows 11", () -> Disk.createDirectories(files.getPath("/backup/streams")));
        assertTrue(Files.isDirectory(files.getPath("/backup/streams")));
    }
}
