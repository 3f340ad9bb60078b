package dev.tidemark.livelog;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.BodyHash;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.RequestMark;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.StripeAppender.Displaced;
import dev.tidemark.livelog.StripeAppender.ExpectedEntry;
import dev.tidemark.livelog.StripeAppender.Quarantined;
import dev.tidemark.support.Seed;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The part of the contract that is about packs. */
public abstract class PackContract extends LiveLogContract {
    private StripeAppender appender;
    private long packed;

    /** Removes one entry. */
    protected abstract void removeByOthers(StripeId from, Position entry);

    /** Copies the newest entry, a pack, to another stripe, with one byte changed. */
    protected abstract void copyDamaged(StripeId from, StripeId to);

    /** Events in one pack. */
    static NewEntries pack(long from, long through, long packedBefore) {
        return NewEntries.packed(0, events(from, through), packedBefore, NewEntries.PACK_BYTES);
    }

    @CanIgnoreReturnValue
    private NewEntries append(NewEntries entries) {
        appender = appender == null ? withKey() : appender;
        await(onLoop(() -> appender.append(stripe, entries)));
        packed = entries.packedAfter();
        return entries;
    }

    private void packed(long from, long through) {
        append(pack(from, through, packed));
    }

    private void plain(long from, long through) {
        append(new NewEntries(events(from, through), List.of(), packed));
    }

    private LiveLogCensus census() {
        return await(onLoop(() -> appender.census(stripe)));
    }

    private LiveLogState state() {
        return await(reader().state(stripe));
    }

    private Kind refusalOf(NewEntries entries) {
        return kindOf(onLoop(() -> appender.append(stripe, entries)));
    }

    @Test
    void rangesFromAndToEveryPlaceGiveWhatAListOfEventsGives() {
        long seed = Seed.value();
        Random random = Seeds.random(seed);
        // The ordinal at each position; 0 for a foreign entry.
        TreeMap<Position, Long> model = new TreeMap<>();
        List<Position> places = new ArrayList<>(List.of(Position.ZERO, Position.MAX));
        for (long next = 1; next < 30; ) {
            long last = next + random.nextInt(7);
            if (next == 1 || random.nextInt(3) > 0) {
                append(NewEntries.packed(0, events(next, last), packed, 10 + random.nextInt(40)));
            } else {
                plain(next, last);
            }
            for (; next <= last; next++) {
                model.put(at(next), next);
                places.add(at(next));
                if (random.nextInt(3) == 0) {
                    places.add(at(next).next());
                }
            }
            if (random.nextInt(4) == 0) {
                addForeign(stripe, at(last).next());
                model.put(at(last).next(), 0L);
            }
        }
        assertTrue(packed > 0, "seed " + seed + " makes packs");
        for (Position start : places) {
            List<Runnable> checks = new ArrayList<>();
            for (Position bound : places) {
                int count = random.nextBoolean() ? 1_000 : 1 + random.nextInt(12);
                boolean reverse = bound.isBefore(start);
                Future<LiveLogPage> page = reverse
                        ? reader().rangeReverse(stripe, start, bound, count)
                        : reader().range(stripe, start, bound, count);
                String what = "seed " + seed + ": " + count + " from " + start + " to " + bound;
                checks.add(() -> assertEquals(expected(model, start, bound, count), shown(await(page)), what));
            }
            checks.forEach(Runnable::run);
        }
    }

    private static List<Object> expected(
            NavigableMap<Position, Long> model, Position start, Position bound, int count) {
        List<Position> seen = (bound.isBefore(start) ? model.descendingMap() : model)
                .subMap(start, false, bound, true).keySet().stream()
                        .limit(count)
                        .toList();
        List<Long> ordinals = seen.stream().map(model::get).filter(n -> n > 0).toList();
        Position last = seen.isEmpty() ? start : seen.get(seen.size() - 1);
        return List.of(ordinals, seen.size() - ordinals.size(), last, seen.size() == count);
    }

    private static List<Object> shown(LiveLogPage page) {
        return List.of(ordinals(page), page.foreign(), page.last(), page.full());
    }

