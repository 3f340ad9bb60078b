package dev.tidemark.support.jvm;

import dev.tidemark.archive.Archive;
import dev.tidemark.cli.RepeatedMain;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.TestDurations;
import io.vertx.core.json.JsonObject;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * One run of the jar, in a JVM that earlier runs have left in order. Loading and compiling take most of a short server's processor time,
 * and such a JVM has done both. The run has the process to itself, so its log, a pause and a kill are real.
 */
public final class ReusedJvm extends Process {
    /** JVMs without a run, by their command. They end with the test's JVM, which closes their input. */
    private static final Map<List<String>, Deque<Process>> IDLE = new ConcurrentHashMap<>();

    private final Deque<Process> idle;
    private final Process jvm;
    private final Pipe output = Pipe.open();
    private final CountDownLatch ended = new CountDownLatch(1);
    private volatile int exit;

    /** Guarded by this. */
    private boolean killed;

    private ReusedJvm(List<String> command, Runnable countStart) throws IOException {
        idle = IDLE.computeIfAbsent(command, unused -> new ConcurrentLinkedDeque<>());
        idle.removeIf(process -> !process.isAlive());
        Process used = idle.poll();
        if (used == null) {
            countStart.run();
        }
        jvm = used == null
                ? new ProcessBuilder(command).redirectErrorStream(true).start()
                : used;
    }

    /** @param java the program and its flags */
    public static Process server(List<String> java, String jar, List<String> words, Map<String, String> environment) {
        return start(
                repeating(java, jar),
                JsonObject.of("words", words, "environment", environment),
                TestDurations::countServerJvm);
    }

    /** A command without input, which prints to two files. */
    public static Process command(List<String> java, List<String> words, Path out, Path err) {
        return start(
                repeating(java, ServerProcess.jar()),
                JsonObject.of("words", words, "environment", Map.of(), "out", out.toString(), "err", err.toString()),
                () -> {});
    }

    private static Process start(List<String> command, JsonObject request, Runnable countStart) {
        try {
            ReusedJvm run = new ReusedJvm(command, countStart);
            run.send(request.encode());
            Thread reader = new Thread(run::passOutput, "jvm-output");
            reader.setDaemon(true);
            reader.start();
            return run;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> repeating(List<String> java, String jar) {
        List<String> command = new ArrayList<>(java);
        command.addAll(List.of(Archive.JVM_FLAGS.split(" ")));
        command.addAll(List.of(
                "--enable-native-access=ALL-UNNAMED",
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "--add-opens=java.base/java.util=ALL-UNNAMED",
                "-cp",
                jar + File.pathSeparator + Path.of("target", "test-classes"),
                RepeatedMain.class.getName()));
        return command;
    }

    private void send(String line) throws IOException {
        jvm.getOutputStream().write((line + "\n").getBytes(StandardCharsets.UTF_8));
        jvm.getOutputStream().flush();
    }

    private void passOutput() {
        InputStream in = jvm.getInputStream();
        try (OutputStream out = new BufferedOutputStream(Channels.newOutputStream(output.sink()))) {
            for (int next = in.read(); next >= 0 && next != RepeatedMain.END; next = in.read()) {
                out.write(next);
                if (next == '\n') {
                    out.flush();
                }
            }
            end(in.read());
        } catch (IOException closed) {
            destroyForcibly();
            end(-1);
        }
    }

    /** @param reported the exit code of the run; negative if the JVM has ended */
    private synchronized void end(int reported) {
        if (reported < 0 || killed) {
            exit = jvm.onExit().join().exitValue();
        } else {
            exit = reported;
            idle.push(jvm);
        }
        ended.countDown();
    }

    /** Stops the server by its shutdown hook. */
    @Override
    public synchronized void destroy() {
        try {
            if (isAlive()) {
                send(RepeatedMain.STOP);
            }
        } catch (IOException closed) {
            destroyForcibly();
        }
    }

    /** SIGKILL, unless the run has ended: the JVM may have another one by now. */
    @Override
    public synchronized Process destroyForcibly() {
        if (isAlive()) {
            killed = true;
            jvm.toHandle().destroyForcibly();
        }
        return this;
    }

    @Override
    public ProcessHandle toHandle() {
        return jvm.toHandle();
    }

    @Override
    public int waitFor() throws InterruptedException {
        ended.await();
        return exit;
    }

    @Override
    public boolean waitFor(long timeout, TimeUnit unit) throws InterruptedException {
        return ended.await(timeout, unit);
    }

    @Override
    public int exitValue() {
        if (ended.getCount() > 0) {
            throw new IllegalThreadStateException("the run hasn't ended");
        }
        return exit;
    }

    /** Both outputs of the run. The caller closes the stream. */
    @Override
    public InputStream getInputStream() {
        return Channels.newInputStream(output.source());
    }

    @Override
    public InputStream getErrorStream() {
        return InputStream.nullInputStream();
    }

    @Override
    public OutputStream getOutputStream() {
        return OutputStream.nullOutputStream();
    }
}
