package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.journal.JournalCodec;
import dev.tidemark.group.journal.JournalRecord;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The rules of groups, one by one. */
class GroupsTest extends OneGroup {

    @Test
    void theDelayOfAReleaseDoublesAndOutlivesARestart() {
        world.append(1);
        create("max_deliveries", "none");
        assertEquals("1x1", take("a", 1));
        for (int count = 2; count <= 12; count++) {
            settle(Settle.Verb.RELEASE, "a", 1);
            restart();
            elapse(Math.min(300_000, 1_000L << (count - 2)) - 1);
            assertEquals("", take("a", 1));
            elapse(1);
            assertEquals("1x" + count, take("a", 1));
        }
    }

    @Test
    void onlyTheHolderExtendsReleasesOrRejects() {
        world.append(1);
        create();
        take("a", 1);
        elapse(29_000);
        assertEquals(1, settle(Settle.Verb.EXTEND, "a", 1));
        elapse(29_000);
        assertEquals("", take("b", 1));
        elapse(1_000);
        assertEquals("1x2", take("b", 1));
        for (Settle.Verb verb : List.of(Settle.Verb.EXTEND, Settle.Verb.RELEASE, Settle.Verb.REJECT)) {
            assertEquals(0, settle(verb, "a", 1));
        }
        assertEquals(1, settle(Settle.Verb.ACK, "a", 1));
        assertEquals(0, settle(Settle.Verb.ACK, "a", 1));
    }

    @ParameterizedTest
    @CsvSource({"false, 2", "false, 10", "true, 2", "true, 10"})
    void anEventThatKillsItsWorkerDiesAlone(boolean ordered, int deliveriesMax) {
        world.append(6);
        create("ordered", ordered, "max_deliveries", deliveriesMax);
        List<String> done = new ArrayList<>();
        for (int worker = 0; worker < 30; worker++) {
            List<String> held = new ArrayList<>();
            for (int i = 0; i < 3; i++) {
                String events = text(now(ask("w" + worker, 10, 0, Take.Mode.AHEAD)));
                held.addAll(
                        events.isEmpty()
                                ? List.of()
                                : List.of(events.replaceAll("x\\d+", "").split(" ")));
            }
            if (held.contains("3")) {
                elapse(30_000);
            } else {
                settle(
                        Settle.Verb.ACK,
                        "",
                        held.stream().mapToInt(Integer::parseInt).toArray());
                done.addAll(held);
            }
        }
        assertEquals(List.of("1", "2", "4", "5", "6"), done);
        assertEquals(1, show().dead());
        assertEquals(
                1,
                now(groups.settle(id, Settle.of(Settle.Verb.RETRY, "", null))).count());
        assertEquals("3x1", take("a", 10));
        assertEquals(world.position(6), show().position());
    }

    @Test
    void anOrderedGroupHasOneHolderAndRepeatsAllThatWasHeld() {
        world.append(5);
        create("ordered", true);
        assertEquals("1x1 2x1", take("a", 2));
        assertEquals("", take("b", 2));
        assertEquals("3x1", take("a", 1));
        settle(Settle.Verb.RELEASE, "a", 2);
        assertEquals("", take("a", 9));
        Future<Taken> waiting = ask("b", 9, 5_000, Take.Mode.PLAIN);
        world.drain();
        elapse(1_000);
        assertEquals("1x2 2x2 3x2 4x1 5x1", text(now(waiting)));
    }

    @Test
    void waitingTakesAreServedInTurnAndUpToMaxPending() {
        create("max_pending", 2);
        List<Future<Taken>> waiting = Stream.of("a", "b", "c")
                .map(consumer -> ask(consumer, 1, 30_000, Take.Mode.PLAIN))
                .toList();
        world.drain().append(3).drain();
        assertEquals("1x1", text(waiting.get(0).result()));
        assertEquals("2x1", text(waiting.get(1).result()));
        assertFalse(waiting.get(2).isComplete());
        settle(Settle.Verb.REJECT, "a", 1);
        assertEquals("3x1", text(waiting.get(2).result()));
    }

    @Test
    void aTakeThatIsRepeatedAfterARestartGetsTheSameEvents() {
        world.append(3);
        create("ack_wait", "none");
        assertEquals("1x1 2x1", take("a", 2));
        restart();
        tickets--;
        assertEquals("1x1 2x1", take("a", 2));
        now(groups.withdraw(id, "a", tickets));
        assertEquals("1x1 2x1 3x1", take("b", 9));
    }

