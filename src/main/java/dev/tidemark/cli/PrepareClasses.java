package dev.tidemark.cli;

import dev.tidemark.server.ServerClasses;
import java.io.IOException;
import java.nio.file.Path;

/** Writes the JVM's archive of the server's classes if {@code bin/tidemark} asks for that: at once for {@code --prepare}, or after a server's start. */
final class PrepareClasses {
    /** The launcher sets this property to the archive's path if the archive is missing, and may be written. */
    private static final String WANTED = "tidemark.classes";

    private PrepareClasses() {}

    /** @param args the archive's path */
    public static void main(String[] args) throws InterruptedException {
        try {
            new ServerClasses(Path.of(args[0]), ServerTraining.class).write();
        } catch (IOException e) {
            System.err.println("tidemark: the classes can't be prepared in " + args[0] + ": " + e);
            System.exit(1);
        }
    }

    static void laterIfWanted() {
        String wanted = System.getProperty(WANTED);
        if (wanted != null) {
            new ServerClasses(Path.of(wanted), ServerTraining.class).writeLater();
        }
    }
}
