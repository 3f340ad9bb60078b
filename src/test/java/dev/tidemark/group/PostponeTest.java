package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.group.Settle.Verb;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The rules of postponed events in each kind of group. */
class PostponeTest extends OneGroup {
    private static final long DAY_MS = 86_400_000;

    @BeforeEach
    void keepAllEvents() {
        world.settings = StreamSettings.DEFAULT;
    }

    private int postpone(long delayMs, int... ordinals) {
        return now(groups.settle(id, new Settle(Verb.POSTPONE, "x", ids(ordinals), delayMs, "")))
                .count();
    }

    @Test
    void aPostponedEventUsesNoDeliveryAndNoPlace() {
        append("ab");
        create("max_pending", 1, "max_deliveries", 1);
        assertEquals("1x1", take("x", 9));
        assertEquals(0, postpone(DAY_MS, 2));
        assertEquals(1, postpone(366 * DAY_MS, 1));
        elapse(366 * DAY_MS - 1);
        assertEquals("2x1", take("x", 9));
        settle(Verb.ACK, "x", 2);
        restart();
        assertEquals("", take("x", 9));
        assertEquals(
                List.of(0L, 1L, ""),
                List.of(show().oldestPendingMs(), show().scheduled().nextDueInMs(), show().trouble()));
        Future<Taken> waiting = ask("x", 9, 9_000, Take.Mode.PLAIN);
        world.drain();
        elapse(1);
        assertEquals("1x1", text(now(waiting)));
        assertEquals(0, show().oldestPendingMs());
    }

    @Test
    void itsKeyWaitsAndAFullGroupStillWakesIt() {
        append("aaab");
        create("order_key", "@.key", "max_pending", 2);
        assertEquals("1x1", take("x", 9));
        postpone(DAY_MS, 1);
        elapse(DAY_MS / 2);
        assertEquals("", take("x", 9));
        assertTrouble("of the key 'a', which is due in 12h");
        assertEquals(
                List.of(2L, 1L, 0L), List.of(show().waitingCount(), show().scheduledCount(), show().oldestPendingMs()));
        elapse(DAY_MS / 2);
        assertEquals("1x1", take("x", 9));
    }

    @Test
    void postponedKeysLeaveRoomForOthers() {
        append("aabc");
        create("order_key", "@.key", "max_pending", 1, "max_waiting", 9, "ack_wait", "none");
        assertEquals("1x1", take("x", 9));
        postpone(DAY_MS, 1);
        assertEquals("3x1", take("x", 9));
        elapse(DAY_MS);
        assertEquals("", take("x", 9));
        settle(Verb.ACK, "x", 3);
        assertEquals("1x1", take("x", 9));
    }

    @Test
    void anOrderedGroupWaitsAndSaysSo() {
        append("abcd");
        create("ordered", true, "max_pending", 3);
        assertEquals("1x1 2x1 3x1", take("x", 9));
        postpone(DAY_MS, 2);
        elapse(DAY_MS / 2);
        assertEquals("1x2", take("x", 9));
        settle(Verb.ACK, "x", 1);
        assertEquals("", take("x", 9));
        assertTrouble("because the group is ordered");
        assertEquals(
                List.of(0L, 1L, List.of()),
                List.of(show().oldestPendingMs(), show().behindMs(), process.groups.warnings()));
        elapse(DAY_MS / 2);
        assertEquals("2x1 3x1 4x1", take("x", 9));
    }

    @ParameterizedTest
    @EnumSource(names = {"EVENT_MAX_AGE", "ARCHIVE_MAX_AGE", "EXPIRE_AFTER", "EXPIRE_AT"})
    void aLimitThatEndsBeforeTheDueTimeIsNamed(Setting limit) {
        append("ab");
        world.settings = StreamSettings.DEFAULT.with(
                Map.of(limit, 30 * DAY_MS + (limit == Setting.EXPIRE_AT ? world.wallMs() : 0)));
        create();
        assertEquals("1x1 2x1", take("x", 9));
        postpone(29 * DAY_MS, 1);
        assertEquals("", show().trouble());
        postpone(31 * DAY_MS, 2);
        assertEquals("", take("x", 9));
        assertWarning(limit.key());
        assertTrouble(limit.key());
        settle(Verb.ACK, "x", 2);
        assertEquals("", show().trouble());
        append("c");
        create("delay", "31d");
        assertTrouble(limit.key());
    }

    @ParameterizedTest
    @CsvSource({
        "delay, none, 1x1 3x1, 2x1",
        "ordered, true, 1x1, 2x1 3x1",
        "order_key, @.key, 1x1, 2x1",
        "due_at, @.at, 1x1 3x1, 2x1"
    })
    void aPostponementOutlivesAMoveBackUntilARetryEndsIt(String setting, String value, String before, String after) {
        append("abb");
        create(setting, value);
        assertEquals("1x1 2x1", take("x", 2));
        settle(Verb.ACK, "x", 1);
        now(groups.move(id, Start.EARLIEST));
        postpone(DAY_MS, 2);
        assertEquals(before, take("x", 9));
        assertEquals("", take("x", 9));
        now(groups.settle(id, new Settle(Verb.RETRY, "", ids(2), 0L, "")));
        assertEquals(after, take("x", 9));
    }

    @Test
    void theDelayIsNeededAndLimited() {
        append("a");
        create();
        assertThrows(Problem.class, () -> settle(Verb.POSTPONE, "x", 1));
        assertThrows(Problem.class, () -> postpone(366 * DAY_MS + 1, 1));
    }
}
