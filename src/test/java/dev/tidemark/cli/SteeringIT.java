package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.cli.terminal.TimeArgument;
import dev.tidemark.resp.RespSocket;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands with which an operator changes limits, steers groups, and finds large streams. */
class SteeringIT {
    private static final int RESP_PORT = TestJvms.freePort();

    @RegisterExtension
    static final RunningServer SERVER =
            new RunningServer(Map.of("TIDEMARK_RESP_PORT", "" + RESP_PORT, "TIDEMARK_RESP_WRITE", "true"));

    private final Api api = SERVER.api();

    @CanIgnoreReturnValue
    private static Run run(Run run, int exit, String... words) {
        String[] all = Stream.concat(Stream.of(words), Stream.of("--url", SERVER.url()))
                .toArray(String[]::new);
        assertEquals(exit, run.command(all), run::err);
        return run;
    }

    @CanIgnoreReturnValue
    private static Run run(String... words) {
        return run(new Run(), 0, words);
    }

    private static void assertHas(String text, String part) {
        assertTrue(text.contains(part), text);
    }

    /** Gives a stream one event for each age, whose payload is that age in hours. */
    private void fill(String stream, int... hours) {
        StringBuilder lines = new StringBuilder();
        for (int age : hours) {
            lines.append("{\"data\":%d,\"time\":\"%s\"}\n"
                    .formatted(age, Instant.now().minus(Duration.ofHours(age))));
        }
        Run run = new Run().input(lines.toString());
        run(run, 0, "import", stream, "--by-time");
    }

    private int events(String stream) {
        return api.events(Api.stream(stream) + "/events").size();
    }