    @Test
    void pagesOfOneLargePackJoinInBothDirections() {
        packed(1, 2_500);
        LiveLogPage first = all();
        assertEquals(List.of(longs(1, 1_000), 0, at(1_000), true), shown(first));
        assertEquals(
                List.of(longs(2_001, 2_500), 0, at(2_500), false),
                shown(await(reader().range(stripe, at(2_000), Position.MAX, 1_000))));
        assertEquals(
                List.of(reversed(longs(501, 1_500)), 0, at(501), true),
                shown(await(reader().rangeReverse(stripe, at(1_501), Position.ZERO, 1_000))));
    }

    @Test
    void aPackKeepsAllThatIsStoredOfAnEvent() {
        RequestMark mark = new RequestMark(new BodyHash(3, -4), RequestIds.of(List.of(at(1), at(2))));
        EventExtras extras =
                new EventExtras(new Producer("zürich", 2, 7), mark, List.of(new OrdinalRange(1, 4)), "n° 7");
        byte[] json = "{}".getBytes(StandardCharsets.UTF_8);
        List<Event> sent = List.of(
                new Event(at(1), at(5), 5, at(1).ms(), false, ContentType.JSON, extras, json),
                new Event(at(6), at(6), 6, 17, true, "application/octet-stream", null, new byte[] {0, -1}),
                new Event(at(2), at(7), 7, Event.NO_TIME, false, "text/plain", null, new byte[0]));
        assertEquals(1, append(NewEntries.packed(0, sent, 0, 100)).packs().size());
        assertEquals(fields(sent), fields(all().events()));
    }

    private static List<List<Object>> fields(List<Event> events) {
        return events.stream()
                .map(e -> Arrays.<Object>asList(
                        e.id(),
                        e.entry(),
                        e.ordinal(),
                        e.time(),
                        e.late(),
                        e.type(),
                        e.extras(),
                        Arrays.toString(e.payload())))
                .toList();
    }

    @Test
    void aTrimLeavesAPackWholeUntilItsLastEventIsBelowAndCountsEvents() {
        plain(1, 2);
        packed(3, 10);
        plain(11, 11);
        packed(12, 20);
        packed(21, 30);
        assertEquals(0, await(trimmer().trim(stripe, Position.ZERO)));
        assertEquals(2, await(trimmer().trim(stripe, at(4))));
        assertEquals(0, await(trimmer().trim(stripe, at(10))));
        assertEquals(longs(3, 30), ordinals(all()));
        assertEquals(18, await(trimmer().trim(stripe, at(25))));
        assertEquals(longs(21, 30), ordinals(all()));
        assertEquals(10, await(trimmer().trim(stripe, at(30).next())));
        assertEquals(new LiveLogCensus(true, 0, 0, 0), census());
        assertEquals(at(30), state().lastGenerated());
    }

    @Test
    void stateAndCensusCountEventsAndBeginAtTheFirstOne() {
        packed(1, 10);
        plain(11, 12);
        plain(13, 13);
        assertEquals(9, state().packed());
        packed(14, 20);
        LiveLogState state = state();
        assertEquals(new LiveLogState(true, 20, at(1), at(20), at(20), state.bytes(), 15), state);
        assertEquals(new LiveLogCensus(true, 20, 1, 20), census());
        await(trimmer().trim(stripe, at(12)));
        assertEquals(9, state().length());
        assertEquals(new LiveLogCensus(true, 9, 12, 20), census());
    }

    @Test
    void theCensusShowsARemovedPack() {
        packed(1, 10);
        packed(11, 20);
        packed(21, 30);
        removeByOthers(stripe, at(20));
        assertEquals(-1, census().surplus());
        removeByOthers(stripe, at(10));
        assertEquals(new LiveLogCensus(true, 10, 21, 30), census());
    }

