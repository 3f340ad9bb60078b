package dev.tidemark.simulation;

import static dev.tidemark.event.settings.FileBounds.DAY_MS;
import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.FOLDERS;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.util.Base64;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A stream with {@code archive_max_bytes} keeps its history on a new disk, which has only the newest events. */
class MovedHistoryTest {
    private static final long LIMIT = 300 << 10;
    private static final StreamName SPREAD = new StreamName("s");
    private static final String QUICK = " fold_max_lag=1s tier.max_lag=1s";

    static Stream<Arguments> owners() {
        return Stream.of(
                Arguments.of(SERVER_WITH_TIER, FOLDERS),
                Arguments.of(SERVER_WITH_TIER, YOUNG),
                Arguments.of(SERVER_WITH_TIER, FOLDERS + " test.file_bytes=none"),
                Arguments.of(CLUSTER, FOLDERS));
    }

    private static void move(ShardScene s) throws IOException {
        s.run(8_000);
        s.stop();
        if (s.site.plan.inCluster()) {
            s.start();
        } else {
            s.startFromTier();
        }
        s.run(15_000);
    }

    /** The bytes of the stream's segments, once the replaced ones are deleted. */
    private static long bytesInTier(ShardScene s) throws IOException {
        s.run(660_000);
        return s.world.folders.values().stream()
                .flatMap(folder -> folder.entrySet().stream())
                .filter(object -> object.getKey().startsWith(StreamObjects.folderOf(LimitedClient.NAME))
                        && object.getKey().endsWith(".seg"))
                .mapToLong(object -> object.getValue().length)
                .sum();
    }

    @ParameterizedTest
    @MethodSource("owners")
    void aStreamThatHasGrownInStepsKeepsWhatFitsItsLimit(Plan.Kind kind, String settings) throws Exception {
        play(kind, settings + QUICK, s -> {
            LimitedClient stream = new LimitedClient(s.world, s.site, s.model);
            stream.limitTo(LIMIT);
            for (int step = 0; step < 10; step++) {
                stream.addDays(4);
                s.run(4_000);
            }
            int before = stream.checkKept();
            move(s);
            assertEquals(before, stream.checkKept());
            assertEquals(LIMIT * 0.95, bytesInTier(s), LIMIT * 0.1);
        });
    }

    /** Earlier releases wrote such segments under a limit too. */
    @ParameterizedTest
    @MethodSource("owners")
    void aLargeSegmentStaysUntilLaterOnesHaveNineTenthsOfTheLimit(Plan.Kind kind, String settings) throws Exception {
        play(kind, settings + QUICK, s -> {
            LimitedClient stream = new LimitedClient(s.world, s.site, s.model);
            stream.limitTo(Long.MAX_VALUE);
            stream.addDays(20);
            s.run(8_000);
            stream.limitTo(LIMIT / 2);
            stream.addDays(2);
            move(s);
            assertEquals(88, stream.checkKept());

            stream.addDays(17);
            s.run(15_000);
            assertTrue(stream.checkKept() < 17 * 4);
            assertEquals(LIMIT / 2 * 0.95, bytesInTier(s), LIMIT / 2 * 0.1);
        });
    }

    /** A file that ends with the record of a loss goes only with the next one. */
    @ParameterizedTest
    @ValueSource(strings = {"4MiB", "none"})
    void aLossAtTheEndOfAFileCostsNoLaterEventWithinTheLimit(String fileBytes) throws Exception {
        play(Plan.Kind.SERVER, FOLDERS + " fold_max_lag=1s test.file_bytes=" + fileBytes, s -> {
            LimitedClient stream = new LimitedClient(s.world, s.site, s.model);
            stream.limitTo(Long.MAX_VALUE);
            stream.addDays(16);
            s.run(3_000);
            s.append(LimitedClient.NAME.value(), "lost");
            s.loseRedisWithTheOwner();
            stream.limitTo(140 << 10);
            for (int day = 1; day <= 8; day++) {
                // More than a tenth of the limit, so that each day has its own file.
                for (int event = 0; event < 5; event++) {
                    stream.addDays(0);
                }
                s.run(15_000);
                int kept = stream.checkKept();
                assertTrue(kept >= 5 * Math.min(day, 2), kept + " events are left on day " + day);
                s.stop();
                s.world.time.run(DAY_MS);
                s.start();
            }
            assertTrue(stream.checkKept() < 5 * 8, "the oldest files stay");
        });
    }

    private static void createSpread(ShardScene s) throws IOException {
        s.site.aimAt(s.site.shardOf(SPREAD, 0));
        s.create("s", Map.of("spread", 3, "live_max_age", "1s"));
    }

    private static void appendToEachMember(NodeScene scene) {
        ShardScene s = scene.shards();
        for (int member = 0; member < 3; member++) {
            byte[] noise = new byte[12 << 10];
            s.world.random.nextBytes(noise);
            String body = '"' + Base64.getEncoder().encodeToString(noise) + '"';
            var append = s.appending("s", "application/json", body, ProducerHeaders.NONE, member);
            int index = member;
            scene.await(s.site.send(
                    s.site.shardOf(SPREAD, member), "append", backend -> append.apply(backend.of(SPREAD, index))));
        }
    }

    private static void passADay(NodeScene scene) throws IOException {
        ShardScene s = scene.shards();
        s.run(10_000);
        s.site.trouble(DAY_MS);
        s.site.processes.forEach(process -> process.machine.pause());
        s.world.time.run(DAY_MS);
        s.site.processes.forEach(process -> process.machine.wake());
        s.run(10_000);
        scene.settle();
        s.site.aimAt(s.site.shardOf(SPREAD, 0));
    }

    @Test
    void largeSegmentsOfASpreadStreamsMembersCostNoEventWithinTheLimit() throws Exception {
        NodeScene.play(FOLDERS + QUICK, scene -> {
            ShardScene s = scene.shards();
            createSpread(s);
            for (int day = 0; day < 14; day++) {
                if (day == 12) {
                    // Each member has one segment of about 150 KiB.
                    s.create("s", Map.of("archive_max_bytes", "400KiB"));
                }
                appendToEachMember(scene);
                passADay(scene);
            }
            s.run(120_000);
            assertEquals(42, s.read("s").events().size());
        });
    }

    /** The files around the loss leave the disk together, but the tier keeps their events. */
    @Test
    void aLossAtTheEndOfAMembersFileCostsNoLaterEventWithinTheLimit() throws Exception {
        NodeScene.play(FOLDERS + QUICK, scene -> {
            ShardScene s = scene.shards();
            createSpread(s);
            // The limit holds 24 events of 12 KiB, with their headers.
            s.create("s", Map.of("archive_max_bytes", "300KiB"));
            for (int day = 1; day <= 10; day++) {
                appendToEachMember(scene);
                if (day == 1) {
                    s.run(10_000);
                    s.site.killAll();
                    s.emptyRedis();
                    s.site.start();
                    scene.settle();
                }
                passADay(scene);
                int kept = s.read("s").events().size();
                assertTrue(kept >= Math.min(3 * day, 22) && kept <= 24, kept + " events on day " + day);
            }
        });
    }
}
