package dev.tidemark.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PathTextTest {
    @TempDir
    Path dir;

    @Test
    void theHomeDirectoryIsExpandedAtTheStart() {
        for (String text : List.of("~/a/b", "~//a/b", "$HOME/a/b", "${HOME}/a/b")) {
            assertEquals(Path.of("/home/x/a/b"), PathText.parse(text, "/home/x", dir), text);
        }
        for (String text : List.of("./~/a", "/a/~", "a~", "./null", "nullable", "/mnt/c$/a")) {
            assertEquals(Path.of(text), PathText.parse(text, "/home/x", dir));
        }
    }

    @Test
    void otherWordsThatNobodyExpandsAreRefused() {
        for (String text :
                List.of("~", "null", "NULL", "~bob/a", "$DATA", "/srv/${USER}", "~/$X", "$HOMES/a", "%APPDATA%/a")) {
            assertThrows(IllegalArgumentException.class, () -> PathText.parse(text, "/home/x", dir), text);
        }
        assertThrows(IllegalArgumentException.class, () -> PathText.parse("~/a", "?", dir));
    }

    @Test
    void aFolderThatHasSuchANameKeepsItsStreams() throws IOException {
        Files.createDirectories(dir.resolve("~/a"));
        assertEquals(Path.of("~/a"), PathText.parse("~/a", "/home/x", dir));
    }

    @Test
    void eachLayerOfTheSettingsIsExpandedHoweverTheFileIsSaved() throws IOException {
        Path file = Files.writeString(dir.resolve("a.yaml"), "\uFEFFdata: ~/streams\r\n", StandardCharsets.UTF_16LE);
        Configuration read = ConfigurationLoader.load(
                file,
                Map.of("TIDEMARK_TEST_CLOCK_FILE", "${HOME}/clock"),
                Map.of(ConfigurationKey.AUTH_TOKENS_FILE, "~/tokens"),
                Configuration.Start.NORMAL);
        Path home = PathText.parse("~/");
        assertTrue(home.isAbsolute());
        assertEquals(home.resolve("streams"), read.get(ConfigurationKey.DATA));
        assertEquals(home.resolve("clock"), read.get(ConfigurationKey.TEST_CLOCK_FILE));
        assertEquals(home.resolve("tokens"), read.get(ConfigurationKey.AUTH_TOKENS_FILE));
    }
}
