package dev.tidemark.loadtest.compare.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Tidemark's Java client. It is loaded from the jar that is measured, so that the load test can be built without the server. Any thread. */
final class JavaClient {
    private final Object client;
    private final Method tail;
    private final Method call;
    private final Method events;
    private final Method complete;

    /**
     * @param jar has the client's classes
     * @param http null for the client's own choice
     */
    JavaClient(ClassLoader jar, int port, @Nullable HttpClient http) throws IOException {
        try {
            Class<?> type = jar.loadClass("dev.tidemark.client.TidemarkClient");
            Object builder = type.getMethod("builder", String.class).invoke(null, "http://127.0.0.1:" + port);
            if (http != null) {
                builder = invoke(builder.getClass().getMethod("httpClient", HttpClient.class), builder, http);
            }
            client = invoke(builder.getClass().getMethod("build"), builder);
            tail = type.getMethod("tail", String.class, int.class);
            call = type.getMethod("call", String.class, Map.class, String[].class);
            events = tail.getReturnType().getMethod("events");
            complete = tail.getReturnType().getMethod("complete");
        } catch (ReflectiveOperationException e) {
            throw new IOException("the jar has no Java client that fits: " + e, e);
        }
    }

    /** Calls {@code TidemarkClient.tail}, and insists on a complete answer with {@code n} events. */
    void tail(String stream, int n) throws IOException {
        Object answer = invoke(tail, client, stream, n);
        if (!(Boolean) invoke(complete, answer) || ((List<?>) invoke(events, answer)).size() != n) {
            throw new IOException("the tail of " + stream + " isn't whole: " + answer);
        }
    }

    /** Asks the client's node for the whole tail, and insists on a complete answer. */
    void tailFromNode(String stream, int n) throws IOException {
        String[] path = {"streams", stream, "tail"};
        try (InputStream body = (InputStream) invoke(call, client, "GET", Map.of("n", String.valueOf(n)), path)) {
            String answer = new String(body.readAllBytes(), StandardCharsets.UTF_8);
            if (!answer.contains("\"complete\":true")) {
                throw new IOException("the tail of " + stream + " isn't whole: " + answer);
            }
        }
    }

    private static Object invoke(Method method, Object target, Object... arguments) throws IOException {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw new IOException(String.valueOf(e.getCause()), e);
        } catch (IllegalAccessException e) {
            throw new IOException("the jar has no Java client that fits: " + e, e);
        }
    }
}
