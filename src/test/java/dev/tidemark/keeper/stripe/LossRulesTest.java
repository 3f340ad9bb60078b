package dev.tidemark.keeper.stripe;

import static dev.tidemark.stream.Loss.Kind.END;
import static dev.tidemark.stream.Loss.Kind.HOLE;
import static dev.tidemark.stream.Loss.State.ARCHIVED;
import static dev.tidemark.stream.Loss.State.FOUND;
import static dev.tidemark.stream.Loss.State.RECORDED;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.catalog.StoredLoss;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.ArchivedState.Archived;
import dev.tidemark.keeper.stripe.LossRules.EndRule;
import dev.tidemark.livelog.LiveLogState;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.Losses;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** One row for each rule. Each row changes the facts of a stripe that has lost nothing. */
class LossRulesTest {
    private static final Position ZERO = Position.ZERO;

    private static Position at(long ms) {
        return new Position(EventId.EPOCH_MS + ms, 0);
    }

    private static Position fence(long ms) {
        return new Mint(0).fence(EventId.EPOCH_MS + ms);
    }

    /** Event n has the id {@code at(10 n)}. The archive has 1 and 2, the key has 3 too, and the predecessor was killed. */
    private static final class Facts {
        int stripes = 1;
        boolean isYoung;
        boolean isEndKnown;
        boolean isAllFolded;
        Position suspected = ZERO;
        Position watermark = at(20);
        long archivedOrdinal = 2;
        long provenOrdinal = 2;
        List<OrdinalRange> open = List.of();
        Gap archivedLoss;
        Position once = ZERO;
        long acknowledged = 3;
        boolean isExact = true;
        StoredLoss recorded;
        boolean hasKey = true;
        Position lastGenerated = at(30);
        Position copiedWatermark = ZERO;
        Position newestAtFence = ZERO;
        List<Event> events = List.of(event(3, 30));
        boolean isWindowed;
        boolean isFinished;

        void keyHas(Position position, Event... entries) {
            lastGenerated = position;
            events = List.of(entries);
        }

        private Event last() {
            return events.isEmpty() ? null : events.get(events.size() - 1);
        }

        StripeEvidence evidence() {
            Position last = last() == null ? ZERO : last().entry();
            return new StripeEvidence(
                    new StripeEvidence.Stripe(0, stripes, isYoung, isEndKnown),
                    new StripeEvidence.Start(at(900), isAllFolded, suspected),
                    new Archived(watermark, provenOrdinal, archivedOrdinal, open, after(), archivedLoss, once),
                    new StripeEvidence.Acknowledged(at(10 * acknowledged), acknowledged, isExact),
                    recorded,
                    new StripeEvidence.Key(
                            new LiveLogState(hasKey, events.size(), ZERO, last, lastGenerated, 0),
                            last() == null ? 0 : last().ordinal(),
                            copiedWatermark,
                            newestAtFence));
        }

        private Position after() {
            return isWindowed ? at(5) : watermark;
        }

        Losses losses() {
            List<Event> around = new ArrayList<>();
            if (LossRules.mayBeFollowed(evidence()) != null) {
                events.stream()
                        .filter(event -> !event.entry().isAfter(recorded.through()))
                        .reduce((a, b) -> b)
                        .ifPresent(around::add);
                events.stream()
                        .filter(event -> event.entry().isAfter(recorded.through()))
                        .limit(1)
                        .forEach(around::add);
            }
            long lastOrdinal = Math.max(provenOrdinal, last() == null ? 0 : last().ordinal());
            return LossRules.losses(
                    evidence(),
                    new StripeEvidence.Loaded(
                            events, isWindowed, after(), archivedOrdinal, lastOrdinal, around, at(900)),
                    isFinished);
        }
    }

    private static Event event(long ordinal, long ms, OrdinalRange... voided) {
        EventExtras extras = voided.length == 0 ? null : new EventExtras(null, List.of(voided));
        return new Event(at(ms), at(ms), ordinal, Event.NO_TIME, false, "application/json", extras, new byte[] {'1'});
    }

