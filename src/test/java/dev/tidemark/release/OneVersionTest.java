package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Packages, images and the manual name the version of {@code pom.xml}. */
class OneVersionTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            CHANGELOG.md,                    '## '
            conf/cluster/compose.yaml,       image: tidemark:
            docs/java.md,                    <version>
            docs/testing.md,                 <version>
            loadtest/jmh/benchmarks/pom.xml, <version>
            package.json,                    '"version": "'
            packaging/Containerfile,         -t tidemark:
            packaging/compose.yaml,          image: tidemark:
            packaging/helm/Chart.yaml,       'appVersion: '
            packaging/helm/Chart.yaml,       'version: '
            packaging/npm/package.json,      '"version": "'
            src/main/python/pyproject.toml,  'version = "'
            """)
    void eachPlaceHasTheSameVersion(String file, String before) throws IOException {
        assertEquals(firstVersion("pom.xml", "<version>"), firstVersion(file, before));
    }

    private static String firstVersion(String file, String before) throws IOException {
        Matcher version =
                Pattern.compile(Pattern.quote(before) + "([\\w.-]+)").matcher(Files.readString(Path.of(file)));
        assertTrue(version.find(), file + " has no " + before);
        return version.group(1);
    }
}
