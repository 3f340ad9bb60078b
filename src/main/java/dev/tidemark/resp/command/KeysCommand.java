package dev.tidemark.resp.command;

import dev.tidemark.resp.connection.Answer;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;

/** {@code KEYS pattern}: the names of all streams that match and that the client may read. Takes a page in each turn of the event loop. */
final class KeysCommand {
    private static final int STREAMS_A_TURN = 256;
    /** Heap for a name in the list. The text itself belongs to the stream. */
    private static final int NAME_BYTES = 8;

    private final Answer answer;
    private final Glob pattern;
    private final List<String> names = new ArrayList<>();
    private final Promise<Void> done = Promise.promise();

    private KeysCommand(Answer answer) {
        this.answer = answer;
        pattern = new Glob(answer.request.text(1));
    }

    static Future<Void> run(Answer answer) {
        KeysCommand keys = new KeysCommand(answer);
        keys.collect("");
        return keys.done.future();
    }

    private void collect(String after) {
        List<LiveStream> page = answer.client.streams(after, STREAMS_A_TURN);
        names.addAll(KeyCommands.names(page, pattern));
        answer.keeps((long) NAME_BYTES * names.size());
        if (page.size() == STREAMS_A_TURN) {
            answer.later(done, () -> collect(page.get(STREAMS_A_TURN - 1).name().value()));
        } else {
            answer.out.array(names.size());
            write(0);
        }
    }

    private void write(int from) {
        for (int i = from; i < names.size(); i++) {
            if (i > from && answer.out.length() >= answer.pieceBytes() / 2) {
                int next = i;
                answer.flush(done, () -> write(next));
                return;
            }
            answer.out.text(names.get(i));
        }
        done.complete();
    }
}
