package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.adopt.SimulatedSource;
import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import dev.tidemark.stream.StreamSnapshot;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;

/** One generation of an adopted stream: the entries that it has taken in, and its readers. */
final class SimulatedHistory {
    final Generation generation;
    final Ledger ledger = new Ledger();
    SimulatedReaders readers;
    private final Random random;
    private final SimulatedSource source;
    private final Consumer<String> notes;
    private final SimulatedLoop loop;
    private final List<SimulatedFollower> followers = new ArrayList<>();
    private LiveStream stream;
    private Reads reads;
    private Position watermark = Position.ZERO;
    /** Numbers of entries that were gone when the key was looked at, before the beginning was noted. None of these is a loss. */
    private final Set<Long> goneBefore = new HashSet<>(Set.of(0L));

    /** Their names. */
    private final Set<String> neverSeen = new HashSet<>();

    /** True if there was no key at the look with which the history began. */
    private boolean absentAtFirst;

    /** The end of the newest loss. Readers may have passed it. */
    private Position lostThrough = Position.ZERO;

    private boolean noted;
    private boolean unnoted;

    /** The newest entry that was taken in while the stream had its note, and that readers may have. */
    private Position shown = Position.ZERO;

    /** True if a loss has events within: a reader that is cut there is told of it twice. */
    private boolean lostAmongEvents;
    /** True if a kill took events from memory that readers may have. */
    private boolean forgot;

    private boolean counted = true;
    private StripeCount archived = StripeCount.NONE;

    SimulatedHistory(
            Random random,
            SimulatedSource source,
            Consumer<String> notes,
            SimulatedLoop loop,
            LiveStream stream,
            Reads reads) {
        this.random = random;
        this.source = source;
        this.notes = notes;
        this.loop = loop;
        this.stream = stream;
        this.reads = reads;
        generation = stream.id().generation();
        readers = new SimulatedReaders(random, ledger, loop, stream, reads);
        ledger.expectGaps();
    }

    void restarted(LiveStream newStream, Reads newReads) {
        stream = newStream;
        reads = newReads;
        readers.restarted(newStream, newReads);
    }

    /**
     * The process is dead; its archive is as the next one will find it. If the key may also have been written anew, its ids may begin below
     * those that readers have of lost memory, and nobody knows. So these readers begin again.
     */
    void killed(Position archivedThrough) {
        boolean forgets = ledger.onlyArchived(archivedThrough) || lostThrough.isAfter(archivedThrough);
        if (forgets && source.isRewritten()) {
            readers = new SimulatedReaders(random, ledger, loop, stream, reads);
            followers.clear();
        }
        forgot |= forgets;
        // Without a note, the next process can only tell that something may be lost.
        unnoted |= !noted;
    }

    /** From now on losses may have no number. */
    void notCounted() {
        counted = false;
    }

    void taken(List<AdoptedWriter.Entry> entries) {
        if (entries.isEmpty()) {
            return;
        }
        List<String> names = entries.stream()
                .map(entry -> new String(entry.payload(), StandardCharsets.UTF_8))
                .toList();
        List<Position> ids = entries.stream().map(AdoptedWriter.Entry::id).toList();
        notes.accept(
                "taken in " + names + " " + ids.get(0) + " #" + entries.get(0).ordinal());
        // From here on, Redis's counter tells what was given before a kill and is gone.
        shown = Position.ZERO;
        ledger.watch(() -> ledger.stored(names, ids));
    }

    void looked() {
        if (!noted) {
            absentAtFirst = !source.hasKey() && ledger.acked().isEmpty();
            goneBefore.add(source.gone());
            source.written().forEach((name, id) -> {
                if (!source.has(id)) {
                    neverSeen.add(name);
                }
            });
        }
    }

    void noted() {
        noted = true;
    }

    void lost(List<Loss> losses) {
        for (Loss loss : losses) {
            notes.accept("lost " + loss);
            lostThrough = loss.through();
            if (loss.from().isBefore(ledger.newest())) {
                ledger.lostAmongEvents(new Gap(loss.from(), loss.through(), Gap.Reason.LOST));
                lostAmongEvents = true;
            }
        }
    }

    /** Nothing is under way, so the notes on disk know of all entries that readers may have. */
    void quiet() {
        shown = Position.max(shown, ledger.newest());
    }

    void check(MemoryArchive archive) {
        ledger.assertUnbroken();
        StreamSnapshot snapshot = stream.snapshot();
        if (snapshot.isOpen()) {
            ledger.finalThrough(snapshot.frontier());
        }
        Position now = archive.watermark();
        assertTrue(now.compareTo(watermark) >= 0, "W went back from " + watermark + " to " + now);
        watermark = now;
        assertTrue(now.compareTo(ledger.finalThrough()) <= 0, "W " + now + " is above the frontier");
    }

    // ---- followers

    void follow() {
        switch (random.nextInt(4)) {
            case 0 -> {
                if (followers.size() < 4) {
                    View view = random.nextBoolean() ? View.LIVE : View.SEALED;
                    followers.add(
                            new SimulatedFollower(Integer.toString(followers.size()), view, random, ledger, notes));
                }
                connect();
            }
            case 1 -> {
                if (!followers.isEmpty()) {
                    followers.get(random.nextInt(followers.size())).cut();
                }
            }
            default -> followers.forEach(SimulatedFollower::change);
        }
    }

