package dev.tidemark.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Follows pages as a reader does, on free ports, and in a folder that is empty until {@link #copyExamples}.
 *
 * <ul>
 *   <li>A block after "save this as `NAME`:" becomes that file.
 *   <li>An {@code sh} block with {@code tidemark serve} replaces the server, unless that runs in the background.
 *   <li>Any other {@code sh} block must print the {@code text} block that comes directly after it, or else nothing.
 * </ul>
 */
final class Walkthrough implements AutoCloseable {
    private static final Pattern STEP = Pattern.compile(
            "(?ms)(?:[Ss]ave this as `([^`]+)`:\n\n)?^```(\\w*)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?");
    private static final Pattern PORT = Pattern.compile("\\b(8440|8441|6380|6390|8000)\\b");

    private static final Pattern SERVE = Pattern.compile("(?m)tidemark serve(?!.*&$)");

    private final Path folder;
    private final Map<String, Integer> ports;
    private final Terminals terminals;

    /** @param sitePort the port of the reader's own web pages */
    Walkthrough(Path folder, int sitePort) throws IOException {
        this.folder = folder;
        int port = TestJvms.freePort();
        ports = Map.of(
                "8440",
                port,
                "8441",
                TestJvms.freePort(),
                "6380",
                TestJvms.freePort(),
                "6390",
                TestJvms.freePort(),
                "8000",
                sitePort);
        terminals = new Terminals(folder, port);
    }

    Terminals terminals() {
        return terminals;
    }

    String withOurPorts(String text) {
        return PORT.matcher(text).replaceAll(port -> String.valueOf(ports.get(port.group())));
    }

    /** Makes the folder look like a clone to the files of {@code docs/examples}. Only their ports change. */
    void copyExamples() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("docs/examples"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copy = folder.resolve(file);
                Files.createDirectories(copy.getParent());
                Files.writeString(Files.copy(file, copy), withOurPorts(Files.readString(file)));
            }
        }
        for (String clients : List.of("package.json", "src")) {
            Files.createSymbolicLink(folder.resolve(clients), Path.of(clients).toAbsolutePath());
        }
    }

    /** Takes all steps of a page, or of a part of one. */
    void follow(String markdown) throws IOException {
        String text = withOurPorts(markdown);
        List<MatchResult> steps = STEP.matcher(text).results().toList();
        int compared = 0;
        for (MatchResult step : steps) {
            String name = step.group(1);
            boolean commands = step.group(2).equals("sh");
            String code = step.group(3);
            String shown = step.group(4);
            if (name != null) {
                Path file = folder.resolve(name);
                Files.createDirectories(file.getParent());
                Files.writeString(file, code);
            } else if (commands && SERVE.matcher(code).find()) {
                terminals.serve(code);
            } else if (commands) {
                ShownOutput.assertMatches(shown == null ? "" : shown, terminals.run(code), code);
                compared += shown == null ? 0 : 1;
            }
        }
        assertEquals(text.lines().filter("```text"::equals).count(), compared, "outputs that were compared");
    }

    @Override
    public void close() {
        terminals.close();
    }
}
