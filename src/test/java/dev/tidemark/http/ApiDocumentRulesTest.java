package dev.tidemark.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** Keeps forms out of {@code openapi.yaml} that are valid, but spoil generated clients. {@code .ci/generated} runs the generators. */
class ApiDocumentRulesTest {
    /** Every mapping of the document, by its path. */
    private static final Map<String, Map<?, ?>> NODES = new TreeMap<>();

    @BeforeAll
    static void read() throws IOException {
        try (InputStream in = ApiDocumentRulesTest.class.getResourceAsStream("/openapi.yaml")) {
            collect("", new Yaml().load(in));
        }
    }

    private static void collect(String path, Object node) {
        if (node instanceof Map<?, ?> map) {
            NODES.put(path, map);
            map.forEach((key, inner) -> collect(path + "/" + key, inner));
        } else if (node instanceof List<?> list) {
            for (int i = 0; i < list.size(); i++) {
                collect(path + "/" + i, list.get(i));
            }
        }
    }

    private static void assertNone(String advice, BiPredicate<String, Map<?, ?>> breaksTheRule) {
        assertEquals(
                List.of(),
                NODES.keySet().stream()
                        .filter(path -> breaksTheRule.test(path, NODES.get(path)))
                        .toList(),
                advice);
    }

    private static boolean allows(Map<?, ?> schema, String type) {
        return schema.get("type") instanceof List<?> types ? types.contains(type) : type.equals(schema.get("type"));
    }

    @Test
    void noSchemaIsABoolean() {
        assertNone("write {} for any value", (path, node) -> node.get("schema") instanceof Boolean);
    }

    @Test
    void anIntegerIsLongOrHasASmallMaximum() {
        assertNone(
                "add 'format: int64'",
                (path, node) -> allows(node, "integer")
                        && !"int64".equals(node.get("format"))
                        && !(node.get("maximum") instanceof Integer));
    }

    @Test
    void onlyLinesAreAChoiceOfSchemas() {
        assertNone(
                "use one schema with optional fields, and put the choice under 'if' and 'then'",
                (path, node) ->
                        (node.containsKey("oneOf") || node.containsKey("anyOf")) && !path.matches(".*(Line|/then)"));
    }

    @Test
    void anArrayHasNoSecondType() {
        assertNone(
                "name it under 'x-other-types'",
                (path, node) -> allows(node, "array")
                        && node.get("type") instanceof List<?> types
                        && !types.equals(List.of("array", "null")));
    }

    @Test
    void aFlagIsNoConstant() {
        assertNone(
                "write 'type: boolean', and exclude the other value with 'not'",
                (path, node) -> node.get("const") instanceof Boolean && !path.endsWith("/not"));
    }

    @Test
    void noFieldHasADefault() {
        assertNone(
                "write 'x-default', or TypeScript demands the field",
                (path, node) -> path.contains("/properties/") && node.containsKey("default"));
    }

    @Test
    void noParameterHasTheNameOfAGeneratedArgument() {
        assertNone(
                "move it to 'x-other-parameters', or the Java client doesn't compile",
                (path, node) -> path.matches(".*/parameters/[^/]+")
                        && node.get("name") instanceof String name
                        && name.equalsIgnoreCase("headers"));
    }

    @Test
    void aResponseOfJsonHasNoSecondType() {
        assertNone(
                "move the others to 'x-streamed-content'",
                (path, node) -> path.matches(".*/responses/.*/content")
                        && node.containsKey("application/json")
                        && node.size() > 1);
    }
}
