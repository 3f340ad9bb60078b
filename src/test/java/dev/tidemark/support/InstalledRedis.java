package dev.tidemark.support;

import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.livelog.process.RedisBinary;
import dev.tidemark.support.build.Program;
import java.io.IOException;
import java.nio.file.Path;

/** The Redis of the system. Unlike the oldest one, it counts the entries that were ever added to a stream. */
public final class InstalledRedis {
    private InstalledRedis() {}

    /**
     * Starts one that keeps nothing on disk.
     *
     * @param dir a directory of the test's own
     * @param more configuration as on its command line
     */
    public static RedisProcess start(Path dir, String... more) throws IOException {
        Path installed = Path.of(Program.REDIS_SERVER.path());
        String[] all = new String[more.length + 2];
        all[0] = "--appendonly";
        all[1] = "no";
        System.arraycopy(more, 0, all, 2, more.length);
        return RedisProcess.start(RedisBinary.find(String.valueOf(installed.getParent()), dir, false), all);
    }
}
