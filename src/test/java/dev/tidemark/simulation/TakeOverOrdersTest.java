package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.shard.Shard;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rare orders of steps around a take-over. */
class TakeOverOrdersTest {
    /** Begins to take the shard over on a new node, and goes on until Redis or the tier has executed a command. */
    private static Owner startUntil(ShardScene s, String command) throws IOException {
        Owner next = s.site.add();
        s.world.runUntil(command, 10_000);
        return next;
    }

    private static void goOn(ShardScene s, History stream) throws IOException {
        s.append(stream);
        s.await(s.writers.fold(stream));
        s.checkWhole(stream);
        s.killAndStart();
        s.checkWhole(stream);
    }

    @ParameterizedTest
    @ValueSource(strings = {"connect", "confirm", "tombstones", "put owner"})
    void aNodeThatWasPausedInItsStartLeavesTheShardToItsSuccessor(String step) throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, s -> {
            History stream = s.create(StreamKind.QUIET);
            s.kill();
            Owner paused = startUntil(s, step);
            paused.machine.pause();
            s.site.add();
            s.run(5_000);
            s.append(stream);
            Shard successor = s.site.shard(0);
            paused.machine.wake();
            s.run(5_000);
            s.await(s.writers.fold(stream));
            assertSame(successor, s.site.shard(0));
            goOn(s, stream);
        });
    }

    @ParameterizedTest
    @CsvSource({"tombstones,false", "put owner,false", "put owner,true"})
    void aFailoverThatUndoesAClaimLeavesOneOwnerWhoCanUpload(String step, boolean claimerDies) throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, s -> {
            History stream = s.create(StreamKind.QUIET);
            s.append(stream);
            s.run(1_000);
            Owner old = s.site.owner;
            old.machine.cutsFromTable++;
            s.run(500);
            Runnable failOver = s.world.saveRedis();
            old.machine.pause();
            Owner claimer = startUntil(s, step);
            if (claimerDies) {
                s.site.kill(claimer, false);
            }
            failOver.run();
            stream.mayHaveGap = true;
            old.machine.cutsFromTable--;
            old.machine.wake();
            // An owner learns of another claim to the tier with an upload.
            s.site.trouble(0);
            s.site.owner.await("a fold", s.writers.fold(stream));
            s.run(15_000);
            goOn(s, stream);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"tombstones", "put owner", "end"})
    void anUploadThatArrivesDuringAStartChangesNothing(String step) throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, s -> {
            History stream = s.create(StreamKind.QUIET);
            s.append(stream);
            s.world.uploadsLateByMs = 1;
            var unused = s.writers.fold(stream);
            s.runUntil("an upload is late", () -> !s.world.lateUploads.isEmpty());
            s.kill();
            s.world.uploadsLateByMs = 0;
            s.world.time.run(10);
            String name = s.world.lateUploads.iterator().next();
            byte[] late = s.world.bucket.remove(name);
            startUntil(s, step);
            s.world.bucket.put(name, late);
            s.run(5_000);
            goOn(s, stream);
        });
    }

    @Test
    void anUploadThatArrivesAfterTheDeletionOfItsStreamIsDeletedByTheNextOwner() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, s -> {
            s.archive("s", "secret");
            s.runUntil(
                    "a segment is uploaded",
                    () -> s.objects("s/s/").keySet().stream().anyMatch(name -> name.endsWith(".seg")));
            Map<String, byte[]> late = new TreeMap<>(s.objects("s/s/"));
            late.keySet().removeIf(name -> !name.endsWith(".seg"));
            s.killAndStart();
            s.delete("s");
            s.runUntil("the copy is deleted", () -> s.objects("s/s/").isEmpty());
            s.world.bucket.putAll(late);
            s.killAndStart();
            s.runUntil("the late segment is deleted", () -> s.objects("s/s/").isEmpty());
        });
    }

    /** Pauses the owner until a new node has the shard. */
    private static Owner oustByPause(ShardScene s) throws IOException {
        s.site.owner.machine.pause();
        Owner successor = s.site.add();
        s.runUntil("the new node has the shard", () -> s.site.owner == successor && s.site.isServed());
        return successor;
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPausedOwnerLearnsFromTheTierOfASuccessorThatRedisHasForgotten(boolean isEmptied) throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, s -> {
            History stream = s.create(StreamKind.QUIET);
            s.run(10_000);
            Owner old = s.site.owner;
            Shard ousted = s.site.shard(0);
            Runnable forget = isEmptied ? s::emptyRedis : s.world.saveRedis();
            Owner successor = oustByPause(s);
            s.append(stream);
            s.await(s.writers.fold(stream));
            s.site.kill(successor, false);
            forget.run();
            stream.mayHaveGap = true;
            old.machine.wake();
            s.world.time.run(10_000);
            assertTrue(ousted.isFenced());
            s.site.owner = old;
            s.run(5_000);
            s.checkWhole(stream);
        });
    }

    @ParameterizedTest
    @CsvSource({
        ShardScene.FOLDERS + ",false",
        ShardScene.FOLDERS + ",true",
        "archive.young_bytes=auto,false",
        "fold_max_lag=1s tier.max_lag=6s,false"
    })
    void aPausedOwnerThatWakesOnAnEmptyRedisAppendsNothingThatHidesItsSuccessorsLoss(
            String settings, boolean epochsRestart) throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, settings, s -> {
            s.killAndStart();
            s.archive("s", "one");
            s.run(10_000);
            Owner old = s.site.owner;
            if (epochsRestart) {
                s.emptyRedis();
            }
            Owner successor = oustByPause(s);
            Position lost = s.append("s", "two");
            s.site.kill(successor, false);
            s.emptyRedis();
            Future<?> waiting = old.send(s.appending("s", "application/json", "3", ProducerHeaders.NONE));
            old.machine.wake();
            s.run(15_000);
            s.append("s", "four");
            ScriptedClient.Read read = s.read("s");
            assertTrue(
                    read.gaps().stream().anyMatch(gap -> lost.isAfter(gap.from()) && !lost.isAfter(gap.to())),
                    read::toString);
            assertEquals(List.of("one", "four"), read.events());
            assertFalse(waiting.succeeded());
        });
    }

    @Test
    void anUnsafeOwnerGoesOnWithAnEmptyRedisWhileTheTierIsUnreachable() throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS + " cluster.unsafe_takeover=true", s -> {
            s.append("s", "one");
            s.world.failingRequestsPercent = 100;
            s.emptyRedis();
            s.world.time.run(5_000);
            s.append("s", "two");
            s.assertWhole("s", List.of("one", "two"));
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " cluster.unsafe_takeover=true"})
    void anOwnerThatLivesOnGivesNoCompleteTailWithoutItsSuccessorsEvents(String setting) throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS + setting, s -> {
            History stream = s.create(StreamKind.QUIET);
            Owner old = s.site.owner;
            LiveStream stale = s.kept(stream);
            old.machine.cutsFromTable++;
            // Its next beat would end its connections too.
            startUntil(s, "confirm");
            s.world.time.run(30);
            assertFalse(stale.liveLogReachable());
            s.runUntil("another node has the shard", () -> s.site.owner != old);
            s.append(stream);
            Future<TailAnswer> tail =
                    old.send(backend -> backend.reads().tail(stream.kind.stream, 1, View.LIVE, 1 << 16));
            assertFalse(old.await("a tail", tail) && tail.result().complete());
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theEventsOfAnOwnerThatRedisForgetsAreRescuedOrAnnounced(boolean ownerLives) throws Exception {
        ShardScene.play(Plan.Kind.CLUSTER, ShardScene.FOLDERS, s -> {
            History stream = s.create(StreamKind.QUIET);
            Runnable older = s.world.saveRedis();
            s.site.handOver(() -> {});
            s.append(stream);
            if (!ownerLives) {
                s.kill();
                s.model.lose(false);
            }
            older.run();
            s.run(10_000);
            assertEquals(ownerLives ? 0 : 1, s.gaps(stream.kind).size());
            goOn(s, stream);
        });
    }
}
