package dev.tidemark.loadtest.compare.systems;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Job;
import dev.tidemark.loadtest.compare.measure.Tally;
import dev.tidemark.loadtest.compare.measure.Times;
import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.driver.ClosedLoop;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * The disk's limit: one thread appends the same bytes to a file, and forces each write. A system gets beyond this only by compressing,
 * or by sharing a force among appends.
 */
final class DiskTurn implements Turn {
    private final CompareOptions options;
    private final List<Events> payloads;

    DiskTurn(CompareOptions options) throws IOException {
        this.options = options;
        payloads = options.payloads();
    }

    @Override
    public String version() throws IOException {
        return Files.getFileStore(options.data()).type();
    }

    @Override
    public String durability() {
        return "fdatasync after each write";
    }

    @Override
    public void run(Job job, Figures figures) throws IOException {
        for (Events events : job.of(payloads)) {
            figures.add(
                    job.key(Side.DISK, "", events),
                    "one thread, one write of NDJSON at a time",
                    perSecond(events, job.batch()));
        }
    }

    private double perSecond(Events events, int batch) throws IOException {
        ClosedLoop.Request writes = ClosedLoop.Request.inTurn(events.lines(batch), 0, batch);
        Path file = Files.createTempFile(options.data(), "tidemark-loadtest-disk-", "");
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE)) {
            Tally tally = new Tally(new Times(0, options.times().seconds()));
            while (!tally.isOver()) {
                for (ByteBuffer bytes = writes.next(); bytes.hasRemaining(); ) {
                    int unused = channel.write(bytes);
                }
                channel.force(false);
                tally.acknowledged(batch);
            }
            return tally.rate().perSecond();
        }
    }

    @Override
    public String logEnd() {
        return "";
    }

    @Override
    public void close() {}
}
