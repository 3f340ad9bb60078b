package dev.tidemark.cli.terminal;

import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.wire.SocketHttpClient;
import dev.tidemark.client.wire.UserInfo;
import dev.tidemark.event.id.Problem;
import dev.tidemark.server.config.Secrets;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** Address of the server and token of the user: options of every command that talks to a server, and of its subcommands. */
public final class ServerOptions {
    private static final Duration CONNECT_WITHIN = Duration.ofSeconds(5);
    private static final Duration RESPONSE_WITHIN = Duration.ofSeconds(60);

    @Option(
            names = "--url",
            scope = ScopeType.INHERIT,
            paramLabel = "URL",
            // The help doesn't quote the variable, which may have a password.
            description =
                    "The server's URL (default: TIDEMARK_URL, or http://127.0.0.1:8440). A password in it is taken as the token.",
            defaultValue = "${env:TIDEMARK_URL:-http://127.0.0.1:8440}")
    private String url = "";

    @Option(
            names = "--token",
            scope = ScopeType.INHERIT,
            paramLabel = "TOKEN",
            description = "Token for a server that asks for one; better given as TIDEMARK_TOKEN.")
    private @Nullable String token;

    @Option(
            names = "--token-file",
            scope = ScopeType.INHERIT,
            paramLabel = "FILE",
            description = "File with the token. It is read again when the server refuses the token.")
    private @Nullable String tokenFile;

    private @Nullable Supplier<String> tokens;

    @Option(
            names = "--no-direct",
            scope = ScopeType.INHERIT,
            description = "Call only this URL, not the nodes that have the members of a spread stream.")
    private boolean onlyUrl;

    /**
     * Talks to the server. No call is retried, because a user is waiting.
     *
     * @throws CommandFailure if {@code talk} fails
     */
    public <T> T ask(Function<TidemarkClient, T> talk) {
        return ask(failed -> false, talk);
    }

    /** Like {@link #ask(Function)}, for long work. A call is retried for up to a minute, as long as {@code retryIf} allows that. */
    public <T> T ask(Predicate<TidemarkException> retryIf, Function<TidemarkClient, T> talk) {
        return ask(builder().retryIf(retryIf).build(), talk);
    }

    /** Like {@link #ask(Function)}, and reports the server's hints in the header {@code Tidemark-Hint}. */
    public <T> T askWithHints(Consumer<String> hints, Function<TidemarkClient, T> talk) {
        SocketHttpClient watch = new SocketHttpClient(
                CONNECT_WITHIN,
                null,
                headers -> headers.firstValue("Tidemark-Hint")
                        .map(hint -> URLDecoder.decode(hint.replace("+", "%2B"), StandardCharsets.UTF_8))
                        .ifPresent(hints));
        return ask(builder().httpClient(watch).retryIf(failed -> false).build(), talk);
    }

    private static <T> T ask(TidemarkClient client, Function<TidemarkClient, T> talk) {
        try {
            return talk.apply(client);
        } catch (TidemarkException e) {
            throw CommandFailure.of(e, client.toString(), line -> line);
        }
    }

    /**
     * Returns a client's builder, for a command that retries.
     *
     * @throws CommandFailure if the URL or the token can't be used
     */
    public TidemarkClient.Builder builder() {
        Arguments.checkDecoded("the URL", url);
        // With a / or a ? in a password, a part of it would count as the address, which messages name.
        String address = UserInfo.removed(url);
        if (address.matches("(?s).*[@?#].*") || Secrets.areIn(address)) {
            throw notAUrl();
        }
        TidemarkClient.Builder builder;
        try {
            builder = TidemarkClient.builder(url)
                    .direct(!onlyUrl)
                    .httpClient(new SocketHttpClient(CONNECT_WITHIN, null, headers -> {}));
        } catch (IllegalArgumentException e) {
            throw notAUrl();
        }
        builder = builder.answerWithin(RESPONSE_WITHIN).deadline(RESPONSE_WITHIN);
        if (tokenFile != null) {
            if (token != null) {
                throw CommandFailure.usage("--token and --token-file exclude each other");
            }
            tokens = tokens == null ? new TokenFile(tokenFile).tokens() : tokens;
            return builder.token(tokens);
        }
        String given = token == null ? System.getenv("TIDEMARK_TOKEN") : token;
        try {
            return given == null || given.isEmpty() ? builder : builder.token(given);
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--token: has characters that no token has");
        }
    }

    private CommandFailure notAUrl() {
        return CommandFailure.usage("--url: '" + Problem.quote(Secrets.hidden(UserInfo.hidden(url)))
                + "' isn't a URL such as http://127.0.0.1:8440");
    }
}
