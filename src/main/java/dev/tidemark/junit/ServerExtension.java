package dev.tidemark.junit;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.server.Server;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ConfigurationLoader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/** The JUnit extension that implements {@link TidemarkServer}. JUnit's store keeps the server of each test class, so this object has no state. */
final class ServerExtension implements BeforeAllCallback, AfterAllCallback, ParameterResolver {
    private static final ExtensionContext.Namespace OURS = ExtensionContext.Namespace.create(ServerExtension.class);

    /** A running server and its temporary directory. */
    private record Running(Server server, Path directory) {}

    @Override
    public void beforeAll(ExtensionContext context) {
        Running unused = running(context);
    }

    @Override
    public void afterAll(ExtensionContext context) {
        // A nested class has no server of its own.
        Running running = context.getStore(OURS).remove(Running.class, Running.class);
        if (running != null) {
            running.server.stop();
            delete(running.directory);
        }
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        return List.of(URI.class, TidemarkClient.class)
                .contains(parameter.getParameter().getType());
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        String url = running(context).server.url();
        return parameter.getParameter().getType() == URI.class ? URI.create(url) : TidemarkClient.at(url);
    }

    /**
     * Returns the server of the test class, and starts it if necessary. The constructor of a class with one instance for all tests may ask for the server
     * before {@link #beforeAll}.
     */
    private static Running running(ExtensionContext context) {
        ExtensionContext.Store store = context.getStore(OURS);
        Running running = store.get(Running.class, Running.class);
        if (running == null) {
            running = start();
            store.put(Running.class, running);
        }
        return running;
    }

    /** Starts a server. Neither the environment nor a file changes its settings, so that tests do the same on every machine. */
    private static Running start() {
        Path directory = emptyDirectory();
        Map<ConfigurationKey<?>, String> settings =
                Map.of(ConfigurationKey.DATA, directory.toString(), ConfigurationKey.HTTP_PORT, "0");
        try {
            Configuration configuration =
                    ConfigurationLoader.load(null, Map.of(), settings, Configuration.Start.NORMAL);
            return new Running(Server.start(configuration), directory);
        } catch (RuntimeException | Error failure) {
            delete(directory);
            throw failure;
        }
    }

    private static Path emptyDirectory() {
        try {
            return Files.createTempDirectory("tidemark-test");
        } catch (IOException e) {
            throw new UncheckedIOException("the server needs a temporary directory", e);
        }
    }

    private static void delete(Path directory) {
        try (Stream<Path> tree = Files.walk(directory)) {
            for (Path path : tree.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(directory + " can't be deleted", e);
        }
    }
}
