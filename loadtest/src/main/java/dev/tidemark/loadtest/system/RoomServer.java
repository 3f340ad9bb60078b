package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** A server with its Redis, which stop and start together and keep their data. One thread at a time. */
public interface RoomServer extends AutoCloseable {
    /** Changes with each start. */
    int port();

    /** The process that serves the pages. */
    long pid() throws IOException;

    long redisPid() throws IOException;

    /** All processes, parents first. */
    List<Long> pids() throws IOException;

    /** Empty if the server doesn't run on Java. */
    Optional<Jvm> jvm();

    /** Sends SIGTERM, and waits for the end. */
    void stop();

    /** Starts after a stop or a kill, and waits until the server is ready. */
    void startAgain() throws IOException, InterruptedException;

    String logEnd() throws IOException;

    /** Sends SIGKILL to all processes, and waits for their end. */
    default void kill() throws IOException, InterruptedException {
        List<ProcessHandle> all =
                pids().stream().flatMap(pid -> ProcessHandle.of(pid).stream()).toList();
        all.forEach(ProcessHandle::destroyForcibly);
        for (int i = 0; i < 2_000 && all.stream().anyMatch(ProcessHandle::isAlive); i++) {
            Thread.sleep(5);
        }
        stop();
    }

    @Override
    void close();
}