    @Test
    void theCensusShowsAForeignEntryAmongPacksAndOnlyThatGoesToQuarantine() {
        packed(1, 10);
        addForeign(stripe, at(10).next());
        assertTrue(census().hasForeignEnd());
        packed(11, 20);
        assertEquals(1, census().surplus());
        assertEquals(
                new Quarantined(0, Position.ZERO, at(4), true),
                await(onLoop(() -> appender.quarantine(stripe, Position.ZERO, false, 4))));
        assertEquals(
                new Quarantined(1, at(10).next(), at(20), false),
                await(onLoop(() -> appender.quarantine(stripe, at(4), false, 100))));
        assertEquals(new LiveLogCensus(true, 20, 1, 20), census());
        assertEquals(longs(1, 20), ordinals(all()));
    }

    @Test
    void aPackWithAFenceOrAForeignEntryInsideIsRefusedWhole() {
        packed(1, 5);
        for (long inside = 6; inside <= 10; inside++) {
            Position fence = at(inside);
            await(onLoop(() -> appender.fence(stripe, fence)));
            assertEquals(Kind.ID_TOO_LOW, refusalOf(pack(6, 10, packed)));
            assertEquals(fence, state().lastGenerated());
        }
        addForeign(stripe, at(12));
        assertEquals(Kind.ID_TOO_LOW, refusalOf(pack(11, 15, packed)));
        assertEquals(longs(1, 5), ordinals(all()));
        packed(13, 15);
        assertEquals(1, all().foreign());
    }

    @Test
    void aFenceInsideAStoredPackIsRefused() {
        packed(1, 10);
        assertEquals(Kind.ID_TOO_LOW, kindOf(onLoop(() -> appender.fence(stripe, at(9)))));
        await(onLoop(() -> appender.fence(stripe, at(10))));
    }

    @Test
    void aBatchOfSeveralPacksIsStoredWholeOrNotAtAll() {
        plain(1, 1);
        NewEntries again = NewEntries.packed(0, events(1, 40), 0, 50);
        assertEquals(Kind.ID_TOO_LOW, refusalOf(again));
        assertEquals(longs(1, 1), ordinals(all()));
        assertTrue(append(NewEntries.packed(0, events(2, 40), 0, 50)).packs().size() > 3);
        assertEquals(List.of(longs(1, 40), 0, at(40), false), shown(all()));
        assertEquals(new LiveLogCensus(true, 40, 1, 40), census());
        assertEquals(packed, state().packed());
    }

    @Test
    void oneEventAloneIsAnEntryOfItsOwn() {
        assertEquals(List.of(), append(pack(1, 1, 0)).packs());
        assertEquals(List.of(longs(1, 1), 0, at(1), false), shown(all()));
        assertEquals(new LiveLogCensus(true, 1, 1, 1), census());
    }

    @Test
    void aPackNeverMakesAMissingKey() {
        appender = connected();
        assertEquals(Kind.KEY_MISSING, refusalOf(pack(1, 10, 0)));
        assertFalse(state().exists());
    }

    @Test
    void aDamagedPackGivesNoEventAndCountsAsForeign() {
        packed(1, 10);
        StripeId other = new StripeId(stream, 1);
        await(onLoop(() -> appender.create(other)));
        await(onLoop(() -> appender.append(other, pack(11, 20, packed))));
        copyDamaged(other, stripe);
        assertEquals(at(20), state().last());
        packed(21, 22);
        assertEquals(
                List.of(List.of(9L, 10L, 21L, 22L), 1, at(22), false),
                shown(await(reader().range(stripe, at(8), Position.MAX, 100))));
        assertEquals(List.of(10L), ordinals(await(reader().range(stripe, at(9), at(15), 100))));
        assertEquals(List.of(10L), ordinals(await(reader().rangeReverse(stripe, at(15), at(10), 100))));
    }

    @Test
    void thePositionIsPutBackAboveAPackAndItsLastEventIsAWitness() {
        packed(1, 10);
        addForeign(stripe, at(1_000_000));
        await(onLoop(() -> appender.quarantine(stripe, at(10), true, 10)));
        await(onLoop(() -> appender.restorePosition(stripe, at(10), at(11))));
        unmarkByOthers(stripe);
        assertEquals(Displaced.NONE, await(onLoop(() -> appender.verifyKey(stripe, new ExpectedEntry(at(10), 10)))));
        assertEquals(longs(1, 10), ordinals(all()));
    }

