package dev.tidemark.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.LineProgram;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.GroupCaller;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The workers of {@code docs/java.md} and {@code docs/redis.md}, run as they stand there. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class WorkerExamplesIT {
    private static final String URL = "http://127.0.0.1:8440";
    private static final int PORT = TestJvms.freePort();

    @RegisterExtension
    static final RunningServer SERVER =
            new RunningServer(Map.of("TIDEMARK_RESP_PORT", Integer.toString(PORT), "TIDEMARK_RESP_WRITE", "true"));

    @Test
    void inJava(@TempDir Path folder) throws Exception {
        Path source = Files.writeString(
                folder.resolve("Mailer.java"),
                Page.of("docs/java.md").blocks("java").get(1).replace(URL, SERVER.url()));
        assertEquals(
                201,
                SERVER.api()
                        .append("orders", List.of("\"nobody\"", "\"ada@example.org\""))
                        .status());
        GroupCaller group = new GroupCaller(SERVER.api(), "orders", "mail");

        try (LineProgram java =
                new LineProgram(ServerProcess.java(), "-cp", "target/tidemark-client.jar", source.toString())) {
            java.await("mail", program -> program.lines().contains("mailed \"ada@example.org\""));
            group.await("acknowledged", 1);
        }

        assertEquals("no address", group.pending("?dead=true").get(0).getString("reason"));
    }

    @Test
    void inPythonOverAKillOfTheServer() throws Exception {
        var unused = Program.PYTHON.path();
        String program = Page.of("docs/redis.md").blocks("python").get(0).replace("6380", Integer.toString(PORT));
        // Debian's redis-py is for Debian's Python.
        if (new ProcessBuilder("sh", "-c", "/usr/bin/python3 -c 'import redis'")
                        .start()
                        .waitFor()
                != 0) {
            throw Program.PYTHON.missing("has no module redis");
        }
        try (LineProgram python = new LineProgram("/usr/bin/python3", "-c", program)) {
            new GroupCaller(SERVER.api(), "invoices", "print").await("consumer_count", 1);
            addInvoice(1);
            SERVER.killAndRestart();
            addInvoice(2);

            assertEquals(
                    List.of("printed {'invoice': '1'}", "printed {'invoice': '2'}"),
                    printedThrough(python, "printed {'invoice': '2'}"));
        }
    }

    /** Adds an invoice, and waits until it is acknowledged. */
    private static void addInvoice(int number) throws IOException {
        try (RespSocket producer = new RespSocket(PORT)) {
            assertTrue(producer.ask("XADD", "invoices", "*", "invoice", Integer.toString(number))
                    .startsWith("$"));
        }
        new GroupCaller(SERVER.api(), "invoices", "print").await("acknowledged", number);
    }

    private static List<String> printedThrough(LineProgram python, String last) throws InterruptedException {
        python.await(last, program -> program.lines().contains(last));
        return python.lines().stream()
                .filter(line -> line.startsWith("printed"))
                .toList();
    }
}
