package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.support.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TokenCommandIT {

    @TempDir
    Path dir;

    private Path file() {
        return dir.resolve("tokens.yaml");
    }

    private Command token(String words) {
        return Command.run(
                Stream.concat(Stream.of(("token " + words).split(" ")), Stream.of("--file", file().toString()))
                        .toList());
    }

    private static List<String> only(String right, String option) {
        return option.startsWith("--" + right) ? List.of("a/") : List.of();
    }

    @ParameterizedTest
    @CsvSource({
        "--read a/, read [a/]",
        "--append a/, append [a/]",
        "--write a/, write [a/]",
        "--consume a/, consume [a/]",
        "--manage a/, manage [a/]",
        "--metrics, metrics",
        "--admin, admin"
    })
    void anOptionGrantsItsRightAlone(String option, String listed) {
        token("create shop " + option).succeeded();

        Rights rights = new Rights(
                only("read", option),
                only("append", option),
                only("write", option),
                only("consume", option),
                only("manage", option),
                option.equals("--admin"),
                option.equals("--metrics"));
        TokensFile.Listed stored = new TokensFile(file()).list(none -> {}).get(0);
        assertEquals(List.of(rights, Long.MAX_VALUE), List.of(stored.rights(), stored.expiresMs()));
        assertEquals("shop  " + listed, token("list").succeeded().text().strip());
    }

    @ParameterizedTest
    @CsvSource({"create shop, 2", "create shop --admin --expires soon, 2", "create first --admin, 1", "revoke shop, 1"})
    void aRefusedCommandChangesNothing(String words, int exit) throws IOException {
        token("create first --metrics").succeeded();
        String before = Files.readString(file());

        assertEquals(exit, token(words).exit());

        assertEquals(before, Files.readString(file()));
    }

    @Test
    void aListShowsExpiriesButNoRevokedToken() throws IOException {
        token("create brief --metrics --expires 1d").succeeded();
        token("create gone --admin").succeeded();
        token("revoke gone").succeeded();
        Files.writeString(file(), "broken: {sha256: 12}\n", StandardOpenOption.APPEND);

        Command list = token("list");

        assertEquals(1, list.exit());
        assertTrue(list.text().startsWith("brief  metrics  expires 20"), list::text);
        assertFalse(list.text().contains("gone"));
    }
}
