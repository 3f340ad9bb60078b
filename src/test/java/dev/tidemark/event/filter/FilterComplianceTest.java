package dev.tidemark.event.filter;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import dev.tidemark.support.build.SkippedTests;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The filters of the JSONPath Compliance Test Suite, if {@code -Dtidemark.data} names the folder of its file. */
class FilterComplianceTest {
    private static final String DATA = System.getProperty("tidemark.data", "");

    private static final Pattern ONE_FILTER = Pattern.compile("\\$\\s*\\[\\s*\\?(.*)]", Pattern.DOTALL);
    private static final Pattern STRING = Pattern.compile("\"(\\\\.|[^\"\\\\])*\"|'(\\\\.|[^'\\\\])*'");
    private static final String PATH = "@(\\s*(\\.\\w+|\\[[^\\]]*]))*";
    /** Syntax outside our part, in a text without strings: the root, selectors of several values, the RFC's functions, two paths. */
    private static final Pattern LEFT_OUT =
            Pattern.compile("[$*:,?]|\\.\\.|[a-z]\\s*\\(|^[^\\[]*]|" + PATH + "\\s*[=!<>]=?\\s*@");

    @Test
    void ourPartGivesTheSuitesResultsAndTheRestIsRefused() throws IOException {
        SkippedTests.unless(!DATA.isEmpty(), "-Dtidemark.data names no folder with jsonpath-cts.json");
        int right = 0;
        int invalid = 0;
        int outside = 0;
        for (Object each : new JsonObject(Files.readString(Path.of(DATA, "jsonpath-cts.json"))).getJsonArray("tests")) {
            JsonObject test = (JsonObject) each;
            Matcher selector = ONE_FILTER.matcher(test.getString("selector"));
            if (!selector.matches()) {
                continue;
            }
            String filter = selector.group(1);
            if (test.getBoolean("invalid_selector", false)) {
                assertThrows(Problem.class, () -> Filter.parse(filter), filter);
                invalid++;
            } else if (LEFT_OUT.matcher(STRING.matcher(filter).replaceAll("0")).find()) {
                assertThrows(Problem.class, () -> Filter.parse(filter), filter);
                outside++;
            } else {
                JsonArray results = test.getJsonArray("results", new JsonArray().add(test.getJsonArray("result")));
                JsonArray found = select(filter, test.getValue("document"));
                assertTrue(results.stream().anyMatch(found::equals), () -> filter + " gives " + found + " in " + test);
                right++;
            }
        }
        System.out.println(right + " cases give the suite's result, " + invalid
                + " invalid ones are refused, and so are " + outside + " outside our part");
        assertTrue(right > 0 && invalid > 0 && outside > 0);
    }

    /** Each child of the document is an event. */
    private static JsonArray select(String filter, Object document) {
        List<Object> children = new ArrayList<>();
        if (document instanceof JsonArray array) {
            array.forEach(children::add);
        } else if (document instanceof JsonObject object) {
            object.forEach(member -> children.add(member.getValue()));
        }
        children.removeIf(child -> !FilterTest.matches(filter, Json.encode(child)));
        return new JsonArray(children);
    }
}
