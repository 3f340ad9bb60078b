package dev.tidemark.archive;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Comparator;
import java.util.stream.Stream;

/** Folders with all that is in them, for tests. Roll files are full of holes: a copy keeps them, or it would fill a disk. */
public final class Trees {
    private Trees() {}

    /** Copies what is in a folder into another, which is made with its parents; what is there already is written over. */
    public static void copy(Path from, Path to) {
        try {
            Files.createDirectories(to);
            Process copy = new ProcessBuilder("cp", "-a", "--sparse=always", "-T", from.toString(), to.toString())
                    .redirectErrorStream(true)
                    .start();
            try (InputStream said = copy.getInputStream()) {
                String text = new String(said.readAllBytes(), StandardCharsets.UTF_8);
                if (copy.waitFor() != 0) {
                    throw new IOException(text);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /** As {@link Files#walk}, but skips what a running server removes meanwhile. */
    public static Stream<Path> walk(Path root) throws IOException {
        Stream.Builder<Path> all = Stream.builder();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
                return visitFile(folder, attributes);
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                all.accept(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (file.equals(root) || !(failure instanceof NoSuchFileException)) {
                    throw failure;
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return all.build();
    }

    /** Removes a folder; what is gone already is no error. A simulation may call this, although its thread counts as an event loop. */
    public static void delete(Path root) {
        try {
            if (Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
                try (Stream<Path> all = walk(root)) {
                    for (Path entry : all.sorted(Comparator.reverseOrder()).toList()) {
                        Files.deleteIfExists(entry);
                    }
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
