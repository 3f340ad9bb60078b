package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.proxy.FrontProxy;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java client and streams that end, against a real server. */
@Timeout(Waiting.TEST_DEADLINE_S)
class FinishClientIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private final TidemarkClient client = TidemarkClient.at(SERVER.url());

    /** Notes payloads, and the calls that tell of the stream's life. */
    private static class Calls implements Subscriber {
        final List<String> seen = new CopyOnWriteArrayList<>();

        @Override
        public void event(Event event) {
            seen.add(event.text());
        }

        @Override
        public void waiting() {
            seen.add("waiting");
        }

        @Override
        public void onFinish(String reason) {
            seen.add("finish " + reason);
        }
    }

    private List<String> followed(String stream, Follow from) {
        Calls calls = new Calls();
        client.subscribe(stream, from, calls).done().join();
        return calls.seen;
    }

    @Test
    void aSubscriberWaitsForItsStreamAndEndsWithTheFinish() {
        Calls calls = new Calls();
        Subscription subscription = client.subscribe("run", Follow.latest().waiting(), calls);
        Waiting.await().until(() -> calls.seen.contains("waiting"));
        Producer producer =
                client.producer("run").finishAfterIdle(Duration.ofHours(1)).expireAfter(Duration.ofDays(1));
        producer.append(NewEvent.json("1"));
        Appended last = producer.finish(List.of(NewEvent.json("2")), "all \"dône\"");
        subscription.done().join();
        String finish = "finish all \"dône\"";
        assertEquals(List.of("waiting", "1", "2", finish), calls.seen);
        assertEquals(last.cursor(), subscription.cursor());

        for (Follow behind : List.of(
                Follow.after(last.cursor()), Follow.latest(), Follow.earliest().filter("@.x"))) {
            assertEquals(List.of(finish), followed("run", behind));
        }
        assertEquals(
                List.of(Optional.empty(), Optional.of("all \"dône\"")),
                client.tail("run", 2).events().stream().map(Event::finishReason).toList());
        assertTrue(producer.finish("again").duplicate());
        TidemarkException refused = assertThrows(TidemarkException.class, () -> producer.append(NewEvent.json("3")));
        assertEquals(
                List.of("urn:tidemark:problem:finished", TidemarkException.Stored.NO),
                List.of(refused.type(), refused.stored()));
        JsonObject settings = SERVER.api().get(Api.stream("run")).json().getJsonObject("settings");
        assertEquals("1h 1d", settings.getString("finish_after_idle") + " " + settings.getString("expire_after"));
    }

    @Test
    void eventsAreNotMissedIfTheStreamComesBetweenTwoConnections() throws Exception {
        try (FrontProxy proxy = new FrontProxy(SERVER::url)) {
            Calls calls = new Calls();
            Subscription subscription = TidemarkClient.at(proxy.url())
                    .subscribe("between", Follow.latest().waiting(), calls);
            Waiting.await().until(() -> calls.seen.contains("waiting"));
            proxy.badGateway(true);
            SERVER.stopAndRestart();
            TidemarkClient.at(SERVER.url()).producer("between").finish(List.of(NewEvent.json("1")), "done");
            proxy.badGateway(false);
            subscription.done().join();
            assertEquals(List.of("waiting", "1", "finish done"), calls.seen);
        }
    }

    @Test
    void aSubscriberThatFailsAtTheFinishGetsItAgain() {
        Producer producer = client.producer("failing");
        String before = producer.append(NewEvent.json("1")).cursor();
        producer.finish("done");
        Subscription subscription = client.subscribe("failing", Follow.earliest(), new Calls() {
            @Override
            public void onFinish(String reason) {
                throw new IllegalStateException("not now");
            }
        });
        assertThrows(CompletionException.class, subscription.done()::join);
        assertEquals(before, subscription.cursor());
        assertEquals(List.of("finish done"), followed("failing", Follow.after(before)));
    }

    @Test
    void aWorkerEndsOnlyWhenNothingOfAFinishedStreamIsPending() {
        Producer producer = client.producer("jobs");
        producer.append(List.of(NewEvent.json("1"), NewEvent.json("2")));
        Group group = client.group("jobs", "g");
        group.create(Map.of("ack_wait", "1h"));
        Group.Taken held = group.take("other", 1, Duration.ZERO);
        List<String> seen = new CopyOnWriteArrayList<>();
        Worker worker = client.consume("jobs", "g", new Handler() {
            @Override
            public void handle(Event event) {
                seen.add(event.text());
            }

            @Override
            public void onFinish() {
                seen.add("finish");
            }
        });
        producer.finish("done");
        Waiting.await().until(() -> group.show().acknowledged() == 1);
        assertFalse(group.take("other", 1, Duration.ZERO).finished());
        group.release("other", List.of(held.events().get(0).id()), Duration.ZERO);
        worker.done().join();
        assertEquals(List.of("2", "1", "finish"), seen);
        assertEquals(2, group.show().acknowledged());
        assertTrue(group.take("other", 1, Duration.ofSeconds(30)).finished());
    }
}
