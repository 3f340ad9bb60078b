package dev.tidemark.http;

import dev.tidemark.event.Seeds;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.ApiDocument;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Random requests by the words of {@code /openapi.yaml}: mostly what it allows, now and then something else. */
final class RandomRequests {
    private static final List<String> STREAMS = List.of("a", "b", "c/d", "grün", "%", "no such", "e+f");
    private static final List<String> RUBBISH = List.of(
            "", "-1", "0", "99999999999999999999", "true", "NaN", "\u0000", "ä", "%", "' OR 1=1", "x".repeat(300));
    private static final List<String> TIMES =
            List.of("0", "1764440000000", "2026-01-31T12:00:00Z", "2026-01-31T12:00:00.5+01:00", "9999999999999");
    private static final List<String> BODIES = List.of(
            "1",
            "{\"a\":1}",
            "[]",
            "\"text\"\n",
            "{\"data\":1}",
            "{\"text\":\"t\",\"time\":5}",
            "1\n2\n3\n",
            "",
            "{",
            "{}");
    private static final List<String> TYPES = List.of(
            "application/json",
            "application/x-ndjson",
            "application/vnd.tidemark.events+ndjson",
            "text/plain",
            "application/x-www-form-urlencoded");

    private final ApiDocument document;
    private final Random random;
    /** Cursors and ids of earlier answers. */
    private final List<String> positions = new ArrayList<>(List.of("earliest", "latest", "EVT00000000000"));

    RandomRequests(ApiDocument document, long seed) {
        this.document = document;
        random = Seeds.random(seed);
    }

    private <T> T any(List<T> of) {
        return of.get(random.nextInt(of.size()));
    }

    private boolean oneIn(int n) {
        return random.nextInt(n) == 0;
    }

    /** Takes positions from an answer, for later requests. */
    void learn(JsonObject answer) {
        for (String name : List.of("cursor", "first", "last", "next")) {
            if (answer.getValue(name) instanceof String position && positions.size() < 100) {
                positions.add(position);
            }
        }
    }

    HttpRequest.Builder next(Api api) {
        ApiDocument.Operation operation = any(document.operations);
        StringBuilder path = new StringBuilder(operation
                .path()
                .replace("{stream}", encoded(any(STREAMS)))
                .replace("{group}", oneIn(8) ? encoded(any(RUBBISH)) : "g")
                .replace("{node}", oneIn(4) ? encoded(any(RUBBISH)) : "node-1")
                .replace("{id}", encoded(oneIn(4) ? any(RUBBISH) : any(positions))));
        List<String> headers = new ArrayList<>();
        String separator = "?";
        for (JsonObject parameter : operation.parameters()) {
            String name = parameter.getString("name");
            if (parameter.getString("in").equals("query") && oneIn(name.equals("finish") ? 10 : 3)) {
                path.append(separator).append(name).append('=').append(encoded(value(parameter)));
                separator = "&";
            } else if (parameter.getString("in").equals("header") && oneIn(4)) {
                headers.addAll(List.of(name, value(parameter).replaceAll("[^ -~]", "?")));
            }
        }
        HttpRequest.Builder request = api.request(path.toString());
        if (operation.json().containsKey("requestBody")) {
            boolean onlyJson = operation.id().startsWith("group") && !oneIn(8);
            request.header("Content-Type", onlyJson ? "application/json" : any(TYPES));
        }
        if (oneIn(3)) {
            request.header("Accept", "application/x-ndjson");
        }
        if (!headers.isEmpty()) {
            request.headers(headers.toArray(String[]::new));
        }
        boolean sends = operation.json().containsKey("requestBody") || oneIn(20);
        return request.method(
                operation.method(),
                sends ? HttpRequest.BodyPublishers.ofString(body(operation)) : HttpRequest.BodyPublishers.noBody());
    }

    private String body(ApiDocument.Operation operation) {
        return switch (operation.id()) {
            case "put" -> settings("SettingChanges");
            case "group_put" -> settings("GroupChanges");
            case "group_take" -> oneIn(4) ? any(BODIES) : "{\"consumer\":\"a\"}";
            case "append_many" -> any(BODIES).replace("{\"", "{\"stream\":\"" + any(STREAMS) + "\",\"");
            default -> any(BODIES);
        };
    }

    private String settings(String schemaName) {
        JsonObject changes = new JsonObject();
        JsonObject known = document.json
                .getJsonObject("components")
                .getJsonObject("schemas")
                .getJsonObject(schemaName)
                .getJsonObject("properties");
        for (String name : known.fieldNames()) {
            if (oneIn(5)) {
                JsonObject schema = known.getJsonObject(name);
                JsonArray examples = schema.getJsonArray("examples", schema.getJsonArray("enum"));
                changes.put(name, oneIn(6) ? any(RUBBISH) : examples.getValue(random.nextInt(examples.size())));
            }
        }
        return changes.encode();
    }

    private String value(JsonObject parameter) {
        if (oneIn(8)) {
            return any(RUBBISH);
        }
        JsonObject schema = parameter.getJsonObject("schema");
        JsonArray choices = schema.getJsonArray("enum");
        if (choices != null) {
            return choices.getString(random.nextInt(choices.size()));
        }
        return switch (schema.getString("type", "string")) {
            case "integer" -> String.valueOf(schema.getInteger("minimum", 0) + random.nextInt(5));
            case "boolean" -> String.valueOf(random.nextBoolean());
            default ->
                switch (parameter.getString("name")) {
                    case "from", "to", "Event-Time" -> any(TIMES);
                    case "finish_after_idle", "expire_after" -> any(List.of("none", "1s", "1h"));
                    case "Producer-Id", "Idempotency-Key" -> "p" + random.nextInt(3);
                    default -> any(positions);
                };
        };
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
