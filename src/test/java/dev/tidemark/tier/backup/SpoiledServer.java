package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import dev.tidemark.support.client.PastDays;
import dev.tidemark.tier.backup.CopyScene.Read;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A small stopped server with long files, files that have moved to the tier, young streams, a group, erasures, a tier and a backup, and what a reader must
 * find in any copy of it.
 *
 * @param events the payloads of each stream that aren't erased, by their ids
 * @param erased the payloads that no reader may get
 * @param position the last job that the group has passed
 */
record SpoiledServer(CopyScene original, Map<String, Map<String, String>> events, Set<String> erased, String position) {
    private static final List<String> STREAMS = List.of("long", "moved", "jobs", "young", "tiny", "mixed");

    /** Polls after which a stream whose files haven't moved gets another day's events. */
    private static final int POLLS_A_DAY = 400;

    static String[] settings(CopyScene scene) throws IOException {
        return new String[] {
            "ARCHIVE_YOUNG_BYTES",
            "2KiB",
            "TIER_URL",
            scene.tierUrl(),
            "TIER_MAX_LAG",
            "1s",
            "TIER_LOCAL_MAX_AGE",
            "150d"
        };
    }

    /** @param jar the build that writes the data and the backup */
    static SpoiledServer build(CopyScene scene, String jar) throws IOException {
        Map<String, Map<String, String>> events = new TreeMap<>();
        Set<String> erased = new HashSet<>();
        PastDays days = new PastDays(10);
        try (ServerProcess server = ServerProcess.launchJar(
                jar, scene.data(), CopyScene.settings(settings(scene)), "serve", "--port", "0")) {
            server.awaitReady();
            Api api = server.api();
            Runnable backUp = () -> Command.ofJar(
                            jar,
                            List.of(
                                    "backup",
                                    "--url",
                                    server.url(),
                                    scene.backup().toString()))
                    .succeeded();
            assertEquals(201, api.put("moved", "{\"archive_max_age\":\"600d\"}").status());
            new PastDays(1).archive(api, "moved", 300, 148);
            assertEquals(201, api.put("long", "{\"archive_max_age\":\"600d\"}").status());
            List<String> ids = new ArrayList<>(days.archive(api, "long", 110, 50));
            List<String> jobs = days.archive(api, "jobs", 130, 120);
            List<String> young = new PastDays(3).archive(api, "young", 141, 140);
            days.archive(api, "mixed", 5, 1);
            assertEquals(201, api.append("gone", List.of("1")).status());
            assertEquals(
                    201,
                    new GroupAt(api, "jobs", "mail")
                            .put("{\"after\":\"" + jobs.get(39) + "\"}")
                            .status());
            backUp.run();

            ids.addAll(days.archive(api, "long", 50, 0));
            // The events may still be in the shared queue, and older releases may move them only after a further fold.
            int[] looks = {0};
            Waiting.await("two long files").ignoreExceptions().until(() -> {
                if (++looks[0] % POLLS_A_DAY == 0) {
                    api.append("long", List.of("" + looks[0]));
                    api.fold("long");
                }
                return PastDays.rollFiles(scene.data(), "long").size() > 1;
            });
            // The newest file never leaves the disk, and older releases may check again only after a fold.
            int[] polls = {0};
            Waiting.await("moved files").ignoreExceptions().until(() -> {
                if (++polls[0] % POLLS_A_DAY == 0) {
                    int ago = 148 - polls[0] / POLLS_A_DAY;
                    new PastDays(10).archive(api, "moved", ago, ago - 1);
                }
                return !CopyScene.files(scene.data().resolve("archive/moved"), "/pruned")
                        .isEmpty();
            });
            endInTheQueue(api, "mixed");
            assertEquals(201, api.append("tiny", List.of("\"tiny\"")).status());
            assertEquals(204, api.delete("gone").status());
            Map<String, String> before = new HashMap<>(Read.of(server, "long").events());
            Stream.concat(ids.stream().limit(20), Stream.of(ids.get(300)))
                    .map(before::get)
                    .forEach(erased::add);
            erased.add(Read.of(server, "young").events().get(young.get(1)));
            erase(api, "long", "?before=" + ids.get(20));
            erase(api, "long", "/" + ids.get(300));
            erase(api, "young", "/" + young.get(1));
            backUp.run();
            STREAMS.forEach(stream -> events.put(stream, Read.of(server, stream).events()));
            server.terminate();
            assertTrue(PastDays.rollFiles(scene.data(), "long").size() > 1);
            assertFalse(Files.exists(scene.data().resolve("archive/tiny")));
            return new SpoiledServer(scene, events, erased, jobs.get(39));
        }
    }

