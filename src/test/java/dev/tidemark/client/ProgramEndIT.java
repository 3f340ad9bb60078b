package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.support.LineProgram;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.TestJvms;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Programs that end while the client has work. */
@Tag("client")
class ProgramEndIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    /** Takes a URL, and the way to end, which is also its stream. */
    public static final class Ending {
        private Ending() {}

        public static void main(String[] args) {
            TidemarkClient client = TidemarkClient.at(args[0]);
            Producer producer = client.producer(args[1]);
            for (int n = 0; n < 50; n++) {
                var unused = producer.send(NewEvent.json("" + n));
            }
            if (args[1].equals("exit")) {
                System.exit(0);
            } else if (args[1].equals("handler")) {
                client.flush();
                CompletableFuture<Worker> worker = new CompletableFuture<>();
                Runtime.getRuntime()
                        .addShutdownHook(new Thread(() -> worker.join().close()));
                worker.complete(client.consume(args[1], "g", Consume.defaults().max(10), event -> {
                    if (event.text().equals("3")) {
                        System.exit(0);
                    }
                }));
                worker.join().done().join();
            }
        }
    }

    private static String outputOf(String url, String way) throws InterruptedException {
        try (LineProgram program = new LineProgram(
                ServerProcess.java(),
                TestJvms.FIRST_COMPILER,
                "-cp",
                System.getProperty("java.class.path"),
                Ending.class.getName(),
                url,
                way)) {
            program.awaitEnd();
            return String.join("\n", program.lines());
        }
    }

    @Test
    void theEndOfMainLosesNoEvent() throws InterruptedException {
        String output = outputOf(SERVER.url(), "return");
        assertEquals(
                50, TidemarkClient.at(SERVER.url()).tail("return", 99).events().size(), output);
    }

    @Test
    void anExitNamesTheOpenEvents() throws InterruptedException {
        try (FakeServer silent = new FakeServer()) {
            silent.answer(request -> FakeServer.Answer.silence());
            String output = outputOf(silent.url(), "exit");
            assertTrue(output.contains("50 unacknowledged events, the first for stream 'exit'"), output);
        }
    }

    @Test
    void theEndOfMainLogsTheFailures() throws InterruptedException {
        try (FakeServer refusing = new FakeServer()) {
            refusing.answer(request -> FakeServer.Answer.problem(403, "\"detail\":\"no right\""));
            String output = outputOf(refusing.url(), "refused");
            assertTrue(
                    output.matches("(?s).*WARNING: sends have failed unseen: \\d+ to 'refused' .403 no right.*"),
                    output);
        }
    }

    @Test
    void aHandlerThatExitsKeepsItsFinishedWork() throws InterruptedException {
        String output = outputOf(SERVER.url(), "handler");
        assertEquals(
                3, TidemarkClient.at(SERVER.url()).group("handler", "g").show().acknowledged(), output);
    }
}
