package dev.tidemark.event.time;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PlausibleTimesTest {
    private static final long NOW_MS = Instant.parse("2027-01-08T11:00:00Z").toEpochMilli();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # text               | doubtful: any | cutoff | deadline
        1799406000           | false | false | false
        1799406000000        | false | false | false
        1799406000.5         | false | false | false
        1.799406e9           | false | false | false
        1800000000           | false | false | false
        1767783600000        | false | false | false
        1767783599999        | false | false | true
        1831028400000        | false | false | false
        1831028400001        | false | true  | false
        1209600000           | false | false | true
        1000000000000        | false | false | true
        999999999999         | true  | true  | true
        4102444800           | false | true  | false
        9999999999999        | false | true  | false
        10000000000000       | true  | true  | true
        100000000000000      | false | true  | false
        999999999999999      | true  | true  | true
        1799406000000000     | true  | true  | true
        0                    | false | true  | true
        999                  | false | true  | true
        1000                 | true  | true  | true
        -1                   | true  | true  | true
        86400                | true  | true  | true
        20270108             | true  | true  | true
        ' 20270108 '         | true  | true  | true
        01082027             | true  | true  | true
        0801271100           | true  | true  | true
        01799406000          | true  | true  | true
        2027010811           | true  | true  | true
        2701081100           | true  | true  | true
        270108110000         | true  | true  | true
        202701081100         | true  | true  | true
        20270108110000       | true  | true  | true
        20270108110000000    | true  | true  | true
        20270108.11          | true  | true  | true
        2612-01-31T00:00:00Z | false | false | false
        1970-01-01           | false | false | false
        30d                  | false | false | false
        none                 | false | false | false
        """)
    void aNumberIsJudgedByItsUse(String text, boolean any, boolean cutoff, boolean deadline) {
        assertEquals(
                List.of(any, cutoff, deadline),
                List.of(
                        PlausibleTimes.ANY.doubt(text) != null,
                        PlausibleTimes.ofCutoff(NOW_MS).doubt(text) != null,
                        PlausibleTimes.ofDeadline(NOW_MS).doubt(text) != null));
    }
}
