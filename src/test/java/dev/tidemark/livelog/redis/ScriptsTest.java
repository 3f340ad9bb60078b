package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The worst holes of the bundled Redis need a script of the attacker. So no client's bytes may become a part of a script. */
class ScriptsTest {
    private static final String TEXT_BLOCK = "\"\"\"(?:(?!\"\"\").)*+\"\"\"";
    private static final Map<String, String> SOURCES = new TreeMap<>();

    @BeforeAll
    static void readSources() throws IOException {
        try (Stream<Path> files = Files.walk(Path.of("src/main/java/dev/tidemark/livelog"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                SOURCES.merge(
                        file.getFileName().toString().replace(".java", ""), Files.readString(file), String::concat);
            }
        }
    }

    private static List<MatchResult> found(String pattern, String source) {
        return Pattern.compile(pattern, Pattern.DOTALL)
                .matcher(source)
                .results()
                .toList();
    }

    /** True for a field that consists of text blocks and of other such fields. */
    private static boolean isConstant(String type, String field) {
        List<MatchResult> declared = found(
                "static final String " + Pattern.quote(field) + " =\\s+((?:[A-Z_]+ \\+ )*)" + TEXT_BLOCK + ";",
                SOURCES.get(type));
        return declared.size() == 1
                && found("[A-Z_]+", declared.get(0).group(1)).stream().allMatch(part -> isConstant(type, part.group()));
    }

    @Test
    void eachScriptIsAConstant() {
        assertEquals(
                List.of("Scripts", "TrimScript"),
                SOURCES.keySet().stream()
                        .filter(type -> !found("Command\\.(EVAL|EVAL_RO|SCRIPT|FUNCTION)\\b", SOURCES.get(type))
                                .isEmpty())
                        .toList());
        assertEquals(
                1,
                found("Command\\.EVAL\\)\\s*\\.arg\\(SCRIPT\\)", SOURCES.get("TrimScript"))
                        .size());
        assertTrue(isConstant("TrimScript", "SCRIPT"));
        int calls = 0;
        for (Map.Entry<String, String> source : SOURCES.entrySet()) {
            assertFalse(source.getValue().matches("(?s).*(Scripts::|import static [\\w.]*Scripts).*"), source.getKey());
            for (MatchResult call : found("Scripts\\.(?:eval|load)\\(\\s*(?:(\\w+)\\.)?([^,)]*)", source.getValue())) {
                String type = call.group(1) == null ? source.getKey() : call.group(1);
                assertTrue(isConstant(type, call.group(2)), source.getKey() + ": " + call.group());
                calls++;
            }
        }
        assertTrue(calls > 20, "calls: " + calls);
    }

    @Test
    void noScriptUsesThePartsOfLuaThatHaveHoles() {
        String parts = "\\b(load(string)?\\s*\\(|(bit|cjson|cmsgpack|struct)\\.|unpack\\([^)]*,)";
        SOURCES.forEach((type, source) -> found(TEXT_BLOCK, source)
                .forEach(script -> assertTrue(found(parts, script.group()).isEmpty(), type + ": " + script.group())));
    }
}
