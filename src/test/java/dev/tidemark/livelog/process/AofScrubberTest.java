package dev.tidemark.livelog.process;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AofScrubberTest implements AofScrubber.Redis {

    private final FakeClock clock = FakeClock.atStart();
    private final AofScrubber scrubbing = new AofScrubber(this, 10_000, clock);
    private String answer = "Background append only file rewriting started";
    private String outcome = "aof_last_bgrewrite_status:ok aof_last_rewrite_time_sec:0";
    private boolean isRunning;
    private int rewrites;
    private int cleanUps;
    private Future<?> cleanUp = Future.succeededFuture();

    @Override
    public Future<String> rewrite() {
        rewrites++;
        return Future.succeededFuture(answer);
    }

    @Override
    public Future<String> persistence() {
        return Future.succeededFuture("aof_rewrite_in_progress:" + (isRunning ? "1 " : "0 ") + outcome);
    }

    @Override
    public Future<?> removeLeftovers() {
        cleanUps++;
        return cleanUp;
    }

    private int rewritesIn(int seconds) {
        rewrites = 0;
        for (int i = 0; i < seconds; i++) {
            clock.advanceMs(1_000);
            scrubbing.poll();
        }
        return rewrites;
    }

    @Test
    void aStartAndEachDeletionGetARewriteAndNothingElseDoes() {
        assertEquals(1, rewritesIn(5));
        // The rewrite under way may have the stream.
        scrubbing.deleted();
        scrubbing.deleted();
        assertEquals(1, rewritesIn(60));
        assertEquals(0, rewritesIn(60));
    }

    @Test
    void aRewriteThatIsRefusedOrFailsDoesNotCount() {
        answer = "";
        assertEquals(2, rewritesIn(6));
        answer = "Background append only file rewriting started";
        outcome = "aof_last_bgrewrite_status:err";
        assertEquals(1, rewritesIn(2));
        outcome = "aof_last_bgrewrite_status:ok aof_last_rewrite_time_sec:-1";
        assertEquals(1, rewritesIn(6));
        outcome = "aof_last_bgrewrite_status:ok aof_last_rewrite_time_sec:0";
        assertEquals(1, rewritesIn(60));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # response to the request | status of the last rewrite | its seconds
            ''                                                            | ok  |  0
            ERR Background append only file rewriting already in progress | ok  |  0
            Background append only file rewriting scheduled               | ok  |  0
            Background append only file rewriting started                 | err |  0
            Background append only file rewriting started                 | ok  | -1
            """)
    void erasedEventsAreGoneOnlyAfterARewriteHasBegunAndSucceeded(String response, String status, int seconds) {
        String started = answer;
        String succeeded = outcome;
        answer = response;
        outcome = "aof_last_bgrewrite_status:" + status + " aof_last_rewrite_time_sec:" + seconds;
        BooleanSupplier isGone = scrubbing.erased();

        assertEquals(1, rewritesIn(1));
        assertTrue(rewritesIn(13) > 0);
        assertFalse(isGone.getAsBoolean());
        assertEquals(0, cleanUps);

        answer = started;
        outcome = succeeded;
        assertEquals(1, rewritesIn(60));
        assertTrue(isGone.getAsBoolean());
        assertEquals(1, cleanUps);
    }

    @Test
    void anErasureDuringARewriteNeedsAnotherOne() {
        BooleanSupplier first = scrubbing.erased();
        isRunning = true;
        assertEquals(1, rewritesIn(10));
        BooleanSupplier second = scrubbing.erased();
        assertEquals(0, rewritesIn(10));
        assertFalse(first.getAsBoolean());

        isRunning = false;
        assertEquals(0, rewritesIn(1));
        assertTrue(first.getAsBoolean());
        assertFalse(second.getAsBoolean());

        assertEquals(1, rewritesIn(2));
        assertTrue(second.getAsBoolean());
    }

    @Test
    void erasedEventsAreNotGoneWhileAKilledRewritesFileStays() {
        cleanUp = Future.failedFuture(new IOException("permission denied"));
        BooleanSupplier isGone = scrubbing.erased();
        assertEquals(3, rewritesIn(14));
        assertFalse(isGone.getAsBoolean());

        cleanUp = Future.succeededFuture();
        assertEquals(1, rewritesIn(60));
        assertTrue(isGone.getAsBoolean());
    }
}
