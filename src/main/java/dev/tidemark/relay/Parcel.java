package dev.tidemark.relay;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.SealedNotices;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Events and gaps that take a subscriber from one cursor to another. Immutable, so that all subscribers of a node can
 * share it.
 *
 * @param pieces the calls of the subscriber, in order
 * @param earliest the stream's oldest event, to report with gaps
 * @param provisionalMax highest id among the provisional events; {@link Position#ZERO} if there are none
 */
record Parcel(Cursor before, List<Piece> pieces, Cursor after, Position earliest, Position provisionalMax) {
    /** Either events or a gap, and the cursor after them. */
    record Piece(List<Slice> events, @Nullable Gap gap, Cursor after) {}

    static Parcel of(CursorRules cursorRules, Cursor before, ReadPage page, Position earliest) {
        return of(cursorRules, before, page.events(), page.gaps(), page.cursor(), earliest);
    }

    /** Puts each gap before the first event above its beginning. */
    private static Parcel of(
            CursorRules cursorRules,
            Cursor before,
            List<Slice> events,
            List<Gap> gaps,
            Cursor after,
            Position earliest) {
        List<Piece> pieces = new ArrayList<>();
        List<Gap> rising = gaps.stream().sorted(Comparator.comparing(Gap::from)).toList();
        List<Slice> rest = events;
        Cursor at = before;
        for (int g = 0; g < rising.size(); g++) {
            Gap gap = rising.get(g);
            List<Slice> first = new ArrayList<>();
            rest = split(rest, gap.from(), first);
            if (!first.isEmpty()) {
                Slice last = first.get(first.size() - 1);
                at = cursorRules.union(at, last.chunk().cursor(last.to() - 1));
                pieces.add(new Piece(first, null, at));
            }
            boolean lastGap = g == rising.size() - 1;
            if (lastGap && rest.isEmpty()) {
                at = after;
            } else if ((lastGap || !rising.get(g + 1).from().isBefore(gap.to())) && allAbove(rest, gap.to())) {
                at = cursorRules.past(at, gap, after);
            }
            pieces.add(new Piece(List.of(), gap, at));
        }
        if (!rest.isEmpty()) {
            pieces.add(new Piece(rest, null, after));
        }
        return new Parcel(before, pieces, after, earliest, SealedNotices.highestProvisional(events));
    }

    /** Adds the events before the first one above {@code position} to {@code first}, and returns the others. Ids need not rise. */
    private static List<Slice> split(List<Slice> events, Position position, List<Slice> first) {
        List<Slice> rest = new ArrayList<>();
        for (Slice slice : events) {
            int cut = slice.from();
            while (rest.isEmpty()
                    && cut < slice.to()
                    && !slice.chunk().position(cut).isAfter(position)) {
                cut++;
            }
            if (cut > slice.from()) {
                first.add(new Slice(slice.chunk(), slice.from(), cut));
            }
            if (cut < slice.to()) {
                rest.add(new Slice(slice.chunk(), cut, slice.to()));
            }
        }
        return rest;
    }

    private static boolean allAbove(List<Slice> events, Position position) {
        return events.stream()
                .allMatch(slice -> IntStream.range(slice.from(), slice.to())
                        .allMatch(i -> slice.chunk().position(i).isAfter(position)));
    }

    /** One parcel for several that follow each other. If there are several, none may have a gap. */
    static Parcel joined(List<Parcel> parcels) {
        Parcel last = parcels.get(parcels.size() - 1);
        if (parcels.size() == 1) {
            return last;
        }
        List<Slice> events = new ArrayList<>();
        Position provisionalMax = Position.ZERO;
        for (Parcel parcel : parcels) {
            parcel.pieces.forEach(piece -> events.addAll(piece.events));
            provisionalMax = Position.max(provisionalMax, parcel.provisionalMax);
        }
        List<Piece> pieces = events.isEmpty() ? List.of() : List.of(new Piece(events, null, last.after));
        return new Parcel(parcels.get(0).before, pieces, last.after, last.earliest, provisionalMax);
    }

    boolean hasGaps() {
        return pieces.stream().anyMatch(piece -> piece.gap != null);
    }

    /**
     * The parcel for a subscriber that is already past {@link #before}. Leaves out the events that the subscriber has.
     * The other events get cursors that also cover {@code at}, so that a resume from them repeats nothing.
     */
    Parcel forReaderAt(CursorRules cursorRules, Cursor at) {
        ChunkBuilder kept = ChunkBuilder.inGivenOrder(at.generation(), 16, 4 << 10);
        List<Gap> gaps = new ArrayList<>();
        for (Piece piece : pieces) {
            if (piece.gap != null) {
                unreportedPart(
                                piece.gap,
                                cursorRules.gapsReportedThrough(before, piece.gap),
                                cursorRules.gapsReportedThrough(at, piece.gap))
                        .ifPresent(gaps::add);
            }
            for (Slice slice : piece.events) {
                Chunk chunk = slice.chunk();
                for (int i = slice.from(); i < slice.to(); i++) {
                    if (!cursorRules.has(at, chunk, i)) {
                        Cursor raised = cursorRules.union(chunk.cursor(i), at);
                        kept.addForReader(chunk, i, raised.bytes(), chunk.provisional(i));
                    }
                }
            }
        }
        List<Slice> events = kept.isEmpty() ? List.of() : List.of(kept.view().slice());
        return of(cursorRules, at, events, gaps, cursorRules.union(after, at), earliest);
    }

    /**
     * The part of a gap that a subscriber hasn't got yet. A gap that begins below its page is a loss somewhere among
     * events; such a gap is reported whole, at its end.
     */
    private static Optional<Gap> unreportedPart(Gap gap, Position pageFrom, Position reported) {
        if (CursorRules.hasPassed(gap, reported)) {
            return Optional.empty();
        }
        boolean begun = gap.from().isBefore(reported) && !gap.from().isBefore(pageFrom);
        return begun ? gap.within(reported, Position.MAX) : Optional.of(gap);
    }
}
