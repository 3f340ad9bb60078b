package dev.tidemark.cli.logs;

import dev.tidemark.cli.logs.LogFile.Entry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.AccessMode;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Lists a log and the files that may be its rotated parts: those beside it, and those beside each target if the log is a symbolic link. Keeps the files open
 * that are being read. Not thread-safe.
 */
public class LogFolder implements Closeable {
    private static final int LINKS_MAX = 40;

    /**
     * The files at one moment.
     *
     * @param live the newest file, which has the log's name; null if it is missing
     * @param rotated the others that have content, without compressed files that are still being made
     * @param opaque those that can't be read, for lack of permission or because of their compression
     * @param names names of the log: its own and those of its targets
     */
    record Listing(@Nullable LogFile live, List<LogFile> rotated, Set<Entry> opaque, List<LogNames> names) {
        boolean isUsual(LogFile file) {
            return names.stream().anyMatch(name -> name.isUsual(file.name()));
        }

        boolean isDated(LogFile file) {
            return names.stream().anyMatch(name -> name.isDated(file.name()));
        }

        /** True if the newest file begins with this file's whole content. This file is then a copy, and the truncation is still to come. */
        boolean isCopyOfLive(LogFile file) throws IOException {
            return live != null && file.end().isIn(live);
        }

        /** True if a rotated file was last changed at this time, which renaming and compressing keep. */
        boolean hasFileOf(long modifiedUs) {
            return rotated.stream().anyMatch(file -> file.modifiedUs() == modifiedUs)
                    || opaque.stream().anyMatch(file -> file.modifiedUs() == modifiedUs);
        }

        boolean has(LogFile file) {
            return file.equals(live) || rotated.contains(file);
        }
    }

    private final Path path;
    private final Map<String, LogNames> names = new HashMap<>();
    private Map<Long, LogFile> files = new HashMap<>();
    private @Nullable LogFile watched;

    /** @param path the newest file; may be missing */
    public LogFolder(Path path) {
        this.path = path.toAbsolutePath();
    }

    Path path() {
        return path;
    }

    /** Keeps one more file open even if it is deleted, in place of the one before; null for none. */
    void watch(@Nullable LogFile file) {
        watched = file;
    }

    /** True if {@code other} is the newest file, or could be mistaken for a rotated one. */
    public boolean wouldRead(Path other) throws IOException {
        Path file = other.toAbsolutePath().normalize();
        String name = file.getFileName().toString();
        for (Path log : aliases()) {
            if (log.normalize().resolveSibling(name).equals(file)
                    && (log.endsWith(name) || namesOf(log).mayBeRotated(name))) {
                return true;
            }
        }
        return Files.exists(path) && Files.exists(file) && Files.isSameFile(path, file);
    }

    /**
     * Lists the files.
     *
     * @param kept stays open even if it was deleted
     * @throws NoSuchFileException if files were renamed meanwhile
     */
    Listing list(@Nullable LogFile kept) throws IOException {
        List<Path> aliases = aliases();
        // A listing that runs during a rename may miss the file under both names, so two must agree.
        Map<Path, Long> first = inodes(entries(aliases));
        List<Entry> entries = entries(aliases);
        if (!first.equals(inodes(entries))) {
            throw new NoSuchFileException(path.toString());
        }
        Set<Entry> opaque = new LinkedHashSet<>();
        for (Entry entry : entries) {
            if (!entry.path().equals(path) && (LogNames.isOpaque(entry.path().toString()) || isDenied(entry))) {
                opaque.add(entry);
            }
        }
        Map<Long, LogFile> before = files;
        files = new HashMap<>();
        LogFile live = null;
        List<LogFile> rotated = new ArrayList<>();
        Map<Path, Entry> byPath = entries.stream().collect(Collectors.toMap(Entry::path, e -> e, (a, b) -> a));
        for (Entry entry : entries) {
            if (files.containsKey(entry.inode()) || isBeingCompressed(entry, byPath)) {
                continue;
            }
            if (entry.path().equals(path)) {
                live = take(entry, before, kept);
            } else if (entry.size() > 0 && !opaque.contains(entry)) {
                rotated.add(take(entry, before, kept));
            }
        }
        for (LogFile file : before.values()) {
            if (file.equals(kept) || file.equals(watched)) {
                files.put(file.inode(), file);
            } else if (!file.equals(files.get(file.inode()))) {
                file.close();
            }
        }
        return new Listing(
                live, rotated, opaque, aliases.stream().map(this::namesOf).toList());
    }

