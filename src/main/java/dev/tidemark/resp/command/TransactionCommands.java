package dev.tidemark.resp.command;

import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.connection.Transaction;
import dev.tidemark.resp.protocol.ErrorReply;
import io.vertx.core.Future;

/** {@code MULTI}, {@code EXEC} and {@code DISCARD}. */
final class TransactionCommands {
    private TransactionCommands() {}

    static void begin(Reply reply) {
        if (reply.client.transaction != null) {
            // Written and not thrown, because this mistake doesn't spoil the transaction.
            reply.out.error(ErrorReply.error("MULTI calls can not be nested"));
            return;
        }
        reply.client.transaction = new Transaction();
        reply.out.word("OK");
    }

    static Future<Void> execute(Reply reply) {
        return reply.runAll(end(reply, "EXEC"));
    }

    static void discard(Reply reply) {
        var unused = end(reply, "DISCARD");
        reply.out.word("OK");
    }

    private static Transaction end(Reply reply, String word) {
        Transaction open = reply.client.transaction;
        if (open == null) {
            throw ErrorReply.error(word + " without MULTI");
        }
        reply.client.transaction = null;
        return open;
    }
}
