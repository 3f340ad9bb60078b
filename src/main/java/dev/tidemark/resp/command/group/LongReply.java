package dev.tidemark.resp.command.group;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.resp.command.EventFields;
import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.protocol.ReplyWriter;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/** A reply that may be large, and whose content is already in memory. It is sent piece by piece, as fast as the client reads. */
final class LongReply {
    private final Reply reply;
    private final List<Part> parts = new ArrayList<>();

    /** The next item: its part, and its index there. */
    private int part;

    private int item;
    private long bytes;
    private final List<Slice> kept = new ArrayList<>();

    private record Part(int items, IntConsumer write) {}

    /** Writes one event. */
    interface EntryForm {
        void write(Chunk chunk, int i, ReplyWriter out);
    }

    LongReply(Reply reply) {
        this.reply = reply;
    }

    /** Adds a small part, which is written in one step. */
    @CanIgnoreReturnValue
    LongReply add(Consumer<ReplyWriter> write) {
        parts.add(new Part(1, only -> write.accept(reply.out)));
        return this;
    }

    /** Adds values, without the beginning of their array. Each is counted as some 200 bytes of heap. */
    @CanIgnoreReturnValue
    <T> LongReply each(List<T> values, BiConsumer<T, ReplyWriter> write) {
        bytes += 200L * values.size();
        parts.add(new Part(values.size(), i -> write.accept(values.get(i), reply.out)));
        return this;
    }

    @CanIgnoreReturnValue
    <T> LongReply array(List<T> values, BiConsumer<T, ReplyWriter> write) {
        return add(out -> out.array(values.size())).each(values, write);
    }

    /** Adds events as entries, without the beginning of their array. */
    @CanIgnoreReturnValue
    LongReply entries(List<Slice> events) {
        return entries(events, EventFields::write);
    }

    @CanIgnoreReturnValue
    LongReply entries(List<Slice> events, EntryForm form) {

        kept.addAll(events);
        for (Slice slice : events) {
            parts.add(new Part(slice.count(), i -> form.write(slice.chunk(), slice.from() + i, reply.out)));
        }
        return this;
    }

    /** Writes the reply. Fails if the reply is large, and there is no room for it. */
    Future<Void> write() {
        reply.admit(bytes + Slice.jsonBytes(kept));
        return writeAdmitted();
    }

    /** Writes the reply without checking for room, because its entries were admitted while they could still be withdrawn. */
    Future<Void> writeAdmitted() {
        Promise<Void> done = Promise.promise();
        reply.countRetained(bytes + Pinned.bytes(kept));
        goOn(done);
        return done.future();
    }

    private void goOn(Promise<Void> done) {
        int pieceBytes = reply.pieceBytes() / 2;
        for (; part < parts.size(); part++, item = 0) {
            for (Part current = parts.get(part); item < current.items; item++) {
                if (reply.out.length() >= pieceBytes) {
                    reply.flush(done, () -> goOn(done));
                    return;
                }
                current.write.accept(item);
            }
        }
        done.complete();
    }
}
