package dev.tidemark.resp.command;

import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.Request;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One {@code XADD}, from its words to its reply. An addition is open until it has an id or an error, or has found no stream. */
final class Addition implements Consumer<ReplyWriter> {
    /** The event to append; null once the addition has its outcome. */
    private @Nullable NewEvent event;

    private boolean creates;
    private boolean choosesSeq;
    private @Nullable String key;
    private @Nullable Position id;
    private @Nullable ErrorReply error;

    /** Parses a request. An invalid one has its error at once. */
    Addition(Request request, Limits limits) {
        try {
            AddOptions options = AddOptions.parse(request, true);
            int words = request.count() - options.idAt() - 1;
            if (words < 2 || words % 2 != 0) {
                throw Command.wrongNumber("xadd");
            }
            creates = options.creates();
            choosesSeq = options.choosesSeq();
            List<byte[]> fields = request.words().subList(options.idAt() + 1, request.count());
            event = event(fields, ownId(options), limits);
            key = options.once() == null ? null : options.once().key(fields);
        } catch (ErrorReply wrong) {
            error = wrong;
        }
    }

    private static @Nullable EventId ownId(AddOptions options) {
        if (options.id() == null) {
            return null;
        }
        Position own = options.id().position();
        if (own.equals(Position.ZERO) && !options.choosesSeq()) {
            throw ErrorReply.error("The ID specified in XADD must be greater than 0-0");
        }
        if (!EventId.fits(own)) {
            throw ErrorReply.error("an id must be a time in Unix milliseconds from 2024 on, with a sequence of at most "
                    + EventId.LOW_MASK + "; send * as the id, or write to a Redis and archive its stream with"
                    + " 'tidemark adopt', which takes any id");
        }
        return EventId.of(own);
    }

    private static NewEvent event(List<byte[]> fields, @Nullable EventId id, Limits limits) {
        long bytes = 0;
        for (byte[] part : fields) {
            bytes += part.length;
        }
        // The JSON text may be six times as long as the fields, so it isn't built if the fields alone are too large.
        NewEvent event = bytes > limits.eventBytesMax() ? null : EventFields.event(fields, id);
        if (event == null || event.payload().length > limits.eventBytesMax()) {
            throw ErrorReply.error("the fields have " + (event == null ? "more than " + bytes : event.payload().length)
                    + " bytes as JSON; at most " + limits.eventBytesMax() + " are allowed (limits.event_bytes)");
        }
        return event;
    }

    boolean isOpen() {
        return event != null;
    }

    boolean isStored() {
        return id != null;
    }

    NewEvent event() {
        return Objects.requireNonNull(event);
    }

    /** False for {@code NOMKSTREAM}. */
    boolean creates() {
        return creates;
    }

    /** The idempotency key; null if there is none. */
    @Nullable
    String key() {
        return key;
    }

    /** True if the entry can't share an append with others. */
    boolean goesAlone() {
        return key != null || hasOwnId();
    }

    boolean hasOwnId() {
        return event != null && event.importId() != null;
    }

    /** For {@code ms-*}: moves to the id after the stream's last one. Returns false if that id isn't in the same millisecond. */
    boolean tryMoveAfter(EventId last) {
        NewEvent before = event();
        Position next = last.position().next();
        if (!choosesSeq || Objects.requireNonNull(before.importId()).ms() != last.ms() || !EventId.fits(next)) {
            return false;
        }
        event = new NewEvent(before.payload(), before.type(), before.time(), EventId.of(next));
        return true;
    }

    // ---- the outcome

    void stored(Position given) {
        event = null;
        id = given;
    }

    void failed(ErrorReply why) {
        event = null;
        error = why;
    }

    void foundNoStream() {
        event = null;
    }

    @Override
    public void accept(ReplyWriter out) {
        if (error != null) {
            out.error(error);
        } else if (id != null) {
            out.id(id);
        } else {
            out.none();
        }
    }
}