    /** Gives a stream with a folder some small folds, of which the last ones go to the shared queue. */
    static void endInTheQueue(Api api, String stream) {
        for (int i = 0; i < 5; i++) {
            assertEquals(201, api.append(stream, List.of("\"late " + i + "\"")).status());
            assertEquals(200, api.fold(stream).status());
        }
    }

    private static void erase(Api api, String stream, String which) {
        Api.Answer erased =
                api.send(api.request(Api.stream(stream) + "/events" + which).DELETE());
        assertEquals(2, erased.status() / 100, erased::text);
    }

    /** Does what a restore asks for if the copy has lost the shared queue's newest entries. */
    void repeatRemovalsOfYoungStreams(ServerProcess server) {
        var unused = server.api().delete("gone");
        Read.of(server, "young").events().forEach((id, payload) -> {
            if (erased.contains(payload)) {
                erase(server.api(), "young", "/" + id);
            }
        });
    }

    /** Makes new copies of the data directory, the tier and the backup. */
    CopyScene copyTo(Path dir) throws IOException, InterruptedException {
        Disk.deleteTree(dir);
        // Roll files are sparse.
        assertEquals(
                0,
                new ProcessBuilder("cp", "-a", original.dir().toString(), dir.toString())
                        .inheritIO()
                        .start()
                        .waitFor());
        return new CopyScene(dir);
    }

    /**
     * Reads all streams, and the group's position. Each event must be there or in a gap, unless the server refuses the
     * stream. No erased event may be there.
     *
     * @param mayLack true for the streams that may be missing, because a command has failed and has named their files
     * @return the streams that lack events; {@code mail} if the group lacks jobs
     */
    Set<String> check(ServerProcess server, Predicate<String> mayLack) {
        Set<String> lacking = new TreeSet<>();
        events.forEach((stream, expected) -> {
            Read read = Read.of(server, stream);
            read.events().forEach((id, payload) -> {
                assertFalse(erased.contains(payload), () -> stream + " has the erased " + id);
                assertEquals(expected.get(id), payload, () -> stream + " has another event " + id);
            });
            if (!read.events().equals(expected)) {
                lacking.add(stream);
                List<String> missing = read.silentlyMissing(expected.keySet());
                boolean isRefused = read.status() == 503 || (read.status() == 200 && !read.isComplete());
                assertTrue(
                        missing.isEmpty() || isRefused || (read.status() == 404 && mayLack.test(stream)),
                        () -> stream + " gets " + read.status() + ", and lacks " + missing.size() + " events outside "
                                + read.gaps());
            }
        });
        int deleted = Read.of(server, "gone").status();
        assertTrue(deleted == 404 || deleted == 503, () -> "the deleted stream gets " + deleted);
        Api.Answer group = server.api().get(new GroupAt(server.api(), "jobs", "mail").path());
        if (group.status() != 200) {
            lacking.add("mail");
            assertTrue(group.status() == 503 || mayLack.test("jobs") || isWarned(server), group::text);
        } else if (!lacking.contains("jobs")) {
            assertEquals(position, group.json().getString("position"));
        }
        return lacking;
    }

    /** A group has no gaps of its own, so health must report that its records are lost. */
    private static boolean isWarned(ServerProcess server) {
        return !"ok".equals(server.api().get("/health/ready").json().getString("status"));
    }
}
