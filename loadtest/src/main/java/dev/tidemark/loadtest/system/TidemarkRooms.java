package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Tidemark with a log of its pauses, and with data that outlives restarts. */
public final class TidemarkRooms implements RoomServer {
    private final Tidemark.Start start;
    private final Path data;
    private Tidemark server;

    public TidemarkRooms(Tidemark.Start build) throws IOException, InterruptedException {
        start = build.withJvm(Jvm.LOG_FLAG);
        data = ServerProcess.newDirectory(start.parent(), "tidemark");
        server = Tidemark.start(start, data);
    }

    @Override
    public int port() {
        return server.port();
    }

    @Override
    public long pid() {
        return server.pid();
    }

    @Override
    public long redisPid() throws IOException {
        return server.redisPid();
    }

    @Override
    public List<Long> pids() throws IOException {
        return List.of(pid(), redisPid());
    }

    @Override
    public Optional<Jvm> jvm() {
        return Optional.of(new Jvm(pid(), data));
    }

    @Override
    public void stop() {
        server.stop();
    }

    @Override
    public void startAgain() throws IOException, InterruptedException {
        server = Tidemark.start(start, data);
    }

    @Override
    public String logEnd() throws IOException {
        return server.logEnd();
    }

    @Override
    public void close() {
        server.close();
    }
}
