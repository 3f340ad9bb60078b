package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.support.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import javax.tools.ToolProvider;

/** A later version of the server: this build with another {@link StoredFormat}. */
final class NextBuild {
    private static final String SOURCE = """
            package dev.tidemark.event;

            public final class StoredFormat {
                public static int newest() { return %1$d; }

                public static String refusal(String place, int format) { return place + " has format " + format; }
            }
            """;

    private static String made;

    private NextBuild() {}

    /** The same jar for all tests, so that they can reuse its JVMs. */
    static synchronized String jar() throws IOException {
        if (made == null) {
            made = jar(Files.createTempDirectory(Path.of("target"), "next-build"));
        }
        return made;
    }

    /** Makes a jar that has the one class, and takes all others from this build. */
    private static String jar(Path folder) throws IOException {
        Path source =
                Files.writeString(folder.resolve("StoredFormat.java"), SOURCE.formatted(StoredFormat.newest() + 1));
        assertEquals(
                0,
                ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-proc:none", "-cp", ServerProcess.jar(), source.toString()));
        Path jar = folder.resolve("next.jar");
        try (JarFile present = new JarFile(ServerProcess.jar())) {
            Manifest manifest = present.getManifest();
            manifest.getMainAttributes()
                    .put(
                            Attributes.Name.CLASS_PATH,
                            Path.of(present.getName()).toUri().toString());
            try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar), manifest)) {
                out.putNextEntry(new JarEntry("dev/tidemark/event/StoredFormat.class"));
                Files.copy(folder.resolve("StoredFormat.class"), out);
            }
        }
        return jar.toString();
    }
}
