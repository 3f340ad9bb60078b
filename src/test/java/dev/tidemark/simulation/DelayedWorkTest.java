package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.simulation.machine.Holds;
import dev.tidemark.simulation.machine.JobKind;
import dev.tidemark.stream.Losses;
import dev.tidemark.support.build.Slow;
import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.backup.BackupCheck;
import io.vertx.core.Future;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Work that an earlier attempt has begun ends after a later attempt, and must not touch that. */
class DelayedWorkTest {
    private static final StreamId SPREAD = new StreamId(StreamKind.PLAIN.stream, new Generation(77));

    /** Lets member 1 follow a head in that state. False if that has failed. */
    private static boolean conform(ShardScene scene, Membership.State state) {
        Owner owner = scene.site.owner;
        StreamRecord head = new StreamRecord(
                SPREAD,
                Map.of(Setting.SPREAD, 2L, Setting.STRIPES, 1L),
                scene.world.time.wallMs(),
                false,
                null,
                0,
                null,
                new Membership(0, state));
        MemberDirectory members = new MemberDirectory(
                (StreamDirectory) owner.shard().streams(),
                () -> false,
                owner.shard().metrics().ids(),
                owner.machine.clock());
        return owner.await(
                "the member",
                owner.begin(
                        () -> members.syncWithHead(SPREAD.name(), 1, () -> Future.succeededFuture(Optional.of(head)))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMemberOutlivesTheFailureOfItsFirstCreation(boolean wasExecuted) throws Exception {
        play(CLUSTER, "", scene -> {
            if (wasExecuted) {
                scene.world.redis.executeThenUnknown(FakeLiveLog.Command.CREATE_STREAM);
            } else {
                scene.world.redis.refuseNext(FakeLiveLog.Command.CREATE_STREAM, LiveLogException.Kind.NOT_SENT, 1);
            }
            var unused = conform(scene, Membership.State.CREATING);
            assertTrue(conform(scene, Membership.State.CREATING));
            scene.site.run(11_000);
            assertTrue(scene.world.redis.exists(new StripeId(SPREAD, 0)), "the member has its key");
            assertEquals(Map.of(), scene.world.bucket.subMap("deleted/", "deleted0"));

            scene.site.handOver(() -> {});
            var member = scene.site.owner.shard().streams().find(SPREAD.name());
            scene.await(scene.site.owner.begin(member::open));
            assertEquals(Losses.NONE, member.snapshot().losses());
        });
    }

    @Test
    void aMemberWhoseCreationHadNoResponseEndsWithItsHead() throws Exception {
        play(CLUSTER, "", scene -> {
            scene.world.redis.executeThenUnknown(FakeLiveLog.Command.CREATE_STREAM);
            var unused = conform(scene, Membership.State.CREATING);
            assertTrue(conform(scene, Membership.State.DELETING));
            scene.site.run(5_000);
            scene.killAndStart();
            assertNull(scene.site.owner.shard().streams().find(SPREAD.name()));
        });
    }

    /** The first owner outlives the loss, so only the stripe's fence tells the second one of it. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 9})
    void aLateSegmentHidesNoEventOfASuccessor(int ownersBetween) throws Exception {
        play(CLUSTER, FOLDERS, scene -> {
            History stream = scene.create(StreamKind.QUIET);
            History other = scene.create(StreamKind.PLAIN);
            Map<String, byte[]> folder = scene.world.bucket.subMap("s/quiet/", "s/quiet0");
            List<String> before = List.copyOf(folder.keySet());
            for (int i = 0; i < 20; i++) {
                scene.append(stream);
            }
            scene.emptyRedis();
            for (int i = 0; i < 8; i++) {
                scene.site.run(1_000);
                scene.append(other);
            }
            scene.site.kill(false);
            Map<String, byte[]> late = delayNewSegment(scene, before);

            scene.site.start();
            scene.await(scene.writers.flood(stream));
            for (int i = 0; i < ownersBetween; i++) {
                scene.await(scene.writers.fold(stream));
                scene.killAndStart();
            }
            var gaps = scene.gaps(stream.kind);
            folder.putAll(late);
            List<String> damage = new ArrayList<>();
            MemoryStore tier = new MemoryStore();
            tier.objects.putAll(scene.world.bucket);
            assertEquals(2, new BackupCheck(tier).run(null, checked -> damage.addAll(checked.damage())));
            assertEquals(List.of(), damage);
            scene.killAndStart();
            scene.append(stream);
            scene.await(scene.writers.fold(stream));
            scene.checkWhole(stream);
            assertEquals(1, gaps.size());
            assertEquals(gaps.get(0).from(), scene.gaps(stream.kind).get(0).from());
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void anUploadThatArrivesAfterItsEventsWereAnnouncedAsLostNeverCounts(int ownersBetween) throws Exception {
        play(CLUSTER, FOLDERS, scene -> {
            History stream = scene.create(StreamKind.QUIET);
            List<String> before = List.copyOf(scene.world.bucket.keySet());
            scene.await(scene.writers.flood(stream));
            scene.fold("quiet");
            scene.kill();
            Map<String, byte[]> late = delayNewSegment(scene, before);
            scene.emptyRedis();
            scene.start();
            // More events than a start loads, so the fold must find them in Redis.
            scene.await(scene.writers.flood(stream));
            for (int i = 0; i < ownersBetween; i++) {
                scene.killAndStart();
            }
            scene.kill();
            scene.world.bucket.putAll(late);
            scene.start();
            scene.run(30_000);
            scene.append(stream);
            scene.await(scene.writers.fold(stream));
            scene.checkWhole(stream);
            assertTrue(scene.world.bucket.keySet().containsAll(late.keySet()), "the only copy of the events stays");
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRecordThatArrivesAfterItsStreamWasDeletedBringsNothingBack(boolean losesRedis) throws Exception {
        play(CLUSTER, FOLDERS, scene -> {
            scene.archive("s", "one");
            scene.archive("stays", "two");
            scene.stopAndStart();
            Map<String, byte[]> late = new TreeMap<>(scene.objects("s/s/"));
            scene.delete("s");
            scene.runUntil("the objects are gone", () -> scene.objects("s/s/").isEmpty());
            scene.run(2_000);
            scene.kill();
            scene.world.bucket.putAll(late);
            if (losesRedis) {
                scene.emptyRedis();
            }
            scene.start();
            assertFalse(scene.has("s"));
            assertTrue(scene.has("stays"));
            scene.runUntil(
                    "the late objects are gone", () -> scene.objects("s/s/").isEmpty());
        });
    }

    private static Map<String, byte[]> delayNewSegment(ShardScene scene, List<String> before) {
        Map<String, byte[]> late = new TreeMap<>(scene.objects("s/quiet/"));
        late.keySet().removeIf(name -> before.contains(name) || !name.endsWith(".seg"));
        assertEquals(1, late.size());
        scene.world.bucket.keySet().removeAll(late.keySet());
        return late;
    }

    static IntStream points() {
        return IntStream.range(0, 16);
    }

    /** The shard comes to a node, leaves, and comes back before that node has removed its old directories. */
    @Slow
    @ParameterizedTest
    @MethodSource("points")
    void aLateRemovalOfOldDirectoriesSparesThatOfTheNextServer(int point) throws Exception {
        play(CLUSTER, FOLDERS, scene -> {
            Site site = scene.site;
            Operator operator = new Operator(scene.world, site, scene.model);
            Owner first = site.owner;
            Owner second = site.add();
            site.run(2_000);
            Holds.Trap trap = scene.world.holds.trap(JobKind.REMOVAL, point);
            for (Owner leaving : List.of(first, second, first)) {
                Owner next = leaving == first ? second : first;
                assertTrue(operator.drain(next, false) && operator.drain(leaving, true));
                scene.runUntil("the shard moves", () -> site.isServed() && site.ownerOf(0) == next);
            }
            assertTrue(trap.hasCaught());
            // The directory of the fourth epoch.
            Path witness = Files.createFile(site.directoryOf(0).resolve("4/witness"));
            site.run(5_000);
            assertTrue(Files.exists(witness));
        });
    }
}
