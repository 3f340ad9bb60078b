package dev.tidemark.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests take seeds, waits and goals for real time from one class each, so that every run means the same. */
class SteadyTestsTest {
    enum Rule {
        CHANCE("Seed", "Random\\(\\)|ThreadLocalRandom|Math\\.random|shuffle\\(\\w+\\)", "new SplittableRandom()"),
        SEED_FROM_THE_CLOCK(
                "Seed",
                "(seed =|Seed =|SEED =|Random\\()[^;]*(nanoTime|currentTimeMillis)",
                "long seed = System.nanoTime();"),
        OWN_SEED_PROPERTY("Seed", "get\\w+\\(\"(tidemark\\.)?seed\"", "Long.getLong(\"tidemark.seed\", 1)"),
        OWN_WAIT("Waiting", "awaitility\\.Awaitility|\\.atMost\\(|\\.forever\\(", "await().atMost(PATIENCE)"),
        OWN_DEADLINE(
                "Waiting",
                "\\.(get|poll|await|tryAcquire|orTimeout)\\(\\d+, (TimeUnit\\.)?(SECONDS|MINUTES)",
                "result.get(5, TimeUnit.SECONDS)"),
        OWN_REQUEST_TIMEOUT(
                "Waiting", "\\.(connectT|t)imeout\\(Duration\\.ofSeconds", "request.timeout(Duration.ofSeconds(15))"),
        OWN_LONG_LOOP(
                "Waiting", "nanoTime\\(\\) \\+ \\d\\d+(_000){3}", "untilNs = System.nanoTime() + 30_000_000_000L"),
        OWN_SLEEP("Waiting", "(Thread|SECONDS)\\.sleep\\(", "Thread.sleep(100)"),
        BOUND_ON_REAL_TIME(
                "Speed",
                "assertTimeout|assertTrue\\(\\s*System\\.(nanoTime|currentTimeMillis)\\(\\) - \\w+ <",
                "assertTrue(System.nanoTime() - beganNs < 900)");

        final String owner;
        final Pattern refused;
        final String example;

        Rule(String owner, String refused, String example) {
            this.owner = owner;
            this.refused = Pattern.compile(refused);
            this.example = example;
        }
    }

    @ParameterizedTest
    @EnumSource
    void noTestBreaks(Rule rule) throws IOException {
        assertTrue(rule.refused.matcher(rule.example).find(), "the rule misses its own example");
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(Path.of("src", "test", "java"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (!file.endsWith("support/" + rule.owner + ".java") && !file.endsWith("SteadyTestsTest.java")) {
                    rule.refused
                            .matcher(Files.readString(file))
                            .results()
                            .forEach(match -> found.add(file + ": " + match.group()));
                }
            }
        }
        assertEquals(List.of(), found, "use support." + rule.owner + " instead");
    }
}
