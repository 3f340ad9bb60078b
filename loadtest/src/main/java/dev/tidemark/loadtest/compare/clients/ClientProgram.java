package dev.tidemark.loadtest.compare.clients;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.tidemark.loadtest.system.ProcessFigures;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

/**
 * A program of {@code loadtest/clients}, which calls one library as its users would. Its arguments are {@code redis} or a checkout of
 * Tidemark, a port, and a file of events. It prints a version. Then it reads one load a line, and prints the number of completed calls. It
 * ends with its input, or at the first failure.
 */
final class ClientProgram implements AutoCloseable {
    /**
     * @param job {@code append}, {@code tail}, {@code send}, {@code work}, or {@code take} for a worker whose handler does nothing. With
     *     {@code keyed-} in front, each event has an idempotency key
     * @param prefix of the streams' names, which end in a number from 0
     */
    record Load(String job, int callers, String prefix, int streams) {}

    record Figure(double callsPerSecond, double cpuMicrosPerCall) {}

    private final List<String> command;
    private final Process process;
    private final String version;

    ClientProgram(List<String> command) throws IOException {
        this.command = command;
        process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        version = line();
    }

    String version() {
        return version;
    }

    Figure run(Load load, int seconds) throws IOException {
        String order = String.format(
                Locale.ROOT, "%s %d %s %d %d\n", load.job(), load.callers(), load.prefix(), load.streams(), seconds);
        double cpuBefore = ProcessFigures.cpuSeconds(process.pid());
        long began = System.nanoTime();
        process.getOutputStream().write(order.getBytes(UTF_8));
        process.getOutputStream().flush();
        long calls = Long.parseLong(line());
        return new Figure(
                1e9 * calls / (System.nanoTime() - began),
                1e6 * (ProcessFigures.cpuSeconds(process.pid()) - cpuBefore) / calls);
    }

    private String line() throws IOException {
        String line = process.inputReader(UTF_8).readLine();
        if (line == null) {
            throw new IOException("failed: " + String.join(" ", command));
        }
        return line;
    }

    @Override
    public void close() {
        process.destroy();
    }
}
