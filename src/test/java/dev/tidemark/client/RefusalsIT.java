package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.support.Command;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Refusals that the client gets over, such as an expired token. */
@Timeout(Waiting.TEST_DEADLINE_S)
class RefusalsIT {
    private static final Answer EXPIRED = Answer.problem(401, "\"title\":\"Unauthorized\"");
    private static final Answer NO_STREAMS = json("{'streams':[],'next':null}");

    private static Answer json(String body) {
        return Answer.json(200, body.replace('\'', '"'));
    }

    @Test
    void aTokenIsRenewedOnlyAfterARefusalAndNotForEver() {
        try (FakeServer server = new FakeServer()) {
            AtomicInteger asked = new AtomicInteger();
            TidemarkClient client = TidemarkClient.builder(server.url())
                    .token(() -> {
                        if (asked.incrementAndGet() == 2) {
                            throw new IllegalStateException("the login service is down");
                        }
                        return "t" + asked;
                    })
                    .build();
            server.answer(request -> request.token().endsWith("t3") ? NO_STREAMS : EXPIRED);
            assertEquals(0, client.streams("").count() + client.streams("").count());
            assertEquals(3, asked.get());

            server.answer(request -> EXPIRED);
            server.refuseStreams(EXPIRED);
            for (CompletableFuture<Void> done : List.of(
                    client.subscribe("s", Follow.latest(), event -> {}).done(),
                    client.consume("s", "g", event -> {}).done())) {
                assertEquals(
                        "401 Unauthorized",
                        assertThrows(CompletionException.class, done::join)
                                .getCause()
                                .getMessage());
            }
        }
    }

    @Test
    void aCommandReadsItsTokenFileAgain(@TempDir Path dir) throws IOException {
        Path file = Files.writeString(dir.resolve("token"), "old\n");
        Path renewed = Files.writeString(dir.resolve("renewed"), "new\n");
        try (FakeServer server = new FakeServer()) {
            server.answer(request -> renewed.toFile().renameTo(file.toFile()) ? EXPIRED : NO_STREAMS);
            assertEquals(
                    0,
                    Command.against(server.url(), "streams", "--token-file", file.toString())
                            .exit());
            assertEquals(
                    List.of("Bearer old", "Bearer new"),
                    server.requests().stream().map(FakeServer.Request::token).toList());
        }
    }

    @Test
    void aListWalksItsPages() {
        try (FakeServer server = new FakeServer()) {
            server.answer(request -> switch (request.uri()) {
                case "/v1/streams?prefix=b" -> json("{'streams':[{'stream':'b1'}],'next':'b1'}");
                case "/v1/streams?prefix=b&after=b1" -> json("{'streams':[],'next':'b2'}");
                default -> json("{'streams':[{'stream':'b3'}],'next':null}");
            });
            TidemarkClient client = TidemarkClient.builder(server.url())
                    .retryIf(failed -> false)
                    .build();
            assertEquals(
                    List.of("b1", "b3"),
                    client.streams("b").map(ListedStream::name).toList());

            server.answer(request -> json("{'streams':[],'missing_shards':[1]}"));
            assertEquals(
                    TidemarkException.INCOMPLETE,
                    assertThrows(TidemarkException.class, () -> client.streams(""))
                            .type());
        }
    }

    @Test
    void aSendWithoutATokenDoesNotGetTheNextUsers() throws Exception {
        try (FakeServer server = new FakeServer()) {
            CountDownLatch wasAsked = new CountDownLatch(1);
            Thread signingIn = Thread.currentThread();
            AtomicBoolean signsIn = new AtomicBoolean();
            TidemarkClient client = TidemarkClient.builder(server.url())
                    .token(() -> {
                        wasAsked.countDown();
                        // The thread waits only in renewToken.
                        return signsIn.get() && signingIn.getState() != Thread.State.RUNNABLE ? "bob" : "";
                    })
                    .build();
            server.answer(request -> EXPIRED);
            var sent = client.producer("room").send(NewEvent.json("1"));
            wasAsked.await();
            signsIn.set(true);
            client.renewToken();
            signsIn.set(false);
            String message = assertThrows(CompletionException.class, sent::join).getMessage();
            assertTrue(message.contains("its token is gone"), message);
        }
    }
}
