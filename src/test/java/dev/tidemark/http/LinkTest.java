package dev.tidemark.http;

import static dev.tidemark.http.EdgeFixture.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import dev.tidemark.http.forward.LinkDialer;
import dev.tidemark.http.forward.NodeTrust;
import dev.tidemark.http.forward.RequestForwarder;
import dev.tidemark.remote.Dialer;
import dev.tidemark.remote.LinkedShards;
import dev.tidemark.remote.RunsOnce;
import dev.tidemark.remote.ServedShard;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Waiting;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.internal.VertxInternal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Calls between nodes, over real ports for nodes. The shard and the cluster's table are fakes. */
class LinkTest {
    private static final NodeTrust TRUST = new NodeTrust(null);
    private static final long HOLD_MS = 20_000;

    private final EdgeFixture fixture = new EdgeFixture();
    private final Vertx vertx = fixture.vertx;
    private final Node first = new Node("first", EdgeFixture.SECRET, HOLD_MS);
    private final Node second = new Node("second", EdgeFixture.SECRET, HOLD_MS);

    interface Calls {
        Future<String> greet(String whom);

        Future<byte[]> zeros(int count);

        Future<Void> refuse();

        /** Answers only on the node with this name. */
        Future<String> onlyAt(String node);

        /** Gives the node's {@code outcome}. */
        @RunsOnce
        Future<String> once();
    }

    private final class Node implements Calls {
        final SettableShards places = new SettableShards();
        final Map<Integer, ServedShard> served = new ConcurrentHashMap<>();
        final AtomicInteger dialed = new AtomicInteger();
        final Semaphore waiting = new Semaphore(0);
        final Promise<String> outcome = Promise.promise();
        final String name;
        final Dialer dialer;
        final LinkedShards shards;
        final HttpEdge edge;
        final Calls calls;

        Node(String name, String secret, long holdMs) {
            this.name = name;
            dialer = new LinkDialer(vertx, places, secret, TRUST);
            Dialer counted = url -> dialer.dial(url).onSuccess(socket -> dialed.incrementAndGet());
            shards = new LinkedShards(
                    vertx,
                    List.of(Calls.class),
                    new LinkedShards.Ports(places, served, counted, holdMs, ClientMemory.unlimited(), Clock.system()));
            calls = shards.at(0, Calls.class);
            edge = fixture.newEdge(
                    new RequestForwarder.Options(places, secret, TRUST, holdMs, "http://" + name, true, shards, null),
                    EdgeFixture.options(EdgeFixture.SMALL, EdgeFixture.SHORT).forNodes("127.0.0.1", 0, false),
                    1 << 20,
                    100);
            await(vertx.deployVerticle(edge));
        }

        void take(Node... told) {
            served.put(0, new ServedShard(Map.of(Calls.class, this)));
            places.here = true;
            for (Node other : told) {
                other.places.moveTo(edge.port());
            }
        }

        void leave() {
            places.here = false;
            Objects.requireNonNull(served.remove(0)).leave();
        }

        void awaitCall() throws InterruptedException {
            assertTrue(waiting.tryAcquire(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        }

        @Override
        public Future<String> greet(String whom) {
            return Future.succeededFuture(name + " greets " + whom);
        }

        @Override
        public Future<byte[]> zeros(int count) {
            return Future.succeededFuture(new byte[count]);
        }

        @Override
        public Future<Void> refuse() {
            waiting.release();
            return Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "Redis is away"));
        }

        @Override
        public Future<String> once() {
            waiting.release();
            return outcome.future();
        }

        @Override
        public Future<String> onlyAt(String node) {
            waiting.release();
            return node.equals(name)
                    ? Future.succeededFuture(name)
                    : Promise.<String>promise().future();
        }
    }

    @AfterEach
    void close() {
        fixture.close();
    }

    private static Problem problem(Future<?> call) {
        return (Problem) await(call.transform(done -> Future.succeededFuture(done.cause())));
    }

    @Test
    void callsOfAllLoopsShareOneConnectionAndEndOnTheirContexts() {
        second.take(first);
        List<Future<String>> answers = new ArrayList<>();
        for (int loop = 0; loop < 4; loop++) {
            Context context = ((VertxInternal) vertx).createEventLoopContext();
            List<Promise<String>> results = IntStream.range(0, 500)
                    .mapToObj(i -> Promise.<String>promise())
                    .toList();
            results.forEach(result -> answers.add(result.future()));
            context.runOnContext(here -> IntStream.range(0, 500)
                    .forEach(i -> first.calls
                            .greet("no. " + i)
                            .map(text -> context.equals(Vertx.currentContext()) ? text : "elsewhere")
                            .onComplete(results.get(i))));
        }
        for (int i = 0; i < answers.size(); i++) {
            assertEquals("second greets no. " + i % 500, await(answers.get(i)));
        }
        assertEquals(1, first.dialed.get());
        assertEquals(2_000, first.shards.metrics.calls.sum());
        assertTrue(second.shards.metrics.sentBytes.sum() > 2_000 * 20);
    }

    @Test
    void aShardOnThisNodeIsCalledDirectly() {
        first.take();
        assertEquals("first greets itself", await(first.calls.greet("itself")));
        assertEquals(0, first.dialed.get());
    }

    @Test
    void moreAnswersThanAClientMayLeaveWaitingArriveOverTheSameConnection() {
        second.take(first);
        List<Future<Integer>> answers = IntStream.range(0, 12)
                .mapToObj(i -> first.calls.zeros(9 << 20).map(bytes -> bytes.length))
                .toList();
        answers.forEach(answer -> assertEquals(9 << 20, await(answer)));
        assertEquals(1, first.dialed.get());
    }

