package dev.tidemark.support.client;

import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.json.schema.Draft;
import io.vertx.json.schema.JsonSchema;
import io.vertx.json.schema.JsonSchemaOptions;
import io.vertx.json.schema.OutputUnit;
import io.vertx.json.schema.Validator;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/** The schemas of an OpenAPI or AsyncAPI document, and the question whether a value is as they say. */
public final class ApiSchemas {
    private static final String REFERENCE = "#/components/schemas/";

    private static final Set<String> PAYLOADS = Set.of("data", "text", "base64");
    private static final int WORD_LENGTH_MAX = 10;

    private final JsonObject shared;
    private final Set<String> seen = ConcurrentHashMap.newKeySet();
    private final Map<String, Validator> validators = new ConcurrentHashMap<>();

    public ApiSchemas(JsonObject document) {
        shared = document.getJsonObject("components").getJsonObject("schemas");
    }

    /**
     * Throws an {@link AssertionError} if the schema doesn't allow the value. That takes a millisecond, so values of a form that was seen
     * before pass at once.
     *
     * @param key names the schema; the same one each time
     * @param what names the value in the error
     */
    public void check(String key, JsonObject schema, Object value, String what) {
        StringBuilder form = new StringBuilder(key);
        form(value, form);
        if (seen.contains(form.toString())) {
            return;
        }
        OutputUnit result =
                validators.computeIfAbsent(key, unused -> validator(schema)).validate(value);
        if (!Boolean.TRUE.equals(result.getValid())) {
            throw new AssertionError(what + " isn't as documented: " + Json.encode(value) + "\n"
                    + result.toJson().encode());
        }
        seen.add(form.toString());
    }

    /** Writes names and types, and short texts, which may be words of the API. Payloads don't matter. */
    private static void form(Object value, StringBuilder to) {
        if (value instanceof JsonObject object) {
            for (Map.Entry<String, Object> member : object) {
                to.append(',').append(member.getKey()).append(':');
                if (!PAYLOADS.contains(member.getKey())) {
                    form(member.getValue(), to);
                }
            }
            to.append('}');
        } else if (value instanceof JsonArray array) {
            Set<String> forms = new TreeSet<>();
            for (Object one : array) {
                StringBuilder form = new StringBuilder();
                form(one, form);
                forms.add(form.toString());
            }
            to.append(forms);
        } else if (value instanceof String text && text.length() <= WORD_LENGTH_MAX) {
            to.append(text);
        } else {
            to.append(value == null ? null : value.getClass().getSimpleName());
        }
    }

    private Validator validator(JsonObject schema) {
        JsonObject whole = schema.copy().put("$defs", shared);
        return Validator.create(
                JsonSchema.of(new JsonObject(whole.encode().replace(REFERENCE, "#/$defs/"))),
                new JsonSchemaOptions().setBaseUri("https://tidemark.invalid/").setDraft(Draft.DRAFT202012));
    }
}
