package dev.tidemark.resp.connection;

import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Pipeline;
import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.Request;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.MemoryUse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The reply to one request, or to all requests of a {@link Pipeline}. A small reply is written to {@link #out}, and sent when the command has ended. A large
 * one is sent piece by piece, as fast as the client reads. All steps run on the connection's event loop, and none after the client has disconnected.
 */
public final class Reply {
    public final Client client;
    /** The first of {@link #requests}, which is the only one for most commands. */
    public final Request request;

    public final List<Request> requests;
    public final ReplyWriter out;

    /** Called if the client leaves before the reply has ended. */
    @Nullable
    public Runnable whenGone;
    /** True if the client waits for an event, maybe for ever. */
    public boolean isBlocked;
    /** True if the connection closes after this reply. */
    public boolean isLast;

    final int requestBytes;
    private final RespConnection connection;
    /** The reply to {@code EXEC} of which this one is a part; null if it stands alone. */
    private final @Nullable Reply outer;

    private boolean begun;
    /** The transaction that this reply carries out; null unless the request is {@code EXEC}. */
    private @Nullable Transaction transaction;

    Reply(RespConnection connection, Client client, Pipeline pipeline, @Nullable Reply outer) {
        this.outer = outer;
        this.connection = connection;
        this.client = client;
        requests = pipeline.requests();
        request = requests.get(0);
        requestBytes = pipeline.bytes();
        out = new ReplyWriter(client.protocol);
    }

    /** True if a part of the reply was sent, so that a failure can't be reported any more. */
    boolean hasBegun() {
        return begun;
    }

    /** False within a transaction, where a read never waits for events. */
    public boolean mayBlock() {
        return outer == null;
    }

    /** Records that the client waits for an event from now on. */
    public void block() {
        isBlocked = true;
        connection.later(this, connection::closeIfWaitIsInVain);
    }

    /** The transaction of which this reply is a part; null if it stands alone. */
    public @Nullable Transaction transaction() {
        return whole().transaction;
    }

    /** True for {@code XADD}s within {@code EXEC}. They are one append, so none may be refused apart from the others. */
    public boolean addsInTransaction() {
        return outer != null && request.is(0, "xadd");
    }

    /** The outermost reply, which is the connection's current one. */
    private Reply whole() {
        return outer == null ? this : outer;
    }

    /** Size that a piece of a reply may have now. */
    public int pieceBytes() {
        return connection.memory.pieceBytes();
    }

    /** Counts the events that the reply keeps on the heap until the client has read them. */
    public void countRetained(long bytes) {
        connection.backPressure.keepsEvents(bytes);
    }

    /** Reads a page when there is room for it. The result's handler must count what it {@link #countRetained}. */
    public Future<ReadPage> page(Reads.Scan scan, int eventsMax) {
        int bytes = pieceBytes();
        return connection.backPressure.withRoom(
                memory().pageBytes(bytes, scan.members()), begun, () -> scan.next(eventsMax, bytes));
    }

    public ClientMemory memory() {
        return connection.memory.clients;
    }

    /** Refuses a large reply that has reserved nothing, if there is no room for it and it hasn't begun. */
    public void admit(long bytes) {
        if (!begun && !connection.backPressure.admitsResponse(bytes)) {
            throw memory().refusal(MemoryUse.RESPONSES);
        }
    }

    /** Adds a request to the client's open transaction. Throws an {@link ErrorReply} if there is no room. */
    public void queue(Transaction open, Request queued) {
        connection.queues(queued.bytes());
        open.add(queued);
    }

    /** Refuses one of the requests, and lets the reply continue with the next one. */
    public void refuse(Request one, ErrorReply why) {
        client.refused(one);
        out.error(why);
    }

    /** Sends what was written, and runs the next step when the client is ready for more. */
    public void flush(Promise<?> whole, Runnable next) {
        begun = true;
        connection.send(out.take());
        connection.whenWritable(() -> guard(whole, next));
    }

    /** Runs a step after the other waiting work of this event loop. */
    public void later(Promise<?> whole, Runnable step) {
        connection.later(whole(), () -> guard(whole, step));
    }

    /** Passes a result to {@code then}, on the connection's event loop. Any failure, also one of {@code then}, fails {@code whole}. */
    public <T> void on(Future<T> future, Promise<?> whole, Consumer<T> then) {
        future.onComplete(result -> connection.here(whole(), () -> {
            if (result.succeeded()) {
                guard(whole, () -> then.accept(result.result()));
            } else {
                whole.tryFail(result.cause());
            }
        }));
    }

    /** Ends the reply with the output of {@code write} for a result. */
    public <T> Future<Void> with(Future<T> future, Consumer<T> write) {
        Promise<Void> done = Promise.promise();
        on(future, done, result -> {
            write.accept(result);
            done.complete();
        });
        return done.future();
    }

    /** Runs a step with a result, and ends the reply when that step has ended. */
    public <T> Future<Void> then(Future<T> future, Function<T, Future<Void>> step) {
        Promise<Void> done = Promise.promise();
        on(future, done, result -> step.apply(result).onComplete(done));
        return done.future();
    }

    /** Runs a transaction, and replies with an array of its requests' replies. Each is sent before the next request runs. */
    public Future<Void> runAll(Transaction queued) {
        List<Request> all = queued.requests();
        transaction = queued;
        Promise<Void> done = Promise.promise();
        out.array(all.size());
        flush(done, () -> runNext(Pipeline.of(all).iterator(), done));
        return done.future();
    }

    private void runNext(Iterator<Pipeline> rest, Promise<Void> done) {
        if (!rest.hasNext()) {
            done.complete();
            return;
        }
        Reply part = new Reply(connection, client, rest.next(), this);
        connection
                .run(part)
                .onComplete(result -> connection.here(this, () -> {
                    if (connection.finish(part, result)) {
                        connection.whenWritable(() -> guard(done, () -> runNext(rest, done)));
                    }
                }));
    }

    private static void guard(Promise<?> whole, Runnable step) {
        try {
            step.run();
        } catch (RuntimeException e) {
            whole.tryFail(e);
        }
    }
}
