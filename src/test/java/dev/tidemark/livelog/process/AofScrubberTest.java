package dev.tidemark.livelog.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.FakeClock;
import io.vertx.core.Future;
import org.junit.jupiter.api.Test;

class AofScrubberTest implements AofScrubber.Redis {

    private final FakeClock clock = FakeClock.atStart();
    private final AofScrubber scrubbing = new AofScrubber(this, 10_000, clock);
    private String answer = "Background append only file rewriting started";
    private String outcome = "aof_last_bgrewrite_status:ok aof_last_rewrite_time_sec:0";
    private int rewrites;

    @Override
    public Future<String> rewrite() {
        rewrites++;
        return Future.succeededFuture(answer);
    }

    @Override
    public Future<String> persistence() {
        return Future.succeededFuture("aof_rewrite_in_progress:0 " + outcome);
    }

    @Override
    public Future<?> removeLeftovers() {
        return Future.succeededFuture();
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
}
