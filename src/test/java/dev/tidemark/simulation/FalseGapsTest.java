package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.event.id.Position;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A gap stops readers. So an ordinary fault causes none, and a real loss causes none in the streams that it has spared. */
class FalseGapsTest {
    enum Fault {
        KILL,
        POWER_LOSS,
        /** Redis restarts with its files. */
        KILL_OF_REDIS,
        /** Redis and all servers share the power. */
        POWER_LOSS_OF_ALL,
        FAILOVER
    }

    @ParameterizedTest
    @EnumSource(Fault.class)
    void noFaultCausesAGapOnAServerOrInAClusterWithAReplica(Fault fault) throws Exception {
        oneKindOfFaultCausesNoGapWithDefaultSettings(Plan.Kind.SERVER, fault == Fault.FAILOVER ? 1 : 0, fault);
        oneKindOfFaultCausesNoGapWithDefaultSettings(Plan.Kind.CLUSTER, 1, fault);
    }

    static Stream<Arguments> installations() {
        return Stream.of(Plan.Kind.values())
                .flatMap(kind -> Stream.of(0, 1, 2)
                        .flatMap(replicas -> Stream.of(Fault.values())
                                .filter(fault -> replicas > 0 || fault != Fault.FAILOVER)
                                .map(fault -> Arguments.of(kind, replicas, fault))));
    }

    /**
     * The fault comes three times: after appends, before any stream is used again, and after reads that have fenced the
     * streams. A restart follows, because a suspicion may only show at the next start.
     */
    @Slow
    @ParameterizedTest
    @MethodSource("installations")
    void oneKindOfFaultCausesNoGapWithDefaultSettings(Plan.Kind kind, int replicas, Fault fault) throws Exception {
        World world = Seeds.newWorld(Seed.value());
        world.redis.replicas = replicas;
        world.redisReports.holdsWrites = true;
        ShardScene.play(world, kind, YOUNG + " redis.replicas=auto", s -> {
            s.site.trouble(3_600_000);
            Map<String, List<String>> sent = new LinkedHashMap<>();
            s.create("striped", Map.of("stripes", 2));
            s.create("window", Map.of("acceptance_window", "2s"));
            sent.put("folder", s.flood("folder", 1_000));
            append(s, sent, "idle");
            s.run(15_000);
            append(s, sent, "folder", "striped", "window", "young");

            strike(s, fault);
            strike(s, fault);
            sent.forEach(s::assertWhole);
            strike(s, fault);
            append(s, sent, "young", "new");
            s.killAndStart();

            s.run(10_000);
            sent.forEach(s::assertWhole);
        });
    }

    private static void append(ShardScene s, Map<String, List<String>> sent, String... streams) {
        for (String stream : streams) {
            List<String> events = sent.computeIfAbsent(stream, first -> new ArrayList<>());
            events.add("last" + events.size());
            s.append(stream, events.get(events.size() - 1));
        }
    }

    private static void strike(ShardScene s, Fault fault) throws IOException {
        if (fault == Fault.KILL || fault == Fault.POWER_LOSS || fault == Fault.POWER_LOSS_OF_ALL) {
            s.site.kill(fault != Fault.KILL);
        }
        if (fault == Fault.KILL_OF_REDIS || fault == Fault.POWER_LOSS_OF_ALL || fault == Fault.FAILOVER) {
            s.world.saveRedis().run();
            s.world.redisReports.wasReplica = fault == Fault.FAILOVER;
        }
        if (fault == Fault.FAILOVER) {
            // The old primary returns as a replica.
            s.world.redis.replicas--;
            s.run(8_000);
            s.world.redis.replicas++;
        }
        if (s.site.processes.isEmpty()) {
            s.start();
        }
        s.run(5_000);
    }

    /** The stream "unsure" is never opened after the first start, so that its last acknowledgement stays in doubt. */
    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void aDoubtAboutOneStreamGivesOthersNoGapAfterALossOfRedis(boolean isYoung, boolean isEmptied) throws Exception {
        ShardScene.play(SERVER, (isYoung ? "archive.young_bytes=2KiB" : FOLDERS) + " fold_max_lag=1h", s -> {
            s.site.trouble(3_600_000);
            s.archive("unsure", "one");
            s.run(10_000);
            Runnable backup = s.world.saveRedis();
            byte[] forced = Files.readAllBytes(s.site.data.resolve("acknowledged"));
            Position lost = s.append("unsure", "lost");
            s.site.kill(true);
            Files.write(s.directory().resolve("acknowledged"), forced);
            s.start();
            s.archive("spared", "one");
            s.run(5_000);

            s.kill();
            (isEmptied ? (Runnable) s::emptyRedis : backup).run();
            s.start();

            s.assertWhole("spared", "one");
            s.site.kill(true);
            s.start();
            assertFalse(LossSteps.isSilent(s, "unsure", lost));
            ScriptedClient.Read read = s.read("unsure");
            s.killAndStart();
            assertEquals(read, s.read("unsure"));
        });
    }

    /** The stream "waking" is in Redis's registry at the first kill, but has no stored acknowledgement yet. */
    @Test
    void aKillSoonAfterALossOfRedisGivesOnlyStreamsThatLostEventsAGap() throws Exception {
        ShardScene.play(SERVER, YOUNG, s -> {
            s.site.trouble(3_600_000);
            for (String stream : List.of("idle", "waking")) {
                s.archive(stream, "one");
                s.awaitIdle(stream);
            }
            s.archive("spared", "one");
            s.world.redis.refuse(LiveLogException.Kind.NOT_NOW, FakeLiveLog.Command.PROVE);
            var unused = s.site.owner.send(s.appending("waking", "application/json", "0", ProducerHeaders.NONE));
            s.run(100);
            s.kill();
            s.start();
            s.emptyRedis();
            s.world.redis.accept();
            s.run(1_000);
            s.read("waking");
            s.archive("spared", "two");
            Position lost = s.append("hit", "lost");
            s.world.redis.removeByOthers(s.kept("hit").stripe(0), lost);

            s.killAndStart();

            s.assertWhole("idle", "one");
            s.assertWhole("waking", "one");
            s.assertWhole("spared", "one", "two");
            assertFalse(LossSteps.isSilent(s, "hit", lost));
        });
    }
}
