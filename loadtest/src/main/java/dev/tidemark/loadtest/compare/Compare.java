package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.system.Machine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** The main class of {@code loadtest/compare}. Starts one of the {@link Runs}. */
public final class Compare {

    private static final int FAILED_EXIT = 1;
    private static final int USAGE_EXIT = 2;

    private Compare() {}

    public static void main(String[] arguments) throws InterruptedException {
        try {
            if (List.of(arguments).contains("--help")) {
                System.out.print(CommandLine.usage());
            } else if (List.of(arguments).contains("--trials")) {
                Runs.ALL.forEach(run -> System.out.println(run.trial()));
            } else if (List.of(arguments).contains("--needs")) {
                System.out.println(String.join(" ", CommandLine.needs(arguments)));
            } else {
                CompareOptions options = CommandLine.parse(arguments);
                String machine = Machine.description(options.data());
                System.out.println(machine);
                CommandLine.runOf(arguments).measure(options, new Output(options, machine, command(arguments)));
            }
        } catch (IllegalArgumentException e) {
            System.err.println(e.getMessage() + "\nloadtest/compare --help lists all runs and options");
            System.exit(USAGE_EXIT);
        } catch (IOException e) {
            System.err.println(e.getMessage());
            System.exit(FAILED_EXIT);
        }
    }

    /** The command as the results show it, ready for a shell: of the files that it names, only the last part of the path. */
    static String command(String... arguments) {
        StringBuilder command = new StringBuilder("loadtest/compare");
        for (int i = 0; i < arguments.length; i++) {
            boolean file = i > 0
                    && List.of("--old", "--jar", "--samples", "--build", "--java-home")
                            .contains(arguments[i - 1]);
            String word = file ? String.valueOf(Path.of(arguments[i]).getFileName()) : arguments[i];
            if (file && word.endsWith(".jar") && arguments[i].endsWith("target/tidemark.jar")) {
                word = arguments[i - 1].substring(2) + "/target/" + word; // the jar's checkout has its launcher
            }
            command.append(' ').append(word.matches("[\\w.,:=+/-]+") ? word : "'" + word.replace("'", "'\\''") + "'");
        }
        return command.toString();
    }
}
