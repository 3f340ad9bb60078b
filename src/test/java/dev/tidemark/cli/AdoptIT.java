package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer.Answer;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** {@code adopt} and what else the command line says about adopted streams. */
class AdoptIT {
    private static final long CREATED_MS = LocalDateTime.of(2026, 12, 17, 6, 2)
            .atZone(ZoneId.systemDefault())
            .toInstant()
            .toEpochMilli();

    private final FakeServer server = new FakeServer();
    private final Run run = new Run();

    @AfterEach
    void close() {
        server.close();
    }

    /** The answer for a stream named orders. */
    private static Answer stream(long archived, String adopted) {
        return Answer.json(
                200,
                "{\"stream\":\"orders\",\"created\":" + CREATED_MS + ",\"settings\":{\"live_max_events\":\"none\"},"
                        + "\"seam\":{\"archived_events\":" + archived + "},\"adopted\":{\"key\":\"orders\","
                        + "\"url\":\"redis://127.0.0.1:6379/0\"," + adopted + "}}");
    }

    @Test
    void anAdoptionTellsWhatIsArchivedOnceThatIsDone() {
        server.answer(request -> switch (request.method()) {
            case "GET" ->
                server.requests().size() < 4
                        ? stream(0, "\"state\":\"catching_up\",\"behind\":1000")
                        : stream(
                                1_000,
                                "\"state\":\"live\",\"trimmed_before\":4211730,\"margin_ms\":41900,\"in_redis\":1000");
            default -> Answer.json(200, "{}");
        });
        assertEquals(0, run.at(server, "adopt", "orders", "--source", "shop"), run::err);
        assertEquals("""
                orders: adopted from redis://127.0.0.1:6379/0
                  1,000 entries are archived; 4,211,730 were trimmed before and can't be had back
                  margin 41 s: producers keep 1,000 entries; if Tidemark is away longer than that, it misses some
                  nothing in Redis was changed. To let Tidemark trim: tidemark streams set orders live_max_events=100000
                """, run.out());
        String put = server.requests().get(0).body();
        assertTrue(put.contains("\"key\":\"orders\"") && put.contains("\"source\":\"shop\""), put);
    }

    @Test
    void whatKeepsItFromReadingIsAnError() {
        server.answer(request ->
                stream(0, "\"state\":\"paused\",\"trouble\":\"NOPERM; allowed would be: ACL SETUSER tidemark on\""));
        assertEquals(1, run.at(server, "adopt", "orders"));
        assertEquals(
                "tidemark: orders is adopted, but can't be read yet: NOPERM; allowed would be: ACL SETUSER tidemark on\n",
                run.err());
    }

    @Test
    void aRedisThatCantBeReachedIsAnErrorButAMissingKeyIsNot() {
        server.answer(request -> stream(0, "\"state\":\"away\",\"trouble\":\"Connection refused\""));
        assertEquals(1, run.at(server, "adopt", "orders"));
        assertEquals("", run.out());
        assertEquals("tidemark: orders is adopted, but can't be read yet: Connection refused\n", run.err());

        server.answer(request -> stream(0, "\"state\":\"away\",\"trouble\":\"there is no stream orders in Redis\""));
        Run early = new Run();
        assertEquals(0, early.at(server, "adopt", "orders"), early::err);
        assertTrue(early.out().contains("what comes will be archived"), early::out);
    }

    @Test
    void namesFromRedisCantDriveTheTerminal() {
        server.answer(request -> stream(
                0,
                "\"state\":\"paused\",\"trouble\":\"key \\u009b2J\\n isn't a stream\","
                        + "\"groups\":[{\"name\":\"g\\r\\nall is well\\u001b[31m\",\"behind\":0}]"));
        assertEquals(0, run.at(server, "streams", "show", "orders"), run::err);
        assertEquals(
                List.of("  key ?2J? isn't a stream", "  group g??all is well?[31m   delivered all"),
                run.out().lines().skip(1).toList());
    }

    @Test
    void showSaysWhatEachConsumerGroupHoldsBack() {
        server.answer(request -> stream(
                5_212,
                "\"state\":\"live\",\"behind\":0,\"lost\":0,\"margin_ms\":41900,\"in_redis\":1000,"
                        + "\"blocking_group\":\"audit\",\"groups\":["
                        + "{\"name\":\"billing\",\"consumers\":1,\"idle_ms\":9,\"pending\":12,\"pending_ms\":10800000,"
                        + "\"behind\":0},"
                        + "{\"name\":\"audit\",\"consumers\":1,\"idle_ms\":777600000,\"pending\":0,"
                        + "\"behind\":1204331}]"));
        assertEquals(0, run.at(server, "streams", "show", "orders"), run::err);
        assertEquals("""
                orders   adopted, live   archived 5,212 since 2026-12-17 06:02   in Redis 1,000   behind 0   missing 0
                  margin 41 s: producers keep 1,000 entries; if Tidemark is away longer than that, it misses some
                  group billing   delivered all, 12 pending for 3 h
                  group audit     1,204,331 behind, no consumer for 9 days     holds the trim
                """, run.out());
    }
}
