package dev.tidemark.simulation.machine;

import dev.tidemark.archive.Trees;
import dev.tidemark.archive.queue.ArchiveFolder;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The files of a data directory at one moment. Fault model: while no server runs, the whole directory or one file goes back to this state,
 * one bit of a file flips, or a file is removed.
 */
public final class DiskImage {
    /** Roll files are sparse. The events of a run lie in this first part. */
    private static final int HEAD_BYTES = 2 << 20;

    public enum Fault {
        OLDER,
        DAMAGED,
        REMOVED
    }

    private record Content(byte[] head, long length) {}

    private final Map<String, Content> files = new TreeMap<>();

    public DiskImage(Path root) throws IOException {
        try (Stream<Path> all = Files.walk(root)) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                files.put(root.relativize(file).toString(), new Content(head(file), Files.size(file)));
            }
        }
        // Each start makes these anew.
        files.keySet().removeIf(name -> name.equals("lock") || name.endsWith(ArchiveFolder.METADATA));
    }

    private static byte[] head(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] head = in.readNBytes(HEAD_BYTES);
            int end = head.length;
            while (end > 0 && head[end - 1] == 0) {
                end--;
            }
            return Arrays.copyOf(head, end);
        }
    }

    public List<String> names() {
        return List.copyOf(files.keySet());
    }

    public void putBack(Path root) throws IOException {
        Trees.delete(root);
        for (String name : files.keySet()) {
            putBack(root, name);
        }
    }

    /** Removes the file if it wasn't there yet. */
    public void putBack(Path root, String name) throws IOException {
        Path file = root.resolve(name);
        Files.deleteIfExists(file);
        Content content = files.get(name);
        if (content != null) {
            Files.createDirectories(file.getParent());
            try (RandomAccessFile to = new RandomAccessFile(file.toFile(), "rw")) {
                to.write(content.head);
                to.setLength(content.length);
            }
        }
    }

    public void spoil(Path root, String name, Fault fault, Random random) throws IOException {
        Path file = root.resolve(name);
        switch (fault) {
            case OLDER -> putBack(root, name);
            case REMOVED -> Files.delete(file);
            case DAMAGED -> {
                // Most bytes of a roll file are zeros of its index.
                byte[] head = head(file);
                int[] used = IntStream.range(0, head.length)
                        .filter(at -> head[at] != 0)
                        .toArray();
                double place = random.nextDouble();
                flip(file, used.length == 0 ? 0 : used[(int) (place * used.length)], random.nextInt(8));
            }
        }
    }

    /** Flips a bit in the last occurrence of a text. False if the file hasn't got it. */
    public static boolean damage(Path file, String text) throws IOException {
        int at = new String(head(file), StandardCharsets.ISO_8859_1).lastIndexOf(text);
        if (at >= 0) {
            flip(file, at, 0);
        }
        return at >= 0;
    }

    public static void flip(Path file, long at, int bit) throws IOException {
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            bytes.seek(at);
            int before = bytes.read();
            bytes.seek(at);
            bytes.write(before ^ (1 << bit));
        }
    }
}
