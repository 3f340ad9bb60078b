package dev.tidemark.client.scenarios;

import dev.tidemark.support.LineProgram;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.TestJvms;
import java.util.List;
import java.util.stream.Stream;

/** Runs commands of the jar as processes of their own. */
final class Command {
    private Command() {}

    static LineProgram start(String... words) {
        return new LineProgram(Stream.concat(jar().stream(), Stream.of(words)).toArray(String[]::new));
    }

    /** Runs a line of bash, in which {@code tidemark} is the jar, and prints the exit codes of its last pipe. */
    static LineProgram inShell(String url, String line) {
        String script =
                "jar=(\"$@\"); tidemark() { \"${jar[@]}\" \"$@\"; }; " + line + "; echo \"exit ${PIPESTATUS[*]}\"";
        return new LineProgram(
                Stream.concat(Stream.of("env", "TIDEMARK_URL=" + url, "bash", "-c", script, "-"), jar().stream())
                        .toArray(String[]::new));
    }

    /** The lines that aren't notes. */
    static List<String> output(LineProgram command) {
        return command.lines().stream()
                .filter(line -> !line.startsWith("tidemark: "))
                .toList();
    }

    private static List<String> jar() {
        return List.of(ServerProcess.java(), TestJvms.FIRST_COMPILER, "-XX:+UseSerialGC", "-jar", ServerProcess.jar());
    }
}
