package dev.tidemark.manual;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Signals;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A copy of {@code docs/examples}, of which one is started with the README's command. It must leave nothing behind. */
final class RunningExample implements AutoCloseable {
    final Terminals shell;

    private final Path log;
    private final Walkthrough reader;
    private int starts = 1;

    RunningExample(Path folder) throws IOException {
        log = folder.resolve("example.log");
        reader = new Walkthrough(folder, TestJvms.freePort());
        reader.copyExamples();
        shell = reader.terminals();
        assertEquals("", shell.run("mkdir tmp; export TMPDIR=$PWD/tmp; touch example.log"));
    }

    static String command(String example) {
        String command = "docs/examples/run " + example;
        assertTrue(Page.of("README.md").text().contains(command), "the README lacks " + command);
        return command;
    }

    /** Returns the address that the example says to open. */
    String start(String example, Program... needed) throws IOException {
        var unused = Stream.of(needed).map(Program::path).toList();
        assertEquals("", shell.run(command(example) + " >> example.log 2>&1 &"));
        return awaitPrinted("Open (http\\S*\\w)\\.?\\s", 1);
    }

    /** Returns the group of the pattern's nth match. */
    String awaitPrinted(String pattern, int nth) {
        Pattern wanted = Pattern.compile(pattern);
        List<String> found = await().until(
                        () -> wanted.matcher(Files.readString(log))
                                .results()
                                .map(match -> match.group(1))
                                .toList(),
                        all -> all.size() >= nth);
        return found.get(nth - 1);
    }

    /** Sends a signal to the present server. After TERM and KILL, the example starts another one. */
    void signal(String name) throws IOException, InterruptedException {
        Signals.send(name, awaitServer());
        starts += List.of("TERM", "KILL").contains(name) ? 1 : 0;
    }

    /** Returns the server's process id, once it is ready. */
    long awaitServer() {
        return Long.parseLong(awaitPrinted("kill -9 (\\d+)\n", starts));
    }

    @Override
    public void close() throws IOException {
        try (reader) {
            // A test that has failed may have left the server frozen.
            assertEquals("", shell.run("""
                    kill -CONT $(grep -oP 'kill -9 \\K\\d+' example.log | tail -1) 2> /dev/null || true
                    for job in $(jobs -p); do kill $job 2> /dev/null || true; done; wait; ls tmp
                    """));
        }
    }
}
