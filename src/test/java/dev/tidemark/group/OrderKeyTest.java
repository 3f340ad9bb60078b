package dev.tidemark.group;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.Settle.Verb;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules of a group with {@code order_key}. */
class OrderKeyTest extends OneGroup {
    private void begin(String keys, Object... settings) {
        append(keys);
        create(Stream.concat(Stream.of("order_key", "@.key"), Stream.of(settings))
                .toArray());
    }

    private List<Position> claim(Claim.Kind kind, int... ordinals) {
        Claim claim = new Claim(kind, "c", ids(ordinals), Position.ZERO, 10, Long.MAX_VALUE, 0, true, null, null, null);
        return now(groups.claim(id, claim)).events().stream().map(Slice::first).toList();
    }

    @Test
    void aKeyHasOneEventOutAlsoAfterARestart() {
        begin("aabac");
        assertEquals("1x1 3x1", take("x", 2));
        assertEquals(world.position(3), show().position());
        restart();
        assertEquals("5x1", take("y", 9));
        assertEquals(List.of(5L, 2L, 0L), List.of(show().pending(), show().waitingCount(), show().mismatches()));
        assertEquals(
                new PendingPage.Event(world.position(2), State.WAITING, "", 0, 0, 0, -1, "", "", null),
                pending(false).get(1));
        assertEquals(2, settle(Verb.ACK, "x", 1, 2));
        assertEquals("4x1", take("y", 9));
    }

    @Test
    void aFailureHoldsUpOnlyItsKeyUntilTheEventIsDead() {
        begin("aabb", "max_deliveries", 2);
        assertEquals("1x1 3x1", take("x", 9));
        settle(Verb.RELEASE, "x", 1);
        settle(Verb.ACK, "x", 3);
        assertEquals("4x1", take("x", 9));
        elapse(1_000);
        assertEquals("1x2", take("x", 9));
        settle(Verb.RELEASE, "x", 1);
        assertEquals("2x1", take("x", 9));
        settle(Verb.RETRY, "", 1);
        assertEquals("", take("y", 9));
        settle(Verb.ACK, "x", 2);
        assertEquals("1x1", take("y", 9));
    }

    @Test
    void waitingEventsWakeNoTake() {
        begin("a");
        assertEquals("1x1", take("x", 1));
        Future<Taken> watch = ask("w", 0, 9_000, Take.Mode.PLAIN);
        Future<Taken> take = ask("y", 1, 9_000, Take.Mode.PLAIN);
        append("aa");
        elapse(1_000);
        assertFalse(watch.isComplete() || take.isComplete());
        settle(Verb.ACK, "x", 1);
        assertTrue(now(watch).more());
        assertEquals("2x1", text(now(take)));
    }

    @Test
    void aTakeSearchesManyPages() {
        begin("a".repeat(3_000) + "b", "max_pending", 5_000);
        assertEquals("1x1 3001x1", take("x", 2));
    }

    @Test
    void aDueEventDoesNotWaitForALongSearch() {
        byte[] large = ("\"" + "x".repeat(50_000) + "\"").getBytes(UTF_8);
        IntStream.range(0, 200).forEach(i -> world.append(large, 0));
        begin("b");
        assertEquals("1x1", take("x", 2));
        assertTrue(show().position().isBefore(world.position(200)));
        assertEquals("201x1", take("y", 2));
    }

    @Test
    void waitingEventsAfterThePositionAreNotPassed() {
        begin("aaa");
        assertEquals("1x1", take("x", 9));
        assertEquals(2, show().passedWaitingCount());
        now(groups.move(id, Start.EARLIEST));
        assertEquals(List.of(2L, 0L, 3L), List.of(show().waitingCount(), show().passedWaitingCount(), show().behind()));
    }

    @Test
    void waitingEventsComeFromMemoryUntilTheGroupRests() {
        begin("aaab");
        world.foldAll().trimAll().releaseAll();
        assertEquals("1x1 4x1", take("x", 2));
        world.archiveAway = true;
        settle(Verb.ACK, "x", 1);
        assertEquals("2x1", take("x", 1));
        assertTrue(process.memory.bytes(MemoryUse.READ_AHEAD) > 0);
        elapse(6_000);
        assertEquals(0, process.memory.bytes(MemoryUse.READ_AHEAD));
        world.archiveAway = false;
        settle(Verb.ACK, "x", 2);
        assertEquals("3x1", take("x", 1));
    }

