package dev.tidemark.cli;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.server.Server;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationException;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ConfigurationLoader;
import dev.tidemark.server.config.LogFormat;
import dev.tidemark.server.health.HeapPeaks;
import dev.tidemark.server.health.HeapWatch;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code serve}: runs the server until it is stopped. The default when no command is named. */
@Command(name = "serve", description = "Run the server (the default command).")
final class ServeCommand implements Runnable {
    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "Configuration; conf/tidemark.yaml shows every key.",
            converter = PathOption.class)
    private @Nullable Path config;

    @Option(names = "--port", paramLabel = "N", description = "Port to listen on (http.port; default 8440).")
    private @Nullable String port;

    @Option(names = "--data", paramLabel = "DIR", description = "The data directory (data; default ./data).")
    private @Nullable String data;

    @Option(
            names = "--redis",
            paramLabel = "URL",
            description = "An external Redis (redis.url; default: the server starts its own).")
    private @Nullable String redis;

    @Option(
            names = "--source",
            paramLabel = "URL",
            description = "A Redis whose streams can be adopted (adopt.sources; default: that of --redis).")
    private @Nullable String source;

    @Option(names = "--resp-port", paramLabel = "N", description = "Port for Redis clients (resp.port; default none).")
    private @Nullable String respPort;

    @Option(names = "--resp-write", description = "Let Redis clients append, and use consumer groups (resp.write).")
    private boolean respWrite;

    @Option(names = "--insecure", description = "Allow an address that isn't loopback without authentication.")
    private boolean insecure;

    @Option(names = "--standby", description = "Wait while another server has the data directory, instead of refusing.")
    private boolean standby;

    @Option(
            names = "--take-prefix",
            description =
                    "Take over a Redis prefix that another data directory owned, or give a cluster a new, empty Redis.")
    private boolean takePrefix;

    @Override
    public void run() {
        Configuration configuration;
        try {
            configuration = ConfigurationLoader.load(
                    config, System.getenv(), flags(), new Configuration.Start(standby, takePrefix));
        } catch (ConfigurationException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
        LogFormat.use(configuration);
        HeapWatch.begin();
        HeapPeaks.watch();
        Server server = Server.start(configuration);
        PrepareClasses.laterIfWanted();
        server.awaitStop();
    }

    private Map<ConfigurationKey<?>, String> flags() {
        Map<ConfigurationKey<?>, String> flags = new LinkedHashMap<>();
        putIfGiven(flags, ConfigurationKey.HTTP_PORT, port);
        putIfGiven(flags, ConfigurationKey.DATA, data);
        putIfGiven(flags, ConfigurationKey.REDIS_URL, redis);
        putIfGiven(flags, ConfigurationKey.ADOPT_SOURCES, source == null ? null : "default=" + source);
        putIfGiven(flags, ConfigurationKey.RESP_PORT, respPort);
        putIfGiven(flags, ConfigurationKey.RESP_WRITE, respWrite ? "true" : null);
        putIfGiven(flags, ConfigurationKey.INSECURE, insecure ? "true" : null);
        return flags;
    }

    private static void putIfGiven(
            Map<ConfigurationKey<?>, String> flags, ConfigurationKey<?> key, @Nullable String value) {
        if (value != null) {
            flags.put(key, value);
        }
    }
}
