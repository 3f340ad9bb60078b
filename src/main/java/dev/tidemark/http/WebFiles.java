package dev.tidemark.http;

import dev.tidemark.http.exchange.Exchange;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The console and the scripts for web pages: every file below {@code web} in the jar, at its path. Anybody may read them, because they hold no data. A file is
 * read from the jar at its first request, and stays in memory.
 */
final class WebFiles {
    static final List<HttpMethod> METHODS = List.of(HttpMethod.GET, HttpMethod.HEAD);

    /**
     * Paths without {@code ..}, hidden files, or anything that needs encoding. The pattern is possessive ({@code *+}), because Java matches
     * any other repeated group by recursion, and a path of many slashes would exhaust the stack.
     */
    private static final Pattern PATH = Pattern.compile("(/[\\w-][\\w.-]*+)*+/?");

    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "txt", "text/plain; charset=utf-8",
            "svg", "image/svg+xml");

    private static final String POLICY = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self';"
            + " img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none';"
            + " require-trusted-types-for 'script'";

    private final Map<String, WebFile> files = new HashMap<>();

    private static final class WebFile {
        final String type;
        final String tag;
        final byte[] content;

        WebFile(String type, byte[] content) {
            this.type = type;
            this.content = content;
            tag = "\"" + UUID.nameUUIDFromBytes(content) + "\"";
        }
    }

    boolean has(String path) {
        return find(path) != null;
    }

    /** Responds with a file that exists, or with 304 if the client's copy is current. */
    void send(Exchange exchange) {
        WebFile file = find(exchange.target.path());
        if (file == null) {
            throw new IllegalStateException("no file at " + exchange.target.path());
        }
        var headers = exchange.response.headers();
        headers.set(HttpHeaders.ETAG, file.tag);
        headers.set("content-security-policy", POLICY);
        String known = exchange.request.getHeader(HttpHeaders.IF_NONE_MATCH);
        boolean same = known != null && known.contains(file.tag);
        exchange.document(same ? 304 : 200, file.type, "no-cache", same ? new byte[0] : file.content);
    }

    /** The file at a path. {@code /} stands for {@code /index.html}, and {@code /a/b} for {@code /a/b.html} or {@code /a/b/index.html}. */
    private @Nullable WebFile find(String path) {
        WebFile known = files.get(path);
        if (known != null || !PATH.matcher(path).matches()) {
            return known;
        }
        String last = path.substring(path.lastIndexOf('/') + 1);
        List<String> names = last.isEmpty()
                ? List.of(path + "index.html")
                : last.contains(".") ? List.of(path) : List.of(path + ".html", path + "/index.html");
        for (String name : names) {
            WebFile file = read(name);
            if (file != null) {
                files.put(path, file);
                return file;
            }
        }
        return null;
    }

    private static @Nullable WebFile read(String name) {
        String type = TYPES.get(name.substring(name.lastIndexOf('.') + 1));
        if (type == null) {
            return null;
        }
        if (name.equals("/tidemark.js")) {
            return new WebFile(type, ScriptBundle.of("/web" + name));
        }
        try (InputStream in = WebFiles.class.getResourceAsStream("/web" + name)) {
            return in == null ? null : new WebFile(type, in.readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
