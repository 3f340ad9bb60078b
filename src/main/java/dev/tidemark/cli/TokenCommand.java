package dev.tidemark.cli;

import dev.tidemark.access.Reach;
import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationException;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ConfigurationLoader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** {@code tidemark token …}: edits the file with the tokens, on the server's machine. */
@Command(
        name = "token",
        description = "Create, list and revoke tokens, in the server's file (auth.tokens_file).",
        addMethodSubcommands = false,
        mixinStandardHelpOptions = true)
final class TokenCommand implements Runnable {
    static final List<String> SUBCOMMANDS = List.of("create", "list", "revoke");

    private final Terminal terminal;

    @Option(
            names = "--config",
            scope = ScopeType.INHERIT,
            paramLabel = "FILE",
            description = "The server's configuration, which names the file.",
            converter = PathOption.class)
    private @Nullable Path config;

    @Option(
            names = "--file",
            scope = ScopeType.INHERIT,
            paramLabel = "FILE",
            description = "The file itself, if it isn't the one of the configuration.",
            converter = PathOption.class)
    private @Nullable Path file;

    TokenCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        list();
    }

    @Command(description = "Create a token, and print it. It is shown only once.", mixinStandardHelpOptions = true)
    void create(
            @Parameters(paramLabel = "NAME", description = "Name of the token, for lists and for revoke.") String name,
            @Option(
                            names = "--read",
                            paramLabel = "PREFIX",
                            description =
                                    "Allow reading these streams: NAME with all below NAME/, a FOLDER/, a BEGINNING*, or '*' for all. May be repeated.")
                    @Nullable
                    List<String> read,
            @Option(
                            names = "--append",
                            paramLabel = "PREFIX",
                            description =
                                    "Allow only storing events in existing streams with this prefix, under the token's name. May be repeated.")
                    @Nullable
                    List<String> append,
            @Option(
                            names = "--write",
                            paramLabel = "PREFIX",
                            description =
                                    "Allow appending to, creating and finishing streams with this prefix. May be repeated.")
                    @Nullable
                    List<String> write,
            @Option(
                            names = "--consume",
                            paramLabel = "PREFIX",
                            description =
                                    "Allow reading streams with this prefix, and using their consumer groups. May be repeated.")
                    @Nullable
                    List<String> consume,
            @Option(
                            names = "--manage",
                            paramLabel = "PREFIX",
                            description =
                                    "Allow reading, writing, consuming, changing and deleting streams with this prefix. May be repeated.")
                    @Nullable
                    List<String> manage,
            @Option(names = "--admin", description = "Allow everything.") boolean admin,
            @Option(names = "--metrics", description = "Allow reading /metrics.") boolean metrics,
            @Option(names = "--expires", paramLabel = "AGE", description = "Lifetime of the token, such as 90d.")
                    @Nullable
                    String expires) {
        Rights rights = new Rights(
                orNone(read), orNone(append), orNone(write), orNone(consume), orNone(manage), admin, metrics);
        if (rights.isEmpty()) {
            throw CommandFailure.usage(
                    "a token needs a right: --read, --append, --write, --consume, --manage, --metrics or --admin");
        }
        String token = edit(tokens -> tokens.create(name, rights, expiry(expires)));
        terminal.print(token + "\n");
        terminal.flush();
        terminal.note("this is the only time that the token of '" + name + "' is shown");
    }

    private static List<String> orNone(@Nullable List<String> prefixes) {
        return prefixes == null ? List.of() : prefixes;
    }

    private static long expiry(@Nullable String expires) {
        try {
            return expires == null ? Long.MAX_VALUE : Clock.system().wallMs() + Units.parseDurationMs(expires);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--expires: " + e.getMessage());
        }
    }

    @Command(description = "List the tokens with their rights.", mixinStandardHelpOptions = true)
    void list() {
        List<String> leftOut = new ArrayList<>();
        for (TokensFile.Listed token : edit(tokens -> tokens.list(leftOut::add))) {
            Rights rights = token.rights();
            String expires =
                    token.expiresMs() == Long.MAX_VALUE ? "" : "  expires " + Instant.ofEpochMilli(token.expiresMs());
            terminal.print(Problem.visible(token.name()
                            + (rights.admin() ? "  admin" : "")
                            + (rights.metrics() ? "  metrics" : "")
                            + (rights.read().isEmpty() ? "" : "  read " + names(rights.read()))
                            + (rights.append().isEmpty() ? "" : "  append " + names(rights.append()))
                            + (rights.write().isEmpty() ? "" : "  write " + names(rights.write()))
                            + (rights.consume().isEmpty() ? "" : "  consume " + names(rights.consume()))
                            + (rights.manage().isEmpty() ? "" : "  manage " + names(rights.manage()))
                            + expires)
                    + "\n");
        }
        terminal.flush();
        edit(TokensFile::changedReaches).forEach(terminal::note);
        if (!leftOut.isEmpty()) {
            leftOut.forEach(terminal::note);
            throw CommandFailure.refused("the list isn't whole: a server refuses the tokens that are left out");
        }
    }

    private static String names(Collection<String> beginnings) {
        return beginnings.contains(Reach.ALL) ? "all streams" : beginnings.toString();
    }

    @Command(description = "Revoke a token. Its subscriptions end within seconds.", mixinStandardHelpOptions = true)
    void revoke(@Parameters(paramLabel = "NAME", description = "Name of the token.") String name) {
        if (!edit(tokens -> tokens.revoke(name))) {
            throw CommandFailure.refused("there is no token '" + name + "'");
        }
    }

    private <T> T edit(Function<TokensFile, T> task) {
        Path tokens = file == null ? configured() : file;
        try {
            return task.apply(new TokensFile(tokens));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.refused(String.valueOf(e.getMessage()));
        } catch (UncheckedIOException e) {
            throw CommandFailure.refused(tokens + " can't be used: " + reason(e.getCause()));
        }
    }

    /** Describes an I/O error. A file system error's message is only a path, so its class is included. */
    private static String reason(@Nullable IOException failure) {
        return failure == null || failure instanceof FileSystemException
                ? String.valueOf(failure)
                : String.valueOf(failure.getMessage());
    }

    private Path configured() {
        try {
            Configuration configuration =
                    ConfigurationLoader.load(config, System.getenv(), Map.of(), Configuration.Start.NORMAL);
            Path configured = configuration.fileOrNull(ConfigurationKey.AUTH_TOKENS_FILE);
            if (configured == null) {
                throw CommandFailure.usage(
                        "there is no tokens file: set auth.tokens_file in the server's configuration and"
                                + " name that with --config, or name the file itself with --file");
            }
            return configured;
        } catch (ConfigurationException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }
}
