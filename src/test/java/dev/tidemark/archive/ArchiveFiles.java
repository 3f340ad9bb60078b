package dev.tidemark.archive;

import static dev.tidemark.archive.Sample.DAY_MS;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.format.RollFiles;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.FileBounds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.Stream;

/** Archives in a directory of a test, their copies, and damage done to their files. */
public final class ArchiveFiles implements AutoCloseable {
    public static final int PAGE = 4 << 10;

    private final List<Archive> archives = new ArrayList<>();
    /** The time of folds, Unix milliseconds. Only adopted streams ask for it. */
    public final AtomicLong wallMs = new AtomicLong(Sample.DAY);

    /** True if the archives write blocks from now on. */
    public volatile boolean blocks;

    /** For the archives that are opened from now on. */
    public volatile Function<StreamId, FileBounds> fileBounds = stream -> FileBounds.DAILY;

    /** An archive as a new process opens it. */
    public StreamArchive open(Path root) {
        return open(root, Disk.REAL);
    }

    public StreamArchive open(Path root, Disk disk) {
        return open(root, disk, StreamArchiveIT.RECORD);
    }

    public StreamArchive open(Path root, Disk disk, StreamRecord record) {
        if (!Files.exists(Archive.folderOf(root, record.id()).resolve(StreamRecords.FILE))) {
            new StreamRecords(root).create(record);
        }
        Archive archive = new Archive(root, Limits.DEFAULT, new OpenArchives(200), disk, wallMs::get) {
            @Override
            public boolean writesBlocks() {
                return blocks;
            }
        };
        archive.boundFilesBy(fileBounds);
        archives.add(archive);
        return archive.stream(record);
    }

    @Override
    public void close() {
        archives.forEach(Archive::close);
    }

    /** Folds {@code each} events on each of {@code days} days, all of it closed cleanly afterwards. */
    public List<Event> days(Path root, int days, int each) {
        StreamArchive archive = open(root);
        List<Event> events = new ArrayList<>();
        for (int day = 0; day < days; day++) {
            List<Event> one = Sample.run(day * DAY_MS, events.size() + 1, each);
            ArchiveContract.fold(archive, one);
            events.addAll(one);
        }
        archive.close();
        return events;
    }

    /** Another stream's archive with as many days, never closed; gives the file of one of them. */
    Path foreign(Path root, int days, int each, int day) {
        StreamRecord other = new StreamRecord(
                new StreamId(new StreamName("other"), new Generation(8_150)),
                StreamArchiveIT.RECORD.settings(),
                Sample.DAY,
                false);
        new StreamRecords(root).create(other);
        Archive archive = new Archive(root, Limits.DEFAULT);
        archives.add(archive);
        StreamArchive stream = archive.stream(other);
        for (int i = 0; i < days; i++) {
            ArchiveContract.fold(stream, Sample.run(i * DAY_MS + 7, i * each + 1, each));
        }
        return stream.path().resolve(String.valueOf(file(root, day).getFileName()));
    }

    /** Makes a file's first waypoint one from before it had a generation. */
    static void forgetGeneration(Path file) {
        byte[] bytes = read(file, 0, 1 << 20);
        for (int at = 0; at < bytes.length - 64; at++) {
            if (bytes[at] == ExcerptCodec.VERSION && bytes[at + 1] == ExcerptCodec.WAYPOINT && bytes[at + 2] == 3) {
                int length = ExcerptCodec.intAt(bytes, at + ExcerptCodec.LENGTH_AT);
                if (length > 64 && length < 4_096) {
                    byte[] waypoint = java.util.Arrays.copyOfRange(bytes, at, at + length);
                    waypoint[2] = 0;
                    int crc = ExcerptCodec.crc(new java.util.zip.CRC32C(), waypoint, length);
                    ByteBuffer.wrap(waypoint)
                            .order(java.nio.ByteOrder.LITTLE_ENDIAN)
                            .putInt(ExcerptCodec.CRC_AT, crc);
                    write(file, at, waypoint);
                    return;
                }
            }
        }
        throw new IllegalStateException("no waypoint in " + file);
    }

    static Path folder(Path root) {
        return Archive.folderOf(root, StreamArchiveIT.RECORD.id());
    }

    /** The file of a day of {@link Sample}. */
    public static Path file(Path root, int day) {
        int cycle = RollFiles.DAILY.cycleOf(Sample.at(day * DAY_MS, 0));
        return folder(root).resolve(RollFiles.DAILY.fileName(cycle));
    }

    public static void zero(Path file, long at, int length) {
        write(file, at, new byte[length]);
    }

    public static void write(Path file, long at, byte[] bytes) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            if (channel.write(ByteBuffer.wrap(bytes), at) != bytes.length) {
                throw new IOException("short write");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static byte[] read(Path file, long at, int length) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate(length);
            int read = channel.read(bytes, at);
            if (read < length) {
                java.util.Arrays.fill(bytes.array(), Math.max(0, read), length, (byte) 0);
            }
            return bytes.array();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static void flip(Path file, long at) {
        byte[] one = read(file, at, 1);
        one[0] ^= 0x10;
        write(file, at, one);
    }

    /** Where text stands in the file for the first time. */
    public static int find(Path file, String text) {
        byte[] wanted = text.getBytes(java.nio.charset.StandardCharsets.UTF_8);
        byte[] bytes = read(file, 0, 12 << 20);
        for (int i = 0; i + wanted.length <= bytes.length; i++) {
            if (java.util.Arrays.equals(bytes, i, i + wanted.length, wanted, 0, wanted.length)) {
                return i;
            }
        }
        throw new IllegalStateException(text + " isn't in " + file);
    }

    public static List<String> names(Path root) {
        return names(root, StreamArchiveIT.RECORD);
    }

    public static List<String> rollFiles(Path root, StreamRecord record) {
        return names(root, record).stream()
                .filter(name -> name.endsWith(".cq4"))
                .toList();
    }

    private static List<String> names(Path root, StreamRecord record) {
        try (Stream<Path> files = Files.list(Archive.folderOf(root, record.id()))) {
            return files.map(path -> String.valueOf(path.getFileName()))
                    .sorted(Comparator.naturalOrder())
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
