package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER;
import static dev.tidemark.simulation.ShardScene.YOUNG;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveFaults;
import dev.tidemark.archive.check.HeadBudget;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.event.id.StreamId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The survey of folders costs little, however old the streams are, and still notices missing files. */
class SurveyScriptsTest {
    private static final long MINUTE_MS = 60_000;
    private static final int DAYS = 4;
    private static final List<String> STREAMS = List.of("a", "b");

    /** Leaves a stopped server whose streams have a file for each day. So short a limit keeps the files daily. */
    private static List<StreamId> age(ShardScene s) throws IOException {
        STREAMS.forEach(stream -> s.create(stream, Map.of("archive_max_age", "10d")));
        for (int day = 0; day < DAYS; day++) {
            s.stop();
            s.world.time.run(24 * 60 * MINUTE_MS);
            s.start();
            for (String stream : STREAMS) {
                s.archive(stream, s.world.random.ints(600).boxed().toList().toString());
            }
            s.run(5_000);
        }
        List<StreamId> ids = STREAMS.stream().map(stream -> s.kept(stream).id()).toList();
        s.stop();
        // A stream with a folder becomes idle only if Redis has none of its events.
        s.emptyRedis();
        s.start();
        STREAMS.forEach(s::awaitIdle);
        s.stop();
        return ids;
    }

    private static List<Path> files(Path data, StreamId stream) throws IOException {
        return Disk.entries(Archive.folderOf(data.resolve("archive"), stream)).stream()
                .filter(file -> file.toString().endsWith(RollFiles.SUFFIX))
                .sorted()
                .toList();
    }

    private static long headsRead(ShardScene s) {
        return s.figures().archive().heads().spent();
    }

    @Test
    void eachHeadOfIdleStreamsIsReadOnceAndAMissingFileIsNoticed() throws Exception {
        play(SERVER, YOUNG, s -> {
            StreamId first = age(s).get(0);
            s.start();
            List<Path> files = files(s.site.data, first);
            assertEquals(DAYS, files.size());
            s.run(31 * MINUTE_MS);
            assertTrue(STREAMS.stream().allMatch(stream -> s.kept(stream).isIdle()));
            assertEquals(STREAMS.size() * DAYS, headsRead(s));

            Files.delete(files.get(1));
            s.run(10 * MINUTE_MS);
            assertEquals(
                    List.of(files.get(1).getFileName().toString()),
                    s.figures().archive().faults().all().stream()
                            .map(ArchiveFaults.Fault::file)
                            .toList());
        });
    }

    @Test
    void headsBeyondTheFirstOnesAreReadAtASteadyRate() throws Exception {
        play(SERVER, YOUNG, s -> {
            StreamId stream = age(s).get(0);
            Path oldest = files(s.directory(), stream).get(0);
            int cycle = RollFiles.DAILY.cycleOf(oldest.getFileName().toString());
            int more = HeadBudget.FIRST + 5 * HeadBudget.PER_SECOND;
            for (int day = 1; day <= more; day++) {
                Files.createFile(oldest.resolveSibling(RollFiles.DAILY.fileName(cycle - day)));
            }
            s.start();
            s.runUntil("the first heads are read", () -> headsRead(s) >= HeadBudget.FIRST);
            long beganSecond = s.figures().archive().wallMs() / 1_000;
            for (int step = 0; step < 40; step++) {
                long seconds = s.figures().archive().wallMs() / 1_000 - beganSecond;
                assertTrue(headsRead(s) <= HeadBudget.FIRST + seconds * HeadBudget.PER_SECOND, "step " + step);
                s.run(250);
            }
            assertEquals(more + STREAMS.size() * DAYS, headsRead(s));
            assertFalse(s.figures().archive().hasUnfinishedCheck(stream));
        });
    }
}
