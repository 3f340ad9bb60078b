package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.client.Gap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Programs that were written against a release keep working. {@link SamplesIT} checks the names of metrics. */
class SurfaceTest {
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

    @ParameterizedTest
    @MethodSource("dev.tidemark.release.Release#all")
    void nothingThatAReleaseOfferedIsChangedOrGone(Path release) throws IOException {
        List<String> gone = new ArrayList<>(Files.readAllLines(release.resolve(Release.SURFACE)));
        assertFalse(gone.isEmpty());
        var offered = Surface.lines();
        gone.removeAll(offered);
        // A command's argument may become optional. Its own line shows that it is still taken.
        gone.removeIf(line ->
                line.startsWith("command ") && offered.contains(line.replace(" demands [argument]", " demands []")));
        assertEquals(List.of(), gone, "add something new instead, and keep these");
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

    @Test
    void aGapCanBeMadeWithoutItsSize() {
        assertEquals(new Gap("a", "b", "lost", null, 0), new Gap("a", "b", "lost", null));
    }
}