    @Test
    void aGapIsToldOnceAndCounted() {
        create();
        world.append(10);
        assertEquals("1x1 2x1", take("a", 2));
        world.foldAll().trimAll().releaseAll().prune(6);
        restart();
        assertEquals(4, show().behind());
        elapse(30_000);
        Taken taken = now(ask("a", 2, 0, Take.Mode.PLAIN));
        assertEquals("7x1 8x1", text(taken));
        assertEquals(
                List.of(Gap.Reason.EXPIRED),
                taken.gaps().stream().map(Gap::reason).distinct().toList());
        assertEquals(new Tally(8, 0, 0, 6), show().tally());
        assertEquals(List.of(), now(ask("a", 2, 0, Take.Mode.PLAIN)).gaps());
        assertTrue(process.groups.warnings().get(0).contains("were gone"));
    }

    @Test
    void aGroupThatBeginsAtTheEarliestEventMissesNothingBefore() {
        world.append(10).foldAll().trimAll().releaseAll().prune(6);
        create("on_gap", "stop");
        assertEquals("7x1", take("a", 1));
        assertEquals(0, show().tally().missed());
    }

    @Test
    void aGroupStopsAtAGapUntilItIsMoved() {
        create("on_gap", "stop");
        world.append(10).foldAll().trimAll().releaseAll().prune(6);
        for (int i = 0; i < 2; i++) {
            assertEquals(
                    Problem.Kind.EXPIRED,
                    assertThrows(Problem.class, () -> take("a", 1)).kind());
        }
        assertTrue(show().trouble().contains("move the group"));
        now(groups.move(id, Start.EARLIEST));
        assertEquals("7x1", take("a", 1));
        assertEquals(List.of(), process.groups.warnings());
    }

    @Test
    void nothingIsPassedWhileAPartIsAway() {
        create();
        world.append(3).foldAll().trimAll().releaseAll().archiveAway = true;
        assertTrue(assertThrows(Problem.class, () -> take("a", 1)).kind().retryable());
        Future<Taken> waiting = ask("a", 9, 30_000, Take.Mode.PLAIN);
        world.drain().archiveAway = false;
        elapse(250);
        assertEquals("1x1 2x1 3x1", text(now(waiting)));
    }

    @Test
    void thePositionOfAFilterWithoutMatchesIsStored() {
        create("filter", "@.n == 0");
        Future<Taken> waiting = ask("a", 1, 30_000, Take.Mode.PLAIN);
        world.drain().append(5).drain();
        assertEquals(0, show().behind());
        elapse(2_000);
        assertFalse(waiting.isComplete());
        restart();
        assertEquals(world.position(5), show().position());
        assertEquals(new Tally(5, 0, 5, 0), show().tally());
    }

    @Test
    void changesThatComeTogetherShareOneAppend() {
        world.append(50);
        create();
        take("a", 1);
        int before = process.appends;
        IntStream.range(0, 20).forEach(i -> ask("a", 1, 0, Take.Mode.PLAIN));
        world.drain();
        assertEquals(21, show().pending());
        assertTrue(process.appends - before < 10, () -> process.appends - before + " appends");
    }

    @Test
    void aLoadReadsLittleAndTheJournalStaysSmall() {
        world.append(1);
        create();
        for (int i = 0; i < 5_000; i++) {
            now(groups.move(id, Start.EARLIEST));
            take("a", 1);
            settle(Settle.Verb.ACK, "a", 1);
        }
        assertTrue(journal.bytes() < 200 << 10, () -> journal.bytes() + " bytes");
        restart();
        journal.read = 0;
        assertEquals(5_000, show().tally().acknowledged());
        assertTrue(journal.read < 1_000, () -> journal.read + " records");
    }

    @Test
    void aDamagedSnapshotGivesWayToTheOneBefore() {
        world.append(3);
        create();
        take("a", 1);
        elapse(3_600_001);
        take("a", 2);
        journal.damage(journal.records.descendingKeySet().stream()
                .filter(at -> JournalCodec.readOrNull(journal.records.get(at)).part() != null)
                .findFirst()
                .orElseThrow());
        restart();
        assertEquals(2, show().pending());

        List.copyOf(journal.records.keySet()).forEach(journal::damage);
        restart();
        assertTrue(assertThrows(Problem.class, this::show).detail().contains("delete all groups"));
        assertEquals(1, process.groups.warnings().size());
        now(groups.deleteAll(world.name()));
        assertEquals(List.of(), now(groups.list(world.name())));
    }

    @Test
    void aFullGroupGivesNothingNewAndSaysWhy() {
        world.append(2);
        create();
        process.memory
                .lease(MemoryUse.PENDING)
                .hold((GroupLimits.PROCESS_TRACKED_MAX - 1) * GroupLimits.TRACKED_BYTES
                        - process.memory.bytes(MemoryUse.PENDING));
        assertEquals("1x1", take("a", 9));
        assertEquals("", take("a", 9));
        assertTrue(show().trouble().contains("all groups of the server"));
        assertEquals(List.of(id + ": " + show().trouble()), process.groups.warnings());
        settle(Settle.Verb.ACK, "a", 1);
        assertEquals("2x1", take("a", 9));
    }

