package dev.tidemark.cli;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.event.settings.Units;
import dev.tidemark.server.OfflineInit;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationException;
import dev.tidemark.server.config.ConfigurationLoader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidemark cluster …}: fills the tier of a new cluster, and watches and drains the nodes of a running one. */
@Command(name = "cluster", description = "Prepare, watch and drain a cluster.", addMethodSubcommands = false)
final class ClusterCommand {
    static final List<String> SUBCOMMANDS = List.of("status", "drain", "settle", "init", "restore");

    private static final String TIMEOUT = "10m";

    private final Terminal terminal;

    ClusterCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Command(
            name = "status",
            mixinStandardHelpOptions = true,
            description = "Show nodes, shards and problems, and which node may be stopped.")
    void status(
            @Mixin ServerOptions server,
            @Option(names = "--json", description = "Print the response of GET /v1/cluster.") boolean asJson) {
        ClusterTables status = server.ask(client -> new ClusterWatch(client, terminal).status());
        print(asJson ? status.status().encode() + "\n" : status.text());
    }

    @Command(
            name = "drain",
            mixinStandardHelpOptions = true,
            description = {
                "Move a node's shards to the others, and wait until it may be stopped.",
                "The node still serves clients. The drain ends with --undo, or when the node restarts."
            })
    void drain(
            @Mixin ServerOptions server,
            @Parameters(paramLabel = "NODE", description = "The node's name (cluster.node), or its id.") String node,
            @Option(names = "--undo", description = "Let the node take shards again.") boolean undoes,
            @Option(
                            names = "--timeout",
                            paramLabel = "TIME",
                            defaultValue = TIMEOUT,
                            description = "Longest wait (default: ${DEFAULT-VALUE}). The drain goes on after it.")
                    String timeout) {
        long timeoutMs = timeoutMs(timeout);
        if (node.isEmpty()) {
            throw CommandFailure.usage("NODE is empty; 'tidemark cluster status' lists the nodes");
        }
        print(server.ask(client -> {
            ClusterWatch watch = new ClusterWatch(client, terminal);
            if (undoes) {
                watch.undoDrain(node);
                return node + " takes shards again\n";
            }
            watch.drain(node, timeoutMs);
            return node + " is drained, and may be stopped\n";
        }));
    }

    @Command(
            name = "wait",
            mixinStandardHelpOptions = true,
            description = "Wait until each shard has its owner and its archives, and none is to move.")
    void settle(
            @Mixin ServerOptions server,
            @Option(
                            names = "--nodes",
                            paramLabel = "N",
                            defaultValue = "0",
                            description = "Also wait until at least N nodes take shards.")
                    int nodes,
            @Option(
                            names = "--timeout",
                            paramLabel = "TIME",
                            defaultValue = TIMEOUT,
                            description = "Longest wait (default: ${DEFAULT-VALUE}).")
                    String timeout) {
        long timeoutMs = timeoutMs(timeout);
        if (nodes < 0) {
            throw CommandFailure.usage("--nodes is " + nodes + "; allowed is 0 or more");
        }
        ClusterTables status = server.ask(client -> new ClusterWatch(client, terminal).settle(nodes, timeoutMs));
        status.problems().forEach(terminal::note);
        print("the shards are settled\n");
    }

    private static long timeoutMs(String text) {
        try {
            return Units.parseDurationMs(text);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--timeout: " + e.getMessage());
        }
    }

    private void print(String text) {
        terminal.print(text);
        terminal.flush();
    }

    @Command(
            name = "init",
            mixinStandardHelpOptions = true,
            description = {
                "Copy a single server's object storage to the tier.url of a new cluster.",
                "Run it while the server works, stop the server, and run it again. The server's copy isn't changed."
            })
    void init(
            @Option(
                            names = "--from",
                            required = true,
                            paramLabel = "URL",
                            description = "The server's tier.url.",
                            converter = StoreOption.class)
                    String from,
            @Option(
                            names = "--config",
                            paramLabel = "FILE",
                            description = "Configuration of the cluster's nodes.",
                            converter = PathOption.class)
                    @Nullable
                    Path config,
            @Option(
                            names = "--accept-loss",
                            description = "Finish even if the server didn't stop cleanly; readers get a gap.")
                    boolean acceptsLoss,
            @Option(
                            names = "--trust-stop",
                            description =
                                    "Let nodes start that can't read --from, and so can't see that the server has stayed stopped.")
                    boolean trustsStop) {
        offline(config, cluster -> OfflineInit.run(cluster, from, acceptsLoss, trustsStop, terminal::note));
    }

    @Command(
            name = "restore",
            mixinStandardHelpOptions = true,
            description = {
                "Check a backup, and copy it to the tier.url of a new cluster.",
                "Then start the nodes with an empty Redis. Readers get a gap for the time since the backup."
            })
    void restore(
            @Parameters(
                            paramLabel = "DIR",
                            description = "Directory of the backup, or its URL in object storage.",
                            converter = StoreOption.class)
                    String backup,
            @Option(
                            names = "--config",
                            paramLabel = "FILE",
                            description = "Configuration of the cluster's nodes.",
                            converter = PathOption.class)
                    @Nullable
                    Path config,
            @Option(names = "--accept-loss", description = "Restore a damaged backup too; readers get gaps.")
                    boolean acceptsLoss,
            @Option(
                            names = "--with-deleted",
                            paramLabel = "NAME",
                            description = "Also restore this deleted stream, with its groups. May be repeated.")
                    @Nullable
                    List<String> withDeleted,
            @Mixin LimitOptions limits) {
        List<String> deleted = withDeleted == null ? List.of() : withDeleted;
        offline(
                config,
                cluster -> OfflineInit.restore(cluster, backup, deleted, acceptsLoss, limits.choice(), terminal::note));
    }

    /** A task on the tier of a cluster that doesn't run yet. Returns its result as text. */
    private interface Offline {
        String run(Configuration cluster) throws IOException;
    }

    private void offline(@Nullable Path config, Offline work) {
        try {
            print(work.run(ConfigurationLoader.load(config, System.getenv(), Map.of(), Configuration.Start.NORMAL)));
        } catch (ConfigurationException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw CommandFailure.refused(String.valueOf(e.getMessage()));
        }
    }
}
