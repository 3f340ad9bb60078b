package dev.tidemark.livelog.process;

import dev.tidemark.livelog.redis.RedisFacts;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A Redis server that can be run: {@code redis-server} or {@code valkey-server} of the PATH, else the one that the embedded-redis library
 * ships. Blocking, for worker threads.
 *
 * @param executable its file
 * @param version such as {@code 7.0.15}
 */
public record RedisBinary(Path executable, String version) {
    private static final String REDIS = "redis-server";
    private static final String VALKEY = "valkey-server";
    private static final Pattern VERSION = Pattern.compile("\\bv=(\\d+\\.\\d+\\.\\d+)");
    private static final Pattern DENIED = Pattern.compile("\\berror(=|: )13\\b");
    private static final int VERSION_TIMEOUT_S = 10;
    private static final String SHIPPED_VERSION = "7.0.15";

    /**
     * Finds a Redis server on a PATH, or else puts the shipped one into the directory.
     *
     * @param valkeyFirst true to prefer Valkey, because it wrote the data
     */
    public static RedisBinary find(String path, Path directory, boolean valkeyFirst) throws IOException {
        for (String name : valkeyFirst ? List.of(VALKEY, REDIS) : List.of(REDIS, VALKEY)) {
            for (String folder : path.split(Pattern.quote(File.pathSeparator), -1)) {
                Path candidate = folder.isEmpty() ? null : Path.of(folder, name);
                if (candidate != null && Files.isExecutable(candidate) && !Files.isDirectory(candidate)) {
                    Matcher version = VERSION.matcher(output(candidate));
                    if (version.find() && RedisFacts.isAtLeast(version.group(1), 6, 2)) {
                        return new RedisBinary(candidate.toAbsolutePath(), version.group(1));
                    }
                }
            }
        }
        return shipped(directory);
    }

    /** True for the file of the Redis from the jar, by whichever path it is reached. */
    static boolean isShipped(Path executable) {
        return String.valueOf(executable.getFileName()).startsWith(REDIS + "-" + SHIPPED_VERSION + "-");
    }

    /** True if this is Valkey, which some systems also install under the name of Redis. */
    boolean isValkey() throws IOException {
        return executable.toRealPath().endsWith(VALKEY)
                || executable.endsWith(VALKEY)
                || output(executable).contains("Valkey");
    }

    /** The output of {@code --version}, errors included. A line or two fit into the pipe, so they are read after the end. */
    private static String output(Path executable) throws IOException {
        try {
            Process process = new ProcessBuilder(executable.toString(), "--version")
                    .redirectErrorStream(true)
                    .start();
            try (InputStream printed = process.getInputStream()) {
                return process.waitFor(VERSION_TIMEOUT_S, TimeUnit.SECONDS)
                        ? new String(printed.readNBytes(printed.available()), StandardCharsets.ISO_8859_1)
                        : "it doesn't tell its version";
            } finally {
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        } catch (IOException e) {
            return String.valueOf(e.getMessage());
        }
    }

    /** Name of the library's resource for a machine, or null if there is none. */
    static @Nullable String resource(String os, String arch) {
        String machine = (os.startsWith("Mac") ? "darwin" : os.toLowerCase(Locale.ROOT)) + "-"
                + arch.replace("aarch64", "arm64").replace("x86_64", "amd64");
        String name = REDIS + "-" + SHIPPED_VERSION + "-" + machine;
        return RedisBinary.class.getResource("/" + name) == null ? null : name;
    }

    private static RedisBinary shipped(Path directory) throws IOException {
        String os = System.getProperty("os.name", "");
        String arch = System.getProperty("os.arch", "");
        String resource = resource(os, arch);
        if (resource == null) {
            throw new IOException(
                    "there is no redis-server or valkey-server (6.2 or newer) in the PATH, and none is shipped for "
                            + os + " on " + arch + ": install one, or name a Redis with --redis URL");
        }
        Path executable = extracted(resource, directory);
        String printed = output(executable);
        Matcher version = VERSION.matcher(printed);
        if (!version.find()) {
            throw new IOException(
                    "there is no redis-server or valkey-server (6.2 or newer) in the PATH, and the one that is shipped"
                            + " doesn't run (" + printed.strip() + "): " + hint(printed)
                            + ", or install redis-server, or name a Redis with --redis URL");
        }
        return new RedisBinary(executable, version.group(1));
    }

    /**
     * Advice for a bundled Redis that doesn't run. The binary needs no library that could be missing. Java's message has the error number of the failed start.
     */
    static String hint(String printed) {
        return DENIED.matcher(printed).find()
                ? "see whether the file system of the data directory allows programs (noexec)"
                : "see whether this system allows and can run that program (macOS needs version 14)";
    }

    private static Path extracted(String resource, Path directory) throws IOException {
        Path executable = directory.toAbsolutePath().resolve(resource);
        try (InputStream in = RedisBinary.class.getResourceAsStream("/" + resource)) {
            if (in == null) {
                throw new IOException("the embedded-redis library has no " + resource);
            }
            byte[] bytes = in.readAllBytes();
            if (Files.isExecutable(executable) && Files.size(executable) == bytes.length) {
                return executable;
            }
            Files.createDirectories(directory);
            Path unfinished = directory.resolve(resource + ".tmp");
            Files.write(unfinished, bytes);
            if (!unfinished.toFile().setExecutable(true, true)) {
                throw new IOException("can't make " + unfinished + " executable");
            }
            Files.move(unfinished, executable, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            return executable;
        }
    }
}
