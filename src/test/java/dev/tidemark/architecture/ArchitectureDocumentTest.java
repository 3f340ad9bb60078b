package dev.tidemark.architecture;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.manual.Page;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** ARCHITECTURE.md stays true: its packages are the packages, and every class or test that it names is there. */
class ArchitectureDocumentTest {
    private static final Path ROOT = Path.of("src");
    private static final Pattern TABLE_PACKAGE = Pattern.compile("^\\| `([a-z]+)` \\|");
    private static final Pattern CLASS_NAME = Pattern.compile("`(?:[a-z]+\\.)?([A-Z][A-Za-z]+)(?:\\.[A-Z][A-Za-z]+)?`");

    private static final Pattern FAILURE_TAG = Pattern.compile("@Tag\\(\"failure-(\\d+)\"\\)");

    private static List<String> document() throws IOException {
        return Files.readAllLines(Path.of("ARCHITECTURE.md"));
    }

    @Test
    void itsPackagesAreThePackages() throws IOException {
        Set<String> named = new TreeSet<>();
        for (String line : document()) {
            Matcher matcher = TABLE_PACKAGE.matcher(line);
            if (matcher.find()) {
                named.add(matcher.group(1));
            }
        }
        Path main = ROOT.resolve("main/java/dev/tidemark");
        try (Stream<Path> folders = Files.list(main)) {
            Set<String> there = folders.filter(Files::isDirectory)
                    .map(folder -> folder.getFileName().toString())
                    .collect(Collectors.toCollection(TreeSet::new));
            assertEquals(there, named);
        }
    }

    @Test
    void itsVerticlesAreTheVerticles() throws IOException {
        Pattern topLevel = Pattern.compile(
                "(?m)^(?:\\w+ )*class (\\w+)[^{]*\\b(?:VerticleBase|AbstractVerticle|Verticle|Deployable)\\b");
        try (Stream<Path> files = Files.walk(ROOT.resolve("main/java"))) {
            Set<String> there = files.filter(Files::isRegularFile)
                    .flatMap(file ->
                            topLevel.matcher(Page.of(file.toString()).text()).results())
                    .map(found -> found.group(1))
                    .collect(Collectors.toCollection(TreeSet::new));
            assertEquals(there, new TreeSet<>(Page.of("ARCHITECTURE.md").names("verticle", 0)));
            assertTrue(Page.code(Page.of("README.md").prose()).containsAll(there), "the README names each verticle");
        }
    }

    @Test
    void everyClassItNamesIsThere() throws IOException {
        Set<String> sources;
        try (Stream<Path> files = Files.walk(ROOT)) {
            sources = files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".java"))
                    .map(name -> name.substring(0, name.length() - ".java".length()))
                    .collect(Collectors.toSet());
        }
        int named = 0;
        List<String> lines = new ArrayList<>(document());
        lines.addAll(Files.readAllLines(Path.of("docs/design.md")));
        lines.add(Page.of("CONTRIBUTING.md")
                .text()
                .split("\n## Where something new goes\n", 2)[1]
                .split("\n## ", 2)[0]);
        for (String line : lines) {
            Matcher matcher = CLASS_NAME.matcher(line);
            while (matcher.find()) {
                String name = matcher.group(1);
                named++;
                boolean command = name.equals(name.toUpperCase(java.util.Locale.ROOT));
                assertTrue(command || sources.contains(name), "a document names " + name + ", which isn't there");
            }
        }
        assertTrue(named > 20);
    }

    /** The rows of the first table of failures, in its order: each has a test on a real Redis and real files that is tagged with its number. */
    @Test
    void everyFailureIsShownByATest() throws IOException {
        int rows = Page.of("docs/failures.md").table("failure").size();
        try (Stream<Path> files = Files.walk(ROOT.resolve("test"))) {
            List<Integer> tagged = files.map(Path::toString)
                    .filter(file -> file.endsWith("IT.java"))
                    .flatMap(file -> FAILURE_TAG.matcher(Page.of(file).text()).results())
                    .map(tag -> Integer.valueOf(tag.group(1)))
                    .distinct()
                    .sorted()
                    .toList();
            assertEquals(IntStream.rangeClosed(1, rows).boxed().toList(), tagged);
        }
    }

    @Test
    void itIsShortEnoughToBeRead() throws IOException {
        int words = String.join(" ", document()).trim().split("\\s+").length;
        assertTrue(words <= 1_500, words + " words");
    }
}
