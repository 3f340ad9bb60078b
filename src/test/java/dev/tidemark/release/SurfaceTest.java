package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.manual.UpgradeSteps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Programs that were written against the last release keep working. {@link SamplesIT} checks the names of metrics. */
class SurfaceTest {
    private static final Path REMOVED = Release.FOLDER.resolve("removed.txt");
    private static final String API = """
            paths:
              /a:
                get:
                  parameters: [{name: n, in: query, required: false, schema: {type: integer, default: 10}}]
                  responses:
                    '200': {content: {application/json: {schema: {$ref: '#/components/schemas/A'}}}}
            components:
              schemas:
                A: {type: object, required: [id], properties: {id: {type: string}, why: {enum: [lost, expired]}}}
            """;

    @Test
    void nothingThatTheLastReleaseOfferedIsGoneWithoutAnUpgradeStep() throws IOException {
        List<String> gone = new ArrayList<>(Files.readAllLines(Release.last().resolve(Release.SURFACE)));
        assertFalse(gone.isEmpty());
        var offered = Surface.lines();
        gone.removeAll(offered);
        // A command's argument may become optional. Its own line shows that it is still taken.
        gone.removeIf(line ->
                line.startsWith("command ") && offered.contains(line.replace(" demands [argument]", " demands []")));
        for (String entry : Files.readAllLines(REMOVED)) {
            if (!entry.startsWith("#")) {
                String[] parts = entry.split(" => ", 2);
                assertTrue(gone.removeIf(line -> line.matches(parts[0])), () -> "nothing is gone for " + entry);
                assertTrue(UpgradeSteps.have(parts[1]), () -> "the changelog lacks the step of " + entry);
            }
        }
        assertEquals(List.of(), gone, "keep these, or name their upgrade step in " + REMOVED);
    }

    @ParameterizedTest
    @CsvSource({
        "/a:, /b:",
        "name: n, name: m",
        "required: false, required: true",
        "default: 10, default: 20",
        "'id: {type: string}', 'id: {type: integer}'",
        "'required: [id]', 'required: []'",
        "'lost, expired', lost"
    })
    void aChangeOfTheApiTakesALineAway(String before, String after) {
        assertFalse(ApiSurface.ofHttp(API.replace(before, after)).containsAll(ApiSurface.ofHttp(API)));
    }
}
