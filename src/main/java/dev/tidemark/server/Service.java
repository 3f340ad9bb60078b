package dev.tidemark.server;

import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.StartSteps;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.shard.DataLock;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;

/** A single server, or a node of a cluster: a process runs one or the other. */
abstract class Service {
    final Vertx vertx;
    final Configuration configuration;
    final Clock clock;
    final StartSteps steps;

    /** The port for clients; 0 before it is open. */
    volatile int port;

    Service(Vertx vertx, Configuration configuration, Clock clock) {
        this.vertx = vertx;
        this.configuration = configuration;
        this.clock = clock;
        steps = new StartSteps(vertx);
    }

    /** Starts everything. Completes when clients can come. */
    final Future<Void> start() {
        Path data = configuration.get(ConfigurationKey.DATA);
        return steps.start(
                () -> DataLock.take(vertx, data, configuration.start().standby(), steps)
                        .compose(this::startIn));
    }

    /** The steps of the start that follow the lock of the data directory. */
    abstract Future<Void> startIn(DataDirectory data);

    /** Stops everything in order, also a start under way. Returns the same future however often it is called. */
    final Future<Void> stop() {
        return steps.stop();
    }

    final String url() {
        return configuration.url(configuration.get(ConfigurationKey.HTTP_HOST), port);
    }
}
