package dev.tidemark.event;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.time.TimeText;
import dev.tidemark.support.Seed;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class TimeTextTest {
    @ParameterizedTest
    @CsvSource({
        "2018-01-31T02:18:21.235Z,          1517365101235",
        "2018-01-31t02:18:21.235z,          1517365101235",
        "2018-01-31 02:18:21.235Z,          1517365101235",
        "2018-01-31T03:18:21.235+01:00,     1517365101235",
        "2018-01-30T22:48:21.235-03:30,     1517365101235",
        "2018-01-31T02:18:21.235999999999Z, 1517365101235",
        "2018-01-31T02:18:21.2Z,            1517365101200",
        "2018-01-31T02:18:21Z,              1517365101000",
        "1970-01-01T00:00:00-00:00,         0",
        "1969-12-31T23:59:59.999Z,          -1",
        "2016-12-31T23:59:60Z,              1483228800000",
        "2024-02-29T00:00:00Z,              1709164800000",
        "1517365101235,                     1517365101235",
        "1517365101,                        1517365101000",
        "1000000000,                        1000000000000",
        "9999999999,                        9999999999000",
        "999999999,                         999999999",
        "-1517365101,                       -1517365101",
        "-1,                                -1",
        "-0,                                0",
        "000000000000000000000000001,       1",
        "0001-01-01T00:00:00Z,              -62135596800000",
        "9999-12-31T23:59:59.999Z,          253402300799999",
    })
    void readsBothForms(String text, long ms) {
        assertEquals(ms, TimeText.parse(text));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " ",
                "now",
                "2018-01-31",
                "2018-01-31T02:18:21",
                "2018-02-30T00:00:00Z",
                "2023-02-29T00:00:00Z",
                "2018-13-01T00:00:00Z",
                "2018-01-31T24:00:00Z",
                "2018-01-31T02:60:00Z",
                "2018-01-31T02:18:61Z",
                "2018-01-31T02:18:21.Z",
                "2018-01-31T02:18:21+1:00",
                "2018-01-31T02:18:21+24:00",
                "2018-01-31T02:18:21+00:60",
                "1.5",
                "1e3",
                "0x10",
                "--1",
                "+1",
                "１２３",
                "12018-01-31T02:18:21Z"
            })
    void refusesWhatIsNoTime(String text) {
        assertEquals(
                Problem.Kind.BAD_REQUEST,
                assertThrows(Problem.class, () -> TimeText.parse(text)).kind());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "1000000000000000000",
                "99999999999999999999999999",
                "-99999999999999999999999999",
                "253402300800000",
                "-62135596800001",
                "0000-12-31T23:59:59Z",
                "0001-01-01T00:00:00+00:01",
                "9999-12-31T23:59:59-00:01",
                "9999-12-31T23:59:60Z"
            })
    void refusesYearsBeyond0001To9999WithTheRange(String text) {
        Problem problem = assertThrows(Problem.class, () -> TimeText.parse(text));
        assertEquals(Problem.Kind.TIME_REFUSED, problem.kind());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "2026-12-25T21:40:00+0000",
                "2026-12-25 22:40:00+01",
                "2026-12-25T21:40:00,000000000+00:00",
                "2026-12-25T21:40Z",
                "20261225T214000Z",
                "2026/12/25 21:40:00 UTC",
                "2026-12-25 22:40:00.000 +0100 CET",
                "2026-12-25T22:40+01:00[Europe/Paris]",
                "Fri, 25 Dec 2026 21:40:00 GMT",
                "25/Dec/2026:16:40:00 -0500",
                "Fri Dec 25 21:40:00 UTC 2026",
                "Fri Dec 25 22:40:00 2026 +0100",
                "Fri Dec 25 2026 22:40:00 GMT+0100 (Central European Standard Time)",
                "1798234800.0004",
                "1.7982348e9",
                "1798234800000.0",
                " 1798234800 "
            })
    void takesEachFormThatHasOneMeaning(String text) {
        assertEquals(1_798_234_800_000L, TimeText.parse(text));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "2026-12-25 21:40:10       | the zone is missing",
                "2026-12-25                | no time of day",
                "21:40Z                    | no date",
                "2026-02-30T00:00Z         | no such day",
                "01/02/2026 10:00:00Z      | day and month",
                "2026-12-25 21:40:10 CST   | the zone CST isn't an offset",
                "1798234810764123          | microseconds, so send it as milliseconds: 1798234810764",
                "1798234810764123456       | nanoseconds, so send it as milliseconds: 1798234810764",
                "46381.9                   | ten digits of seconds"
            })
    void aRefusalNamesItsCause(String text, String cause) {
        String detail = assertThrows(Problem.class, () -> TimeText.parse(text)).detail();
        assertTrue(detail.contains(cause), detail);
    }

    @Test
    void aBoundIsRoundedUpAndMayBeADate() {
        assertEquals(1_767_225_600_000L, TimeText.parseBound("2026-01-01"));
        assertEquals(1_767_225_600_001L, TimeText.parseBound("2026-01-01T00:00:00,0001Z"));
        assertEquals(1_767_225_600_001L, TimeText.parseBound("1767225600.0001"));
        assertThrows(Problem.class, () -> TimeText.parseBound("2026-01-01T00:00"));
    }

    @Test
    void theHourThatAZoneHasTwiceIsToldApartByOrder() {
        ZoneId paris = ZoneId.of("Europe/Paris");
        long first = TimeText.parse("2026-10-25 02:50", paris, 0);
        assertEquals(Instant.parse("2026-10-25T00:50:00Z").toEpochMilli(), first);
        assertEquals(first + 20 * 60_000, TimeText.parse("2026-10-25 02:10", paris, first));
    }

    @Test
    void readsWhatTheJdkWritesInManyFormsAndRefusesDamageCleanly() {
        List<DateTimeFormatter> forms = Stream.of(
                        "uuuu-MM-dd'T'HH:mm:ss.SSSZ",
                        "uuuu-MM-dd HH:mm:ss,SSSSSSX",
                        "uuuuMMdd'T'HHmmss.SSSXX",
                        "EEE, d MMM uuuu HH:mm:ss.SSS Z",
                        "dd/MMM/uuuu:HH:mm:ss.SSS Z",
                        "EEE MMM ppd HH:mm:ss.SSS Z uuuu")
                .map(form -> DateTimeFormatter.ofPattern(form, Locale.ENGLISH))
                .toList();
        for (int seed = 0; seed < 10_000; seed++) {
            Random random = new Random(seed);
            long ms = random.nextLong(0, 4_000_000_000_000L);
            ZoneOffset offset = ZoneOffset.ofTotalSeconds(900 * random.nextInt(-48, 57));
            String text = forms.get(seed % forms.size())
                    .format(Instant.ofEpochMilli(ms).atOffset(offset));
            assertEquals(ms, TimeText.parse(text), text);

            StringBuilder damaged = new StringBuilder(text);
            damaged.setCharAt(random.nextInt(text.length()), "09 :-+.,TZe/".charAt(random.nextInt(12)));
            try {
                long read = TimeText.parse(damaged.toString());
                assertTrue(read >= TimeText.FIRST_MS && read <= TimeText.LAST_MS, damaged::toString);
            } catch (Problem refused) {
                assertTrue(refused.detail().contains(damaged), refused::detail);
            }
        }
    }

    @Test
    void agreesWithTheJdkOnRandomInstants() {
        long seed = Seed.or(20_260_104L);
        Random random = new Random(seed);
        for (int round = 0; round < 20_000; round++) {
            long ms = random.nextLong(TimeText.FIRST_MS, TimeText.LAST_MS + 1);
            String text = Instant.ofEpochMilli(ms).toString();
            assertEquals(ms, TimeText.parse(text), () -> "seed " + seed + ": " + text);
        }
    }
}
