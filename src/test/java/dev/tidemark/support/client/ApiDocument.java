package dev.tidemark.support.client;

import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URLDecoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;

/**
 * {@code /openapi.yaml}, and the question whether an exchange is as the document says. {@link Api} asks that for everything that tests send.
 * Answers with errors are what tests provoke, so only what the server accepts must be documented on the side of the request.
 */
public final class ApiDocument {
    static final ApiDocument SHIPPED = new ApiDocument(read());

    /** Statuses that HTTP itself gives on every path; the document describes them once. */
    private static final Set<Integer> EVERYWHERE = Set.of(403, 408, 414, 417, 431, 500, 501);
    /** Larger bodies aren't compared with their schemas, because that takes longer than the test. */
    private static final int BODY_BYTES_MAX = 64 << 10;

    public final JsonObject json;
    public final List<Operation> operations = new ArrayList<>();
    private final ApiSchemas schemas;

    /**
     * One operation.
     *
     * @param rawPath matches the paths of requests
     * @param parameters those of the path included
     */
    public record Operation(String path, Pattern rawPath, String method, JsonObject json, List<JsonObject> parameters) {
        public String id() {
            return json.getString("operationId");
        }
    }

    public ApiDocument(String yaml) {
        json = new JsonObject(new Yaml().<Map<String, Object>>load(yaml));
        schemas = new ApiSchemas(json);
        for (String path : json.getJsonObject("paths").fieldNames()) {
            JsonObject item = json.getJsonObject("paths").getJsonObject(path);
            for (String method : item.fieldNames()) {
                if (!method.equals("parameters")) {
                    JsonObject operation = item.getJsonObject(method);
                    List<JsonObject> parameters = new ArrayList<>(parameters(item));
                    parameters.addAll(parameters(operation));
                    String name = method.toUpperCase(Locale.ROOT);
                    operations.add(new Operation(path, rawPath(path), name, operation, parameters));
                }
            }
        }
    }

    private static Pattern rawPath(String path) {
        return Pattern.compile(Pattern.quote(path).replaceAll("\\{[^/]*}", "\\\\E[^/]*\\\\Q"));
    }

    private static String read() {
        try (InputStream in = Objects.requireNonNull(ApiDocument.class.getResourceAsStream("/openapi.yaml"))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private List<JsonObject> parameters(JsonObject of) {
        return Stream.of("parameters", "x-other-parameters")
                .flatMap(key -> of.getJsonArray(key, new JsonArray()).stream())
                .map(parameter -> resolved((JsonObject) parameter))
                .toList();
    }

    /** The object itself, or the one that it refers to. */
    JsonObject resolved(JsonObject object) {
        String reference = object.getString("$ref");
        if (reference == null) {
            return object;
        }
        JsonObject found = json;
        for (String part : reference.substring(2).split("/")) {
            found = found.getJsonObject(part);
        }
        return found;
    }

    // ---- checks

    /** Throws an {@link AssertionError} if the document doesn't allow this answer to this request. */
    void check(HttpRequest request, HttpResponse<byte[]> answer) {
        boolean head = request.method().equals("HEAD");
        String method = head ? "GET" : request.method();
        String path = request.uri().getRawPath();
        int status = answer.statusCode();
        Operation operation = operations.stream()
                .filter(one -> one.method().equals(method)
                        && one.rawPath().matcher(path).matches())
                .findFirst()
                .orElse(null);
        String type = base(answer.headers().firstValue("content-type").orElse(""));
        String what = request.method() + " " + request.uri() + " gave " + status + " " + type;
        if (operation == null) {
            if (status < 300 && !method.equals("OPTIONS")) {
                throw new AssertionError("not in /openapi.yaml: " + what);
            }
            return;
        }
        JsonObject response = response(operation, status, what);
        if (status < 300) {
            checkQuery(operation, request.uri().getRawQuery(), what);
        }
        JsonObject content = response.getJsonObject("content", new JsonObject());
        if (content.isEmpty()) {
            require(answer.body().length == 0, "no content is documented", what);
            return;
        }
        JsonObject streamed = response.getJsonObject("x-streamed-content", new JsonObject());
        JsonObject media = content.getJsonObject(type, streamed.getJsonObject(type, content.getJsonObject("*/*")));
        require(media != null, "this type isn't documented", what);
        if (!head && !media.getJsonObject("schema").isEmpty() && answer.body().length <= BODY_BYTES_MAX) {
            checkBody(operation.id() + status + type, media.getValue("schema"), type, answer.body(), what);
        }
    }

    private JsonObject response(Operation operation, int status, String what) {
        JsonObject responses = operation.json().getJsonObject("responses");
        JsonObject named = responses.getJsonObject(String.valueOf(status));
        require(named != null || EVERYWHERE.contains(status), "this status isn't documented", what);
        return resolved(named == null ? responses.getJsonObject("default") : named);
    }

    private void checkQuery(Operation operation, @Nullable String query, String what) {
        for (String pair : query == null ? new String[0] : query.split("&")) {
            String name = pair.split("=", 2)[0];
            JsonObject parameter = operation.parameters().stream()
                    .filter(one -> one.getString("in").equals("query")
                            && one.getString("name").equals(name))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("parameter " + name + " isn't documented: " + what));
            String text = URLDecoder.decode(pair.substring(pair.indexOf('=') + 1), StandardCharsets.UTF_8);
            JsonObject schema = parameter.getJsonObject("schema");
            Object value = switch (schema.getString("type")) {
                case "integer" -> Long.valueOf(text);
                case "boolean" -> Boolean.valueOf(text);
                default -> text;
            };
            schemas.check(operation.id() + "?" + name, schema, value, what);
        }
    }

    private void checkBody(String key, Object schema, String type, byte[] body, String what) {
        String text = new String(body, StandardCharsets.UTF_8);
        if (type.equals("application/x-ndjson") && schema instanceof JsonObject line) {
            text.lines().forEach(one -> schemas.check(key, line, Json.decodeValue(one), what));
        } else if (type.endsWith("json") && schema instanceof JsonObject whole) {
            schemas.check(key, whole, Json.decodeValue(text), what);
        }
    }

    private static void require(boolean is, String otherwise, String what) {
        if (!is) {
            throw new AssertionError(otherwise + " in /openapi.yaml: " + what);
        }
    }

    private static String base(String type) {
        return type.split(";", 2)[0].trim();
    }
}
