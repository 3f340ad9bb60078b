package dev.tidemark.access;

import dev.tidemark.event.id.Problem;
import dev.tidemark.runtime.Clock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Downloads an issuer's key set periodically, so that the server follows a rotation. Only the first {@link #read} waits
 * for the issuer. Later ones begin a download or pick one up, so a slow issuer doesn't delay the revocation of a token.
 * One thread at a time.
 */
final class KeySetDownload implements ChangedText.Source {
    static final int BYTES_MAX = 1 << 20;
    static final int TIMEOUT_SECONDS = 10;
    static final int REFRESH_SECONDS = 300;
    /** Shortest time between two downloads. Anybody can show a token with an unknown key. */
    static final int PAUSE_SECONDS_MIN = 10;

    private final URI url;
    private final Clock clock;
    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .followRedirects(HttpClient.Redirect.NORMAL)
            .build();

    private @Nullable Download running;
    private boolean first = true;
    private long begunNs;

    /** True if the next download shouldn't wait for the regular interval. Written by any thread. */
    private volatile boolean wanted;

    private record Download(CompletableFuture<HttpResponse<Void>> response, ByteArrayOutputStream body) {}

    KeySetDownload(URI url, Clock clock) {
        this.url = url;
        this.clock = clock;
    }

    /** Asks for a download as soon as one is allowed. Any thread; never blocks. */
    void requestSoon() {
        wanted = true;
    }

    @Override
    public @Nullable String read() throws IOException {
        if (first) {
            first = false;
            return finish(begin(), TIMEOUT_SECONDS);
        }
        long seconds = TimeUnit.NANOSECONDS.toSeconds(clock.monotonicNs() - begunNs);
        Download download = running;
        if (download == null) {
            if (seconds >= (wanted ? PAUSE_SECONDS_MIN : REFRESH_SECONDS)) {
                running = begin();
            }
            return null;
        }
        if (!download.response.isDone() && seconds < TIMEOUT_SECONDS) {
            return null;
        }
        running = null;
        return finish(download, 0);
    }

    private Download begin() {
        wanted = false;
        begunNs = clock.monotonicNs();
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        HttpRequest request =
                HttpRequest.newBuilder(url).header("Accept", "application/json").build();
        HttpResponse.BodyHandler<Void> limited = HttpResponse.BodyHandlers.ofByteArrayConsumer(part -> {
            part.filter(bytes -> body.size() <= BYTES_MAX).ifPresent(body::writeBytes);
            if (body.size() > BYTES_MAX) {
                throw new IllegalStateException("too large");
            }
        });
        return new Download(client.sendAsync(request, limited), body);
    }

    private String finish(Download download, int waitSeconds) throws IOException {
        String reason;
        try {
            int status = download.response.get(waitSeconds, TimeUnit.SECONDS).statusCode();
            if (status == 200) {
                return download.body.toString(StandardCharsets.UTF_8);
            }
            reason = "the answer has status " + status;
        } catch (TimeoutException e) {
            reason = "there was no whole answer within " + TIMEOUT_SECONDS + " s";
        } catch (ExecutionException e) {
            reason = download.body.size() > BYTES_MAX
                    ? "the answer is too large; allowed is " + (BYTES_MAX >> 20) + " MiB"
                    : reason(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            reason = "the download was interrupted";
        }
        download.response.cancel(true);
        requestSoon();
        throw new IOException(reason);
    }

    private static String reason(@Nullable Throwable failure) {
        return failure instanceof ConnectException
                ? "the host is unknown or takes no connection"
                : Problem.visible(String.valueOf(failure).replaceAll("\\p{Cc}", "?"));
    }

    /** The URL without its query, which may hold a secret. */
    @Override
    public String toString() {
        return url.getScheme() + "://" + url.getHost() + (url.getPort() < 0 ? "" : ":" + url.getPort())
                + url.getRawPath();
    }
}
