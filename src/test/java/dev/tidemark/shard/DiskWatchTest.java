package dev.tidemark.shard;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveFaults;
import dev.tidemark.backend.Health.Status;
import dev.tidemark.event.Limits;
import dev.tidemark.livelog.process.AppendOnlyFile;
import dev.tidemark.retention.DiskPressure;
import dev.tidemark.support.LogLines;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskWatchTest {
    private static final long MIB = 1 << 20;

    @TempDir
    private Path data;

    private long freeBytes;
    private long redisBytes;
    private int rewrites;
    private long leftBytes = -1;
    private String trouble = "";

    @Test
    void appendsAreRefusedBeforeTheDiskIsFullAndGoOnWhenThereIsRoom() throws IOException {
        DiskWatch watch = watch(true);
        look(watch, 1_000);
        assertTrue(leftBytes > 200 * MIB && leftBytes < 400 * MIB, "left: " + leftBytes);
        assertEquals(Status.OK, watch.state().status());

        look(watch, 90);
        assertEquals(0, leftBytes);
        assertEquals(Status.FAILING, watch.state().status());
        assertTrue(watch.state().detail().startsWith("appends are refused: the disk of " + data), trouble);
        assertTrue(trouble.contains(" 90 MiB are free, and 96 MiB are kept"), trouble);

        look(watch, 100);
        assertEquals(0, leftBytes, "a little more isn't enough: it would come and go");
        look(watch, 120);
        assertEquals((24 + 16) * MIB / 3, leftBytes);
        assertTrue(watch.state().status() != Status.FAILING, watch.state().detail());
    }

    @Test
    void theRefusalOfABurstAsksForNoRoomThatIsFreeAlready() throws IOException {
        DiskWatch watch = watch(true);
        look(watch, 150);
        assertTrue(leftBytes > 0, "only a burst is refused");
        assertFalse(trouble.contains("go on when"), trouble);
        assertTrue(trouble.contains("appends came too fast for the rest"), trouble);

        look(watch, 90);
        assertTrue(trouble.contains("appends go on when 112 MiB are free"), trouble);
    }

    @Test
    void aNetworkFileSystemGetsAWarning() {
        DiskWatch.Disks mounted = new DiskWatch.Disks() {
            @Override
            public DiskWatch.Space of(Path directory) {
                return new DiskWatch.Space(1L << 40, 1L << 40);
            }

            @Override
            public String type(Path directory) {
                return "nfs4";
            }
        };
        DiskWatch watch = new DiskWatch(data, data, new ArchiveFaults(), null, () -> 0, (bytes, why) -> {}, mounted);
        watch.checkDisks();
        assertEquals(Status.WARNING, watch.state().status());
        assertTrue(watch.state().detail().contains("network file system (nfs4)"));
    }

    @Test
    void roomIsKeptForRedisToWriteItsFileAnew() throws IOException {
        sized(data.resolve("appendonly.aof.1.incr.aof"), 20);
        DiskWatch watch = watch(true);
        look(watch, 110);
        assertEquals(0, leftBytes);

        sized(data.resolve("temp-rewriteaof-7.aof"), 15);
        look(watch, 116);
        assertEquals(0, leftBytes);
        look(watch, 117);
        assertEquals((16 + 16) * MIB / 3, leftBytes, "most of it is written already");
    }

    @Test
    void redisWritesItsFilesAnewAgainWhenItHoldsLess() throws IOException {
        sized(data.resolve("appendonly.aof.1.incr.aof"), 100);
        redisBytes = 150 * MIB;
        DiskWatch watch = watch(true);
        IntStream.range(0, 20).forEach(i -> look(watch, 190));
        assertEquals(1, rewrites);

        redisBytes = 120 * MIB;
        IntStream.range(0, 20).forEach(i -> look(watch, 100));
        assertEquals(1, rewrites, "the new file wouldn't fit");
        IntStream.range(0, 20).forEach(i -> look(watch, 190));
        assertEquals(2, rewrites);
    }

    @Test
    void trimsBeginBeforeRefusalsAndTheRewriteWaitsForThem() throws IOException {
        sized(data.resolve("appendonly.aof.1.incr.aof"), 20);
        redisBytes = 22 * MIB;
        DiskWatch watch = watch(true);
        look(watch, 160);
        assertEquals(DiskPressure.NONE, watch.pressure());

        IntStream.range(0, 20).forEach(i -> look(watch, 140));
        assertEquals(DiskPressure.SHORT, watch.pressure());
        assertTrue(leftBytes > 0);
        assertEquals(0, rewrites, "nothing was trimmed, as when tier.required waits for uploads");
        redisBytes = 2 * MIB;
        look(watch, 140);
        assertEquals(1, rewrites);

        look(watch, 110);
        assertEquals(DiskPressure.REFUSING, watch.pressure());
        assertTrue(trouble.contains("Redis's files have 20 MiB, and shrink by themselves"), trouble);
        sized(data.resolve("appendonly.aof.1.incr.aof"), 1);
        look(watch, 110);
        assertEquals(DiskPressure.NONE, watch.pressure(), "trims would free nothing");
        assertTrue(trouble.contains("MiB are free. To make room, enlarge the disk"), trouble);
    }

    @Test
    void aSmallFileReplacesALargeOneAlsoOnADiskTooFullForFolds() throws IOException {
        sized(data.resolve("appendonly.aof.1.incr.aof"), 100);
        redisBytes = 3 * MIB;
        DiskWatch watch = watch(true);
        look(watch, 10);
        assertEquals(0, rewrites);
        look(watch, 20);
        assertEquals(1, rewrites);
    }

    @Test
    void earlyTrimsThatComeAndGoAreLoggedOnce() throws IOException {
        sized(data.resolve("appendonly.aof.1.incr.aof"), 20);
        DiskWatch watch = watch(true);
        try (LogLines log = new LogLines()) {
            IntStream.range(0, 2_000).forEach(i -> look(watch, i % 10 == 0 ? 140 : 1_000));
            assertEquals(1, log.with(data + " is short").size());
        }
    }

    private static void sized(Path path, long mib) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            file.setLength(mib * MIB);
        }
    }

    @Test
    void aFullDiskRefusesNothingIfRedisRunsElsewhere() {
        DiskWatch watch = watch(false);
        look(watch, 10);
        assertEquals(-1, leftBytes);
        assertEquals(DiskPressure.NONE, watch.pressure());
        assertEquals(Status.FAILING, watch.state().status(), "but folds stop");
    }

    private DiskWatch watch(boolean ownRedis) {
        return new DiskWatch(
                data,
                data,
                new Archive(data, Limits.DEFAULT).faults(),
                ownRedis ? new AppendOnlyFile(data, 0, () -> rewrites++) : null,
                () -> redisBytes,
                (left, why) -> {
                    leftBytes = left;
                    trouble = why;
                },
                directory -> new DiskWatch.Space(freeBytes, 10_000 * MIB));
    }

    private void look(DiskWatch watch, long freeMib) {
        freeBytes = freeMib * MIB;
        watch.checkDisks();
    }
}
