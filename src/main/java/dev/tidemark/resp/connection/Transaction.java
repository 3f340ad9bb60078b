package dev.tidemark.resp.connection;

import dev.tidemark.resp.protocol.ErrorReply;
import dev.tidemark.resp.protocol.Request;
import java.util.ArrayList;
import java.util.List;

/**
 * The requests that a client sends between {@code MULTI} and {@code EXEC}. Client libraries put these words around a pipeline. The
 * requests run in their order, each with the rights that the client has then. Appends go on meanwhile, so the reads are no snapshot.
 */
public final class Transaction {
    static final int REQUESTS_MAX = 10_000;
    static final int BYTES_MAX = 4 << 20;

    private final List<Request> requests = new ArrayList<>();
    private long bytes;
    private boolean refused;

    /** @throws ErrorReply if the transaction is full */
    public void add(Request request) {
        if (refused) {
            return;
        }
        if (requests.size() == REQUESTS_MAX || bytes + request.bytes() > BYTES_MAX) {
            throw ErrorReply.error("a transaction may have " + REQUESTS_MAX + " commands and " + (BYTES_MAX >> 20)
                    + " MiB; send fewer, or a pipeline without MULTI");
        }
        requests.add(request);
        bytes += request.bytes();
    }

    /** Notes that a request was refused, so that none may run. */
    void refuse() {
        refused = true;
        requests.clear();
        bytes = 0;
    }

    /** @throws ErrorReply if a request was refused */
    List<Request> requests() {
        if (refused) {
            throw new ErrorReply("EXECABORT Transaction discarded because of previous errors.");
        }
        return requests;
    }

    /** Heap that the requests take. */
    long bytes() {
        return bytes;
    }
}
