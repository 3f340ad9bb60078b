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
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;

/**
 * A file of {@code src/test/mutants}: one sentence, lines {@code Test: Class#method}, and a diff of {@code src/main}. A hunk is found by
 * its code alone, so line numbers, comment lines and layout may change.
 */
record Patch(String name, String text) {
    private static final Path FOLDER = Path.of("src/test/mutants");
    private static final Path TESTS = Path.of("src/test/java");
    private static final Pattern TEST = Pattern.compile("(?m)^Test: ([\\w.]+)#(\\w+) ?(.*)$");
    /** The star of a comment has an odd indentation, and that of a wrapped multiplication an even one. */
    private static final Pattern COMMENT_LINE =
            Pattern.compile("(?m)^(?: *//| */\\*.*\\*/$| */\\*(?!.*\\*/)|(?:  )* \\*).*");

    /**
     * A test that must fail with the patch.
     *
     * @param words the rest of the test's line, which the failure must contain; may be empty
     */
    record Catcher(Method test, String words) {}

    static List<String> names() throws IOException {
        return Disk.entries(FOLDER).stream()
                .map(file -> file.getFileName().toString().replace(".patch", ""))
                .sorted()
                .toList();
    }

    static Patch read(String name) throws IOException {
        return new Patch(name, Files.readString(FOLDER.resolve(name + ".patch")));
    }

    List<Catcher> catchers() throws IOException, ClassNotFoundException {
        List<Catcher> catchers = new ArrayList<>();
        for (Matcher line = TEST.matcher(text); line.find(); ) {
            catchers.add(new Catcher(test(line), line.group(3)));
        }
        assertFalse(catchers.isEmpty(), name + " needs a line 'Test: Class#method'");
        return catchers;
    }

    /** The class needs a package only if its name is ambiguous. */
    private Method test(Matcher line) throws IOException, ClassNotFoundException {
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
    Map<Path, String> apply() throws IOException {
        Map<Path, String> changed = new TreeMap<>();
        for (String diff : partsAfter("--- a/(?=src/main/java/)", text)) {
            Path file = Path.of(diff.substring(0, diff.indexOf('\n')));
            changed.put(file, apply(diff, Files.readString(file)));
        }
        assertFalse(changed.isEmpty(), name + " changes nothing in src/main/java");
        return changed;
    }

    /** Applies the hunks of one file. The result has no comment lines. */
    String apply(String diff, String source) {
        String code = withoutComments(source);
        for (String hunk : partsAfter("@@ -", diff)) {
            code = replace(code, side(hunk, "-"), side(hunk, "+"));
        }
        return code;
    }

    private String replace(String code, String before, String after) {
        int[] visible = IntStream.range(0, code.length())
                .filter(at -> !Character.isWhitespace(code.charAt(at)))
                .toArray();
        String dense = withoutSpace(code);
        String sought = withoutSpace(before);
        int at = dense.indexOf(sought);
        assertTrue(at >= 0, () -> name + " expects these lines:\n" + before);
        assertEquals(
                at, dense.lastIndexOf(sought), () -> name + " fits several places, and needs more context:\n" + before);
        return code.substring(0, visible[at]) + after.strip() + code.substring(visible[at + sought.length() - 1] + 1);
    }

    private static String withoutComments(String source) {
        return COMMENT_LINE.matcher(source).replaceAll("");
    }

    private static String withoutSpace(String code) {
        return code.replaceAll("\\p{javaWhitespace}+", "");
    }

    private static List<String> partsAfter(String startOfLine, String text) {
        return Stream.of(text.split("(?m)^" + startOfLine, -1)).skip(1).toList();
    }

    private static String side(String hunk, String sign) {
        return withoutComments(hunk.lines()
                .filter(line -> line.startsWith(" ") || line.startsWith(sign))
                .map(line -> line.substring(1))
                .collect(Collectors.joining("\n")));
    }
}