    private static Facts facts(Consumer<Facts> change) {
        Facts facts = new Facts();
        change.accept(facts);
        return facts;
    }

    // ---- before the fence ----

    private record EndRow(Position through, Consumer<Facts> change) {}

    /** A new rule doesn't compile without its row. */
    private static EndRow rowOf(EndRule rule) {
        return switch (rule) {
            case ACKNOWLEDGED_IS_MISSING -> new EndRow(at(40), f -> f.acknowledged = 4);
            case KEY_IS_OLDER ->
                new EndRow(at(900), f -> {
                    f.acknowledged = 2;
                    f.isExact = false;
                    f.hasKey = false;
                    f.keyHas(ZERO);
                });
            case FILES_ARE_LOST ->
                new EndRow(at(50), f -> {
                    f.provenOrdinal = 5;
                    f.once = at(50);
                });
            case QUEUE_LOST_ITS_END ->
                new EndRow(at(50), f -> {
                    f.isYoung = true;
                    f.once = at(50);
                });
            case WATERMARK_WAS_HIGHER -> new EndRow(at(50), f -> f.copiedWatermark = at(50));
            case START_SUSPECTS -> new EndRow(at(800), f -> f.suspected = at(800));
            case RECORDED_IS_LAST -> new EndRow(at(70), f -> f.recorded = new StoredLoss(0, at(30), at(70), 4, true));
            case ENTRY_IS_GONE -> new EndRow(at(40), f -> f.lastGenerated = at(40));
            case FENCED_ENTRY_IS_GONE ->
                new EndRow(at(40), f -> {
                    f.lastGenerated = fence(50);
                    f.newestAtFence = at(40);
                });
        };
    }

    @ParameterizedTest
    @EnumSource
    void eachRuleAloneFindsALossAtTheEnd(EndRule rule) {
        EndRow row = rowOf(rule);
        StripeEvidence evidence = facts(row.change).evidence();
        assertEquals(
                List.of(rule),
                Stream.of(EndRule.values())
                        .filter(any -> any.through.apply(evidence).isAfter(evidence.newest()))
                        .toList());
        assertEquals(row.through, LossRules.lostAtEnd(evidence));
    }

    private record Row<T>(String name, T expected, Consumer<Facts> change) {
        @Override
        public String toString() {
            return name;
        }
    }

    static Stream<Row<Position>> limitsOfTheRules() {
        return Stream.of(
                new Row<>("nothing is lost", ZERO, f -> {}),
                new Row<>("a fence is no lost entry", ZERO, f -> f.lastGenerated = fence(500)),
                new Row<>("a new or finished stream has no loss at its end", ZERO, f -> {
                    f.isEndKnown = true;
                    f.suspected = at(800);
                }),
                new Row<>("the key has the newest event of the lost files", ZERO, f -> {
                    f.provenOrdinal = 3;
                    f.once = at(50);
                }),
                new Row<>(
                        "the key has the free ordinal of the recorded loss",
                        ZERO,
                        f -> f.recorded = new StoredLoss(0, at(20), at(70), 3, true)),
                new Row<>("a suspicion that an event follows is over", ZERO, f -> f.suspected = at(25)),
                new Row<>("no id was given before the first one", ZERO, f -> {
                    f.watermark = ZERO;
                    f.acknowledged = 0;
                    f.keyHas(ZERO);
                    f.suspected = EventId.BEGINNING;
                }),
                new Row<>("an exact acknowledgement shows that a missing key held nothing more", ZERO, f -> {
                    f.acknowledged = 2;
                    f.hasKey = false;
                    f.keyHas(ZERO);
                }),
                new Row<>(
                        "a stop with everything folded needs no key",
                        ZERO,
                        rowOf(EndRule.KEY_IS_OLDER).change.andThen(f -> f.isAllFolded = true)),
                new Row<>(
                        "an older entry with the acknowledged ordinal is another one",
                        at(30),
                        f -> f.keyHas(at(25), event(3, 25))),
                new Row<>("one of several stripes may end below W", ZERO, f -> {
                    f.stripes = 2;
                    f.isExact = false;
                    f.watermark = at(60);
                }),
                new Row<>("one of several stripes is older by its ordinal", at(900), f -> {
                    f.stripes = 2;
                    f.acknowledged = -1;
                    f.keyHas(at(10), event(1, 10));
                }),
                new Row<>("another stripe has moved W past the lost entry", at(60).next(), f -> {
                    f.stripes = 2;
                    f.watermark = at(60);
                    f.acknowledged = 4;
                }),
                new Row<>(
                        "the archive has the loss of the shared queue",
                        ZERO,
                        rowOf(EndRule.QUEUE_LOST_ITS_END)
                                .change
                                .andThen(f -> f.archivedLoss = new Gap(at(20), at(50), Gap.Reason.LOST))),
                new Row<>(
                        "the fence of the recorded loss is no further loss",
                        at(70),
                        rowOf(EndRule.RECORDED_IS_LAST)
                                .change
                                .andThen(f -> f.lastGenerated = new Mint(0).fenceAfterLoss(at(600).ms(), at(70)))),
                new Row<>(
                        "an archived loss is over",
                        ZERO,
                        f -> f.recorded = new StoredLoss(0, at(10), at(15), 2, true)));
    }

