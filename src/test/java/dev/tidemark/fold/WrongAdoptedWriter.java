package dev.tidemark.fold;

import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.stream.AdoptedKeyState;
import dev.tidemark.stream.AdoptedWriter;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.Loss;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;

/** Mutants of the way into an adopted stream. Each one loses entries without telling readers. */
final class WrongAdoptedWriter implements AdoptedWriter {
    enum Fault {
        /** A stream without archived events begins anew after a restart. */
        FORGETS_ITS_BEGINNING,
        /** A key that was gone at the first look counts as empty. */
        FORGETS_A_KEY,
        /** A loss at the end waits for the next entry. */
        WAITS_FOR_AN_ENTRY,
        /** Entries that were deleted in the middle are told behind the entries around them. */
        TELLS_TOO_FAR_ON
    }

    private final AdoptedWriter real;
    private final Fault fault;
    private final List<Loss> held = new ArrayList<>();

    WrongAdoptedWriter(AdoptedWriter real, Fault fault) {
        this.real = real;
        this.fault = fault;
    }

    @Override
    public Future<Opened> open(LiveStream stream) {
        return real.open(stream)
                .map(end -> fault == Fault.FORGETS_ITS_BEGINNING && end.newest() == null
                        ? new Opened(null, end.reached(), end.once(), true, false, false, null)
                        : end);
    }

    @Override
    public Future<Long> write(LiveStream stream, List<Entry> entries, List<Loss> losses) {
        if (fault == Fault.TELLS_TOO_FAR_ON && losses.size() == 1 && isAmong(losses.get(0), entries)) {
            return takeBehind(stream, entries, losses.get(0).ordinals().count());
        }
        if (entries.isEmpty()
                && fault == Fault.FORGETS_A_KEY
                && losses.get(0).through().equals(Position.ZERO.next())) {
            return Future.succeededFuture(0L);
        }
        held.addAll(losses);
        if (entries.isEmpty() && fault == Fault.WAITS_FOR_AN_ENTRY) {
            return Future.succeededFuture(0L);
        }
        List<Loss> due = List.copyOf(held);
        held.clear();
        return real.write(stream, entries, due);
    }

    private static boolean isAmong(Loss loss, List<Entry> entries) {
        return !entries.isEmpty()
                && loss.ordinals().first() > entries.get(0).ordinal()
                && loss.ordinals().last() < entries.get(entries.size() - 1).ordinal();
    }

    /** Takes the entries without a hole, and then the loss. */
    private Future<Long> takeBehind(LiveStream stream, List<Entry> entries, long lost) {
        List<Entry> joined = new ArrayList<>();
        long ordinal = entries.get(0).ordinal();
        for (Entry entry : entries) {
            joined.add(new Entry(entry.id(), ordinal++, entry.payload()));
        }
        Position last = entries.get(entries.size() - 1).id();
        return real.write(
                stream,
                joined,
                List.of(new Loss(0, last, last, new OrdinalRange(ordinal, ordinal + lost - 1), Loss.Kind.UNREAD)));
    }

    @Override
    public Future<Void> foldAll(LiveStream stream) {
        return real.foldAll(stream);
    }

    @Override
    public Future<Void> storeKeyState(LiveStream stream, AdoptedKeyState note) {
        return real.storeKeyState(stream, note);
    }

    @Override
    public Future<Void> recordEnds(LiveStream stream, long began, Position lostThrough) {
        return real.recordEnds(stream, began, lostThrough);
    }

    @Override
    public void foldSoon(LiveStream stream) {
        real.foldSoon(stream);
    }

    @Override
    public Future<LiveStream> startAnew(LiveStream stream) {
        return real.startAnew(stream);
    }
}