    @Test
    void aLinkOutlivesTheIdleTimeOfClients() throws Exception {
        second.take(first);
        await(first.calls.greet("before"));
        try (RawClient idle = new RawClient(second.edge.port())) {
            assertTrue(idle.isClosedByServer());
        }
        await(first.calls.greet("after"));
        assertEquals(1, first.dialed.get());
    }

    @Test
    void aProblemOfAServedShardIsNotRepeated() {
        second.take(first);
        Problem problem = problem(first.calls.refuse());
        assertEquals(Problem.Kind.UNAVAILABLE, problem.kind());
        assertEquals("Redis is away", problem.detail());
        assertEquals(Map.of("stored", "no"), problem.fields());
        assertEquals(1, second.waiting.availablePermits());
    }

    @Test
    void aCallFollowsAShardThatLeavesThisNode() throws Exception {
        first.take();
        Future<String> call = first.calls.onlyAt("second");
        first.awaitCall();
        first.leave();
        second.take(first);
        assertEquals("second", await(call));
    }

    @Test
    void aCallFollowsAShardThatLeavesTheOtherNode() throws Exception {
        second.take(first);
        Future<String> call = first.calls.onlyAt("first");
        second.awaitCall();
        second.leave();
        first.take();
        assertEquals("first", await(call));
    }

    @Test
    void aCallLeavesASilentNodeOnceThatIsDead() throws Exception {
        second.take(first);
        Future<String> call = first.calls.onlyAt("first");
        second.awaitCall();
        first.take();
        assertFalse(call.isComplete());
        first.places.dead = true;
        assertEquals("first", await(call));
    }

    @Test
    void aNodeStopsWhileACallWaitsThere() throws Exception {
        second.take(first);
        Future<String> call = first.calls.onlyAt("first");
        second.awaitCall();
        await(vertx.undeploy(second.edge.deploymentID()));
        assertTrue(first.places.refusals.tryAcquire(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        first.take();
        assertEquals("first", await(call));
    }

    @Test
    void aShardThatNobodyServesIsUnavailable() {
        Problem problem = problem(new Node("alone", EdgeFixture.SECRET, 50).calls.greet("nobody"));
        assertEquals(Problem.Kind.UNAVAILABLE, problem.kind());
        assertTrue(problem.detail().startsWith("no node serves shard 0 now"), problem::detail);
    }

    /** Begins a call that runs once, at the second node. The first one would answer it at once. */
    private Future<String> onceAtSecond() throws InterruptedException {
        first.outcome.complete("first");
        second.take(first);
        Future<String> call = first.calls.once();
        second.awaitCall();
        return call;
    }

    @Test
    void aCallThatRunsOnceIsNotRepeatedWhenItsShardLeaves() throws Exception {
        Future<String> call = onceAtSecond();
        second.leave();
        first.take();
        assertEquals(Map.of("stored", "unknown"), problem(call).fields());
        assertEquals(0, first.waiting.availablePermits());
    }

    @Test
    void aCallThatRunsOnceIsNotRepeatedWhenItsLinkBreaks() throws Exception {
        Future<String> call = onceAtSecond();
        first.take();
        first.places.dead = true;
        assertEquals(Map.of("stored", "unknown"), problem(call).fields());
        assertEquals(0, first.waiting.availablePermits());
    }

    @Test
    void aShardThatHasLeftStillAnswersACallThatRunsOnce() throws Exception {
        Future<String> call = onceAtSecond();
        second.leave();
        second.outcome.complete("second");
        first.take();
        assertEquals("second", await(call));
    }

    @Test
    void aCallThatRunsOnceFollowsAShardThatHasStoredNothing() throws Exception {
        Future<String> call = onceAtSecond();
        second.leave();
        second.outcome.fail(Problem.unavailable(Problem.Stored.NO, "the shard stops"));
        first.take();
        assertEquals("first", await(call));
    }

    @Test
    void aCallThatRunsOnceIsRepeatedWhileItReachesNoNode() throws Exception {
        first.outcome.complete("first");
        second.take(first);
        await(vertx.undeploy(second.edge.deploymentID()));
        Future<String> call = first.calls.once();
        assertTrue(first.places.refusals.tryAcquire(Waiting.DEADLINE_S, TimeUnit.SECONDS));
        first.take();
        assertEquals("first", await(call));
        assertEquals(
                Map.of("stored", "no"),
                problem(new Node("alone", EdgeFixture.SECRET, 50).calls.once()).fields());
    }

    @Test
    void anotherSecretGetsNoLink() {
        Node stranger = new Node("stranger", "fedcba9876543210", HOLD_MS);
        second.take(stranger);
        AssertionError refusal = assertThrows(
                AssertionError.class, () -> await(stranger.dialer.dial(Objects.requireNonNull(stranger.places.url))));
        assertTrue(refusal.toString().contains("status 403"), refusal::toString);
    }

    @Test
    void aCallThatIsTooLargeIsRefused() {
        second.take(first);
        assertEquals(
                Problem.Kind.TOO_LARGE,
                problem(first.calls.greet("x".repeat(5 << 20))).kind());
    }

    @Test
    void onlyRegisteredInterfacesCanBeCalled() {
        assertThrows(IllegalArgumentException.class, () -> first.shards.at(0, Runnable.class));
    }

    @Test
    void aFrameOfAnImpossibleLengthEndsItsLinkAlone() {
        second.take(first);
        Promise<Void> closed = Promise.promise();
        await(first.dialer.dial(Objects.requireNonNull(first.places.url)).onSuccess(link -> {
            link.start(bytes -> {}, () -> {}, closed::complete);
            link.write(Buffer.buffer().appendInt(Integer.MAX_VALUE));
        }));
        await(closed.future());
        assertEquals("second greets you", await(first.calls.greet("you")));
    }
}
