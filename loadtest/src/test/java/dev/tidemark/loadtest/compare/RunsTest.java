package dev.tidemark.loadtest.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The table of runs decides the defaults, the help and the downloads of each run. */
class RunsTest {

    private static CompareOptions parse(String line) {
        return CommandLine.parse(("--jar pom.xml " + line).split(" "));
    }

    @Test
    void eachTrialNamesItsRunAndIsValid() {
        for (Run run : Runs.ALL) {
            assertEquals(run.name, parse(run.trial() + " --old pom.xml").part());
            assertTrue(CommandLine.usage().contains("\n  " + run.flag() + " "), run.name);
        }
    }

    @Test
    void eachRunHasItsOwnName() {
        List<String> names = Runs.ALL.stream().map(run -> run.name).toList();
        assertEquals(names.stream().distinct().toList(), names);
    }

    @Test
    void anOptionReplacesADefaultButNotAFixedValue() {
        assertEquals(3, parse("--filters").times().seconds());
        assertEquals(7, parse("--seconds 7 --filters").times().seconds());
        assertEquals(List.of("flights"), parse("--filters --payloads quakes").payloadNames());
        assertEquals(100, parse("--quick --crowd").crowd().rooms());
        assertEquals(9, parse("--crowd --quick --rooms 9").crowd().rooms());
    }

    @Test
    void aRunRefusesThePeersAndRowsOfOthers() {
        for (String line : List.of("--crowd --peers kafka", "--peers nchan", "--quiet --rows lone", "--builds")) {
            assertThrows(IllegalArgumentException.class, () -> parse(line), line);
        }
    }

    @Test
    void onlyThePeersThatTakePartAreFetched() {
        Map.of(
                        "--rounds 1", "kafka durable-streams",
                        "--peers tidemark,kafka", "kafka",
                        "--streams", "kafka",
                        "--many --streams 5", "durable-streams",
                        "--many --peers tidemark", "",
                        "--clients", "redis-clients",
                        "--crowd", "calm-driver")
                .forEach((line, needs) -> assertEquals(
                        needs, String.join(" ", CommandLine.needs(("--samples any " + line).split(" "))), line));
    }
}
