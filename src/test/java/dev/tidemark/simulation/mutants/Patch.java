package dev.tidemark.simulation.mutants;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;

/** A file of {@code src/test/mutants}: one sentence, a line {@code Test: Class#method}, and a diff of {@code src/main}. */
record Patch(String name, String text) {
    private static final Path FOLDER = Path.of("src/test/mutants");
    private static final Path TESTS = Path.of("src/test/java");
    private static final Pattern TEST = Pattern.compile("(?m)^Test: ([\\w.]+)#(\\w+)$");

    static List<String> names() throws IOException {
        return Disk.entries(FOLDER).stream()
                .map(file -> file.getFileName().toString().replace(".patch", ""))
                .sorted()
                .toList();
    }

    static Patch read(String name) throws IOException {
        return new Patch(name, Files.readString(FOLDER.resolve(name + ".patch")));
    }

    /** The test that must fail. Its class needs a package only if the name is ambiguous. */
    Method test() throws IOException, ClassNotFoundException {
        Matcher line = TEST.matcher(text);
        assertTrue(line.find(), name + " needs a line 'Test: Class#method'");
        Path source = Path.of(line.group(1).replace('.', '/') + ".java");
        List<Method> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(TESTS)) {
            for (Path file : files.filter(one -> one.endsWith(source)).toList()) {
                String type =
                        TESTS.relativize(file).toString().replace(".java", "").replace('/', '.');
                found.addAll(AnnotationSupport.findAnnotatedMethods(
                        getClass().getClassLoader().loadClass(type), Testable.class, HierarchyTraversalMode.TOP_DOWN));
            }
        }
        found.removeIf(method -> !method.getName().equals(line.group(2)));
        assertEquals(1, found.size(), name + ": number of tests for '" + line.group() + "'");
        return found.get(0);
    }

    /** The changed sources. Writes nothing. */
    Map<Path, List<String>> apply() throws IOException {
        Map<Path, List<String>> changed = new TreeMap<>();
        for (String diff : partsAfter("--- a/(?=src/main/java/)", text)) {
            Path file = Path.of(diff.substring(0, diff.indexOf('\n')));
            List<String> lines = new ArrayList<>(Files.readAllLines(file));
            partsAfter("@@ -", diff).forEach(hunk -> apply(hunk, lines));
            changed.put(file, lines);
        }
        assertFalse(changed.isEmpty(), name + " changes nothing in src/main/java");
        return changed;
    }

    private void apply(String hunk, List<String> lines) {
        int expected = Integer.parseInt(hunk.split("\\D", 2)[0]) - 1;
        List<String> before = side(hunk, "-");
        List<String> place = IntStream.rangeClosed(0, lines.size() - before.size())
                .boxed()
                .sorted(Comparator.comparingInt(at -> Math.abs(at - expected)))
                .map(at -> lines.subList(at, at + before.size()))
                .filter(before::equals)
                .findFirst()
                .orElseThrow(() -> new AssertionError(name + " expects these lines:\n" + String.join("\n", before)));
        place.clear();
        place.addAll(side(hunk, "+"));
    }

    private static List<String> partsAfter(String startOfLine, String text) {
        return Stream.of(text.split("(?m)^" + startOfLine, -1)).skip(1).toList();
    }

    private static List<String> side(String hunk, String sign) {
        return hunk.lines()
                .filter(line -> line.startsWith(" ") || line.startsWith(sign))
                .map(line -> line.substring(1))
                .toList();
    }
}
