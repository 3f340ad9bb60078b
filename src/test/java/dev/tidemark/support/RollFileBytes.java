package dev.tidemark.support;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.ArchiveRebuild;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.Trees;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Roll files of a data directory as bytes, for damage from outside. Fault model: somebody changes, removes or exchanges files. */
public final class RollFileBytes {
    private static final String ZSTD_MAGIC = "(\u00b5/\u00fd";

    private RollFileBytes() {}

    /** All roll files, oldest first. */
    public static List<Path> all(Path data) {
        try (Stream<Path> files = Trees.walk(data.resolve("archive"))) {
            return files.filter(file -> file.toString().endsWith(".cq4"))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Rewrites the archives of a stopped server with an excerpt for each event, as slow streams and old data have them. */
    public static void unpack(Path data) throws IOException {
        Path root = data.resolve("archive");
        Path scratch = data.resolve("unpacked");
        for (StreamRecord record : new StreamRecords(root).listReadOnly().streams()) {
            new StreamRecords(scratch).create(record);
            try (Archive packed = new Archive(root, Limits.DEFAULT);
                    Archive plain = new Archive(scratch, Limits.DEFAULT) {
                        @Override
                        public boolean writesBlocks() {
                            return false;
                        }
                    };
                    ArchiveRebuild rebuild = new ArchiveRebuild(plain, record, Position.ZERO, foldMs -> {})) {
                packed.stream(record).open();
                ArchiveCopy copy = packed.stream(record).copy(Position.ZERO);
                for (ArchiveCopy.Part part = copy.next(1 << 20); part.count() > 0; part = copy.next(1 << 20)) {
                    rebuild.take(part.excerpts());
                }
                rebuild.publish();
            }
            Disk.deleteTree(Archive.folderOf(root, record.id()));
            Files.move(Archive.folderOf(scratch, record.id()), Archive.folderOf(root, record.id()));
        }
        Disk.deleteTree(scratch);
    }

    public static String name(Path file) {
        return String.valueOf(file.getFileName());
    }

    /** Where text stands for the first time. */
    public static int find(byte[] bytes, String text) {
        byte[] wanted = text.getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i + wanted.length <= bytes.length; i++) {
            if (Arrays.equals(bytes, i, i + wanted.length, wanted, 0, wanted.length)) {
                return i;
            }
        }
        throw new IllegalStateException(text + " isn't there");
    }

    /** Changes one bit of a payload. */
    public static void flip(Path file, String payload) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int at = find(bytes, payload) + payload.length() / 2;
        try (var channel = java.nio.channels.FileChannel.open(file, java.nio.file.StandardOpenOption.WRITE)) {
            byte[] one = {(byte) (bytes[at] ^ 1)};
            if (channel.write(java.nio.ByteBuffer.wrap(one), at) != 1) {
                throw new IOException("short write");
            }
        }
    }

    /** Changes one bit of a compressed block, counted from 0. */
    public static void flipBlock(Path file, int block) throws IOException {
        String bytes = new String(ArchiveFiles.read(file, 0, 1 << 20), StandardCharsets.ISO_8859_1);
        int at = -1;
        for (int i = 0; i <= block; i++) {
            at = bytes.indexOf(ZSTD_MAGIC, at + 1);
            if (at < 0) {
                throw new IllegalStateException("block " + block + " isn't there");
            }
        }
        ArchiveFiles.flip(file, at + 20);
    }

    /** Puts the excerpt of one payload once more in the place of the next one's, which has the same length. */
    public static void repeat(Path file, String payload, String next) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int from = find(bytes, payload) + payload.length();
        int to = find(bytes, next) + next.length();
        int length = to - from;
        System.arraycopy(bytes, from - length, bytes, to - length, length);
        Files.write(file, bytes);
    }

    public static void exchange(Path one, Path other) throws IOException {
        Path aside = one.resolveSibling("aside");
        Files.move(one, aside);
        Files.move(other, one);
        Files.move(aside, other);
    }
}