    @ParameterizedTest
    @MethodSource
    void limitsOfTheRules(Row<Position> row) {
        assertEquals(row.expected, LossRules.lostAtEnd(facts(row.change).evidence()));
    }

    @Test
    void aPlainOpeningAsksRedisForNothingMore() {
        Consumer<Facts> folded = f -> f.acknowledged = 2;
        assertFalse(LossRules.needsNewestOrdinal(facts(folded).evidence()));
        assertTrue(LossRules.needsNewestOrdinal(facts(f -> {}).evidence()));
        assertTrue(LossRules.needsNewestOrdinal(
                facts(folded.andThen(f -> f.stripes = 2)).evidence()));

        for (long throughMs : new long[] {20, 21}) {
            StoredLoss recorded = new StoredLoss(0, at(10), at(throughMs), 2, true);
            assertEquals(
                    throughMs > 20,
                    LossRules.needsNewestOrdinal(
                            facts(folded.andThen(f -> f.recorded = recorded)).evidence()));
        }

        Consumer<Facts> trimmed = f -> {
            f.isYoung = true;
            f.keyHas(fence(500));
        };
        assertFalse(LossRules.needsCopiedWatermark(facts(trimmed).evidence()));
        assertTrue(LossRules.needsCopiedWatermark(
                facts(trimmed.andThen(f -> f.isExact = false)).evidence()));
    }

    // ---- after the load ----

    private static Losses loss(Loss.Kind kind, Loss.State state, Position from, Position through, long ordinal) {
        return Losses.of(new Loss(0, from, through, new OrdinalRange(1, ordinal), kind, state, at(20)));
    }

