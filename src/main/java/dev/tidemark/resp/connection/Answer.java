package dev.tidemark.resp.connection;

import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.Request;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The answer to one request. A small one is written to {@link #out} and sent when the command has ended. A large one is sent piece by piece,
 * as fast as the client takes it. All steps run on the connection's event loop, and none after the client has left.
 */
public final class Answer {
    public final Client client;
    public final Request request;
    public final ReplyWriter out;

    /** Called if the client leaves before the answer has ended. */
    @Nullable
    public Runnable whenGone;
    /** True if the client waits for an event, maybe for ever. */
    public boolean isBlocked;
    /** True if the connection closes with this answer. */
    public boolean isLast;

    private final RespConnection connection;
    /** The answer to {@code EXEC} of which this one is a part; null if it stands alone. */
    private final @Nullable Answer outer;

    private boolean begun;
    /** Heap that the requests of this answer's transaction take. */
    private long transactionBytes;

    Answer(RespConnection connection, Client client, Request request, @Nullable Answer outer) {
        this.outer = outer;
        this.connection = connection;
        this.client = client;
        this.request = request;
        out = new ReplyWriter(client.protocol);
    }

    /** True if a part of the answer was sent, so that a failure can't be told any more. */
    boolean hasBegun() {
        return begun;
    }

    /** False within a transaction, where a read never waits for events. */
    public boolean mayBlock() {
        return outer == null;
    }

    /** The answer that the connection knows. */
    private Answer whole() {
        return outer == null ? this : outer;
    }

    /** Size that a piece of an answer may have now. */
    public int pieceBytes() {
        return connection.memory.pieceBytes();
    }

    /** Counts the events that the answer keeps on the heap until the client takes them. */
    public void keeps(long bytes) {
        connection.intake.keepsEvents(request.bytes() + bytes + client.queuedBytes() + whole().transactionBytes);
    }

    /** Sends what was written, and runs the next step when the client can take more. */
    public void flush(Promise<?> whole, Runnable next) {
        begun = true;
        connection.send(out.take());
        connection.whenWritable(() -> guard(whole, next));
    }

    /** Runs a step after other work of this event loop has had its turn. */
    public void later(Promise<?> whole, Runnable step) {
        connection.later(whole(), () -> guard(whole, step));
    }

    /** Hands a result to {@code then}. A failure, also one of {@code then}, fails the whole. */
    public <T> void on(Future<T> future, Promise<?> whole, Consumer<T> then) {
        future.onComplete(result -> connection.here(whole(), () -> {
            if (result.succeeded()) {
                guard(whole, () -> then.accept(result.result()));
            } else {
                whole.tryFail(result.cause());
            }
        }));
    }

    /** Ends the answer with what {@code write} makes of a result. */
    public <T> Future<Void> with(Future<T> future, Consumer<T> write) {
        Promise<Void> done = Promise.promise();
        on(future, done, result -> {
            write.accept(result);
            done.complete();
        });
        return done.future();
    }

    /** Answers with an array of the answers to a transaction's requests, each sent before the next request runs. */
    public Future<Void> runAll(Transaction transaction) {
        List<Request> requests = transaction.requests();
        transactionBytes = transaction.bytes();
        Promise<Void> done = Promise.promise();
        out.array(requests.size());
        flush(done, () -> runNext(requests.iterator(), done));
        return done.future();
    }

    private void runNext(Iterator<Request> requests, Promise<Void> done) {
        if (!requests.hasNext()) {
            done.complete();
            return;
        }
        Answer part = new Answer(connection, client, requests.next(), this);
        connection
                .run(part)
                .onComplete(result -> connection.here(this, () -> {
                    if (connection.finish(part, result)) {
                        connection.whenWritable(() -> guard(done, () -> runNext(requests, done)));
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
