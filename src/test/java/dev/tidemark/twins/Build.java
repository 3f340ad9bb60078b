package dev.tidemark.twins;

import dev.tidemark.support.SharedClasses;
import dev.tidemark.support.build.TestJvms;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A folder with the sources of one commit, and its {@code target/tidemark.jar}. */
record Build(String version, Path folder) {
    static Build in(String folder) {
        try {
            Path path = Path.of(folder).toRealPath();
            Build build = new Build(
                    new JsonObject(Files.readString(path.resolve("package.json"))).getString("version"), path);
            if (!Files.isRegularFile(Path.of(build.jar()))) {
                throw new IllegalArgumentException("there is no " + build.jar() + "; run packaging/build there");
            }
            return build;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Flags that save a JVM with this jar processor time. */
    List<String> flags() {
        List<String> flags = new ArrayList<>(List.of(TestJvms.FIRST_COMPILER, "-XX:+UseSerialGC"));
        flags.addAll(SharedClasses.use(Path.of(jar())));
        return flags;
    }

    String jar() {
        return folder.resolve("target/tidemark.jar").toString();
    }
}