    @Test
    void theLongestIdleConsumerWithoutEventsIsForgotten() {
        world.append(1);
        create("ack_wait", "none");
        take("holds", 1);
        now(groups.addConsumer(id, "idle"));
        elapse(1);
        IntStream.range(1, GroupLimits.CONSUMERS_MAX).forEach(i -> groups.addConsumer(id, "c" + i));
        world.drain();
        restart();
        List<String> names =
                show().consumers().stream().map(GroupInfo.Consumer::name).toList();
        assertEquals(GroupLimits.CONSUMERS_MAX, names.size());
        assertTrue(names.contains("holds") && !names.contains("idle"));
    }

    @Test
    void aJournalOfAnEarlierStreamOfTheNameIsDropped() {
        create();
        JournalRecord snapshot = JournalCodec.readOrNull(journal.records.get(journal.end));
        JournalRecord.Part other = new JournalRecord.Part(0, 1, 0, new Generation(9), Position.ZERO);
        journal.add(List.of(JournalCodec.write(new JournalRecord("g", snapshot.changes(), other))));
        restart();
        assertEquals(List.of(), now(groups.list(world.name())));
    }

    @Test
    void aGroupPassesTheFinishAndSaysSoOnceNothingIsPending() {
        create();
        world.append(2).finish("done");
        assertEquals(2, show().behind());
        Taken taken = now(ask("a", 9, 0, Take.Mode.PLAIN));
        assertEquals("1x1 2x1 false", text(taken) + " " + taken.finished());
        Future<Taken> waiting = ask("b", 9, 30_000, Take.Mode.PLAIN);
        settle(Settle.Verb.ACK, "a", 1);
        assertFalse(waiting.isComplete());
        settle(Settle.Verb.ACK, "a", 2);
        assertTrue(waiting.result().finished());
        restart();
        assertTrue(now(ask("a", 9, 30_000, Take.Mode.PLAIN)).finished());
        assertEquals(new Tally(2, 2, 0, 0), show().tally());
        assertEquals(0, show().behind());
    }

    @Test
    void takesEndWithTheirGroupOrStream() {
        create();
        Future<Taken> first = ask("a", 1, 30_000, Take.Mode.PLAIN);
        now(groups.delete(id));
        assertEquals("g", ((Problem) first.cause()).fields().get("group"));
        create();
        Future<Taken> second = ask("a", 1, 30_000, Take.Mode.PLAIN);
        world.drain().delete();
        process.groups.changed(world.name());
        assertEquals(
                Problem.noStream(world.name()).detail(),
                assertThrows(Problem.class, () -> now(second)).detail());
        assertEquals(0, world.followers());
    }

    @ParameterizedTest
    @CsvSource({
        "ack_wait, 0s, 1ms to 7d",
        "ack_wait, 30, with ms",
        "max_deliveries, 0, 1 to 1000000",
        "max_pending, 100001, 1 to 100000",
        "ordered, yes, false or true",
        "on_gap, skip, continue or stop",
        "colour, red, ack_wait"
    })
    void aWrongSettingNamesWhatIsAllowedAndMakesNoJournal(String key, String value, String allowed) {
        Problem refused = assertThrows(Problem.class, () -> create(key, value));
        assertEquals(key, refused.fields().get("parameter"));
        assertTrue(refused.detail().contains(allowed), refused.detail());
        assertFalse(journal.exists);
    }

    @Test
    void noUserCanNameAJournal() {
        StreamName longest = new StreamName("x".repeat(200));
        assertEquals(longest, longest.journal().owner());
        assertThrows(Problem.class, () -> StreamName.ofUser(longest.journal().value()));
        assertThrows(Problem.class, () -> longest.journal().journal());
    }

    @Test
    void aJournalWhoseFirstSnapshotIsLostKeepsItsLaterGroups() {
        world.append(2);
        now(groups.put(new GroupId(world.name(), "lost"), Start.EARLIEST, Map.of(), Groups.Existing.CHANGE));
        Position snapshot = journal.end;
        create();
        take("a", 1);
        journal.remove(snapshot, Gap.Reason.LOST);
        restart();
        assertEquals("2x1", take("a", 9));
        restart();
        assertEquals(1, now(groups.list(world.name())).size());
        assertEquals(2, settle(Settle.Verb.ACK, "a", 1, 2));
    }

    @Test
    void anAppendWakesAWaitingTakeAfterEachQuietTime() {
        create("ack_wait", "none");
        for (int event = 1; event <= 3; event++) {
            Future<Taken> waiting = ask("a", 1, 30_000, Take.Mode.PLAIN);
            world.drain().append(1).drain();
            assertTrue(waiting.isComplete());
            assertEquals(event + "x1", text(waiting.result()));
            elapse(60_000);
            assertEquals(0, world.followers());
        }
    }
}
