package dev.tidemark.loadtest.compare.aged;

import dev.tidemark.loadtest.compare.fleet.FleetLoad;
import dev.tidemark.loadtest.system.Disk;
import dev.tidemark.loadtest.system.ServerProcess;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** An aged fleet in a build of Tidemark. */
final class AgedTidemark implements AgedStore {
    /** Filling isn't timed, and is too short to pay for the optimizing compiler. */
    static final String QUICK_COMPILER = "-XX:TieredStopAtLevel=1";

    private final AgedFleet fleet;
    private final Tidemark.Start start;
    private final Path data;

    /** Number of events of each device. */
    private int count;

    AgedTidemark(AgedFleet fleet, Tidemark.Start start) throws IOException {
        this.fleet = fleet;
        this.start = start.withJvm(FleetLoad.STEADY_COMPILERS);
        data = ServerProcess.newDirectory(start.parent(), "aged");
        count = fleet.eventsEach();
    }

    @Override
    public Footprint fill() throws IOException, InterruptedException {
        Tidemark server = Tidemark.start(start.withJvm(QUICK_COMPILER), data);
        long reportedBytes;
        try {
            AgedRequests requests = new AgedRequests(fleet, server);
            requests.createQuiet();
            requests.importHistory();
            reportedBytes = requests.archiveBytes();
        } finally {
            server.stop();
        }
        return footprint(fleet, server, (double) reportedBytes);
    }

    /** Measures the archive of a server that has stopped. */
    static Footprint footprint(AgedFleet fleet, Tidemark server, double reportedBytes)
            throws IOException, InterruptedException {
        List<Path> folders = IntStream.range(0, fleet.devices())
                .mapToObj(device -> server.archive().resolve(AgedFleet.device(device)))
                .filter(Files::isDirectory)
                .toList();
        List<Path> inodes = new ArrayList<>();
        long bytes = 0;
        for (Path folder : folders) {
            inodes.addAll(Disk.inodes(folder));
            bytes += Disk.usedBytes(folder);
        }
        return new Footprint(
                (double) inodes.stream()
                        .filter(file -> file.toString().endsWith(".cq4"))
                        .count(),
                inodes.size(),
                (double) bytes,
                reportedBytes,
                (double) Disk.usedBytes(server.sharedQueue()),
                Disk.inodes(server.archive()).size());
    }

    @Override
    public Costs turn(boolean check) throws IOException, InterruptedException {
        Tidemark server = Tidemark.start(start, data);
        try {
            AgedRequests requests = new AgedRequests(fleet, server);
            double started = cpuAtRest(server);
            requests.tails(count);
            double read = cpuAtRest(server);
            requests.append(count++);
            double appended = cpuAtRest(server);
            Costs costs = new Costs(
                    started, read - started, appended - read, server.compilerSeconds(), (double) server.heapBytes());
            if (check) {
                requests.check(count);
            }
            return costs;
        } finally {
            server.stop();
        }
    }

    /** A step includes the work that it leaves to the background. */
    private static double cpuAtRest(Tidemark server) throws IOException, InterruptedException {
        server.awaitRest();
        return server.cpuSeconds();
    }
}
