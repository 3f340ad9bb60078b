package dev.tidemark.twins;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.manual.UpgradeSteps;
import dev.tidemark.twins.Comparison.Verdict;
import io.vertx.core.json.Json;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class ComparisonTest {
    private static Outcome saw(String json, Harm... harms) {
        return new Outcome("page", null, Json.decodeValue(json.replace('\'', '"')), Set.of(harms));
    }

    private static List<Verdict> verdicts(List<Outcome> before, List<Outcome> after, Intended... intended) {
        return Comparison.of("script", before, after, List.of(intended)).stream()
                .map(Comparison.Finding::verdict)
                .toList();
    }

    @Test
    void idsTimesAndAddedFieldsAreNoDifference() {
        assertEquals(
                List.of(),
                verdicts(
                        List.of(saw("[{'id':'EVT0TFZRAEOZcW','at':1,'data':1}]")),
                        List.of(saw("[{'id':'EVT0TFZRAEOZcX','at':2,'data':1,'headers':{}}]"))));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "{'complete':true} | {'complete':false}",
                "{'stored':'no'}   | {}",
                "{'at':1}          | {}",
                "{'next':null}     | {'next':'x'}",
                "[1,2]             | [2,1]",
                "[1]               | [1,1]",
                "[1,2]             | [1]",
                "412               | 201"
            })
    void anyOtherChangeFails(String before, String after) {
        assertEquals(List.of(Verdict.CHANGED), verdicts(List.of(saw(before)), List.of(saw(after))));
    }

    @Test
    void aCallerOfOnlyOneBuildFails() {
        assertEquals(List.of(Verdict.CHANGED), verdicts(List.of(saw("1")), List.of()));
        assertEquals(List.of(Verdict.CHANGED), verdicts(List.of(), List.of(saw("1"))));
    }

    @ParameterizedTest
    @EnumSource
    void oneNewHarmFailsEvenIfItIsListedAndItsEndPasses(Harm harm) {
        List<Outcome> good = List.of(saw("1"), saw("1"));
        List<Outcome> bad = List.of(saw("1"), saw("2", harm));
        assertEquals(List.of(Verdict.WORSE), verdicts(good, bad, new Intended(".*", "1 -> 2", "")));
        assertEquals(List.of(Verdict.BETTER), verdicts(bad, good));
        assertEquals(List.of(Verdict.BETTER), verdicts(List.of(saw("2", harm)), good));
        assertEquals(List.of(Verdict.BAD_IN_BOTH), verdicts(bad, bad));
    }

    @Test
    void anOldHarmExcusesNothingElse() {
        List<Outcome> before = List.of(saw("1"), saw("2", Harm.LOST), saw("503", Harm.FAILED));
        assertEquals(List.of(Verdict.WORSE), verdicts(before, List.of(saw("2", Harm.TWICE))));
        assertTrue(verdicts(before, List.of(saw("3"))).contains(Verdict.CHANGED));
        assertTrue(verdicts(before, List.of(saw("500", Harm.FAILED))).contains(Verdict.CHANGED));
    }

    @ParameterizedTest
    @CsvSource({"script/page,  1 -> 2, INTENDED", "script/other, 1 -> 2, CHANGED", "script/page,  1 -> 3, CHANGED"})
    void anEntryCoversOnlyItsOwnChange(String caller, String change, Verdict expected) {
        assertEquals(
                List.of(expected), verdicts(List.of(saw("1")), List.of(saw("2")), new Intended(caller, change, "")));
    }

    @Test
    void aFollowerIsHeldToTheAcknowledgedEvents() {
        List<Integer> owed = List.of(1, 2);
        assertEquals(Set.of(), Follower.harms(owed, List.of(1, 2)));
        assertEquals(Set.of(Harm.LOST), Follower.harms(owed, List.of(2)));
        assertEquals(Set.of(Harm.TWICE), Follower.harms(owed, List.of(1, 2, 1)));
        assertEquals(Set.of(Harm.OUT_OF_ORDER), Follower.harms(owed, List.of(2, 1)));
        assertEquals(Set.of(Harm.UNEXPECTED), Follower.harms(owed, List.of(0, 1, 2)));
    }

    @Test
    void eachIntendedDifferenceHasItsLineInTheUpgradeSteps() {
        for (Intended entry : Intended.ALL) {
            assertTrue(UpgradeSteps.have(entry.line()), entry::toString);
        }
    }
}
