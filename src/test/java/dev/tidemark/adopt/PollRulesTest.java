package dev.tidemark.adopt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.EntryCount;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.livelog.SourceKey;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.support.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Random histories of a key, told by a model of Redis. An entry that goes away before it was read must be told as lost. Where Redis counts,
 * the ordinals agree with its counter after each full poll that reaches the end, so the numbers of lost entries are exact.
 */
class PollRulesTest {
    private static final int HISTORIES = 3_000;
    private static final String GROUP = "tidemark-000001";

    @Test
    void everyLossIsToldAndEveryCountIsExact() {
        long seed = Seed.value();
        for (int i = 0; i < HISTORIES; i++) {
            History history = new History(seed + i);
            try {
                history.run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + (seed + i) + "L:\n" + String.join("\n", history.log), e);
            }
        }
    }

    /** One history: producers, operators, and the reader. */
    private static final class History {
        private final List<String> log = new ArrayList<>();
        private final Random random;
        private final boolean counts;
        /** True if the reader has a consumer group in the key. */
        private final boolean grouped;
        /** True if the key is also deleted, rewritten, renamed and restored. Else every loss must have a number. */
        private final boolean rough;

        private @Nullable ModelKey key;
        private @Nullable ModelKey elsewhere;
        private @Nullable ModelKey dump;
        private Position clock = new Position(1_000, 0);
        private int number;

        /** The history that the reader has now. */
        private final List<AdoptedWriter.Entry> events = new ArrayList<>();

        private ReadPosition at = ReadPosition.START;
        private boolean groupMade;

        History(long seed) {
            random = Seeds.random(seed);
            counts = random.nextInt(4) > 0;
            grouped = random.nextBoolean();
            rough = random.nextInt(3) > 0;
            key = random.nextBoolean() ? new ModelKey(counts) : null;
        }

        void run() {
            for (int step = 10 + random.nextInt(70); step > 0; step--) {
                step(random.nextInt(rough ? 20 : 14));
            }
            for (int i = 0; i < 2; i++) {
                add(1);
                while (events.isEmpty() || events.get(events.size() - 1).payload() != newest().payload()) {
                    poll();
                }
            }
        }

        private SourceEntry newest() {
            return key.entries.lastEntry().getValue();
        }

        private void step(int what) {
            if (what < 5 || (what < 9 && (key == null || key.entries.isEmpty()))) {
                add(1 + random.nextInt(6));
            } else if (what < 7) {
                int length = random.nextInt(8);
                log.add("trim to " + length);
                key.trim(length);
            } else if (what < 9) {
                delete();
            } else if (what < 13) {
                poll();
            } else if (what == 13) {
                at = ReadPosition.after(events.isEmpty() ? null : events.get(events.size() - 1));
                log.add("restart");
            } else {
                disturb(what);
            }
        }

        private void add(int count) {
            key = key == null ? new ModelKey(counts) : key;
            for (int i = 0; i < count; i++) {
                clock = random.nextInt(3) == 0 ? clock.next() : new Position(clock.ms() + 1, 0);
                clock = Position.max(clock, key.last.next());
                key.add(clock, "" + number++);
            }
            log.add("add " + count + " to " + clock);
        }

        private void delete() {
            List<Position> ids = List.copyOf(key.entries.keySet());
            Anchor anchor = at.anchor();
            boolean ours = anchor != null && random.nextBoolean() && key.entries.containsKey(anchor.id());
            Position id = ours ? anchor.id() : ids.get(random.nextInt(ids.size()));
            log.add("delete " + id);
            key.delete(id);
        }

        private void disturb(int what) {
            if (what == 14) {
                log.add("rename");
                ModelKey other = elsewhere;
                elsewhere = key;
                key = other;
            } else if (what == 15) {
                log.add("dump");
                dump = key == null ? null : key.copy();
            } else if (what == 16 && dump != null) {
                log.add("come back with the dump, up to " + dump.last);
                key = dump.copy();
            } else if (what == 17 && key != null) {
                log.add("upgrade");
                key.upgrade();
            } else if (what > 17) {
                rewrite();
            }
        }

        private void rewrite() {
            Anchor anchor = at.anchor();
            int how = random.nextInt(4);
            key = null;
            clock = how == 0
                    ? new Position(1, 0)
                    : how == 1 && anchor != null ? anchor.id().previous() : clock;
            log.add("delete the key, go on behind " + clock);
            if (how > 1) {
                add(1 + random.nextInt(5));
            }
        }

        private void poll() {
            int count = 2 + random.nextInt(6);
            Anchor anchor = at.anchor();
            if (key != null && anchor != null && random.nextBoolean()) {
                PollResult verdict = PollRules.ofShortPoll(at, key.answer(anchor.id(), count));
                if (verdict.kind() == PollResult.Kind.TAKE) {
                    log.add("short poll: " + verdict);
                    take(verdict, false);
                    return;
                }
            }
            SourceKey answer = key == null ? null : key.answer(anchor == null ? null : anchor.id(), count);
            boolean ours = PollRules.asksForOlder(at, answer) && has(answer.older());
            boolean isOther = groupMade && answer != null && !answer.hasGroup(GROUP);
            PollResult verdict = PollRules.ofKey(at, answer, ours, isOther);
            log.add("full poll: " + verdict);
            if (verdict.kind() != PollResult.Kind.TAKE) {
                if (verdict.kind() == PollResult.Kind.START_ANEW) {
                    events.clear();
                    groupMade = false;
                }
                at = verdict.readPosition();
                return;
            }
            // With an older entry of ours in it, it is the same key that came back with less.
            take(verdict, (isOther || at.wasAbsent()) && answer.older() == null);
            if (answer.counts() && !answer.page().full() && !at.wasAbsent() && EntryCount.isKnown(at.next())) {
                assertEquals(0, EntryCount.since(at.next() - 1, answer.added()), "the ordinals left the counter");
            }
            if (grouped) {
                groupMade = true;
                key.groups.add(GROUP);
            }
        }

        private boolean has(SourceEntry older) {
            return events.stream()
                    .anyMatch(event -> event.id().equals(older.id())
                            && Anchor.of(event.id(), event.payload()).is(older));
        }

        /** @param replaced true if the reader could know that another key has the name now */
        private void take(PollResult verdict, boolean replaced) {
            for (int i = 0; i < verdict.entries().size(); i++) {
                SourceEntry entry = verdict.entries().get(i);
                AdoptedWriter.Entry event = new AdoptedWriter.Entry(entry.id(), verdict.ordinal(i), entry.payload());
                if (!events.isEmpty()) {
                    AdoptedWriter.Entry newest = events.get(events.size() - 1);
                    assertTrue(event.id().isAfter(newest.id()) && event.ordinal() > newest.ordinal());
                    if (i == 0) {
                        judge(newest, entry, verdict.readPosition(), replaced);
                    }
                }
                events.add(event);
            }
            at = verdict.end();
        }

        /** Looks at two neighbours in the history: is it told if there were entries between them? */
        private void judge(AdoptedWriter.Entry newest, SourceEntry next, ReadPosition place, boolean replaced) {
            long missing = EntryCount.between(newest.ordinal(), place.next());
            assertTrue(place.lost() || missing <= 0, "numbers are missing without a loss");
            int from = indexOf(newest.payload());
            if (from < 0) {
                assertTrue(place.lost() || !replaced, "another key, and nobody is told");
                return;
            }
            // Where Redis counts, the comparison with its counter sees that.
            boolean trimmedPast = !key.counts
                    && key.entries.headMap(next.id()).isEmpty()
                    && !key.deletedOnes.containsAll(key.log.subList(from + 1, indexOf(next.payload())));
            assertTrue(place.lost() || !trimmedPast, "entries were trimmed, and nobody is told");
            if (!rough && counts) {
                assertTrue(missing >= 0, "a loss has no number");
            }
        }

        private int indexOf(byte[] payload) {
            for (int i = 0; i < key.log.size(); i++) {
                if (key.log.get(i).payload() == payload) {
                    return i;
                }
            }
            return -1;
        }
    }
}
