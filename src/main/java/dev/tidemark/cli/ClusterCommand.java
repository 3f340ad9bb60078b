package dev.tidemark.cli;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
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
import picocli.CommandLine.Option;

/** {@code cluster init --from URL}: makes a cluster's tier from that of a single server. */
@Command(name = "cluster", description = "Prepare a cluster.", addMethodSubcommands = false)
final class ClusterCommand {
    static final List<String> SUBCOMMANDS = List.of("init");

    private final Terminal terminal;

    ClusterCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Command(
            name = "init",
            mixinStandardHelpOptions = true,
            description = {
                "Copy a single server's object storage to the tier.url of a new cluster.",
                "Run it while the server works, stop the server, and run it again. The server's copy isn't changed."
            })
    void init(
            @Option(names = "--from", required = true, paramLabel = "URL", description = "The server's tier.url.")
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
        try {
            Configuration cluster =
                    ConfigurationLoader.load(config, System.getenv(), Map.of(), Configuration.Start.NORMAL);
            terminal.print(OfflineInit.run(cluster, from, acceptsLoss, trustsStop, terminal::note));
            terminal.flush();
        } catch (ConfigurationException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            throw CommandFailure.refused(String.valueOf(e.getMessage()));
        }
    }
}
