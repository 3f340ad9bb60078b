package dev.tidemark.release;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.yaml.snakeyaml.Yaml;

/**
 * The routes, messages and fields of an API document, as lines of a {@link Surface}. References are followed, so that the document may be
 * arranged anew. The integration tests compare each exchange with these documents, so they stand for the server.
 */
final class ApiSurface {
    private final Map<String, Object> document;
    private final SortedSet<String> lines = new TreeSet<>();

    private ApiSurface(String yaml) {
        document = new Yaml().load(yaml);
    }

    static SortedSet<String> ofHttp(String yaml) {
        ApiSurface api = new ApiSurface(yaml);
        api.map(api.document.get("paths"))
                .forEach((path, item) -> api.map(item).forEach((method, operation) -> {
                    if (!method.equals("parameters")) {
                        List<Object> parameters =
                                new ArrayList<>(list(api.map(item).get("parameters")));
                        parameters.addAll(list(api.map(operation).get("parameters")));
                        parameters.addAll(list(api.map(operation).get("x-other-parameters")));
                        api.operation("http " + method + " " + path, api.map(operation), parameters);
                    }
                }));
        return api.lines;
    }

    static SortedSet<String> ofWebSocket(String yaml) {
        ApiSurface api = new ApiSurface(yaml);
        for (Object each : api.map(api.document.get("channels")).values()) {
            Map<String, Object> channel = api.map(each);
            String name = "websocket " + channel.get("address");
            api.schema(
                    name + " query ",
                    api.map(api.map(channel.get("bindings")).get("ws")).get("query"),
                    false);
            api.map(channel.get("messages"))
                    .forEach((type, message) ->
                            api.schema(name + " " + type + " ", api.map(message).get("payload"), false));
        }
        return api.lines;
    }

    private void operation(String name, Map<String, Object> operation, List<Object> parameters) {
        SortedSet<String> demanded = new TreeSet<>();
        for (Object each : parameters) {
            Map<String, Object> parameter = map(each);
            schema(name + " " + parameter.get("in") + " " + parameter.get("name"), parameter.get("schema"), false);
            if (Boolean.TRUE.equals(parameter.get("required"))) {
                demanded.add((String) parameter.get("name"));
            }
        }
        lines.add(name + " demands " + demanded);
        content(name + " body", map(operation.get("requestBody")), false);
        map(operation.get("responses")).forEach((status, answer) -> {
            lines.add(name + " " + status);
            // All refusals have the same form.
            String of =
                    status.compareTo("400") >= 0 && !name.contains("/health") ? "http refusal" : name + " " + status;
            map(map(answer).get("headers")).keySet().forEach(header -> lines.add(of + " header " + header));
            content(of, map(answer), true);
        });
    }

    private void content(String name, Map<String, Object> holder, boolean isAnswer) {
        for (String key : List.of("content", "x-streamed-content")) {
            map(holder.get(key))
                    .forEach((type, media) ->
                            schema(name + " " + type + " ", map(media).get("schema"), isAnswer));
        }
    }

    /** @param isAnswer true if a required field is a promise, and no demand */
    private void schema(String name, Object node, boolean isAnswer) {
        Map<String, Object> schema = map(node);
        Object type = schema.get("type");
        (type instanceof String one ? List.of(one) : list(type)).forEach(each -> lines.add(name + ": " + each));
        list(schema.get("x-other-types")).forEach(each -> lines.add(name + ": " + each));
        lines.add(name.strip());
        list(schema.get("enum")).forEach(value -> lines.add(name + " = " + value));
        for (String key : List.of("default", "x-default")) {
            if (schema.containsKey(key)) {
                lines.add(name + " default " + schema.get(key));
            }
        }
        for (String branch : List.of("then", "else")) {
            if (schema.containsKey(branch)) {
                schema(name, schema.get(branch), isAnswer);
            }
        }
        if (isAnswer) {
            list(schema.get("required")).forEach(field -> lines.add(name + "." + field + " always"));
        }
        map(schema.get("properties")).forEach((field, inner) -> schema(name + "." + field, inner, isAnswer));
        for (String holder : List.of("items", "additionalProperties")) {
            if (schema.get(holder) instanceof Map<?, ?> inner) {
                schema(name + "[]", inner, isAnswer);
            }
        }
        for (String choice : List.of("allOf", "oneOf", "anyOf")) {
            list(schema.get(choice)).forEach(inner -> schema(name, inner, isAnswer));
        }
    }

    @SuppressWarnings("unchecked")
    private Map<String, Object> map(Object node) {
        Map<String, Object> map = node instanceof Map<?, ?> found ? (Map<String, Object>) found : Map.of();
        if (!(map.get("$ref") instanceof String reference) || !reference.startsWith("#/")) {
            return map;
        }
        Map<String, Object> target = document;
        for (String step : reference.substring(2).split("/")) {
            target = map(target.get(step));
        }
        return target;
    }

    private static List<?> list(Object node) {
        return node instanceof List<?> list ? list : List.of();
    }
}
