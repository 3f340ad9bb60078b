package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.ingest.FixedDurableStream;
import dev.tidemark.keeper.FixedStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A long poll of the Durable Streams protocol, over reads that the test plays. The clock stands still, so the wait never runs out. */
class LongPollTest {
    private final EdgeFixture edge = new EdgeFixture().paused();
    private RawClient client;
    private FakeReads.FakeSubscription waiting;

    @BeforeEach
    void poll() throws Exception {
        edge.ingest.durable =
                FixedDurableStream.of(new FixedStream(edge.reads.stream("s").id, Map.of()), EdgeFixture.SMALL);
        client = edge.raw().send(EdgeFixture.head("GET /v1/stream/s?offset=-1&live=long-poll"));
        waiting = edge.subscription();
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        edge.close();
    }

    @Test
    void aGapEndsTheWaitWithoutAnEventAfterIt() throws IOException {
        Gap gap = new Gap(Position.ZERO, FakeStream.position(0), Gap.Reason.LOST, 1);
        edge.reads.gaps = List.of(gap);
        waiting.hello();
        waiting.play(poll -> poll.gap(gap, Position.ZERO));

        assertEquals(410, client.answer().status());
    }

    @Test
    void aPollGetsNothingOfANewStreamOfItsName() throws IOException {
        FakeStream next = new FakeStream("s", 1);
        waiting.play(poll -> poll.hello(next.id, next.end(), FakeReads.seam(next)));

        assertEquals(404, client.answer().status());
    }
}
