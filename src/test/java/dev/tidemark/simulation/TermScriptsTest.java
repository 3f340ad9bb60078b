package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.shard.Shard;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An owner claims the tier before it serves, unless the last one has ended, and asks the tier after each change of Redis. */
class TermScriptsTest {
    private static final String UNSAFE = FOLDERS + " cluster.unsafe_takeover=true";

    /** Leaves an archived event, and a voucher. */
    private static void begin(ShardScene s) throws IOException {
        s.archive("s", "one");
        s.run(10_000);
    }

    private static void loseTier(ShardScene s) {
        s.site.trouble(600_000);
        s.world.failingRequestsPercent = 100;
    }

    private static void restartRedis(ShardScene s) {
        s.world.saveRedis().run();
    }

    private static void awaitOwner(ShardScene s, Owner node) {
        assertTrue(s.world.time.runUntil(() -> s.site.owner == node && s.site.isServed(), 30_000));
    }

    private static Owner pauseOwner(ShardScene s) {
        s.site.owner.machine.pause();
        return s.site.owner;
    }

    private static Owner addOwner(ShardScene s) throws IOException {
        Owner next = s.site.add();
        awaitOwner(s, next);
        return next;
    }

    private static boolean isAcknowledged(ShardScene s, Owner at) {
        return at.await(
                "an append",
                s.site.sendVia(at, "append", s.appending("s", "application/json", "0", ProducerHeaders.NONE)));
    }

    private static boolean hasCompleteTail(ShardScene s, Owner at) {
        Future<TailAnswer> tail =
                s.site.sendVia(at, "tail", backend -> backend.reads().tail(new StreamName("s"), 9, View.LIVE, 1 << 16));
        return at.await("a tail", tail) && tail.result().complete();
    }

    private static void assertWaits(ShardScene s, Owner at, String awaited) {
        s.site.via = at;
        JsonObject status = new Operator(s.world, s.site, s.model).status();
        s.site.via = null;
        assertEquals(awaited, status.getJsonArray("shards").getJsonObject(0).getString("waits_for"));
        assertTrue(status.getJsonArray("problems").contains("the shards [0] wait for " + awaited), status::encode);
        String health = at.backend().health().checks().toString();
        assertTrue(health.contains("the shards [0] wait for " + awaited), health);
    }

    /** Brings the tier back, and checks that the event is in a gap before any later one. */
    private static void assertAnnounced(ShardScene s, Position lost) throws IOException {
        s.world.failingRequestsPercent = 0;
        s.run(30_000);
        s.append("s", "last");
        ScriptedClient.Read read = s.read("s");
        assertEquals(List.of("one", "last"), read.events());
        assertTrue(History.liesIn(read.gaps(), lost), read::toString);
    }

    // ---- claim before you serve

    @ParameterizedTest
    @ValueSource(longs = {6_000, 45_000})
    void aTakeOverFromASilentOrKilledNodeWaitsForTheTier(long waitMs) throws Exception {
        for (boolean isKilled : List.of(true, false)) {
            play(CLUSTER, FOLDERS, s -> {
                begin(s);
                loseTier(s);
                Owner old = pauseOwner(s);
                Owner next = s.site.add();
                if (isKilled) {
                    s.site.kill(old, false);
                }
                s.world.time.run(waitMs);
                assertNull(next.serving(0));
                assertWaits(s, next, "object storage, which must have the claim of the next owner");

                s.world.failingRequestsPercent = 0;

                awaitOwner(s, next);
                assertFalse(s.site.isInterim());
                s.append("s", "two");
                s.run(15_000);
                s.assertWhole("s", "one", "two");
            });
        }
    }

    @Test
    void anUnsafeTakeOverFromASilentNodeNeedsNoTier() throws Exception {
        play(CLUSTER, UNSAFE, s -> {
            begin(s);
            loseTier(s);
            pauseOwner(s);
            assertTrue(isAcknowledged(s, addOwner(s)));
        });
    }

