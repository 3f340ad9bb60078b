package dev.tidemark.support;

import dev.tidemark.runtime.OperatingSystem;
import org.junit.jupiter.api.function.Executable;

/** Runs code of this JVM as on another operating system. */
public final class Imitated {
    private Imitated() {}

    public static void on(String system, Executable code) throws Throwable {
        System.setProperty(OperatingSystem.IMITATED, system);
        try {
            code.execute();
        } finally {
            System.clearProperty(OperatingSystem.IMITATED);
        }
    }
}
