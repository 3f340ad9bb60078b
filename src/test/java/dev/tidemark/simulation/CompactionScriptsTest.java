package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.simulation.machine.DiskImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A compaction of the shared queue drops only what another copy holds, or what is recorded as lost. */
class CompactionScriptsTest {
    private static final String SETTINGS = YOUNG + " erase_within=8s test.file_bytes=none tier.max_lag=6s";
    private static final long SETTLED_MS = 40_000;
    private static final long HOUR_MS = 3_600_000;

    private static void compact(ShardScene s) throws IOException {
        s.archive("passing", "x");
        s.delete("passing");
        s.run(SETTLED_MS);
    }

    private static void archive(ShardScene s, int numbers, List<String> all) {
        all.add("e" + s.world.random.longs(numbers).boxed().toList());
        s.archive("s", all.get(all.size() - 1));
    }

    /**
     * The tier has a stream's first events only in the queue. They move to the folder, and lose their file there.
     *
     * @param leaves true if the stream becomes direct, and its folder grows beyond the queue's events
     * @param hasSegment true if the tier has the folder's beginning, from an earlier move
     */
    @ParameterizedTest
    @CsvSource({
        "true,false,REMOVED",
        "true,false,DAMAGED",
        "true,true,REMOVED",
        "true,true,DAMAGED",
        "false,false,REMOVED",
        "false,false,DAMAGED",
        "false,true,REMOVED"
    })
    void eventsThatLoseTheirFileBeforeItsUploadReachTheTierFromTheQueue(
            boolean leaves, boolean hasSegment, DiskImage.Fault fault) throws Exception {
        play(SERVER_WITH_TIER, SETTINGS, s -> {
            List<String> all = new ArrayList<>();
            s.create("s", Map.of("roll", "hourly", "live_max_age", "1s"));
            for (int left = hasSegment ? 8 : 0; left > 0; left--) {
                archive(s, 25, all);
            }
            s.run(SETTLED_MS);
            s.stop();
            s.world.time.run(2 * HOUR_MS);
            s.start();
            Position spoiled = s.append("s", "the-spoiled");
            s.fold("s");
            all.add("the-spoiled");
            s.run(SETTLED_MS);
            s.stop();
            s.world.time.run(2 * HOUR_MS);

            s.world.refusedWrites = "put s/s/.*seg";
            s.start();
            for (int left = leaves ? 2 : 8; left > 0; left--) {
                archive(s, leaves ? 400 : 25, all);
            }
            s.run(3_000);
            assertEquals(!leaves, s.kept("s").isYoung());
            s.kill();
            List<String> files = rollFiles(s, "s");
            Path older = s.directory().resolve(files.get(files.size() - 2));
            if (fault == DiskImage.Fault.REMOVED) {
                Files.delete(older);
            } else {
                assertTrue(DiskImage.damage(older, "the-spoiled"));
            }

            s.world.refusedWrites = "";
            s.start();
            compact(s);
            ScriptedClient.Read local = s.read("s");
            assertTrue(local.events().equals(all) || History.liesIn(local.gaps(), spoiled));
            compact(s);
            s.stop();
            s.startFromTier();
            s.assertWhole("s", all);
        });
    }

    private static List<String> rollFiles(ShardScene s, String folder) throws IOException {
        return new DiskImage(s.directory())
                .names().stream()
                        .filter(name -> name.startsWith("archive/" + folder + "/") && name.endsWith(".cq4"))
                        .toList();
    }

    /** The queue and its index go back to before a stream's creation. The server runs on, and then gets the queue's file back. */
    @ParameterizedTest
    @CsvSource({"false,false", "false,true", "true,false", "true,true"})
    void aStreamWhoseCreationTheQueueHasLostComesBackWithTheFile(boolean hasTier, boolean compacts) throws Exception {
        play(hasTier ? SERVER_WITH_TIER : SERVER, SETTINGS, s -> {
            s.archive("other", "before");
            s.run(SETTLED_MS);
            s.kill();
            DiskImage older = new DiskImage(s.directory());
            s.world.refusedWrites = "put s/!.*seg";
            s.start();
            s.archive("s", "one", "two");
            s.kill();
            DiskImage whole = new DiskImage(s.directory());
            List<String> files = rollFiles(s, StreamName.SHARED_QUEUE.diskName());
            for (String file : whole.names()) {
                if (file.contains("%1fshared")) {
                    older.putBack(s.directory(), file);
                }
            }

            s.world.refusedWrites = "";
            s.start();
            s.archive("other", "after");
            s.run(SETTLED_MS);
            if (compacts) {
                compact(s);
            }
            assertEquals(
                    Problem.Kind.UNAVAILABLE,
                    assertThrows(Problem.class, () -> s.read("s")).kind());
            s.stop();
            String file = files.get(files.size() - 1);
            assertEquals(compacts, !Files.exists(s.directory().resolve(file)));
            whole.putBack(s.directory(), file);

            s.start();
            s.assertWhole("s", "one", "two");
            s.archive("s", "three");
            s.killAndStart();
            compact(s);
            s.stop();
            assertFalse(Files.exists(s.directory().resolve(file)));
            if (hasTier) {
                s.startFromTier();
            } else {
                s.start();
            }
            s.assertWhole("s", "one", "two", "three");
            s.assertWhole("other", "before", "after");
        });
    }
}
