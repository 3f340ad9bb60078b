package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Settle;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
import dev.tidemark.group.Taken;
import dev.tidemark.ingest.ProducerHeaders;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A group whose backlog is removed while no worker runs shows that, and counts it once. */
class LostBacklogTest {
    private static final StreamName STREAM = new StreamName("s");
    private static final GroupId GROUP = new GroupId(STREAM, "g");

    private static Taken take(ShardScene s) {
        Take take = new Take("w", 9, 1 << 20, 0, List.of(), Take.Mode.NO_ACK, s.world.random.nextLong() | 1);
        return s.call(backend -> backend.groups().take(GROUP, take));
    }

    private static void appendJobs(ShardScene s, int count) {
        s.appendAll("s", Collections.nCopies(count, "job"), ProducerHeaders.NONE);
    }

    /** The status for a client, and that for the metrics. */
    private static List<GroupInfo> statuses(ShardScene s) {
        return List.of(
                s.call(backend -> s.figures().groups().measure(STREAM)).get(0),
                s.call(backend -> backend.groups().show(GROUP)));
    }

    @ParameterizedTest
    @CsvSource({
        "SERVER,  true,  age,     true,  false",
        "SERVER,  false, age,     false, false",
        "SERVER,  true,  request, false, true",
        "SERVER,  false, request, true,  false",
        "CLUSTER, true,  age,     false, true",
        "CLUSTER, false, restart, true,  false"
    })
    void statusMetricsAndHealthShowTheLossWithoutATake(
            Plan.Kind kind, boolean isYoung, String cause, boolean hasWorked, boolean isFollowed) throws Exception {
        ShardScene.play(kind, isYoung ? ShardScene.YOUNG : ShardScene.FOLDERS, s -> {
            s.create("s", cause.equals("request") ? Map.of() : Map.of("event_max_age", "20s"));
            s.call(backend -> backend.groups().put(GROUP, Start.EARLIEST, Map.of(), Groups.Existing.KEEP));
            if (hasWorked) {
                appendJobs(s, 1);
                assertEquals(1, take(s).deliveries().size());
            }
            appendJobs(s, 50);
            s.run(3_000);
            assertEquals(List.of(), s.figures().groups().warnings());
            switch (cause) {
                case "request" -> s.call(backend -> backend.erasures().before(STREAM, s.world.time.wallMs() + 60_000));
                case "restart" -> s.stopAndStart();
                default -> {}
            }

            s.runUntil("health warns", () -> !s.figures().groups().warnings().isEmpty());
            if (isFollowed) {
                appendJobs(s, 1);
            }
            for (GroupInfo status : statuses(s)) {
                assertEquals(List.of(50L, 0L), List.of(status.tally().missed(), status.mismatches()));
                assertTrue(status.trouble().startsWith("50 events were gone"), status::trouble);
            }

            assertEquals(1, take(s).gaps().size());
            assertEquals(List.of(), take(s).gaps());
            for (GroupInfo status : statuses(s)) {
                assertEquals(List.of(50L, ""), List.of(status.tally().missed(), status.trouble()));
            }
        });
    }

    @ParameterizedTest
    @CsvSource({
        "SERVER, true, RELEASE, 0",
        "SERVER, true, RELEASE, 86400000",
        "SERVER, false, POSTPONE, 86400000",
        "CLUSTER, true, POSTPONE, 86400000"
    })
    void soDoTheyForPendingJobsThatNoWorkerHolds(Plan.Kind kind, boolean isYoung, Settle.Verb verb, long delayMs)
            throws Exception {
        ShardScene.play(kind, isYoung ? ShardScene.YOUNG : ShardScene.FOLDERS, s -> {
            s.create("s", Map.of("event_max_age", "20s"));
            s.call(backend ->
                    backend.groups().put(GROUP, Start.EARLIEST, Map.of("ack_wait", "1h"), Groups.Existing.KEEP));
            appendJobs(s, 4);
            Take all = new Take("w", 9, 1 << 20, 0, List.of(), Take.Mode.PLAIN, 1);
            List<Position> ids = List.copyOf(s.read("s").byId().keySet());
            assertEquals(
                    4,
                    s.call(backend -> backend.groups().take(GROUP, all))
                            .deliveries()
                            .size());
            s.call(backend -> backend.groups().settle(GROUP, new Settle(verb, "w", ids.subList(1, 4), delayMs, "")));
            s.run(3_000);
            assertEquals(List.of(), s.figures().groups().warnings());

            s.runUntil(
                    "the jobs are removed",
                    () -> s.kept("s").erasure().through().equals(ids.get(3)));
            s.runUntil(
                    "health warns",
                    () -> s.figures().groups().warnings().toString().contains("were gone"));
            for (GroupInfo status : statuses(s)) {
                assertEquals(List.of(3L, 0L), List.of(status.tally().missed(), status.mismatches()));
                assertTrue(status.trouble().startsWith("3 events were gone"), status::trouble);
            }

            s.call(backend -> backend.groups().settle(GROUP, Settle.of(Settle.Verb.ACK, "w", ids.subList(0, 1))));
            assertFalse(take(s).gaps().isEmpty());
            assertEquals(List.of(), take(s).gaps());
            for (GroupInfo status : statuses(s)) {
                assertEquals(
                        List.of(3L, 4L, 0L, ""),
                        List.of(status.tally().missed(), status.tally().passed(), status.pending(), status.trouble()));
            }
        });
    }
}
