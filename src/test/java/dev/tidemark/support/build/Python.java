package dev.tidemark.support.build;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.util.stream.Stream;

/** Finds an interpreter that can run the Python client. */
public final class Python {
    /** Null before the first search. */
    private static String found;

    private Python() {}

    public static synchronized String forTheClient() {
        if (found == null) {
            found = search();
        }
        return found;
    }

    private static String search() {
        return Stream.of(Program.PYTHON.path(), "/usr/bin/python3")
                .filter(Python::runsTheClient)
                .findFirst()
                .orElseThrow(() -> Program.PYTHON.missing("is older than 3.10, or lacks httpx (python3-httpx)"));
    }

    private static boolean runsTheClient(String python) {
        ProcessBuilder probe = new ProcessBuilder("env", python, "-c", "import httpx; from contextlib import aclosing");
        return assertDoesNotThrow(() -> probe.start().waitFor()) == 0;
    }
}