    @Test
    void aLimitThatRemovesEventsNeedsConsent() {
        fill("audit", 2_400, 48, 0);
        Run refused = run(new Run().onTerminal().input("n\n"), 1, "streams", "set", "audit", "event_max_age=6m");
        assertHas(refused.err(), "event_max_age=6m erases 2 events at once, all older than 6 minutes");
        assertFalse(run("streams", "show", "audit").out().contains("event_max_age"));

        assertEquals(
                "",
                run(new Run().onTerminal(), 0, "streams", "set", "audit", "event_max_age=180d")
                        .err());
        run(new Run().onTerminal(), 0, "streams", "create", "--yes", "audit", "event_max_age=30d");
        Waiting.await().until(() -> events("audit") == 2);

        for (String verb : List.of("set", "create")) {
            Run unasked = run(new Run(), 1, "streams", verb, "audit", "event_max_age=6m");
            assertHas(unasked.err(), "nothing was changed; --yes");
            assertHas(run("streams", "show", "audit").out(), "\"event_max_age\": \"30d\"");
        }
        Run script = run("streams", "set", "audit", "event_max_age=6m", "--yes");
        assertEquals("audit: event_max_age=6m\n", script.out());
        assertHas(script.err(), "erases 1 event at once");
        Waiting.await().until(() -> events("audit") == 1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        archive_max_age=1d              | removes up to 2 events at once
        archive_max_bytes=1B            | of 3 events at once
        expire_after=6m                 | deletes the stream with 3 events after 6 minutes without an append
        expire_at=2024-06-01T00:00:00Z  | deletes the stream with 3 events at once
        """)
    void eachLimitAndLifetimeAsks(String setting, String warning) {
        String stream = setting.replaceAll("=.*", "");
        fill(stream, 2_400, 48, 0);
        assertEquals(200, api.fold(stream).status());
        assertHas(
                run(new Run().onTerminal().input("\n"), 1, "streams", "create", stream, setting)
                        .err(),
                warning);
        assertHas(run(new Run(), 1, "streams", "set", stream, setting).err(), warning);
        assertEquals(3, events(stream));
        assertEquals(
                "",
                run(new Run().onTerminal(), 0, "streams", "create", "new-" + stream, "expire_after=1h")
                        .err());
    }

    @ParameterizedTest
    @ValueSource(strings = {"20261209090735", "2026120909", "2612090907", "20261209", "202612090907", "30", "0"})
    void aDoubtfulNumberRemovesAndSkipsNothing(String number) {
        String stream = "doubt" + number;
        fill(stream, 48, 24);
        run("groups", "create", stream, "g");
        String path = Api.stream(stream);
        assertHas(run(new Run(), 2, "erase", stream, "--to", number, "--yes").err(), "is read as a Unix time");
        assertEquals(
                400,
                api.send(api.request(path + "/events?to=" + number).DELETE()).status());
        assertEquals(400, api.put(stream, "{\"expire_at\":" + number + "}").status());
        assertEquals(400, api.put(stream, "{\"expire_at\":\"" + number + "\"}").status());
        assertEquals(
                400, api.put(stream + "-new", "{\"expire_at\":" + number + "}").status());
        assertEquals(404, api.get(path + "-new").status());
        assertHas(
                run(new Run(), 2, "streams", "set", stream, "expire_at=" + number, "--yes")
                        .err(),
                "is read as a Unix time");
        assertHas(run(new Run(), 2, "groups", "move", stream, "g", number).err(), "is read as a Unix time");
        run(new Run(), 2, "groups", "create", stream, "h", "after=" + number);
        assertFalse(run("streams", "show", stream).out().contains("expire_at"));
        assertEquals(List.of(48, 24), new GroupAt(api, stream, "g").rest());
    }

    @Test
    void aRedisGroupStartsAtNoNumberThatLiesYearsAhead() throws IOException {
        fill("ahead", 48, 24);
        run("groups", "create", "ahead", "g");
        try (RespSocket redis = new RespSocket(RESP_PORT)) {
            for (String command : List.of(
                    "XGROUP SETID ahead g 20261209090735",
                    "XGROUP CREATE ahead h 1798858396274000",
                    "XCLAIM ahead g a 0 1-1 LASTID 20261209090735")) {
                assertHas(redis.line(command), "-ERR ");
            }
            assertHas(redis.line("XGROUP CREATE ahead now " + System.currentTimeMillis()), "OK");
            assertHas(redis.line("XGROUP CREATE ahead written 20261209090735-0"), "OK");
        }
        assertEquals(List.of(48, 24), new GroupAt(api, "ahead", "g").rest());
    }

    @Test
    void realTimesRemoveEventsAndTheCommandNamesTheMoment() {
        fill("real", 96, 72, 48, 24);
        Instant bound = Instant.now().minus(Duration.ofHours(80)).truncatedTo(ChronoUnit.SECONDS);
        String moment = TimeArgument.print(bound.toEpochMilli());
        Run asked = run(new Run().onTerminal().input("y\n"), 0, "erase", "real", "--to", "" + bound.getEpochSecond());
        assertHas(asked.err(), "Erase 1 event of 'real' before " + moment + " for good?");
        assertEquals("real: 1 event erased, before " + moment + "\n", asked.out());
        run(
                "erase",
                "real",
                "--yes",
                "--to",
                "" + bound.plus(Duration.ofDays(1)).toEpochMilli());
        run("erase", "real", "--yes", "--to", "30h");
        assertEquals(1, events("real"));
        run("erase", "real", "--yes", "--to", "2612-09-09");
        assertEquals(0, events("real"));

        String stream = "real";
        assertEquals(200, api.put(stream, "{\"expire_at\":4102444800}").status());
        assertHas(run("streams", "show", "real").out(), "2100-01-01T00:00:00Z");
        assertEquals(
                200,
                api.put(stream, "{\"expire_at\":" + bound.toEpochMilli() + "}").status());
        assertEquals(404, api.get(Api.stream(stream)).status());
    }

    @ParameterizedTest
    @ValueSource(strings = {"6M", "6mo", "1y"})
    void monthsAndYearsGetAdvice(String age) {
        String refusal = run(new Run(), 1, "streams", "create", "months", "event_max_age=" + age)
                .err();
        assertHas(refusal, "m means minutes");
        assertHas(refusal, "180d");
    }

    @Test
    @Smoke
    void aPausedQueueIsEmptied() throws IOException {
        long laterMs = System.currentTimeMillis() + 3_600_000;
        api.append("jobs", Collections.nCopies(1_200, "{\"at\":" + laterMs + "}"));
        api.append("jobs", List.of("{}", "{}"));
        run("groups", "create", "jobs", "g", "due_at=@.at");
        GroupAt group = new GroupAt(api, "jobs", "g");
        assertEquals(1, group.take(1).size());
        run("groups", "set", "jobs", "g", "paused=true");
        assertHas(run("groups", "list", "jobs").out(), "the group is paused");
        try (RespSocket redis = new RespSocket(RESP_PORT)) {
            for (String command : List.of("XREADGROUP GROUP g a BLOCK 50 STREAMS jobs >", "XAUTOCLAIM jobs g a 0 0")) {
                String reply = redis.line(command);
                assertFalse(reply.startsWith("-") || reply.contains("data"), reply);
            }
            assertHas(redis.line("XPENDING jobs g"), "worker");
        }
        run(new Run().onTerminal().input("n\n"), 1, "groups", "discard", "jobs", "g", "--pending");
        assertHas(run("groups", "move", "jobs", "g", "latest").err(), "1201 pending or scheduled jobs stay");
        Run discard = run("groups", "discard", "jobs", "g", "--pending");
        assertEquals("g: 1201 pending jobs are discarded\n", discard.out());
        assertEquals("", discard.err());
        run("groups", "set", "jobs", "g", "paused=false");
        assertEquals(List.of(), group.take(9));
        assertEquals(0, group.show().getInteger("pending"));
    }

    @Test
    void aDiscardTakesOnlyItsKindAndNamesTheRest() {
        api.append("kinds", List.of("1", "2", "3", "4", "5"));
        GroupAt group = new GroupAt(api, "kinds", "g").begun();
        List<String> ids = Api.ids(api.events(Api.stream("kinds") + "/events"));
        assertHas(
                run(new Run(), 1, "groups", "discard", "kinds", "g", "--pending", ids.get(2))
                        .err(),
                "no pending jobs");
        assertHas(run("groups", "discard", "kinds", "g", "--pending").err(), "hasn't reached stay");
        assertEquals(1, group.show().getInteger("dead"));
        assertEquals(List.of(5), group.rest());
    }

    @Test
    void aGroupTakesTheTimesOfARead() {
        fill("times", 5, 3, 1);
        Instant twoHoursAgo = Instant.now().minus(Duration.ofHours(2));
        String local = LocalDateTime.ofInstant(twoHoursAgo, ZoneId.systemDefault())
                .format(DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm"));
        GroupAt group = new GroupAt(api, "times", "g");
        run("groups", "create", "times", "g", "after=4h");
        assertEquals(List.of(3, 1), group.rest());
        for (String time : List.of("2h", local, "" + twoHoursAgo.toEpochMilli(), twoHoursAgo.toString())) {
            assertHas(run("groups", "move", "times", "g", time).err(), "'" + time + "' is 20");
            assertEquals(List.of(1), group.rest(), time);
        }
        assertHas(run("groups", "move", "times", "g", "2025-01-01").err(), "is 2025-01-01 00:00:00.000");
        assertEquals("", run("groups", "move", "times", "g", "earliest").err());
        for (String wrong : List.of("soon", "7", "20260131")) {
            run(new Run(), wrong.equals("soon") ? 1 : 2, "groups", "move", "times", "g", wrong);
        }
        assertEquals(
                "1\n",
                run("consume", "times", "h", "--set", "after=2h", "--until-done", "--output", "data")
                        .out());
    }

    @Test
    void streamsAreSortedBySizeWithASum() {
        api.append("sized/a", List.of("1"));
        api.append("sized/b", "application/octet-stream", noise());
        List.of("sized/a", "sized/b").forEach(api::fold);
        List<String> lines = run("streams", "--prefix", "sized/", "--sort", "size")
                .out()
                .lines()
                .toList();
        assertEquals(
                List.of("STREAM", "sized/b", "sized/a", "2"),
                lines.stream().map(line -> line.split(" ", -1)[0]).toList());
        assertTrue(lines.get(3).matches("2 streams: .*B, of which .*B in archives and .*B in Redis"), lines::toString);
        assertEquals(
                3, run("streams", "list", "--prefix", "sized/").out().lines().count());
        assertHas(run(new Run(), 2, "streams", "list", "--sort", "age").err(), "name or size");
    }

    private static byte[] noise() {
        return new Random(1)
                .longs(20_000)
                .mapToObj(Long::toString)
                .collect(Collectors.joining())
                .getBytes(UTF_8);
    }

    @Test
    void commonAttemptsGetAdvice() {
        assertHas(run(new Run(), 2, "streams", "rename", "a", "b").err(), "tidemark export");
        String refusal = run(new Run(), 1, "streams", "delete", "orders/").err();
        assertHas(refusal, "one stream at a time");
        assertFalse(refusal.contains("collection"), refusal);
    }

    @Test
    void theListOfAllGroupsHasAWideForm() {
        api.append("wide", List.of("1"));
        run("groups", "create", "wide", "g", "order_key=@.account");
        String wide = run("groups", "list", "--wide").out();
        assertHas(wide, "LAG  OLDEST_PENDING  WAITING  ORDER_KEY");
        assertHas(wide, "@.account");
        assertFalse(run("groups", "list").out().contains("LAG"));
    }
}
