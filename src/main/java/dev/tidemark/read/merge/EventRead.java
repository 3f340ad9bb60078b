package dev.tidemark.read.merge;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.event.Event;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.read.ReadMetrics.Origin;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.util.List;

/** Reads one event by its id, from memory, live log or archive. Stateless. */
public final class EventRead {
    private EventRead() {}

    /**
     * Reads the event. Fails with not found if no such event is known to have existed, and with expired or damaged if
     * the event is gone.
     */
    public static Future<Event> read(StreamSource source, Position id) {
        if (source.isDeleted()) {
            return Future.failedFuture(source.deleted());
        }
        if (source.stream().erasure().singles().containsKey(id)) {
            return erased(source, id);
        }
        return source.open()
                .compose(opened -> find(source, id, opened))
                .map(event -> {
                    source.requireLease();
                    return event;
                })
                .compose(event -> ReservedType.isErased(event.type())
                                || source.stream().erasure().hides(event)
                        ? erased(source, id)
                        : Future.succeededFuture(event));
    }

    private static Future<Event> erased(StreamSource source, Position id) {
        return Future.failedFuture(
                new Problem(Problem.Kind.EXPIRED, "event " + source.generation().idText(id) + " was erased"));
    }

    /**
     * Looks for the event in the first source that must have it: memory, then the archive, then the live log.
     *
     * @param opened false if opening the stream has failed, because the live log is unreachable
     */
    private static Future<Event> find(StreamSource source, Position id, boolean opened) {
        Position before = id.previous();
        StreamSnapshot snapshot = source.snapshot();
        List<Gap> removed = source.removed(before, id);
        if (!removed.isEmpty()) {
            return Future.failedFuture(gone(source, id, removed.get(0)));
        }
        if (snapshot.covers(before)) {
            Event found = snapshot.find(id);
            source.countRead(Origin.MEMORY, found == null ? 0 : 1);
            return found == null ? Future.failedFuture(none(source, id)) : Future.succeededFuture(found);
        }
        if (!id.isAfter(source.watermark())) {
            return source.archived(before, id, 1, Long.MAX_VALUE).compose(page -> archived(source, id, page));
        }
        if (!snapshot.isOpen()) {
            // If the stream was opened, it has become idle again since, so start again.
            return opened ? read(source, id) : Future.failedFuture(source.unreachable());
        }
        return live(source, id);
    }

    private static Future<Event> archived(StreamSource source, Position id, ArchivePage page) {
        if (page.events().count() > 0) {
            source.countRead(Origin.ARCHIVE, 1);
            return Future.succeededFuture(page.events().event(0));
        }
        if (!source.removed(id.previous(), id).isEmpty()) {
            // The event was pruned before it was read.
            return read(source, id);
        }
        return Future.failedFuture(
                page.gaps().isEmpty()
                        ? none(source, id)
                        : gone(source, id, page.gaps().get(0)));
    }

    private static Future<Event> live(StreamSource source, Position id) {
        Position watermark = source.watermark();
        // The node field of an id is the number of the stripe that assigned it.
        int stripe = source.stream().stripes() == 1 ? 0 : EventId.of(id).node();
        if (stripe >= source.stream().stripes()) {
            return Future.failedFuture(none(source, id));
        }
        return source.live(stripe, id.previous(), id, 1)
                .compose(live -> {
                    // A fold has archived the event meanwhile, and a trim may have removed it before it was read. Start
                    // again.
                    if (!id.isAfter(source.watermarkAgain(watermark))) {
                        return read(source, id);
                    }
                    source.countRead(Origin.LIVE, live.events().size());
                    return live.events().isEmpty()
                            ? Future.failedFuture(none(source, id))
                            : Future.succeededFuture(live.events().get(0));
                })
                .recover(failure ->
                        Future.failedFuture(failure instanceof LiveLogException ? source.unreachable() : failure));
    }

    /** "Not found", unless another owner may have appended the event. */
    private static Problem none(StreamSource source, Position id) {
        return source.stream().isOurs()
                ? Problem.notFound("stream '" + source.stream().name() + "' has no event "
                        + source.generation().idText(id))
                : source.unreachable();
    }

    private static Problem gone(StreamSource source, Position id, Gap gap) {
        if (gap.reason() == Gap.Reason.DAMAGED) {
            return new Problem(
                    Problem.Kind.DAMAGED,
                    "event " + source.generation().idText(id) + " lies in a damaged part of the archive");
        }
        Position earliest = source.earliestArchived();
        Problem gone = new Problem(
                Problem.Kind.EXPIRED,
                "event " + source.generation().idText(id) + " is gone: "
                        + gap.reason().text());
        return earliest.equals(Position.ZERO)
                ? gone
                : gone.with("earliest", source.generation().idText(earliest));
    }
}
