package dev.tidemark.server;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.data.Disk;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * Writes the class data archive (CDS) with which {@code bin/tidemark} starts the server in half the time. The archive fits one jar and one
 * Java, so it is made on the user's machine: one JVM does a training run, and another dumps the classes that it has loaded.
 */
public final class ServerClasses {
    /** Leaves the first seconds to the clients that have waited for the start. */
    private static final long DELAY_MS = 10_000;

    /** The training run takes about 400 MiB, and the server must still be able to grow. */
    private static final long SPARE_BYTES_MIN = 600L << 20;

    private static final long STEP_MINUTES_MAX = 30;
    private static final Path NICE = Path.of("/usr/bin/nice");

    private final Path archive;
    private final Path work;
    private final Class<?> training;
    private boolean isInBackground;

    /** @param training its {@code main} uses a server, on the data directory that the argument names */
    public ServerClasses(Path archive, Class<?> training) {
        this.archive = archive;
        this.training = training;
        work = archive.resolveSibling(archive.getFileName() + ".work");
    }

    /** Writes the archive in the background, for the next start. A failure costs only that start's speed. */
    public void writeLater() {
        isInBackground = true;
        Thread writer = new Thread(this::writeAfterDelay, "tidemark-classes");
        writer.setDaemon(true);
        writer.start();
    }

    private void writeAfterDelay() {
        try {
            Thread.sleep(DELAY_MS);
            writeIfRoom(SpareMemory.bytes());
        } catch (IOException | InterruptedException | IllegalStateException e) {
            LoggerFactory.getLogger(ServerClasses.class).debug("the classes weren't prepared", e);
        }
    }

    /** Without room it leaves no trace, so the next start looks again. */
    void writeIfRoom(long spareBytes) throws IOException, InterruptedException {
        if (spareBytes >= SPARE_BYTES_MIN) {
            write();
        } else {
            LoggerFactory.getLogger(ServerClasses.class)
                    .info(
                            "classes for faster starts aren't prepared, because only {} MiB of memory are available; run"
                                    + " 'tidemark --prepare' while the server is stopped",
                            spareBytes >> 20);
        }
    }

    /** Writes the archive, unless it exists or another process is writing it. Blocks for several seconds. */
    public void write() throws IOException, InterruptedException {
        Path lockFile = archive.resolveSibling(archive.getFileName() + ".lock");
        try (FileChannel channel = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock lock = channel.tryLock()) {
            if (lock == null || archive.toFile().length() > 0) {
                return;
            }
            // A killed run may have left its data directory. The training run takes that over, with its Redis.
            Files.createDirectories(work);
            try {
                dump();
            } finally {
                Disk.deleteTree(work);
            }
        }
    }

    private void dump() throws IOException, InterruptedException {
        String names = work.resolve("names").toString();
        Path dumped = work.resolve("classes");
        List<String> run = new ArrayList<>(List.of(Archive.JVM_FLAGS.split(" ")));
        run.addAll(List.of(
                "-XX:DumpLoadedClassList=" + names,
                training.getName(),
                work.resolve("data").toString()));
        if (!java(run)
                || !java(List.of(
                        "-Xshare:dump", "-XX:SharedClassListFile=" + names, "-XX:SharedArchiveFile=" + dumped))) {
            // The launcher neither uses an empty archive nor asks for another.
            Files.write(archive, new byte[0]);
            throw new IOException("a JVM has failed");
        }
        try (FileChannel file = FileChannel.open(dumped)) {
            file.force(true);
        }
        Files.move(dumped, archive, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Runs a JVM, which ends with this process. Beside a server, it has the lowest priority. True if it has succeeded. */
    private boolean java(List<String> arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(
                isInBackground && Files.isExecutable(NICE) ? List.of(NICE.toString(), "-n", "19") : List.of());
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of(
                "-XX:+UseG1GC",
                "-Xmx256m",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir")));
        command.addAll(List.of("-cp", System.getProperty("java.class.path")));
        command.addAll(arguments);
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD);
        // The user's options may open ports, or load agents.
        builder.environment().keySet().removeIf(name -> name.matches("TIDEMARK_.*|.*JAVA_(TOOL_)?OPTIONS"));
        Process process = builder.start();
        Thread hook = new Thread(process::destroy);
        try {
            Runtime.getRuntime().addShutdownHook(hook);
            boolean hasEnded = process.waitFor(STEP_MINUTES_MAX, TimeUnit.MINUTES);
            // Throws during a shutdown, so that an interrupted run doesn't count as failed.
            boolean unused = Runtime.getRuntime().removeShutdownHook(hook);
            return hasEnded && process.exitValue() == 0;
        } finally {
            process.destroy();
        }
    }
}