    private LogFile take(Entry entry, Map<Long, LogFile> before, @Nullable LogFile kept) {
        boolean gzip =
                !entry.path().equals(path) && LogNames.isGzip(entry.path().toString());
        LogFile file = before.get(entry.inode());
        if (file == null || !(file.isInUse() || file.equals(kept) || file.equals(watched))) {
            file = gzip ? new GzipLogFile(entry) : new LogFile(entry);
        }
        file.listedAs(entry);
        files.put(entry.inode(), file);
        return file;
    }

    /** @throws NoSuchFileException if the file was renamed or deleted since it was listed */
    private static boolean isDenied(Entry entry) throws IOException {
        try {
            entry.path().getFileSystem().provider().checkAccess(entry.path(), AccessMode.READ);
            return false;
        } catch (AccessDeniedException e) {
            return true;
        }
    }

    /** True for app.log.1.gz while app.log.1 is still there. */
    private static boolean isBeingCompressed(Entry entry, Map<Path, Entry> all) {
        Entry plain = all.get(Path.of(LogNames.unpacked(entry.path().toString())));
        return plain != null && !plain.equals(entry) && plain.modifiedUs() <= entry.modifiedUs();
    }

    private static Map<Path, Long> inodes(List<Entry> entries) {
        return entries.stream().collect(Collectors.toMap(Entry::path, Entry::inode, (a, b) -> a));
    }

    /** Lists the log and the files with similar names, the log itself first. */
    List<Entry> entries(List<Path> aliases) throws IOException {
        List<Path> paths = new ArrayList<>(List.of(path));
        for (Path log : aliases) {
            LogNames of = namesOf(log);
            // A link may be moved from app-0612.log to app-0613.log.
            boolean isTarget = !log.equals(path);
            try (DirectoryStream<Path> folder = Files.newDirectoryStream(log.resolveSibling(""))) {
                for (Path file : folder) {
                    String name = file.getFileName().toString();
                    if (of.mayBeRotated(name) || (isTarget && of.isLikeTheLog(name))) {
                        paths.add(file);
                    }
                }
            } catch (NoSuchFileException e) {
                // The folder may come later, as the log may.
            } catch (DirectoryIteratorException e) {
                throw e.getCause();
            }
        }
        List<Entry> entries = new ArrayList<>();
        for (Path file : paths) {
            Entry entry = entryOrNone(file);
            if (entry != null) {
                entries.add(entry);
            }
        }
        return entries;
    }

    /** Like {@link Entry#of}, but ignores a neighbour that can't be examined, so that a broken link doesn't stop the follower. */
    private @Nullable Entry entryOrNone(Path file) throws IOException {
        try {
            return Entry.of(file);
        } catch (FileSystemException e) {
            if (file.equals(path)) {
                throw e;
            }
            return null;
        }
    }

    /** The log's path, and the target of each link on the way to its file. */
    private List<Path> aliases() throws IOException {
        List<Path> aliases = new ArrayList<>(List.of(path));
        Path last = path;
        while (Files.isSymbolicLink(last) && aliases.size() < LINKS_MAX) {
            last = last.resolveSibling("").toRealPath().resolve(Files.readSymbolicLink(last));
            aliases.add(last);
        }
        return aliases;
    }

    private LogNames namesOf(Path log) {
        if (names.size() > LINKS_MAX) {
            names.clear();
        }
        return names.computeIfAbsent(log.getFileName().toString(), LogNames::new);
    }

    @Override
    public void close() throws IOException {
        for (LogFile file : files.values()) {
            file.close();
        }
        files.clear();
    }
}
