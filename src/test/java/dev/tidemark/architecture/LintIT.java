package dev.tidemark.architecture;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.NpmModules;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.Smoke;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks the code in other languages than Java, except for the files in {@code lint-exempt.txt}. Each check first gets a bad file, so a
 * check that finds nothing at all fails too.
 */
@Timeout(Waiting.TEST_DEADLINE_S)
@Smoke
class LintIT {
    private static final Path PROJECT = Path.of("").toAbsolutePath();
    private static final Set<String> NOT_OURS = Set.of(".git", ".idea", "node_modules", "target");
    private static final Pattern SHELL = Pattern.compile("#!.*\\b(ba|da)?sh\\b|# shellcheck shell=");

    private static Path modules;

    @TempDir
    Path bad;

    @Test
    void eslint() throws Exception {
        List<String> eslint = List.of(
                Program.NODE.path(),
                module("node_modules/eslint/bin/eslint.js"),
                "--max-warnings=0",
                "--config=" + module("eslint.config.js"));
        write("tools/a.mjs", "console.log(missing);\n");

        assertFinds("no-undef", findings(bad, eslint, LintIT::isJavaScript));
        assertEquals("", findings(PROJECT, eslint, LintIT::isJavaScript));
    }

    @Test
    void tscCheckJs() throws Exception {
        write("src/main/a.js", "/** @param {number} n */\nexport const shout = n => n.toUpperCase();\n");
        write("src/main/b.js", "export const untyped = n => n;\n");
        write("src/main/c.js", "export { follow } from './resources/web/examples/chart.js';\n");
        write("src/main/resources/web/examples/chart.js", "export const follow = exempt => exempt;\n");
        write("docs/examples/d.mjs", "console.log(process.argv.first);\n");

        String found = typeErrors(bad);
        assertFinds("d.mjs(1,26): error TS2339", found);
        assertFinds("a.js(2,29): error TS2339", found);
        assertFinds("b.js(1,24): error TS7006", found);
        assertFalse(found.contains("chart.js"), found);
        assertEquals("", typeErrors(PROJECT));
    }

    @Test
    void shellCheck() throws Exception {
        List<String> shellCheck = List.of(Program.SHELLCHECK.path(), "--external-sources", "--format=gcc");
        write("bin/without-ending", "#!/usr/bin/env bash\nls $1\n");

        assertFinds("SC2086", findings(bad, shellCheck, LintIT::isScript));
        assertEquals("", findings(PROJECT, shellCheck, LintIT::isScript));
    }

    /** The compiler also reports on the exempt files that a checked one imports. Those lines are dropped. */
    private static String typeErrors(Path root) throws Exception {
        List<String> tsc = new ArrayList<>(List.of(Program.NODE.path(), module("node_modules/typescript/bin/tsc")));
        tsc.addAll(List.of(
                "--allowJs --checkJs --noEmit --strict --skipLibCheck --target es2022 --module es2022".split(" ")));
        Set<String> exempt = exempt();
        Predicate<Path> isExample = file -> root.relativize(file).startsWith("docs/examples");
        String all = findings(
                root,
                tsc,
                isExample
                        .negate()
                        .and(file ->
                                isJavaScript(file) && !root.relativize(file).startsWith("src/test")));
        // The examples run in Node.js, and import the client by its name.
        tsc.addAll(List.of(
                "--moduleResolution", "bundler", "--types", "node", "--typeRoots", module("node_modules/@types")));
        all += findings(root, tsc, isExample.and(LintIT::isJavaScript));
        return Stream.of(all.split("\n(?! )"))
                .filter(error -> !exempt.contains(error.split("\\(")[0]))
                .collect(Collectors.joining("\n"));
    }

    /** The output of a check that fails; empty if it passes, or has no file to look at. */
    private static String findings(Path root, List<String> check, Predicate<Path> kind) throws Exception {
        Set<String> exempt = exempt();
        List<String> files = filesBelow(root, root.resolve("data"))
                .filter(kind)
                .map(file -> root.relativize(file).toString())
                .filter(file -> !exempt.contains(file))
                .toList();
        if (files.isEmpty()) {
            return "";
        }
        Process process = new ProcessBuilder(
                        Stream.concat(check.stream(), files.stream()).toList())
                .directory(root.toFile())
                .redirectErrorStream(true)
                .start();
        String out = new String(process.getInputStream().readAllBytes(), UTF_8);
        int code = process.waitFor();
        return code == 0 ? "" : out.isBlank() ? "exit code " + code : out;
    }

    /** @param data the data directory of a server that was started in the project's folder */
    private static Stream<Path> filesBelow(Path path, Path data) {
        if (!Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            return Stream.of(path).filter(Files::isRegularFile);
        }
        try (Stream<Path> inside = Files.list(path)) {
            return inside.toList().stream()
                    .filter(child -> !NOT_OURS.contains(child.getFileName().toString()) && !child.equals(data))
                    .flatMap(child -> filesBelow(child, data));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean isJavaScript(Path file) {
        return file.toString().matches(".*\\.[cm]?js");
    }

    private static boolean isScript(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            return file.toString().endsWith(".sh")
                    || SHELL.matcher(new String(in.readNBytes(80), ISO_8859_1)).lookingAt();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Set<String> exempt() throws IOException {
        return Set.copyOf(Files.readAllLines(Path.of("src/test/resources/lint-exempt.txt")));
    }

    private static String module(String file) throws Exception {
        if (modules == null) {
            modules = NpmModules.install("lint").toAbsolutePath();
        }
        return modules.resolve(file).toString();
    }

    private void write(String name, String text) throws IOException {
        Files.createDirectories(bad.resolve(name).getParent());
        Files.writeString(bad.resolve(name), text);
    }

    private static void assertFinds(String rule, String findings) {
        assertTrue(findings.contains(rule), "expected " + rule + " in: " + findings);
    }
}
