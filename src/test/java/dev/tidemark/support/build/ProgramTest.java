package dev.tidemark.support.build;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProgramTest {
    @Test
    void continuousIntegrationInstallsEveryProgramAndRequiresThem() throws IOException {
        String script = Files.readString(Path.of(".ci", "install"));
        for (Program program : Program.values()) {
            String needed = " " + program.names.get(0) + ":" + program.debianPackage;
            assertTrue(script.contains(needed), ".ci/install lacks" + needed);
        }
        assertTrue(Files.readString(Path.of(".ci", "with-programs")).contains("export PROGRAMS=required"));
        for (String name : List.of("run", "integration")) {
            String run = Files.readString(Path.of(".ci", name));
            assertTrue(run.contains("\n.ci/install\nsource .ci/with-programs\n"), name);
        }
    }
}
