package dev.tidemark.server.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code conf/tidemark.yaml} against the table of keys. */
class ConfigurationFileTest {
    private static final Path ANNOTATED = Path.of("conf", "tidemark.yaml");
    private static final List<ConfigurationKey<?>> KEYS = ConfigurationKey.all().stream()
            .filter(Predicate.not(ConfigurationKey::isForTests))
            .toList();

    /** The annotated file without the # before each key. */
    private Path uncommented;

    @BeforeEach
    void uncomment(@TempDir Path dir) throws IOException {
        uncommented = Files.writeString(
                dir.resolve("all.yaml"), Files.readString(ANNOTATED).replaceAll("(?m)^( *)#(?=[a-z])", "$1"));
    }

    @Test
    void aCopyOfTheAnnotatedFileSetsNothing() {
        assertEquals(Set.of(""), Set.copyOf(ConfigurationFile.read(ANNOTATED).values()));
    }

    @Test
    void oneStartNamesAllRetiredKeysAndValues() throws IOException {
        Files.writeString(uncommented, """
                archive: {blocks: true, young_bytes: default, file_bytes: default}
                test: {clock_offset: 0s, clock_rate: 1, clock_file: none}
                """);
        String message = assertThrows(
                        ConfigurationException.class,
                        () -> ConfigurationLoader.load(uncommented, Map.of(), Map.of(), Configuration.Start.NORMAL))
                .getMessage();
        assertEquals(
                "archive.blocks archive.file_bytes test.clock_offset test.clock_rate test.clock_file archive.young_bytes",
                message.replaceAll(":.*", "").replace('\n', ' '));
    }

    @Test
    void theAnnotatedFileAndTheLoaderKnowTheSameKeys() {
        List<String> inTable =
                KEYS.stream().map(ConfigurationKey::name).sorted().toList();
        List<String> inFile =
                ConfigurationFile.read(uncommented).keySet().stream().sorted().toList();
        assertEquals(inTable, inFile);
    }

    @Test
    void theAnnotatedFileHoldsTheDefaults() {
        Map<String, String> file = ConfigurationFile.read(uncommented);
        for (ConfigurationKey<?> key : KEYS) {
            assertEquals(key.defaultText(), file.get(key.name()), key.name());
        }
    }

    @Test
    void loadingTheAnnotatedFileChangesNothing() {
        Configuration.Start start = Configuration.Start.NORMAL;
        assertEquals(
                ConfigurationLoader.load(null, Map.of(), Map.of(), start),
                ConfigurationLoader.load(ANNOTATED, Map.of(), Map.of(), start));
    }

    @Test
    void everySectionAndEveryTopLevelKeyOfTheAnnotatedFileIsExplained() throws IOException {
        List<String> unexplained = new ArrayList<>();
        String before = "";
        boolean grouped = false;
        for (String line : Files.readAllLines(uncommented)) {
            boolean comment = line.strip().startsWith("#");
            boolean section = line.endsWith(":");
            // A comment holds for the keys below it, up to the next empty line or section.
            grouped = comment || (grouped && !line.isBlank() && !section);
            if (!line.isBlank() && !comment && !section && !grouped) {
                unexplained.add(line + " (after: " + before + ")");
            }
            before = line;
        }
        assertTrue(unexplained.isEmpty(), unexplained::toString);
    }
}
