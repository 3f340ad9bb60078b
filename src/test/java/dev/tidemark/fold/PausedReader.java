package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One read of a range, between whose pages anything may happen. It takes the range in one answer, as NDJSON does, or asks for each next
 * part with its cursor. A read that says it is complete must have given or announced every event that was acknowledged before it began.
 */
final class PausedReader {
    /** Pages in a row without an event or a gap, after which a read counts as endless. */
    private static final int EMPTY_PAGES_MAX = 1_000;

    /** Waits for an answer; null if there is none now. */
    interface Attempt {
        <T> @Nullable T of(Future<T> future);
    }

    private final Random random;
    private final Ledger ledger;
    private final LiveStream stream;
    private final Reads reads;
    private final Attempt attempt;
    private final View view;
    private final boolean descending;
    private final long limit;
    private final @Nullable Long fromMs;
    private final @Nullable Long toMs;

    /** The events of the range that were acknowledged at the start; in the sealed view, those that were final. */
    private final List<String> owed;

    private final Set<String> given = new HashSet<>();
    private final List<Gap> gaps = new ArrayList<>();
    private Reads.@Nullable Scan scan;
    private @Nullable String cursor;
    private boolean complete = true;
    private int emptyPages;

    /** The highest id in this answer of a rising read. */
    private Position highest = Position.ZERO;

    PausedReader(Random random, Ledger ledger, LiveStream stream, Reads reads, Attempt attempt) {
        this.random = random;
        this.ledger = ledger;
        this.stream = stream;
        this.reads = reads;
        this.attempt = attempt;
        view = random.nextInt(4) == 0 ? View.SEALED : View.LIVE;
        descending = random.nextInt(4) == 0;
        limit = random.nextInt(3) == 0 ? 1 + random.nextInt(10) : Long.MAX_VALUE;
        Position end = view == View.SEALED ? stream.snapshot().frontier() : Position.MAX;
        List<String> all = ledger.ackedThrough(end);
        fromMs = anyTime(all, 0);
        toMs = anyTime(all, fromMs == null ? 0 : fromMs);
        owed = all.stream()
                .filter(name -> fromMs == null || ledger.idOf(name).ms() >= fromMs)
                .filter(name -> toMs == null || ledger.idOf(name).ms() < toMs)
                .toList();
        scan = ask();
    }

    /** Now and then the time of an event, most often of one of the newest. */
    private @Nullable Long anyTime(List<String> all, long lowestMs) {
        if (all.isEmpty() || stream.id().generation().isAdopted() || random.nextInt(4) > 0) {
            return null;
        }
        int back = random.nextInt(1 + random.nextInt(all.size()));
        return Math.max(lowestMs, ledger.idOf(all.get(all.size() - 1 - back)).ms());
    }

    private Reads.@Nullable Scan ask() {
        highest = Position.ZERO;
        String after = descending ? null : cursor;
        String before = descending ? cursor : null;
        return attempt.of(
                reads.scan(stream.name(), new ReadRequest(after, before, fromMs, toMs, limit, descending, view, true)));
    }

    /** Takes some pages. True if the read is over, whole or not. */
    boolean read(int pagesMax) {
        for (int i = 0; i < pagesMax; i++) {
            ReadPage page = scan == null ? null : attempt.of(scan.next(1 + random.nextInt(8), 1 << 20));
            if (page == null) {
                return true;
            }
            take(page);
            if (!complete) {
                return true;
            }
            if (page.bounded()) {
                ledger.assertCovered(owed, given, gaps, fromMs == null, toString());
                return true;
            }
            if (page.end()) {
                cursor = page.cursor().toString();
                scan = ask();
            }
        }
        return false;
    }

    private void take(ReadPage page) {
        complete &= page.complete();
        gaps.addAll(page.gaps());
        emptyPages = page.events().isEmpty() && page.gaps().isEmpty() ? emptyPages + 1 : 0;
        assertTrue(emptyPages <= EMPTY_PAGES_MAX, () -> this + " gets empty pages without end");
        for (String name : SimulatedReaders.names(page.events())) {
            assertTrue(given.add(name), () -> this + " is given " + name + " twice");
        }
        if (!descending) {
            page.events().forEach(this::checkOrder);
        }
    }

    /** Only an event that is marked as provisional may come behind a higher id. */
    private void checkOrder(Slice slice) {
        for (int i = slice.from(); i < slice.to(); i++) {
            Position id = slice.chunk().position(i);
            if (!id.isAfter(highest)) {
                assertEquals(true, slice.chunk().provisional(i), this + " is given " + id + " behind " + highest);
            }
            highest = Position.max(highest, id);
        }
    }

    @Override
    public String toString() {
        return "a paused read of " + view + (descending ? ", descending" : "") + ", limit " + limit + ", from " + fromMs
                + " to " + toMs;
    }
}
