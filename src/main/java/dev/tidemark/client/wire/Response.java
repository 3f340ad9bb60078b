package dev.tidemark.client.wire;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Optional;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The response to a {@link Fetch}: first its head alone, then with its body. */
record Response<T>(
        HttpRequest request,
        int statusCode,
        HttpHeaders headers,
        @Nullable T body) implements HttpResponse<T>, HttpResponse.ResponseInfo {
    <B> Response<B> with(@Nullable B whole) {
        return new Response<>(request, statusCode, headers, whole);
    }

    @Override
    public Optional<HttpResponse<T>> previousResponse() {
        return Optional.empty();
    }

    @Override
    public Optional<SSLSession> sslSession() {
        return Optional.empty();
    }

    @Override
    public URI uri() {
        return request.uri();
    }

    @Override
    public HttpClient.Version version() {
        return HttpClient.Version.HTTP_1_1;
    }
}
