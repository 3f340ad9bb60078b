package dev.tidemark.client;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Small reads from one node over {@link HttpURLConnection}, which takes a fraction of the processor time of the JDK's newer client. That counts
 * in a tail that makes six requests. Any thread.
 */
final class LightGet {
    /** The JDK keeps five unused connections to a server. Further requests at the same time would each open a new one. */
    private final Semaphore connections = new Semaphore(4);

    @SuppressWarnings("ArrayRecordComponent") // nobody compares answers
    record Answer(int status, byte[] body) {}

    /** Sends a request; null if too many are under way, and nothing was sent. */
    @Nullable
    Answer tryToSend(HttpRequest request, Duration within) throws IOException {
        if (!connections.tryAcquire()) {
            return null;
        }
        try {
            HttpURLConnection connection =
                    (HttpURLConnection) request.uri().toURL().openConnection();
            int timeoutMs = (int) Math.max(1, Math.min(Integer.MAX_VALUE, within.toMillis()));
            connection.setConnectTimeout(timeoutMs);
            connection.setReadTimeout(timeoutMs);
            connection.setInstanceFollowRedirects(false);
            connection.setUseCaches(false);
            connection.setRequestProperty("Accept", "application/json");
            request.headers().map().forEach((name, values) -> connection.setRequestProperty(name, values.get(0)));
            int status = connection.getResponseCode();
            try (InputStream body = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
                return new Answer(status, body == null ? new byte[0] : body.readAllBytes());
            }
        } finally {
            connections.release();
        }
    }
}
