package dev.tidemark.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The flags that {@code bin/tidemark} chooses, seen by a {@code java} that notes its arguments. */
class LauncherTest {
    @TempDir
    Path dir;

    private String flags(int version, Map<String, String> environment, String command) throws Exception {
        return flags("JAVA_VERSION=\"" + version + ".0.1\"\n", environment, command);
    }

    private String flags(String release, Map<String, String> environment, String command) throws Exception {
        Path home = Files.createTempDirectory(dir, "home");
        Path bin = Files.createDirectory(home.resolve("bin"));
        Files.createFile(Files.createDirectory(home.resolve("target")).resolve("tidemark.jar"));
        Files.writeString(home.resolve("release"), release);
        assertTrue(Files.writeString(bin.resolve("java"), "#!/bin/sh\necho \"$@\" >> \"$HOME/calls\"\n")
                .toFile()
                .setExecutable(true));
        ProcessBuilder builder = new ProcessBuilder(
                "sh",
                Files.copy(Path.of("bin", "tidemark"), bin.resolve("tidemark")).toString(),
                command);
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().putAll(Map.of("HOME", home.toString(), "JAVA_HOME", home.toString()));
        builder.environment().putAll(environment);
        assertEquals(0, builder.start().waitFor());
        return Files.readString(home.resolve("calls"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS", "_JAVA_OPTIONS"})
    void aUsersCollectorReplacesOurs(String variable) throws Exception {
        assertTrue(flags(17, Map.of(variable, "-Xmx1g"), "--version").contains("+UseSerialGC"));
        String flags = flags(17, Map.of(variable, "-Xmx1g -XX:+UseZGC"), "--version");
        assertTrue(flags.contains("-Xshare:dump") && !flags.contains("-XX:+Use"), flags);
    }

    @Test
    void theServerIsAskedForItsClassesOnceAndThenStartsWithThem() throws Exception {
        Map<String, String> environment =
                Map.of("XDG_CACHE_HOME", dir.toString(), "PATH", pathWith(Map.of("stat", "printf 7-8-")));
        Path classes = dir.resolve("tidemark/7-8-server-classes");
        assertTrue(flags(17, environment, "serve").contains(" -Dtidemark.classes=" + classes + " -jar"));
        Files.createFile(classes);
        assertFalse(flags(17, environment, "serve").contains("classes"), "a failure isn't repeated");
        Files.writeString(classes, "prepared");
        String flags = flags(17, environment, "serve");
        assertTrue(flags.contains("-XX:SharedArchiveFile=" + classes) && !flags.contains("-Dtidemark.classes"), flags);

        Map<String, String> withOwn = new HashMap<>(environment);
        withOwn.put("JDK_JAVA_OPTIONS", "-Xshare:off");
        assertFalse(flags(17, withOwn, "serve").contains("classes"));
    }

    @Test
    void theServerStartsWithoutACache() throws Exception {
        String flags = flags(17, Map.of("XDG_CACHE_HOME", "/dev/null/cache"), "serve");
        assertTrue(flags.endsWith("tidemark.jar serve\n") && !flags.contains("classes"), flags);
    }

    @Test
    void theMarkingThresholdHasTheNameThatTheJvmKnows() throws Exception {
        assertTrue(flags(26, Map.of(), "serve").contains("-XX:InitiatingHeapOccupancyPercent=60"));
        assertTrue(flags(27, Map.of(), "serve").contains("-XX:G1IHOP=60"));
    }

    @Test
    void theExperimentalFlagIsLeftOutWhereItMayBeRefused() throws Exception {
        assertTrue(flags(25, Map.of(), "serve").contains("+UnlockExperimentalVMOptions -XX:G1ExpandBy"));
        for (String flags : List.of(
                flags(26, Map.of(), "serve"),
                flags(17, Map.of("JDK_JAVA_OPTIONS", "-XX:-UnlockExperimentalVMOptions"), "serve"))) {
            assertTrue(flags.contains("InvokesConcurrent -XX:FreqInlineSize"), flags);
        }
    }

    @Test
    void aUsersShareOfPausesReplacesOurs() throws Exception {
        assertTrue(flags(17, Map.of(), "serve").contains("-XX:GCTimeRatio=2"));
        assertFalse(flags(17, Map.of("JDK_JAVA_OPTIONS", "-XX:GCTimeRatio=20"), "serve")
                .contains("GCTimeRatio=2"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"serve", "--version"})
    void eachFlagThatAUserNamesIsLeftOutAndNoOther(String command) throws Exception {
        List<String> ours = ownFlags(flags(25, Map.of(), command));
        assertTrue(ours.size() >= 5, ours::toString);
        for (String flag : ours) {
            String users = flag.contains("=") ? flag.replaceFirst("=.*", "=7") : flag.replace("-XX:+", "-XX:-");
            if (flag.matches(".*(IHOP|Occupancy|SerialGC|Experimental).*")) {
                // These have rules of their own.
                continue;
            }
            Path file = Files.writeString(dir.resolve("options"), "# -XX:GCTimeRatio=1\n" + users + "\n");
            for (Map<String, String> environment : List.of(
                    Map.of("JDK_JAVA_OPTIONS", "-Xmx1g " + users + " -Da=*"),
                    Map.of("JAVA_TOOL_OPTIONS", users),
                    Map.of("JDK_JAVA_OPTIONS", "@" + file),
                    Map.of("JAVA_TOOL_OPTIONS", "-XX:VMOptionsFile=" + file))) {
                List<String> expected = new ArrayList<>(ours);
                expected.remove(flag);
                List<String> given = new ArrayList<>(ownFlags(flags(25, environment, command)));
                Stream.of(expected, given).forEach(list -> list.remove("-XX:+UseSerialGC"));
                assertEquals(expected, given, environment::toString);
            }
        }
    }

    /** The JVM's flags in the last call, without the paths in them. */
    private static List<String> ownFlags(String calls) {
        return Stream.of(calls.lines()
                        .reduce((first, second) -> second)
                        .orElseThrow()
                        .split(" "))
                .filter(word -> word.startsWith("-XX:") || word.startsWith("--sun"))
                .map(word -> word.replaceFirst("=/.*", "=FILE"))
                .toList();
    }

    /** A PATH that begins with these scripts, by name. */
    private String pathWith(Map<String, String> scripts) throws IOException {
        Path bin = Files.createDirectories(dir.resolve("usr/bin"));
        for (var script : scripts.entrySet()) {
            assertTrue(Files.writeString(bin.resolve(script.getKey()), "#!/bin/sh\n" + script.getValue())
                    .toFile()
                    .setExecutable(true));
        }
        return bin + ":" + System.getenv("PATH");
    }

    @Test
    void theJavaAndStatOfMacOsAreUnderstood() throws Exception {
        String path = pathWith(Map.of(
                "java", "exec \"$HOME/bin/java\" \"$@\"",
                "java_home", "echo \"$HOME\"",
                "stat", "[ \"$3\" = -f ] && printf 7-8-"));
        String flags = flags(25, Map.of("PATH", path, "JAVA_HOME", ""), "--version");
        assertTrue(flags.contains("unsafe-memory-access=allow"), flags);
        assertTrue(flags.contains("/7-8-classes -Dtidemark.terminals= -jar"), flags);
    }

    @Test
    void aJavacWithoutAJdkStopsTheBuild() throws Exception {
        String path = pathWith(Map.of("javac", "exit 1", "mvn", "exit 0"));
        Process build = new ProcessBuilder("env", "PATH=" + path, "packaging/build").start();
        assertTrue(new String(build.getErrorStream().readAllBytes(), StandardCharsets.UTF_8).contains("needs a JDK"));
        assertEquals(1, build.waitFor());
    }

    @Test
    void openJ9GetsNoFlagsForTheLog() throws Exception {
        assertTrue(flags(17, Map.of(), "--version").contains("-Xlog:disable"));
        String flags = flags("JAVA_VERSION=\"17.0.1\"\nJVM_VARIANT=\"Openj9\"\n", Map.of(), "--version");
        assertTrue(flags.endsWith("--version\n") && !flags.contains("-Xlog"), flags);
    }
}
