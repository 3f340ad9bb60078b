package dev.tidemark.access;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokensFileTest {
    private static final Rights RIGHTS =
            new Rights(List.of("a \"b\\", "*"), List.of("größe: [x]"), List.of("jobs/"), false, true);

    @TempDir
    Path dir;

    private List<String> names(TokensFile tokens) {
        return tokens.list(reason -> {}).stream().map(TokensFile.Listed::name).toList();
    }

    @Test
    void onlyTokensThatMayHaveAnotherReachAreNamed() throws IOException {
        StringBuilder text = new StringBuilder();
        for (String entry : List.of(
                "word read: [rooms/7]",
                "star write: ['jobs/*'], manage: ['*']",
                "folder read: [rooms/, orders-]",
                "empty read: ['']",
                "checked read: [rooms/7], syntax: 2")) {
            String[] parts = entry.split(" ", 2);
            text.append("%s: {sha256: '%s', %s}\n".formatted(parts[0], Tokens.hash(parts[0]), parts[1]));
        }
        TokensFile tokens = new TokensFile(Files.writeString(dir.resolve("tokens.yaml"), text));
        tokens.create("new", new Rights(List.of("rooms/7", "a*"), List.of("*"), false, false), Tokens.NEVER);

        assertEquals(
                List.of(
                        "token 'word' has another reach than before 0.8.0: 'rooms/7' now covers only that stream and"
                                + " 'rooms/7/…', unless you write 'rooms/7*'. Add 'syntax: 2' to its entry once that is right",
                        "token 'star' has another reach than before 0.8.0: 'jobs/*' now covers all streams that begin with"
                                + " 'jobs/'; '*' now covers all streams. Add 'syntax: 2' to its entry once that is right"),
                tokens.changedReaches());
    }

    @Test
    void anEmptyPrefixCreatesNoToken() {
        TokensFile tokens = new TokensFile(dir.resolve("tokens.yaml"));
        Rights empty = new Rights(List.of("a/"), List.of(""), false, false);
        assertEquals(
                "a prefix is empty; for all streams, write '*'",
                assertThrows(IllegalArgumentException.class, () -> tokens.create("a", empty, Tokens.NEVER))
                        .getMessage());
        assertEquals(List.of(), names(tokens));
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
                tokens.list(reason -> {}).get(0));
        assertEquals(List.of("web/"), tokens.list(reason -> {}).get(1).rights().read());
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
                        .mapToObj(i -> "p" + i + "/")
                        .toList();
                entries.add(new Tokens.Entry(
                        name, Tokens.hash(name), new Rights(prefixes, List.of(), false, false), Tokens.NEVER));
                file.append(name + ":" + end + "  sha256: '" + Tokens.hash(name) + "'" + end + "  read:" + end);
                prefixes.forEach(prefix -> file.append(filler.get(random.nextInt(3)) + end + "  - " + prefix + end));
                written.add(file.substring(from));
                file.append((filler.get(random.nextInt(4)) + end).repeat(random.nextInt(linesMax)));
            }
            assertEquals(entries, parse(file.toString()), "seed " + seed);
            int revoked = random.nextInt(3);
            assertEquals(
                    file.toString().replace(written.get(revoked), ""),
                    new TokensText(file.toString()).without(entries.get(revoked).name()),
                    "seed " + seed);
        }
    }

    /** Entries in each style of YAML, with any indentation, line end and encoding. */
    @Test
    void validYamlIsReadAndEditedHoweverItIsSaved() throws IOException {
        Path file = dir.resolve("tokens.yaml");
        TokensFile tokens = new TokensFile(file);
        List<String> styles = List.of(
                "NAME: {sha256: \"HASH\", read: [\"010\", \"😀\"], expires: \"2027-03-01T00:00:00Z\"}",
                "NAME:\n  sha256: HASH # why\n  read:\n  - 010\n  - 😀\n  expires: 2027-03-01T00:00:00Z",
                "'NAME' : {\n    read: [010, 😀],\n    sha256: 'HASH', expires: 2027-03-01 01:00:00+01\n  }");
        for (int seed = 0; seed < 60; seed++) {
            Random random = new Random(seed);
            boolean inBraces = random.nextInt(4) == 0;
            String indent = " ".repeat(random.nextInt(3));
            StringBuilder text =
                    new StringBuilder("# größe 😀\n" + (random.nextBoolean() ? "---\n" : "") + (inBraces ? "{\n" : ""));
            List<String> names = new ArrayList<>(List.of("a", "read", "123"));
            for (String name : names) {
                String entry = styles.get(inBraces ? 0 : random.nextInt(3));
                text.append(indent
                        + entry.replace("NAME", name)
                                .replace("HASH", Tokens.hash(name))
                                .replace("\n", "\n" + indent));
                text.append(inBraces ? ",\n" : "\n\n# kept\n");
            }
            String end = List.of("\n", "\r\n", "\r").get(random.nextInt(3));
            Charset charset = List.of(UTF_8, UTF_16LE, UTF_16BE).get(random.nextInt(3));
            String mark = charset.equals(UTF_8) && random.nextBoolean() ? "" : "\uFEFF";
            byte[] saved =
                    (mark + text + (inBraces ? "}\n" : "")).replace("\n", end).getBytes(charset);
            Files.write(file, saved);
            Rights rights = new Rights(List.of("010", "😀"), List.of(), false, false);
            assertEquals(
                    names.stream()
                            .map(name -> new TokensFile.Listed(name, rights, 1_803_859_200_000L))
                            .toList(),
                    tokens.list(Assertions::fail),
                    "seed " + seed);
            tokens.create("new", RIGHTS, Tokens.NEVER);
            assertEquals(4, tokens.list(Assertions::fail).size(), "seed " + seed);
            assertTrue(tokens.revoke("new"));
            assertArrayEquals(saved, Files.readAllBytes(file), "seed " + seed);
            assertTrue(tokens.revoke(names.remove(random.nextInt(3))));
            assertEquals(names, names(tokens), "seed " + seed);
        }
    }

    @Test
    void anEntryThatHasSlippedIsReadButAFieldThatHasSlippedSpoilsItsEntry() {
        String a = "a:\n  sha256: " + Tokens.hash("a") + "\n";
        String b = "b:\n  sha256: " + Tokens.hash("b") + "\n";
        assertEquals(parse(a + b), Tokens.parse(a + " " + b, Assertions::fail));
        assertEquals(parse(a + b), Tokens.parse(a + "\uFEFF" + b, Assertions::fail));
        for (String indent : List.of("", " ", "   ", "\t")) {
            List<String> leftOut = new ArrayList<>();
            assertEquals(parse(b), Tokens.parse(a + indent + "expires: 2020-01-01T00:00:00Z\n" + b, leftOut::add));
            assertTrue(leftOut.get(0).contains("token 'a' is left out"), leftOut.toString());
        }
    }

    @Test
    void whatCopyingFromAPageLeavesIsNamed() {
        List<String> leftOut = new ArrayList<>();
        Tokens.parse("# a\u00A0comment\na:\u00A0{sha256: x}\n", leftOut::add);
        Tokens.parse("```yaml\n", leftOut::add);
        assertTrue(leftOut.get(0).contains("line 2 has the invisible character U+00A0"), leftOut.toString());
        assertTrue(leftOut.get(1).contains("line 1 is a fence of Markdown"), leftOut.toString());
    }

    @Test
    void anEntryThatOthersReferToIsNotRevokedByBreakingThem() throws IOException {
        String text =
                "a: &a {sha256: " + Tokens.hash("a") + ", read: [x]}\nb: {<<: *a, sha256: " + Tokens.hash("b") + "}\n";
        Path file = Files.writeString(dir.resolve("tokens.yaml"), text);
        TokensFile tokens = new TokensFile(file);
        assertEquals(List.of("x"), tokens.list(reason -> {}).get(1).rights().read());
        assertThrows(IllegalArgumentException.class, () -> tokens.revoke("a"));
        assertEquals(text, Files.readString(file));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "bad",
                "bad:",
                "bad: {",
                "bad: [a, b]",
                "bad: {sha256: 12}",
                "bad: &x {sha256: \"HASH\", admin: true, <<: *x}",
                "bad:\n  sha256: HASH\n  admin: true\n  read:\n  -",
                "bad: {sha256: \"HASH\", admin: true, expires: 20270301}",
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
        List<Tokens.Entry> read = parse("# all\n" + bad.replace("HASH", Tokens.hash("bad")) + "\n" + good);
        assertEquals(
                List.of(new Tokens.Entry(
                        "good", Tokens.hash("t"), new Rights(List.of("*"), List.of(), false, false), Tokens.NEVER)),
                read.stream().filter(entry -> !entry.name().equals("bad")).toList());
        assertTrue(read.stream().noneMatch(entry -> entry.rights().admin()));
    }

    private static List<Tokens.Entry> parse(String file) {
        return Tokens.parse(file, reason -> {});
    }

    @ParameterizedTest
    @ValueSource(strings = {"<<: *a, OWN", "OWN, <<: *a"})
    void anEntrysOwnFieldsOutrankThoseThatItMerges(String fields) {
        String own = "sha256: " + Tokens.hash("b") + ", admin: false, write: [b/]";
        String text = "a: &a {sha256: " + Tokens.hash("a") + ", admin: true, read: [x/], write: ['']}\nb: {"
                + fields.replace("OWN", own) + "}\n";
        assertEquals(
                new Tokens.Entry(
                        "b", Tokens.hash("b"), new Rights(List.of("x/"), List.of("b/"), false, false), Tokens.NEVER),
                parse(text).get(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"x x a", "x a x", "a x x x"})
    void revokingRemovesEachEntryOfTheName(String names) throws IOException {
        StringBuilder text = new StringBuilder();
        for (String name : names.split(" ", -1)) {
            text.append(name + ": {sha256: " + Tokens.hash(name + text.length()) + ", admin: true}\n");
        }
        Path file = Files.writeString(dir.resolve("tokens.yaml"), text);

        assertTrue(new TokensFile(file).revoke("x"));

        assertEquals(
                text.toString().lines().filter(line -> line.startsWith("a:")).toList(), Files.readAllLines(file));
    }
}
