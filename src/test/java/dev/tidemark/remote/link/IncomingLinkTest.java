package dev.tidemark.remote.link;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Problem;
import dev.tidemark.remote.LinkMetrics;
import dev.tidemark.remote.LinkSocket;
import dev.tidemark.remote.wire.FrameReader;
import dev.tidemark.remote.wire.Frames;
import dev.tidemark.remote.wire.Operation;
import dev.tidemark.remote.wire.Operations;
import dev.tidemark.remote.wire.WireIn;
import dev.tidemark.remote.wire.WireOut;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Waiting;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class IncomingLinkTest {
    private static final int BUDGET_BYTES = 64 << 10;

    interface Calls {
        Future<String> text(int length);
    }

    /** Hands over some calls at its start, and collects the responses. */
    private static final class Peer implements LinkSocket {
        final CompletableFuture<List<byte[]>> responses = new CompletableFuture<>();
        private final List<WireOut> calls;
        private final List<byte[]> got = new ArrayList<>();
        private final FrameReader reader = new FrameReader(Frames.RESPONSE_BYTES_MAX, got::add);

        Peer(List<WireOut> calls) {
            this.calls = calls;
        }

        @Override
        public void start(Consumer<Buffer> bytes, Runnable drained, Runnable closed) {
            calls.forEach(call -> bytes.accept(Buffer.buffer(Arrays.copyOf(call.array(), call.length()))));
        }

        @Override
        public void write(Buffer bytes) {
            reader.read(bytes);
            if (got.size() == calls.size()) {
                responses.complete(got);
            }
        }

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public boolean isFull() {
            return false;
        }

        @Override
        public void pause() {}

        @Override
        public void resume() {}

        @Override
        public void cut() {}
    }

    @Test
    void aCallThatHasRunIsNeverReportedAsNotStored() throws Exception {
        Operations operations = new Operations(List.of(Calls.class));
        Operation text = operations.of(Calls.class.getMethod("text", int.class));
        Peer peer = new Peer(List.of(BUDGET_BYTES, 10, BUDGET_BYTES).stream()
                .map(length -> Frames.call(0, text, new Object[] {length}))
                .toList());
        ClientMemory memory = new ClientMemory(BUDGET_BYTES, 1 << 10, () -> null, Clock.system());
        Vertx vertx = Vertx.vertx();
        try {
            Context context = vertx.getOrCreateContext();
            IncomingLink link = new IncomingLink(
                    context,
                    peer,
                    operations,
                    call -> Future.succeededFuture("x".repeat((int) call.arguments()[0])),
                    new LinkMetrics(),
                    memory);
            context.runOnContext(here -> link.run(Promise.promise().future()));
            List<byte[]> responses = peer.responses.get(Waiting.DEADLINE_S, SECONDS);

            assertEquals("x".repeat(BUDGET_BYTES), Frames.readResult(new WireIn(responses.get(0)), text));
            assertEquals("x".repeat(10), Frames.readResult(new WireIn(responses.get(1)), text));
            Problem refusal = assertThrows(Problem.class, () -> Frames.readResult(new WireIn(responses.get(2)), text));
            assertEquals(Problem.Kind.OVERLOADED, refusal.kind());
            assertEquals("unknown", refusal.fields().get("stored"));
        } finally {
            vertx.close().await();
        }
    }
}