    static Stream<Row<Losses>> rulesAfterTheLoad() {
        StoredLoss recorded = new StoredLoss(0, at(30), at(70), 4, true);
        return Stream.of(
                new Row<>("nothing is lost", Losses.NONE, f -> {}),
                new Row<>(
                        "a loss at the end takes the next ordinal",
                        loss(END, FOUND, at(30), at(40), 4),
                        f -> f.acknowledged = 4),
                new Row<>("nothing is lost after a finish", Losses.NONE, f -> {
                    f.suspected = at(800);
                    f.isFinished = true;
                }),
                new Row<>(
                        "a finish that was lost once hides no later loss", loss(END, FOUND, at(30), at(800), 4), f -> {
                            f.recorded = new StoredLoss(0, at(20), at(70), 3, true);
                            f.suspected = at(800);
                            f.isFinished = true;
                        }),
                new Row<>(
                        "a hole lies between its neighbours",
                        loss(HOLE, RECORDED, at(30), at(50).previous(), 4),
                        f -> f.keyHas(at(50), event(3, 30), event(5, 50))),
                new Row<>(
                        "two holes make one gap",
                        loss(HOLE, RECORDED, at(20), at(60).previous(), 5),
                        f -> f.keyHas(at(60), event(4, 40), event(6, 60))),
                new Row<>(
                        "a refused append is no hole",
                        Losses.NONE,
                        f -> f.keyHas(at(50), event(3, 30), event(5, 50, new OrdinalRange(4, 4)))),
                new Row<>(
                        "a hole in a window ends below the last arrival",
                        loss(HOLE, FOUND, at(5), EventId.lastBelow(at(50)), 4),
                        f -> {
                            f.isWindowed = true;
                            f.keyHas(at(50), event(3, 30), event(5, 50));
                        }),
                new Row<>(
                        "a hole among archived ordinals ends at the last id",
                        loss(HOLE, FOUND, at(5), at(900), 1),
                        f -> {
                            f.isWindowed = true;
                            f.open = List.of(new OrdinalRange(1, 1));
                        }),
                new Row<>("a recorded hole keeps its ends", loss(HOLE, RECORDED, at(3), at(45), 4), f -> {
                    f.isWindowed = true;
                    f.keyHas(at(50), event(3, 30), event(5, 50));
                    f.recorded = new StoredLoss(0, at(3), at(45), 4, false);
                }),
                new Row<>(
                        "a recorded loss at the end keeps its ends",
                        loss(END, RECORDED, at(25), at(70), 4),
                        f -> f.recorded = new StoredLoss(0, at(25), at(70), 4, true)),
                new Row<>(
                        "a recorded loss keeps a start after the newest event",
                        loss(END, RECORDED, at(35), at(70), 4),
                        f -> f.recorded = new StoredLoss(0, at(35), at(70), 4, true)),
                new Row<>(
                        "a missing ordinal before the free one moves the start back",
                        loss(END, FOUND, at(30), at(70), 4),
                        f -> f.recorded = new StoredLoss(0, at(45), at(70), 5, true)),
                new Row<>("a lost file moves the recorded start back", loss(END, FOUND, at(30), at(70), 4), f -> {
                    f.provenOrdinal = 3;
                    f.recorded = new StoredLoss(0, at(35), at(70), 4, true);
                }),
                new Row<>("an earlier hole moves the recorded start back", loss(END, FOUND, at(20), at(70), 5), f -> {
                    f.keyHas(at(40), event(4, 40));
                    f.recorded = new StoredLoss(0, at(45), at(70), 5, true);
                }),
                new Row<>(
                        "a hole at the free ordinal keeps the recorded start",
                        loss(HOLE, RECORDED, at(25), at(50).previous(), 4),
                        f -> {
                            f.keyHas(at(50), event(3, 30), event(5, 50));
                            f.suspected = at(45);
                            f.recorded = new StoredLoss(0, at(25), at(40), 4, true);
                        }),
                new Row<>(
                        "a further loss after returned events has its own start",
                        loss(END, FOUND, at(80), at(800), 5),
                        f -> {
                            f.keyHas(at(80), event(3, 30), event(4, 80));
                            f.suspected = at(800);
                            f.recorded = recorded;
                        }),
                new Row<>(
                        "in a window, a later hole includes the recorded loss",
                        loss(HOLE, FOUND, at(5), EventId.lastBelow(at(99)), 6),
                        f -> {
                            f.isWindowed = true;
                            f.recorded = recorded;
                            f.keyHas(at(99), event(3, 30), event(5, 90), event(7, 99));
                        }),
                new Row<>(
                        "in a window, a recorded loss keeps its ends after the next event",
                        loss(END, RECORDED, at(30), at(70), 4),
                        f -> {
                            f.isWindowed = true;
                            f.recorded = recorded;
                            f.keyHas(at(90), event(3, 30), event(5, 90));
                        }),
                new Row<>("a window without a hole has no loss", Losses.NONE, f -> f.isWindowed = true),
                new Row<>(
                        "in a window, an archived loss needs no record", loss(HOLE, ARCHIVED, at(5), at(25), 2), f -> {
                            f.isWindowed = true;
                            f.archivedLoss = new Gap(at(20), at(25), Gap.Reason.LOST);
                        }),
                new Row<>("a further loss widens the recorded one", loss(END, FOUND, at(30), at(800), 4), f -> {
                    f.recorded = recorded;
                    f.suspected = at(800);
                }),
                new Row<>(
                        "a recorded loss keeps its ends after the next event",
                        loss(END, RECORDED, at(30), at(70), 4),
                        f -> {
                            f.recorded = recorded;
                            f.keyHas(at(90), event(3, 30), event(5, 90));
                        }),
                new Row<>(
                        "a hole after the recorded loss is a further one",
                        loss(HOLE, RECORDED, at(30), at(99).previous(), 6)
                                .and(loss(END, RECORDED, at(30), at(70), 4).all()),
                        f -> {
                            f.recorded = recorded;
                            f.keyHas(at(99), event(3, 30), event(5, 90), event(7, 99));
                        }),
                new Row<>(
                        "the recorded end doesn't count if more is missing before the next event",
                        loss(HOLE, RECORDED, at(30), at(90).previous(), 5),
                        f -> {
                            f.recorded = recorded;
                            f.keyHas(at(90), event(3, 30), event(6, 90));
                        }),
                new Row<>(
                        "the recorded end doesn't count if a later loss was suspected",
                        loss(HOLE, RECORDED, at(30), at(90).previous(), 4),
                        f -> {
                            f.recorded = recorded;
                            f.suspected = at(80);
                            f.keyHas(at(90), event(3, 30), event(5, 90));
                        }),
                new Row<>("a recorded loss ends when its events are back", Losses.NONE, f -> {
                    f.recorded = recorded;
                    f.keyHas(at(90), event(3, 30), event(4, 40), event(5, 90));
                }),
                new Row<>(
                        "a loss that is archived above W is reported",
                        loss(HOLE, ARCHIVED, at(20), at(25), 2),
                        f -> f.archivedLoss = new Gap(at(20), at(25), Gap.Reason.LOST)));
    }

