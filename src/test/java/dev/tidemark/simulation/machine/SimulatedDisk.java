package dev.tidemark.simulation.machine;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.YieldPoints;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;

/**
 * The disk of one process, over real files. Fault model: the disk reports little free space; a force fails; a power loss takes any of the
 * sectors that were written to an archive's roll file since its last force. So it does with the file of
 * acknowledgements, as a whole. Other files and directories lose nothing.
 */
final class SimulatedDisk extends Disk {
    private static final String ACKNOWLEDGED = "acknowledged";
    private static final int SECTOR_BYTES = 512;
    /** Roll files are sparse. The events of a run lie in this first part. */
    private static final int WATCHED_BYTES = 512 << 10;

    /** @param file stays open, so that no other file gets its key */
    private record Forced(FileChannel file, ByteBuffer content) {}

    private final World world;
    private final SimulatedMachine machine;
    private final Map<Object, Forced> forced = new HashMap<>();
    private boolean watches;
    private byte[] acknowledged;

    SimulatedDisk(World world, SimulatedMachine machine) {
        this.world = world;
        this.machine = machine;
    }

    @Override
    public long usableBytes(Path directory) {
        YieldPoints.pass();
        return Files.exists(directory) && !machine.isDiskFull ? world.freeBytes : 0;
    }

    /** A hash of names and sizes. The real time would decide whether two changes fall into one tick of the clock. */
    @Override
    public long changedMs(Path directory) {
        File[] files = Objects.requireNonNullElse(directory.toFile().listFiles(), new File[0]);
        return Stream.of(files)
                .mapToLong(file -> (file.getName() + " " + file.length()).hashCode())
                .sum();
    }

    @Override
    public void force(Path file) throws IOException {
        attempt(file);
        if (watches) {
            remember(file);
        }
        YieldPoints.pass();
    }

    @Override
    public void forceDirectory(Path directory) throws IOException {
        attempt(directory);
    }

    private void attempt(Path path) throws IOException {
        YieldPoints.pass();
        machine.beforeWrite();
        if (!Files.exists(path)) {
            throw new NoSuchFileException(path.toString());
        }
        if (world.failingForcesPercent > 0
                && --world.soundForces < 0
                && world.machineDice.nextInt(100) < world.failingForcesPercent
                && world.failingForcesMax-- > 0) {
            world.note("a force fails");
            throw new IOException("Input/output error");
        }
    }

    /** Takes all files as forced, and notes each force from now on. */
    void watch(Path root) throws IOException {
        watches = true;
        for (Path file : rollFiles(root)) {
            remember(file);
        }
    }

    private void remember(Path file) throws IOException {
        Forced known = forced.get(keyOf(file));
        if (known == null) {
            known = new Forced(FileChannel.open(file), ByteBuffer.allocate(WATCHED_BYTES));
            forced.put(keyOf(file), known);
        }
        known.file.read(known.content.clear(), 0);
    }

    void rememberAcknowledged(Path root) {
        try {
            acknowledged = Files.readAllBytes(root.resolve(ACKNOWLEDGED));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void losePower(Path root) throws IOException {
        if (watches && !world.machineDice.oneIn(4)) {
            Files.write(root.resolve(ACKNOWLEDGED), acknowledged);
        }
        for (Path file : watches ? rollFiles(root) : List.<Path>of()) {
            Forced known = forced.get(keyOf(file));
            tear(file, known == null ? new byte[WATCHED_BYTES] : known.content.array());
        }
    }

    private void tear(Path path, byte[] before) throws IOException {
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            byte[] now = new byte[WATCHED_BYTES];
            file.read(ByteBuffer.wrap(now), 0);
            Random sectors = new Random(world.machineDice.nextLong());
            for (int at = 0; at < WATCHED_BYTES; at += SECTOR_BYTES) {
                if (sectors.nextBoolean()
                        && !Arrays.equals(before, at, at + SECTOR_BYTES, now, at, at + SECTOR_BYTES)) {
                    file.write(ByteBuffer.wrap(before, at, SECTOR_BYTES), at);
                    world.note("a sector is lost");
                }
            }
        }
    }

    /** Changes a byte of a text in the shared queue, after which the text comes so many more times. With 0, only the newest entry counts. */
    static boolean damageQueue(Path root, String text, int newer) throws IOException {
        Path queue = root.resolve("archive").resolve(StreamName.SHARED_QUEUE.diskName());
        List<Path> files = Files.exists(queue) ? rollFiles(queue) : List.of();
        if (files.isEmpty()) {
            return false;
        }
        try (FileChannel file =
                FileChannel.open(files.get(files.size() - 1), StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            long place = new RollFileHeader(file).lastOffset();
            long from = newer == 0 ? place : Math.max(0, place - (32 << 10));
            byte[] entries = new byte[Math.toIntExact(place - from) + (4 << 10)];
            file.read(ByteBuffer.wrap(entries), from);
            String all = new String(entries, StandardCharsets.ISO_8859_1);
            int at = all.lastIndexOf(text);
            for (int left = newer; left > 0 && at >= 0; left--) {
                at = all.lastIndexOf(text, at - 1);
            }
            return at >= 0 && file.write(ByteBuffer.allocate(1), from + at) == 1;
        }
    }

    private static Object keyOf(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    private static List<Path> rollFiles(Path root) throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            return all.filter(file -> file.toString().endsWith(".cq4")).sorted().toList();
        }
    }

    void close() throws IOException {
        for (Forced known : forced.values()) {
            known.file.close();
        }
        forced.clear();
    }
}
