package dev.tidemark.support.cluster;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.load.Ledger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A node of {@link LocalCluster}. Its process is another one after each start. */
public final class NodeProcess implements AutoCloseable {
    private static final Pattern SERVED = Pattern.compile("serves (\\d+) of");

    private final Path data;
    private final NodeNetwork.Place place;

    private final Map<String, String> environment;

    private volatile ServerProcess process;
    private volatile Api api = new Api("http://127.0.0.1:1");

    /**
     * Starts it and doesn't wait.
     *
     * @param place where it runs
     * @param flags of its first process
     * @param jar of its first process; null for the present build, which all later ones have
     */
    NodeProcess(Path data, NodeNetwork.Place place, Map<String, String> environment, String jar, String... flags) {
        this.data = data;
        this.place = place;

        this.environment = environment;
        process = jar == null ? launch(flags) : ServerProcess.launchJar(jar, data, environment, "serve", "--port", "0");
    }

    private ServerProcess launch(String... flags) {
        return ServerProcess.launch(data, environment, place.entry(), flags);
    }

    /** Starts it again after its end, and waits until it is ready. */
    public void restart(Ledger ledger) {
        checkLog(ledger);
        keepLog();
        process = launch();
        awaitReady();
    }

    void awaitReady() {
        api = process.api();
    }

    /** Answers of the node; of its last process if it has none now. */
    public Api api() {
        return api;
    }

    public String name() {
        return String.valueOf(data.getFileName());
    }

    public Path data() {
        return data;
    }

    public ServerProcess process() {
        return process;
    }

    public NodeNetwork.Place place() {
        return place;
    }

    /** Number of shards that it serves. */
    public int shards() {
        Matcher served = SERVED.matcher(api.get("/health/ready").text());
        return served.find() ? Integer.parseInt(served.group(1)) : 0;
    }

    /** Looks into the log of a process that has ended or soon will. */
    void checkLog(Ledger ledger) {
        if (!process.process().isAlive()) {
            process.awaitLogEnd();
        }
        process.troublesBesidesOutage().forEach(line -> ledger.other("the log of " + data.getFileName() + ": " + line));
    }

    /** Ends it, and leaves its log beside its data. */
    @Override
    public void close() {
        process.close();
        keepLog();
    }

    private void keepLog() {
        process.awaitLogEnd();
        try {
            Path log = data.resolveSibling(data.getFileName() + ".log");
            Files.write(log, process.log(), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
