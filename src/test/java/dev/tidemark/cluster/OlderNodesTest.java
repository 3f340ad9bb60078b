package dev.tidemark.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.livelog.ClusterTable;
import dev.tidemark.remote.Dialer;
import dev.tidemark.support.Waiting;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A joining node beside one other line. Each reading of the table takes a second, and no link can be opened. */
class OlderNodesTest {
    private static final long DEAD_AFTER_MS = 10_000;

    private final Vertx vertx = Vertx.vertx();
    private final FakeClock clock = FakeClock.atStart();
    private int readings;
    private boolean isPortClosed;

    @AfterEach
    void close() {
        vertx.close().await();
    }

    /** Returns the refusal; empty if the node may join. */
    private String join(String fields, boolean beats) throws Exception {
        ClusterTable table = (ClusterTable) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {ClusterTable.class}, (proxy, method, with) -> {
                    assertEquals("heartbeat null", method.getName() + " " + with[1], "nothing is written");
                    clock.advanceMs(1_000);
                    readings++;
                    String line = (beats ? readings : 1) + " http://b:8441 accepting 0:1 - - -" + fields;
                    return Future.succeededFuture(new ClusterTable.Rows(Map.of("b-1", line), Map.of(), Set.of(), 0));
                });
        OlderNodes older = new OlderNodes(
                vertx,
                table,
                new Node.Options("a-1", "http://a:8441", 1, DEAD_AFTER_MS),
                locations -> (Dialer) url -> {
                    if (isPortClosed) {
                        locations.refused(url);
                    }
                    return Future.failedFuture("no link");
                },
                clock);
        Future<Void> checked = Future.future(
                promise -> vertx.runOnContext(there -> older.awaitNone().onComplete(promise)));
        return checked.map("")
                .otherwise(Throwable::getMessage)
                .toCompletionStage()
                .toCompletableFuture()
                .get(Waiting.DEADLINE_S, TimeUnit.SECONDS);
    }

    @Test
    void aNodeOfThisReleaseIsNotAsked() throws Exception {
        assertEquals("", join(" format=12 parts=1 calls=1", true));
        assertEquals(1, readings);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " format=11 parts=1", " format=11 parts=1 calls=1"})
    void aLivingNodeOfAnOlderFormatIsNamed(String fields) throws Exception {
        assertTrue(join(fields, true).startsWith("the node b-1 at http://b:8441 runs a release that is too old"));
    }

    @Test
    void aLivingNodeThatCannotBeAskedIsNamed() throws Exception {
        assertTrue(join(" format=12 parts=1", true).startsWith("the node b-1 at http://b:8441 doesn't respond"));
    }

    @ParameterizedTest
    @ValueSource(strings = {" format=11", " format=12"})
    void aSilentNodeIsAwaitedUntilItCountsAsDead(String fields) throws Exception {
        assertEquals("", join(fields, false));
        assertEquals(1 + DEAD_AFTER_MS / 1_000, readings);
    }

    @Test
    void aNodeWithAClosedPortIsAwaitedUntilItsLeasesHaveEnded() throws Exception {
        isPortClosed = true;
        assertEquals("", join(" format=11", false));
        assertTrue(readings * 1_000L > NodeLine.SILENCE_MS_MAX + 1_000, readings + " readings");
    }
}
