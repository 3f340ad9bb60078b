package dev.tidemark.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.SkippedTests;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The recipe for DuckDB runs as it stands in {@code docs/recipes.md}. {@link GuidesIT} runs the others. */
@Timeout(Waiting.TEST_DEADLINE_S)
class RecipesIT {
    static final String DUCK_DB = "## DuckDB and spreadsheets";

    private static final Page RECIPES = Page.of("docs/recipes.md");

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of("TIDEMARK_METRICS_STREAMS", "measured"));

    @TempDir
    Path folder;

    private Process start(String url, String... words) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(words)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve("out").toFile());
        builder.environment().put("TIDEMARK_URL", url);
        return builder.start();
    }

    private List<String> output() throws IOException {
        return Files.readAllLines(folder.resolve("out"));
    }

    @Test
    void duckDbQueriesADayAndWritesASpreadsheet() throws Exception {
        if (start(SERVER.url(), "sh", "-c", "command -v duckdb").waitFor() != 0) {
            throw SkippedTests.skip("duckdb isn't installed (conda-forge's package: duckdb-cli)");
        }
        String tidemark = "tidemark() { " + quoted(Command.command(List.of())) + " \"$@\"; }\n";
        List<String> flights = List.of(
                "{\"origin\":\"SFO\",\"delay\":10}",
                "{\"origin\":\"LAS\",\"delay\":-5}",
                "{\"origin\":\"SFO\",\"delay\":20}");
        assertEquals(201, SERVER.api().append("flights", flights).status());

        int exit = start(
                        SERVER.url(),
                        "sh",
                        "-ec",
                        tidemark
                                + new Page(
                                                RECIPES.file(),
                                                RECIPES.text()
                                                        .substring(
                                                                RECIPES.text().indexOf(DUCK_DB)))
                                        .blocks("sh")
                                        .get(0))
                .waitFor();

        assertEquals(List.of("origin,delay", "LAS,-5.0", "SFO,15.0"), output());
        assertEquals(0, exit);
        assertEquals(
                List.of("id,time,origin,delay", "SFO,10", "LAS,-5", "SFO,20"),
                Files.readAllLines(folder.resolve("day.csv")).stream()
                        .map(line -> line.replaceFirst("^EVT\\w{11},20\\d\\d-\\d\\d-\\d\\d [\\d:.]+,", ""))
                        .toList());
    }

    @Test
    void duckDbFindsALateFieldAndLeavesOutABlank() throws Exception {
        if (start(SERVER.url(), "sh", "-c", "command -v duckdb").waitFor() != 0) {
            throw SkippedTests.skip("duckdb isn't installed (conda-forge's package: duckdb-cli)");
        }
        String flight = "{\"origin\":\"SFO\",\"delay\":10}";
        String erased = SERVER.api().append("late", List.of(flight)).json().getString("last");
        for (int batch = 0; batch < 4; batch++) {
            assertEquals(
                    201,
                    SERVER.api()
                            .append("late", Collections.nCopies(10_000, flight))
                            .status());
        }
        assertEquals(
                201,
                SERVER.api()
                        .append("late", List.of(flight.replace("}", ",\"gate\":7}")))
                        .status());
        Api.Answer erasure = SERVER.api()
                .send(SERVER.api()
                        .request(Api.stream("late") + "/events/" + erased)
                        .DELETE());
        assertTrue(erasure.status() < 300, erasure::text);
        String recipe = new Page(
                        RECIPES.file(), RECIPES.text().substring(RECIPES.text().indexOf(DUCK_DB)))
                .blocks("sh")
                .get(0);

        String tidemark = "tidemark() { " + quoted(Command.command(List.of())) + " \"$@\"; }\n";
        assertEquals(
                0,
                start(SERVER.url(), "sh", "-ec", tidemark + recipe.replace("flights", "late"))
                        .waitFor());

        assertEquals(List.of("origin,delay", "SFO,10.0"), output());
        List<String> rows = Files.readAllLines(folder.resolve("day.csv"));
        assertEquals(1 + 40_001, rows.size());
        assertTrue(rows.get(0).endsWith(",gate"), rows.get(0));
    }

    private static String quoted(List<String> words) {
        return words.stream().map(word -> "'" + word + "'").collect(Collectors.joining(" "));
    }

    @Test
    void theMetricsOfAServerStandInTheManualByTheirFullNames() {
        assertEquals(201, SERVER.api().append("measured", List.of("1")).status());
        List<String> documented = Page.of("docs/monitoring.md").names("topic", 1);
        List<String> served = Pattern.compile("(?m)^# TYPE tidemark_(\\w+)")
                .matcher(SERVER.api().get("/metrics").text())
                .results()
                .map(found -> found.group(1))
                .toList();
        assertTrue(served.contains("stream_live_events"), served::toString);
        assertEquals(
                List.of(),
                served.stream().filter(name -> !documented.contains(name)).toList());
    }
}