    @Test
    void appendsOfOneMomentAreJudgedOneByOneAndAnsweredInOrderWithOtherCommands() {
        packed(1, 10);
        StripeId missing = new StripeId(stream, 1);
        List<String> answers = Collections.synchronizedList(new ArrayList<>());
        await(onLoop(() -> Future.all(
                noted(answers, "a", appender.append(stripe, pack(11, 20, 9))),
                noted(answers, "b", appender.append(stripe, pack(20, 25, 18))),
                noted(answers, "c", appender.append(missing, pack(1, 10, 0))),
                noted(answers, "d", appender.append(stripe, pack(21, 30, 18))),
                Future.all(
                        noted(answers, "e", appender.append(stripe, new NewEntries(events(31, 31), List.of(), 27))),
                        noted(answers, "f", appender.append(stripe, pack(32, 40, 27))),
                        noted(answers, "g", appender.census(stripe).map(LiveLogCensus::length)),
                        noted(answers, "h", appender.append(stripe, pack(41, 50, 35))),
                        noted(answers, "i", appender.fence(stripe, at(55))),
                        noted(answers, "j", appender.append(stripe, pack(51, 60, 44)))))));
        assertEquals(
                List.of("a", "b ID_TOO_LOW", "c KEY_MISSING", "d", "e", "f", "g 40", "h", "i", "j ID_TOO_LOW"),
                answers);
        assertEquals(longs(1, 50), ordinals(all()));
        assertEquals(0, await(onLoop(() -> Future.succeededFuture(appender.inFlight() + appender.bytesInFlight()))));
    }

    /** Adds the name of a command to {@code answers} when its answer comes, with the result or the kind of failure. */
    static Future<Void> noted(List<String> answers, String name, Future<?> command) {
        return command.transform(done -> {
            Object told = done.cause() instanceof LiveLogException failure ? failure.kind() : done.cause();
            told = told == null ? done.result() : told;
            answers.add(told == null ? name : name + " " + told);
            return Future.succeededFuture();
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 5, 14, 100})
    void blanksTakeThePlacesOfErasedEventsAndAllElseStays(int pageEvents) {
        plain(1, 3);
        packed(4, 9);
        plain(10, 11);
        packed(12, 14);
        await(onLoop(() -> appender.fence(stripe, at(15))));
        LiveLogState before = state();
        LiveLogCensus counted = census();
        List<Event> events = all().events();
        Erasure erasure = Erasure.NONE
                .raised(at(1), 1, at(2), 1)
                .with(at(6), 2)
                .with(at(10), 3)
                .with(at(14), 4);

        await(admin().blank(stripe, erasure, pageEvents));
        assertEquals(described(events.stream().map(erasure::apply).toList()), described(all().events()));
        LiveLogState after = state();
        assertEquals(
                List.of(before.length(), before.first(), before.last(), at(15), before.packed()),
                List.of(after.length(), after.first(), after.last(), after.lastGenerated(), after.packed()));
        assertEquals(counted, census());
        packed(16, 18);
        assertEquals(14, await(trimmer().trim(stripe, at(16))));
    }

    @Test
    void appendsAndTrimsDuringABlankingStay() {
        plain(1, 300);
        Future<Void> blanked = admin().blank(stripe, Erasure.NONE.with(at(200), 1), 2);
        assertEquals(9, await(trimmer().trim(stripe, at(10))));
        plain(301, 302);
        await(blanked);

        List<Event> events = all().events();
        assertEquals(
                List.of(293, at(10), at(302)),
                List.of(events.size(), events.get(0).id(), events.get(292).id()));
        assertEquals(
                List.of(at(200)),
                events.stream()
                        .filter(event -> ReservedType.isErased(event.type()))
                        .map(Event::id)
                        .toList());
    }

    private static List<String> described(List<Event> events) {
        return events.stream()
                .map(event -> event + " " + event.entry() + " " + new String(event.payload(), StandardCharsets.UTF_8))
                .toList();
    }
}
