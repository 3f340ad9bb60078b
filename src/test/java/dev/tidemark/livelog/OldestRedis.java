package dev.tidemark.livelog;

import dev.tidemark.livelog.process.RedisBinary;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;

/** Redis 6.2, the oldest that Tidemark supports. Only tests have it. */
public final class OldestRedis {
    private static final Path FOLDER = Path.of("target", "redis-bin");

    private OldestRedis() {}

    /** Redis 6.2, or the shipped Redis on a system that can't run it: on x86-64, it needs glibc 2.34 and OpenSSL 3. */
    public static synchronized RedisBinary orShipped() throws IOException {
        String resource = System.getProperty("os.arch").equals("aarch64")
                ? "/redis-server-6.2.7-linux-arm64"
                : "/redis-server-6.2.6-v5-linux-amd64";
        Path executable = Files.createDirectories(FOLDER).resolve("redis-server");
        try (var unused = TestJvms.lock("redis");
                InputStream in = OldestRedis.class.getResourceAsStream(resource)) {
            if (!Files.isExecutable(executable)) {
                Files.write(executable, in.readAllBytes());
                Files.setPosixFilePermissions(executable, PosixFilePermissions.fromString("rwxr-xr-x"));
            }
            return RedisBinary.find(FOLDER.toString(), FOLDER, false);
        }
    }
}
