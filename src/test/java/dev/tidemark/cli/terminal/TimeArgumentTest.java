package dev.tidemark.cli.terminal;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Instant;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeArgumentTest {
    /** In a zone that is an hour before UTC. */
    private static final ZonedDateTime NOW = ZonedDateTime.parse("2026-12-17T12:30:00+01:00[Europe/Berlin]");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        5m                            | 2026-12-17T11:25:00Z
        90s                           | 2026-12-17T11:28:30Z
        10:00                         | 2026-12-17T09:00:00Z
        10:00:30                      | 2026-12-17T09:00:30Z
        2026-12-16                    | 2026-12-15T23:00:00Z
        2026-12-16 10:00              | 2026-12-16T09:00:00Z
        2026-07-16T10:00:00.25        | 2026-07-16T08:00:00.250Z
        2026-12-16T10:00:00Z          | 2026-12-16T10:00:00Z
        2026-12-16t10:00:00z          | 2026-12-16T10:00:00Z
        2026-12-16 10:00:00.123+05:30 | 2026-12-16T04:30:00.123Z
        1797500000                    | 2026-12-17T09:33:20Z
        1797500000123                 | 2026-12-17T09:33:20.123Z
        0                             | 1970-01-01T00:00:00Z
        """)
    void isReadAsPeopleWriteIt(String written, Instant time) {
        assertEquals(time, Instant.ofEpochMilli(TimeArgument.parseMs("--from", written, NOW)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"yesterday", "", " ", "25:00", "2026-13-01", "2026-12-17T", "5 m", "-5m", "5x", "Z"})
    void anythingElseIsRefusedWithWhatIsAllowed(String written) {
        CommandFailure refused =
                assertThrows(CommandFailure.class, () -> TimeArgument.parseMs("--from", written, NOW), written);
        assertTrue(
                refused.message().startsWith("--from: '" + written + "' isn't a time; allowed is "), refused::message);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        12:30                | 2026-12-17T11:30:00Z
        12:31                | 2026-12-16T11:31:00Z
        11:31Z               | 2026-12-16T11:31:00Z
        2026-12-17 12:31     | 2026-12-17T11:31:00Z
        """)
    void aStartWithoutADateIsNeverStillToCome(String written, Instant time) {
        assertEquals(time, Instant.ofEpochMilli(TimeArgument.parseStartMs("--from", written, NOW)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        2026-12-17T09:00:00Z | 10:05            | 2026-12-17T09:05:00Z
        2026-12-17T09:00:00Z | 23:00            | 2026-12-17T22:00:00Z
        2026-12-16T22:50:00Z | 00:10            | 2026-12-16T23:10:00Z
        2026-12-16T12:00:00Z | 13:05            | 2026-12-16T12:05:00Z
        2026-12-16T12:00:00Z | 2026-12-17 10:00 | 2026-12-17T09:00:00Z
        """)
    void anEndWithoutADateIsTheFirstSuchTimeAfterTheStart(Instant start, String written, Instant time) {
        assertEquals(time, Instant.ofEpochMilli(TimeArgument.parseEndMs("--to", written, start.toEpochMilli(), NOW)));
    }

    @Test
    void anEndBeforeTheStartIsRefused() {
        long startMs = Instant.parse("2026-12-17T11:00:00Z").toEpochMilli();
        CommandFailure refused =
                assertThrows(CommandFailure.class, () -> TimeArgument.parseEndMs("--to", "11:50", startMs, NOW));
        assertTrue(refused.message().startsWith("--to: 11:50 is before the start, "), refused::message);
    }

    @Test
    void aPrintedTimeCanBeGivenAgain() {
        long ms = 1_764_440_000_123L;
        assertEquals(
                ms, TimeArgument.parseMs("--from", TimeArgument.print(ms), ZonedDateTime.now(ZoneId.systemDefault())));
    }
}
