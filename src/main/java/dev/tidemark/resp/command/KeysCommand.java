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

    private final Reply reply;
    private final CommandPorts ports;
    private final Glob pattern;
    private final List<String> names = new ArrayList<>();
    private final Promise<Void> done = Promise.promise();

    private long bytes;

    private KeysCommand(Reply reply, CommandPorts ports) {
        this.ports = ports;
        this.reply = reply;
        pattern = new Glob(reply.request.text(1));
    }

    static Future<Void> run(Reply reply, CommandPorts ports) {
        KeysCommand keys = new KeysCommand(reply, ports);
        keys.collect("");
        return keys.done.future();
    }

    private void collect(String after) {
        reply.on(ports.names(reply, after, STREAMS_PER_TASK), done, this::take);
    }

    private void take(List<String> page) {
        for (String name : KeyCommands.matching(page, pattern)) {
            names.add(name);
            bytes += NAME_BYTES + name.length();
        }
        reply.countRetained(bytes);
        if (page.size() == STREAMS_PER_TASK) {
            reply.later(done, () -> collect(page.get(STREAMS_PER_TASK - 1)));
        } else {
            reply.out.array(names.size());
            write(0);
        }
    }

    private void write(int from) {
        for (int i = from; i < names.size(); i++) {
            if (i > from && reply.out.length() >= reply.pieceBytes() / 2) {
                int next = i;
                reply.flush(done, () -> write(next));
                return;
            }
            reply.out.text(names.get(i));
        }
        done.complete();
    }
}
