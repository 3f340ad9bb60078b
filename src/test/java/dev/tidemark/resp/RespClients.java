package dev.tidemark.resp;

import dev.tidemark.support.LineProgram;
import dev.tidemark.support.build.NpmModules;
import dev.tidemark.support.build.Program;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * The Redis clients that people use: ioredis and node-redis in both versions of the protocol, redis-py, and redis-cli. Each reads a stream page
 * by page from its first entry, then waits for new ones, and connects again if it has to. Entries have a field {@code data} with JSON such as
 * {@code {"n":5}}.
 */
final class RespClients implements AutoCloseable {
    private final List<LineProgram> clients = new ArrayList<>();

    RespClients(int port, String stream) throws Exception {
        String number = Integer.toString(port);
        String node = Program.NODE.path();
        Path scripts = NpmModules.install("redis");
        var unused = Program.REDIS_CLI.path();
        try {
            for (String script : List.of("by-ioredis.js", "by-node-redis.js")) {
                for (String protocol : List.of("2", "3")) {
                    clients.add(new LineProgram(node, scripts.resolve(script).toString(), number, protocol, stream));
                }
            }
            clients.add(new LineProgram("bash", "src/test/shell/by-redis-cli", number, stream));
            clients.add(redisPy(number, stream));
        } catch (Exception | Error e) {
            close();
            throw e;
        }
    }

    /** Debian's redis-py, for Debian's Python. */
    private static LineProgram redisPy(String port, String stream) throws Exception {
        var unused = Program.PYTHON.path();
        LineProgram python = new LineProgram("/usr/bin/python3", "src/test/python/by_redis_py.py", port, stream);
        python.await("entries", program -> !program.lines().isEmpty());
        if (python.lines().toString().contains("Traceback")) {
            throw Program.PYTHON.missing("has no module redis");
        }
        return python;
    }

    /** Waits until each client has exactly the entries from 0 to {@code count}, exclusive, in their order. */
    void have(int count) throws InterruptedException {
        List<Integer> numbers = IntStream.range(0, count).boxed().toList();
        for (LineProgram client : clients) {
            client.awaitNumbers(numbers);
        }
    }

    @Override
    public void close() {
        clients.forEach(LineProgram::close);
    }
}
