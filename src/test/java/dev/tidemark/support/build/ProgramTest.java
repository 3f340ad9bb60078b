package dev.tidemark.support.build;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class ProgramTest {
    @Test
    void continuousIntegrationInstallsEveryProgramAndRequiresThem() throws IOException {
        String script = Files.readString(Path.of(".ci", "install"));
        for (Program program : Program.values()) {
            String needed = " " + program.names.get(0) + ":" + program.debianPackage;
            assertTrue(script.contains(needed), ".ci/install lacks" + needed);
        }
        String run = Files.readString(Path.of(".ci", "run"));
        assertTrue(run.contains("\n.ci/install\n") && run.contains("export PROGRAMS=required"));
    }
}