    @Test
    void copiesHaveALimit() {
        byte[] large = ("\"" + "x".repeat(50_000) + "\"").getBytes(UTF_8);
        IntStream.range(0, 200).forEach(i -> world.append(large, 0));
        begin("");
        for (int n = 1; n <= 200; n++) {
            assertEquals(n + "x1", take("x", 9));
            assertTrue(process.memory.bytes(MemoryUse.READ_AHEAD) <= 4 << 20);
            settle(Verb.ACK, "x", n);
        }
    }

    @Test
    void aStuckKeyIsNamed() {
        begin("baaac", "max_pending", 4);
        assertEquals("1x1 2x1", take("x", 9));
        assertTrue(
                show().trouble()
                        .contains("3 events, and begins with "
                                + show().generation().idText(world.position(2))),
                show()::trouble);
        settle(Verb.REJECT, "x", 2);
        assertEquals("", show().trouble());
        assertEquals("3x1 5x1", take("x", 9));
    }

    @Test
    void aReplayNeedsNoRoomAndStopsBeforeAHeldEvent() {
        begin("abaa", "max_pending", 2);
        assertEquals("1x1 2x1", take("x", 9));
        settle(Verb.ACK, "x", 1, 2);
        assertEquals("3x1", take("x", 9));
        now(groups.move(id, Start.EARLIEST));
        assertEquals("2x1", take("y", 9));
        settle(Verb.ACK, "y", 2);
        assertEquals("", take("y", 9));
        assertEquals(world.position(2), show().position());
        settle(Verb.ACK, "x", 3);
        for (int n : List.of(1, 3, 4)) {
            assertEquals(n + "x1", take("y", 9));
            settle(Verb.ACK, "y", n);
        }
        assertEquals(0, show().mismatches());
    }

    @Test
    void waitingEventsBeforeAGapAreDelivered() {
        begin("aabc", "on_gap", "stop");
        world.seal().releaseAll();
        world.removeByOthers(world.position(3));
        for (int n = 1; n <= 2; n++) {
            assertEquals(n + "x1", take("x", 9));
            settle(Verb.ACK, "x", n);
        }
        assertEquals(
                Problem.Kind.EXPIRED,
                assertThrows(Problem.class, () -> take("x", 9)).kind());
        create("on_gap", "continue");
        Taken taken = now(ask("x", 9, 0, Take.Mode.PLAIN));
        assertEquals("4x1", text(taken));
        assertEquals(1, taken.gaps().size());
    }

    @Test
    void claimsKeepTheRule() {
        begin("aabb");
        assertEquals("1x1 3x1", take("x", 9));
        settle(Verb.ACK, "x", 3);
        assertEquals(ids(1, 4), claim(Claim.Kind.ANY));
        assertEquals(ids(), claim(Claim.Kind.LISTED, 2));
        assertEquals(0, now(groups.release(id, new Release(ids(2), Release.Cause.HOPELESS, null, false))));
        assertThrows(Problem.class, () -> claim(Claim.Kind.FORCED, 3));
        assertThrows(
                Problem.class, () -> now(groups.release(id, new Release(ids(3), Release.Cause.FAILED, null, true))));
        assertThrows(Problem.class, () -> now(ask("x", 1, 0, Take.Mode.NO_ACK)));
    }

    @Test
    void theKeyIsFixedAndExcludesOrdered() {
        begin("a");
        assertEquals(
                Problem.Kind.CONFLICT,
                assertThrows(Problem.class, () -> create("order_key", "@.b")).kind());
        assertEquals(
                Problem.Kind.CONFLICT,
                assertThrows(Problem.class, () -> create("order_key", null)).kind());
        assertEquals(
                "order_key",
                assertThrows(Problem.class, () -> create("ordered", true))
                        .fields()
                        .get("parameter"));
    }

    @Test
    void aFilterOfTextSurvivesARestart() {
        append("aB");
        create("filter", "has_text_any_case(@.key, 'b')");
        restart();
        assertEquals("2x1", take("x", 9));
    }
}