    @Test
    void theSuccessorsOfKilledOwnersNeedNoTier() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            loseTier(s);
            s.killAndStartInterim();
            s.append("s", "two");
            s.killAndStartInterim();
            s.append("s", "three");
            s.world.failingRequestsPercent = 0;
            s.run(15_000);
            s.assertWhole("s", "one", "two", "three");
        });
    }

    @Test
    void theSuccessorOfAnOwnerThatHasHandedOverNeedsNoClaim() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            Owner leaving = s.site.owner;
            s.site.add();
            s.world.refusedWrites = "put owner.*";
            // A node with a full disk hands its shards over, and its port stays open.
            leaving.machine.isDiskFull = true;
            assertTrue(s.world.time.runUntil(() -> s.site.isInterim() && s.site.isServed(), 30_000));
            assertTrue(isAcknowledged(s, s.site.owner));
        });
    }

    @Test
    void theEndOfAStartThatHadNoRightToServeGivesNoneToTheNext() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            loseTier(s);
            pauseOwner(s);
            Owner waiting = s.site.add();
            s.world.time.run(6_000);
            s.site.kill(waiting, false);
            Owner next = s.site.add();
            assertFalse(s.world.time.runUntil(() -> next.serving(0) != null, 30_000));
        });
    }

    /** Such an owner may have served without a claim, beside a paused one. Older versions leave the same voucher. */
    @Test
    void theEndOfAnUnsafeOwnerWithoutAClaimGivesNoRightToServe() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            loseTier(s);
            pauseOwner(s);
            s.settings.put("cluster.unsafe_takeover", "true");
            s.site.kill(addOwner(s), false);
            s.settings.remove("cluster.unsafe_takeover");
            Owner next = s.site.add();
            assertFalse(s.world.time.runUntil(() -> next.serving(0) != null, 30_000));
        });
    }

    // ---- ask after each change of Redis

    @ParameterizedTest
    @CsvSource({
        "false,false,false,false",
        "false,true,false,false",
        "true,true,false,false",
        "false,false,true,false",
        "false,true,true,false",
        "false,false,false,true",
        "false,true,false,true"
    })
    void aWokenOwnerServesNothingAfterASuccessorThatRedisHasForgotten(
            boolean isEmptied, boolean lacksTier, boolean hadNoClaim, boolean hidesRun) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.world.redisReports.hidesRun = hidesRun;
            if (hidesRun) {
                s.killAndStart();
            }
            begin(s);
            if (hadNoClaim) {
                s.killAndStartInterim();
                s.run(1_000);
            }
            Owner old = pauseOwner(s);
            s.world.failingRequestsPercent = 0;
            Runnable forget = isEmptied ? s.world::emptyRedis : s.world.saveRedis();
            Owner successor = addOwner(s);
            Position lost = s.append("s", "two");
            s.site.kill(successor, false);
            forget.run();
            s.site.trouble(60_000);
            s.world.failingRequestsPercent = lacksTier ? 100 : 0;
            Shard ousted = old.shard();
            old.machine.wake();
            for (int i = 0; i < 20 && old.serving(0) == ousted; i++) {
                assertFalse(hasCompleteTail(s, old) && old.serving(0) == ousted);
                assertFalse(isAcknowledged(s, old) && old.serving(0) == ousted);
                s.world.time.run(250);
            }
            assertEquals(lacksTier, old.serving(0) == ousted);
            assertAnnounced(s, lost);
        });
    }

    @ParameterizedTest
    @CsvSource({"false,false", "true,false", "false,true"})
    void anOwnerWaitsForTheTierAfterAChangeOfRedisAndGoesOnWithoutAGap(boolean isEmptied, boolean hasNoClaim)
            throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            if (hasNoClaim) {
                s.killAndStartInterim();
            }
            s.append("s", "two");
            Shard shard = s.site.shard(0);
            loseTier(s);
            (isEmptied ? (Runnable) s.world::emptyRedis : s.world.saveRedis()).run();
            s.world.time.run(20_000);
            Problem refusal = assertThrows(Problem.class, () -> s.append("s", "refused"));
            assertEquals(Problem.Kind.UNAVAILABLE, refusal.kind());
            assertTrue(refusal.detail().contains("waits for object storage"), refusal::detail);
            assertFalse(hasCompleteTail(s, s.site.owner));
            assertWaits(
                    s,
                    s.site.owner,
                    "object storage, to rule out another owner after a change of Redis or of its replicas");

            s.world.failingRequestsPercent = 0;
            s.run(15_000);
            assertFalse(shard.isFenced() && !hasNoClaim);
            s.append("s", "three");
            s.assertWhole("s", "one", "two", "three");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anOwnerThatDiesWhileItWaitsLeavesAGapOnlyIfRedisHasGoneBack(boolean isOlder) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            loseTier(s);
            Runnable older = s.world.saveRedis();
            Position last = s.append("s", "two");
            s.run(2_000);
            (isOlder ? older : s.world.saveRedis()).run();
            s.world.time.run(10_000);
            s.kill();
            s.world.failingRequestsPercent = 0;
            s.start();
            if (isOlder) {
                assertAnnounced(s, last);
            } else {
                s.assertWhole("s", "one", "two");
            }
        });
    }

    /** The successor's epoch is no higher than the one in Redis, so only the woken owner can tell the next one. */
    @Test
    void aWokenOwnerReportsASuccessorWhoseEpochsHaveBegunAnew() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            s.killAndStart();
            begin(s);
            Owner old = pauseOwner(s);
            s.world.time.run(1_000);
            Runnable restore = s.world.saveRedis();
            s.world.emptyRedis();
            Owner successor = addOwner(s);
            Position lost = s.append("s", "two");
            s.site.kill(successor, false);
            restore.run();
            s.site.trouble(60_000);
            old.machine.wake();
            s.world.time.run(5_000);
            assertAnnounced(s, lost);
        });
    }

    @Test
    void anOwnerIsReplacedIfTheClaimOfAnUndoneStartArrivesAfterItsListing() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            History stream = s.create(StreamKind.QUIET);
            Owner old = pauseOwner(s);
            Runnable failOver = s.world.saveRedis();
            Owner claimer = s.site.add();
            s.world.runUntil("put owner", 10_000);
            s.site.kill(claimer, false);
            Map.Entry<String, byte[]> late = s.objects("owner/0").pollLastEntry();
            failOver.run();
            stream.mayHaveGap = true;
            s.site.trouble(30_000);
            old.machine.wake();
            s.run(5_000);
            Shard outbid = s.site.shard(0);
            s.append(stream);
            s.world.bucket.put(late.getKey(), late.getValue());
            old.await("a fold", s.writers.fold(stream));
            s.run(15_000);
            assertNotSame(outbid, s.site.shard(0));
            s.await(s.writers.fold(stream));
            s.checkWhole(stream);
        });
    }

    @Test
    void aBrokenConnectionToTheSameRedisNeedsNoTier() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            restartRedis(s);
            s.run(5_000);
            loseTier(s);
            s.world.redis.dropConnections();
            s.run(3_000);
            assertTrue(isAcknowledged(s, s.site.owner) && hasCompleteTail(s, s.site.owner));
        });
    }

    @Test
    void aTierThatLacksOurClaimIsNoAnswer() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            Shard shard = s.site.shard(0);
            var claims = new TreeMap<>(s.objects("owner/"));
            s.objects("owner/").clear();
            s.site.trouble(60_000);
            restartRedis(s);
            s.world.time.run(5_000);
            assertFalse(isAcknowledged(s, s.site.owner));
            s.world.bucket.putAll(claims);
            s.run(5_000);
            assertTrue(isAcknowledged(s, s.site.owner));
            assertSame(shard, s.site.shard(0));
        });
    }

    @Test
    void theClaimOfAnEarlierHeirOfTheTermIsNoSuccessors() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            s.killAndStartInterim();
            // The interim owner stores its claim, and can't fetch the archives.
            s.world.refusedReads = "s/.*";
            s.world.failingRequestsPercent = 0;
            s.world.runUntil("put owner", 10_000);
            s.killAndStartInterim();
            Shard heir = s.site.shard(0);
            s.append("s", "two");
            restartRedis(s);
            s.world.time.run(2_000);
            s.world.failingRequestsPercent = 0;
            s.world.time.run(5_000);
            assertFalse(heir.isFenced());
            assertTrue(isAcknowledged(s, s.site.owner));
        });
    }

    @Test
    void startsThatFailHideNoOwnerThatRedisHasForgotten() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            s.kill();
            Runnable forget = s.world.saveRedis();
            s.start();
            Position lost = s.append("s", "two");
            s.kill();
            forget.run();
            loseTier(s);
            s.site.add();
            s.world.time.run(15_000);
            assertAnnounced(s, lost);
        });
    }

    @Test
    void aStartThatIsKilledHidesNoOwnerThatRedisHasForgotten() throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            s.kill();
            Runnable forget = s.world.saveRedis();
            s.start();
            Position lost = s.append("s", "two");
            s.kill();
            forget.run();
            Owner killed = s.site.add();
            s.world.runUntil("put owner", 10_000);
            s.site.kill(killed, false);
            s.site.start();
            assertAnnounced(s, lost);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"confirm", "put owner"})
    void aStartThatIsKilledAddsNoGap(String step) throws Exception {
        play(CLUSTER, FOLDERS, s -> {
            begin(s);
            s.append("s", "two");
            s.kill();
            restartRedis(s);
            Owner killed = s.site.add();
            s.world.runUntil(step, 10_000);
            s.site.kill(killed, false);
            s.site.start();
            s.assertWhole("s", "one", "two");
        });
    }
}