    void connect() {
        stream.open().onComplete(opened -> {});
        followers.forEach(follower -> follower.connect(stream.name(), reads));
        followers.forEach(SimulatedFollower::open);
    }

    void cut() {
        followers.forEach(SimulatedFollower::cut);
    }

    // ---- the end

    /**
     * Checks a read of all when the stream has caught up, whether an entry follows the last loss or not.
     *
     * @param seenByRule true if the stream was made because a rule saw the key
     */
    void assertWhole(boolean seenByRule) {
        SimulatedReaders.Result all = readers.readAll(null, View.LIVE, random.nextBoolean(), 1 + random.nextInt(1_000));
        List<Gap> gaps = all.told().gaps();
        Position newest = ledger.newest();
        assertTrue(
                !source.counts()
                        || !shown.isAfter(newest)
                        || gaps.stream().anyMatch(gap -> gap.to().isAfter(newest)),
                () -> "entries up to " + shown + " were given before a kill, and are gone untold; told of " + gaps);
        assertTrue(
                !seenByRule
                        || !absentAtFirst
                        // No gap fits before the lowest id of Redis.
                        || (forgot
                                && ledger.acked().stream()
                                        .anyMatch(name -> ledger.idOf(name).equals(Position.ZERO.next())))
                        || gaps.stream().anyMatch(gap -> gap.from().equals(Position.ZERO)),
                "a key that a rule saw is gone unread, and there is no gap");
        if (!counted || !source.isCounted() || source.written().isEmpty()) {
            return;
        }
        Map<String, Position> missing = source.written();
        all.names().forEach(missing::remove);
        List<Position> allMissing = List.copyOf(missing.values());
        missing.keySet().removeAll(neverSeen);
        missing.forEach((name, id) -> assertTrue(
                gaps.stream().anyMatch(gap -> covers(gap, id)),
                () -> "no gap has " + name + " " + id + (id.isAfter(newest) ? ", at the end" : ", before an event")
                        + "; told of " + gaps));
        for (Gap gap : gaps) {
            boolean inDoubt = unnoted && gap.from().equals(Position.ZERO) && gap.events() == 0;
            assertTrue(
                    inDoubt || allMissing.stream().anyMatch(id -> covers(gap, id)),
                    () -> "nothing is missing in " + gap);
        }
    }

    private static boolean covers(Gap gap, Position id) {
        return id.isAfter(gap.from()) && !id.isAfter(gap.to());
    }

    /** Every reader has got everything that was taken in, and was told of the rest. */
    void settle(StripeCount archived) {
        this.archived = archived;
        readers.settle();
        for (boolean descending : new boolean[] {false, true}) {
            SimulatedReaders.Result all = readers.readAll(null, View.LIVE, descending, 1 + random.nextInt(1_000));
            String who = "a read of all" + (descending ? ", descending" : "");
            assertTold(Set.copyOf(all.names()), all.told().gaps(), who);
            assertCounted(all.names().size(), all.told().gaps(), who);
        }
        readers.pollers((given, gaps) -> assertTold(given, gaps, "a poller"));
        for (SimulatedFollower follower : followers) {
            ledger.assertAnnounced(follower.given().keySet(), follower.gaps(), follower.toString());
            assertTold(follower.given(), follower.gaps(), follower.toString());
        }
        ledger.assertUnbroken();
    }

    private void assertTold(Map<String, Position> given, List<Gap> gaps, String who) {
        assertTold(given.keySet(), gaps, who);
        if (!forgot && !lostAmongEvents) {
            assertCounted(given.size(), gaps, who);
        }
    }

    /** A gap tells of entries that producers have trimmed between two that the reader was given. */
    private void assertTold(Set<String> given, List<Gap> gaps, String who) {
        List<String> known = given.stream()
                .filter(ledger.acked()::contains)
                .sorted(Comparator.comparing(ledger::idOf))
                .toList();
        for (int i = 1; i < known.size(); i++) {
            Set<String> missing = new HashSet<>(source.trimmedBetween(known.get(i - 1), known.get(i)));
            missing.removeAll(given);
            Position before = ledger.idOf(known.get(i - 1));
            Position after = ledger.idOf(known.get(i));
            assertTrue(
                    missing.isEmpty()
                            || gaps.stream()
                                    .anyMatch(gap -> gap.within(before, after).isPresent()),
                    () -> who + " isn't told that " + missing + " are lost between " + before + " and " + after
                            + "; told of " + gaps);
        }
    }

    /** Events and losses together are all entries that were written, except for those that were gone before. */
    private void assertCounted(int given, List<Gap> gaps, String who) {
        // Without an entry that was read before, the first loss may be that of another key.
        boolean known =
                gaps.stream().allMatch(gap -> gap.events() > 0 || gap.from().isAfter(Position.ZERO));
        if (counted && known && source.isCounted()) {
            assertTrue(gaps.stream().allMatch(gap -> gap.events() > 0), () -> who + ": a loss has no number: " + gaps);
            long lost = gaps.stream().distinct().mapToLong(Gap::events).sum();
            long before = source.added() - given - lost;
            assertTrue(
                    before == archived.voided() && before <= Collections.max(goneBefore),
                    () -> who + " has " + given + " events and " + lost + " losses of " + source.added()
                            + " entries; gone before: " + goneBefore + "; told of " + gaps);
        }
    }

    void assertEnds(Position last) {
        assertEquals(last, ledger.newest(), "the newest entry is taken in");
    }
}