    @ParameterizedTest
    @MethodSource
    void rulesAfterTheLoad(Row<Losses> row) {
        assertEquals(row.expected, facts(row.change).losses());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # stripes | the key's last id; -1 for no key | its newest ordinal; 0 for none | is older
            1 | -1 | 0 | true
            1 | 10 | 1 | true
            1 | 20 | 2 | false
            1 | 20 | 0 | false
            2 | -1 | 0 | true
            2 | 0  | 0 | true
            2 | 10 | 1 | true
            2 | 15 | 2 | false
            2 | 15 | 0 | false
            """)
    void anOlderKeyIsALossAfterAKillAndOnlyFencedAfterACleanStop(
            int stripes, long lastMs, long ordinal, boolean isOlder) {
        Facts facts = facts(f -> {
            f.stripes = stripes;
            f.acknowledged = 0;
            f.isExact = false;
            f.hasKey = lastMs >= 0;
            f.keyHas(lastMs > 0 ? at(lastMs) : ZERO, ordinal > 0 ? new Event[] {event(ordinal, lastMs)} : new Event[0]);
        });
        assertEquals(isOlder ? at(900) : ZERO, EndRule.KEY_IS_OLDER.through.apply(facts.evidence()));
        assertFalse(LossRules.olderKeyNeedsFence(facts.evidence()));
        facts.isAllFolded = true;
        assertEquals(ZERO, EndRule.KEY_IS_OLDER.through.apply(facts.evidence()));
        assertEquals(isOlder, LossRules.olderKeyNeedsFence(facts.evidence()));
        facts.isExact = true;
        assertFalse(LossRules.olderKeyNeedsFence(facts.evidence()));
    }
}
