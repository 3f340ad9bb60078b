package dev.tidemark.resp.command;

import dev.tidemark.resp.connection.Reply;
import dev.tidemark.resp.connection.Transaction;
import dev.tidemark.resp.protocol.ErrorReply;
import io.vertx.core.Future;

/** {@code MULTI}, {@code EXEC} and {@code DISCARD}. */
final class TransactionCommands {
    private TransactionCommands() {}

    static void begin(Reply answer) {
        if (answer.client.transaction != null) {
            // Written and not thrown, because this mistake doesn't spoil the transaction.
            answer.out.error(ErrorReply.error("MULTI calls can not be nested"));
            return;
        }
        answer.client.transaction = new Transaction();
        answer.out.word("OK");
    }

    static Future<Void> execute(Reply answer) {
        return answer.runAll(end(answer, "EXEC"));
    }

    static void discard(Reply answer) {
        var unused = end(answer, "DISCARD");
        answer.out.word("OK");
    }

    private static Transaction end(Reply answer, String word) {
        Transaction open = answer.client.transaction;
        if (open == null) {
            throw ErrorReply.error(word + " without MULTI");
        }
        answer.client.transaction = null;
        return open;
    }
}
