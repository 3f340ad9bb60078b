package dev.tidemark.resp.connection;

import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.ReplyWriter;
import dev.tidemark.resp.protocol.Request;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The requests that a client sends between {@code MULTI} and {@code EXEC}. Client libraries put these commands around a pipeline. The requests run in their
 * order, each with the rights that the client has then. Other clients' appends continue meanwhile, so the reads aren't a snapshot. All {@code XADD}s are one
 * append.
 */
public final class Transaction {
    static final int REQUESTS_MAX = 10_000;
    static final int BYTES_MAX = 4 << 20;

    /** The {@code XADD}s among the requests. */
    public final List<Request> additions = new ArrayList<>();
    /** The writers of the remaining replies to the {@link #additions}; null until their append has ended. */
    public @Nullable Iterator<Consumer<ReplyWriter>> added;
    /** True if an {@code XADD} has failed, so that nothing may be acknowledged. */
    public boolean lacksEntries;

    private final List<Request> requests = new ArrayList<>();
    private long bytes;
    /** The reply to {@code EXEC} if a request was refused; else null. */
    private @Nullable ErrorReply abort;

    /** @throws ErrorReply if the transaction is full */
    public void add(Request request) {
        if (abort != null) {
            return;
        }
        if (requests.size() == REQUESTS_MAX || bytes + request.bytes() > BYTES_MAX) {
            throw ErrorReply.error("a transaction may have " + REQUESTS_MAX + " commands and " + (BYTES_MAX >> 20)
                    + " MiB; send fewer, or a pipeline without MULTI");
        }
        requests.add(request);
        bytes += request.bytes();
        if (request.is(0, "xadd")) {
            additions.add(request);
        }
    }

    /** Records that a request was refused, so that none may run. */
    void refuse() {
        end("EXECABORT Transaction discarded because of previous errors.");
    }

    /** Refuses a request that Redis would have queued. Returns the request's error, and makes {@code EXEC} report the reason again. */
    public ErrorReply refuse(String reason) {
        end("EXECABORT Transaction discarded because of: " + reason);
        return ErrorReply.error(reason);
    }

    private void end(String error) {
        if (abort == null) {
            abort = new ErrorReply(error);
        }
        requests.clear();
        additions.clear();
        bytes = 0;
    }

    /** @throws ErrorReply if a request was refused */
    List<Request> requests() {
        if (abort != null) {
            throw abort;
        }
        return requests;
    }

    /** Heap that the requests take. */
    long bytes() {
        return bytes;
    }
}
