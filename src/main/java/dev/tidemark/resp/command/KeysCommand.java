package dev.tidemark.resp.command;

import dev.tidemark.resp.connection.Reply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;

/** {@code KEYS pattern}: the names of all streams that match and that the client may read. Reads one page in each task of the event loop. */
final class KeysCommand {
    private static final int STREAMS_PER_TASK = 256;
    /** Heap for a name in the list, besides its characters. */
    private static final int NAME_BYTES = 8;

    private final Reply answer;
    private final CommandPorts ports;
    private final Glob pattern;
    private final List<String> names = new ArrayList<>();
    private final Promise<Void> done = Promise.promise();

    private long bytes;

    private KeysCommand(Reply answer, CommandPorts ports) {
        this.ports = ports;
        this.answer = answer;
        pattern = new Glob(answer.request.text(1));
    }

    static Future<Void> run(Reply answer, CommandPorts ports) {
        KeysCommand keys = new KeysCommand(answer, ports);
        keys.collect("");
        return keys.done.future();
    }

    private void collect(String after) {
        answer.on(ports.names(answer, after, STREAMS_PER_TASK), done, this::take);
    }

    private void take(List<String> page) {
        for (String name : KeyCommands.matching(page, pattern)) {
            names.add(name);
            bytes += NAME_BYTES + name.length();
        }
        answer.countRetained(bytes);
        if (page.size() == STREAMS_PER_TASK) {
            answer.later(done, () -> collect(page.get(STREAMS_PER_TASK - 1)));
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
