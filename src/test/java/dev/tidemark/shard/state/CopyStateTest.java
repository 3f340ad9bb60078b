package dev.tidemark.shard.state;

import static dev.tidemark.shard.state.CopyState.Flag.BEGUN;
import static dev.tidemark.shard.state.CopyState.Flag.NEW_RUN;
import static dev.tidemark.shard.state.CopyState.Flag.RECORDED;
import static dev.tidemark.shard.state.CopyState.Flag.UNCHECKED;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.shard.state.CopyState.Flag;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Each rule as a table, tried with all flags and all arguments. A row lists the conditions under which the result is
 * true: flags in capitals, arguments in lower case, and {@code !} for "not". For any other input, it is false.
 */
class CopyStateTest {

    private interface Rule {
        boolean test(CopyState state, boolean[] arguments);
    }

    private static void check(String arguments, Rule rule, String... rows) {
        List<String> names = List.of(arguments.split(" "));
        for (int bits = 0; bits < 1 << (Flag.values().length + names.size()); bits++) {
            Set<String> holding = new TreeSet<>();
            CopyState state = CopyState.START;
            for (Flag flag : Flag.values()) {
                boolean isSet = (bits >> flag.ordinal()) % 2 == 1;
                state = state.with(flag, isSet);
                holding.add((isSet ? "" : "!") + flag);
            }
            boolean[] values = new boolean[names.size()];
            for (int i = 0; i < values.length; i++) {
                values[i] = (bits >> (Flag.values().length + i)) % 2 == 1;
                holding.add((values[i] ? "" : "!") + names.get(i));
            }
            boolean expected = Stream.of(rows).anyMatch(row -> holding.containsAll(List.of(row.split(" "))));
            assertEquals(expected, rule.test(state, values), holding::toString);
        }
    }

    @Test
    void anOwnerBeginsOnANewRunWithoutCopies() {
        assertEquals(
                List.of(NEW_RUN),
                Stream.of(Flag.values()).filter(CopyState.START::is).toList());
        assertEquals(CopyState.START, CopyState.START.with(BEGUN, true).with(BEGUN, false));
    }

    @Test
    void appendsWithoutReplicasNeedARecordInTheTier() {
        check("none", (state, is) -> state.allowsAppends(), "RECORDED");
    }

    @Test
    void theTierGetsACopyOfWhatAFailoverCouldLose() {
        check("lacking ahead", (state, is) -> state.needsCopy(is[0], is[1]), "lacking", "ahead", "NEW_RUN");
    }

    @Test
    void aLateCopyIsAwaitedWhileItIsNeeded() {
        check("lagging", (state, is) -> state.delaysAppends(is[0]), "COPY_LATE lagging", "COPY_LATE NEW_RUN");
    }

    @Test
    void aReservationIsWrittenAgainAfterAChange() {
        check(
                "lagging changed all cut",
                (state, is) -> state.isOutdated(is[0], is[1], is[2], is[3]),
                "lagging !RECORDED",
                "lagging COPY_LATE",
                "!cut NEW_RUN",
                "!cut UNCHECKED",
                "!cut changed",
                "!cut UNREPLICATED all");
    }

    @Test
    void aMoveIsUncheckedIfTheNewPrimaryMayLackEvents() {
        Map<Flag, List<String>> changed =
                Map.of(NEW_RUN, List.of("spare", "!spare"), UNCHECKED, List.of("UNCHECKED", "UNREPLICATED", "spare"));
        for (Flag flag : Flag.values()) {
            check("spare", (state, is) -> state.afterMove(is[0]).is(flag), rows(changed, flag));
        }
    }

    @Test
    void onlyAnUnreplicatedReservationIsRecorded() {
        Map<Flag, List<String>> changed = Map.of(
                RECORDED,
                List.of("!replicated copied", "!replicated RECORDED unsteady"),
                Flag.VOUCHED,
                List.of("replicated"));
        for (Flag flag : Flag.values()) {
            check(
                    "replicated copied unsteady",
                    (state, is) -> state.afterWrite(is[0], is[1], is[2]).is(flag),
                    rows(changed, flag));
        }
    }

    /** A flag without rows stays as it was. */
    private static String[] rows(Map<Flag, List<String>> changed, Flag flag) {
        return changed.getOrDefault(flag, List.of(flag.name())).toArray(String[]::new);
    }
}
