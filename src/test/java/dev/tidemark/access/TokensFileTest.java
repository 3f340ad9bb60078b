package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokensFileTest {
    private static final Rights RIGHTS = new Rights(List.of("a \"b\\", ""), List.of("größe: [x]"), false, true);

    @TempDir
    Path dir;

    private List<String> names(TokensFile tokens) {
        return tokens.list().stream().map(TokensFile.Listed::name).toList();
    }

    @Test
    void whatIsWrittenIsReadAgainAndWhatPeopleWroteStays() throws IOException {
        Path file = dir.resolve("tokens.yaml");
        TokensFile tokens = new TokensFile(file);
        String first = tokens.create("first", RIGHTS, 1_800_000_000_000L);
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        assertFalse(Files.readString(file).contains(first));
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));
        Files.writeString(
                file,
                Files.readString(file) + "# of the web team\nweb:\n  sha256: '" + Tokens.hash("w")
                        + "'\n\n# why\n\n  read: [web/]\n\n\n# the end");
        String second = tokens.create("second", Rights.ALL, Tokens.NEVER);
        assertEquals(List.of("first", "web", "second"), names(tokens));
        assertEquals(
                new TokensFile.Listed("first", RIGHTS, 1_800_000_000_000L),
                tokens.list().get(0));
        assertEquals(List.of("web/"), tokens.list().get(1).rights().read());
        assertTrue(tokens.revoke("web"));
        assertFalse(tokens.revoke("web"));
        assertEquals(List.of("first", "second"), names(tokens));
        assertTrue(Files.readString(file).contains("# of the web team\n"));
        assertTrue(Files.readString(file).contains("# the end\n"));
        assertEquals("rw-r-----", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
        assertFalse(first.equals(second));
        assertThrows(IllegalArgumentException.class, () -> tokens.create("first", RIGHTS, Tokens.NEVER));
        assertThrows(IllegalArgumentException.class, () -> tokens.create("a b", RIGHTS, Tokens.NEVER));
    }

    @Test
    void revokingRemovesOneEntryWhateverStandsAroundIt() {
        for (int seed = 0; seed < 50; seed++) {
            Random random = new Random(seed);
            String end = random.nextBoolean() ? "\n" : "\r\n";
            int linesMax = seed == 0 ? 10_000 : 4;
            List<String> filler = List.of("", "  ", "# a: b", "\t# c");
            StringBuilder file = new StringBuilder();
            List<Tokens.Entry> entries = new ArrayList<>();
            List<String> written = new ArrayList<>();
            for (String name : List.of("a", "b", "c")) {
                int from = file.length();
                List<String> prefixes = IntStream.range(0, 1 + random.nextInt(linesMax))
                        .mapToObj(i -> "p" + i)
                        .toList();
                entries.add(new Tokens.Entry(
                        name, Tokens.hash(name), new Rights(prefixes, List.of(), false, false), Tokens.NEVER));
                file.append(name + ":" + end + "  sha256: '" + Tokens.hash(name) + "'" + end + "  read:" + end);
                prefixes.forEach(prefix -> file.append(filler.get(random.nextInt(3)) + end + "  - " + prefix + end));
                written.add(file.substring(from));
                file.append((filler.get(random.nextInt(4)) + end).repeat(random.nextInt(linesMax)));
            }
            assertEquals(entries, Tokens.parse(file.toString()), "seed " + seed);
            int revoked = random.nextInt(3);
            assertEquals(
                    file.toString().replace(written.get(revoked), ""),
                    Tokens.without(file.toString(), entries.get(revoked).name()),
                    "seed " + seed);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bad",
                "bad:",
                "bad: {",
                "bad: [a, b]",
                "bad: {sha256: 12}",
                "bad: {sha256: \"HASH\", reed: [a]}",
                "bad: {sha256: \"HASH\", read: a}",
                "bad: {sha256: \"HASH\", admin: yes please}",
                "bad: {sha256: \"HASH\", expires: soon}",
                "bad: {sha256: \"HASH\"}\nbad: {sha256: \"HASH\", admin: true}",
                "  bad: {sha256: \"HASH\"}",
                "\t- \u0001"
            })
    void aBadEntryLocksNobodyElseOut(String bad) {
        String good = "good: {sha256: \"" + Tokens.hash("t") + "\", read: [\"\"]}\n";
        List<Tokens.Entry> read = Tokens.parse("# all\n" + bad.replace("HASH", Tokens.hash("bad")) + "\n" + good);
        assertEquals(
                List.of(new Tokens.Entry(
                        "good", Tokens.hash("t"), new Rights(List.of(""), List.of(), false, false), Tokens.NEVER)),
                read.stream().filter(entry -> !entry.name().equals("bad")).toList());
        assertTrue(read.stream().noneMatch(entry -> entry.rights().admin()));
    }
}
