package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code append --idempotency-key}, and the advice for an input that needs another command. */
@Smoke
class IdempotencyKeyIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static Run run(int exitCode, String input, String command) {
        Run run = new Run().input(input);
        assertEquals(exitCode, run.command((command + " --url " + SERVER.url()).split(" ")), run::err);
        return run;
    }

    @Test
    void aRepeatedInputIsStoredOnceAlsoIfItExceedsABatch() {
        String input = "1\n".repeat(2_500) + "no json\n";
        String first = run(0, input, "append once --idempotency-key k").out();
        Run again = run(0, input, "append once --idempotency-key k");

        assertEquals(first, again.out());
        assertTrue(again.err().contains("stored before"), again::err);
        assertTrue(run(1, "2\n", "append once --idempotency-key k").err().contains("another body"));
        assertEquals(2_501, run(0, "", "read once").out().lines().count());
    }

    @Test
    void anInputThatExceedsARequestStoresNothing() {
        assertTrue(run(1, "1\n".repeat(10_001), "append large --idempotency-key k")
                .err()
                .contains("10000 lines"));
        run(2, "1\n", "append large --idempotency-key é");
        assertEquals(404, SERVER.api().get(Api.stream("large")).status());
    }

    @Test
    void anExportInAppendAndPlainLinesInImportGetAdvice() {
        run(0, "{\"a\":1}\n", "append source");
        assertTrue(
                run(0, run(0, "", "export source").out(), "append copy").err().contains("tidemark import"));
        assertTrue(run(1, "{\"a\":1}\n", "import plain -").err().contains("--time-field"));
    }
}
