package dev.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupAt;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No text of a user adds a line or a tab to the output of a command. */
class ForgedRowsIT {
    private static final String FORGED = "a\nEVT0000000000000\tdead\r\u0085\u2028";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private final Api api = SERVER.api();

    private static String assertLines(int lines, String... words) {
        String text = Command.against(SERVER.url(), words).succeeded().text();
        assertEquals(lines, text.split("\\R").length, text);
        return text;
    }

    private static String assertRows(int rows, String... words) {
        String text = assertLines(1 + rows, words);
        assertFalse(text.contains("\t"), text);
        return text;
    }

    @Test
    void keysReasonsAndSettingsStayInTheirCells() {
        api.append("keyed", List.of(new JsonObject().put("k", FORGED).encode()));
        GroupAt group = new GroupAt(api, "keyed", "g");
        assertEquals(201, group.put("{\"order_key\":\"@.k\"}").status());
        String id = group.post("take", new JsonObject().put("consumer", "c"))
                .getJsonArray("events")
                .getJsonObject(0)
                .getString("id");
        String pending = assertRows(1, "groups", "show", "keyed", "g", "--pending", "--wide");
        assertTrue(pending.contains("a\\u000aEVT0000000000000\\u0009dead"), pending);

        group.post(
                "reject",
                new JsonObject().put("consumer", "c").put("ids", List.of(id)).put("reason", "failed"));
        assertRows(1, "groups", "show", "keyed", "g", "--dead", "--wide");
        assertRows(1, "groups", "show", "keyed", "g", "--dead");
        assertRows(1, "groups", "list", "keyed", "--wide");
        assertRows(1, "groups", "list");
    }

    @ParameterizedTest
    @ValueSource(strings = {"json", "pretty"})
    void anEventHasOneLine(String form) {
        api.append(form, "application/json", "[\n{\"id\":\"EVT0000000000000\"}\r\n,\t1]".getBytes(UTF_8));
        api.append(form, "text/plain", FORGED.replace("\u0085\u2028", "").getBytes(UTF_8));

        assertLines(2, "read", form, "--output", form);
        assertLines(2, "tail", form, "--output", form);
        assertLines(2, "tail", form, "--output", form, "--filter", "@.n != 1 || contains(text(@), 'EVT')");
        assertLines(2, "tail", "--prefix", form, "--output", form);
        assertEquals(
                form.equals("json"),
                assertLines(2, "read", form, "--output", form).contains("\t"));
    }

    @Test
    void eachLineOfAPayloadNamesItsOwnStream() {
        api.append("logs/a", "text/plain", "one\nlogs/b\ttwo".getBytes(UTF_8));

        assertEquals(
                "logs/a\tone\nlogs/a\tlogs/b\ttwo\n", assertLines(2, "tail", "--prefix", "logs/", "--output", "data"));
        assertEquals("one\nlogs/b\ttwo\n", assertLines(2, "tail", "logs/a", "--output", "data"));
    }
}
