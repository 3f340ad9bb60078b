package dev.tidemark.tier;

import dev.tidemark.archive.data.Disk;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * A {@link DirectoryStore} for the run of a backup, in which the records and small segments of many streams share their fsyncs. These objects wait
 * under temporary names. Each other write comes after them, so a backup's list never names an object that a crash could take. One thread.
 *
 * <p>At most one record and one segment of a stream wait, and the records are stored first. So a crash keeps the order within each stream.
 */
public final class BatchedStore implements ObjectStore {

    private static final int WAITING_MAX = 1_000;

    private static final Set<OpenOption> REPLACING =
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE);

    private final Path root;

    /** The permissions that the other objects get from their temporary files. */
    private final FileAttribute<?>[] onlyForOwner;

    private final DirectoryStore store;
    private final NavigableSet<String> waiting = new TreeSet<>();

    /** The folders of the streams with a waiting record, and of those with a waiting segment. */
    private final Set<StreamObjects> withRecord = new HashSet<>();

    private final Set<StreamObjects> withSegment = new HashSet<>();

    /** True once waiting objects are lost, which the caller takes as stored. */
    private boolean hasFailed;

    public BatchedStore(Path root) {
        this.root = root.toAbsolutePath();
        store = new DirectoryStore(root);
        onlyForOwner = root.getFileSystem().supportedFileAttributeViews().contains("posix")
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
                }
                : new FileAttribute<?>[0];
    }

    @Override
    public void put(String name, Path content) throws IOException {
        // Beside the bytes of a large object, its own fsyncs cost little.
        flush();
        store.put(name, content);
    }

    @Override
    public void put(String name, byte[] content) throws IOException {
        StreamObjects stream = StreamObjects.owning(name);
        boolean isRecord = StreamObjects.isRecord(name);
        if (stream == null) {
            ObjectStore.super.put(name, content);
            return;
        }
        if (hasFailed
                || waiting.size() >= WAITING_MAX
                || withSegment.contains(stream)
                || (isRecord && withRecord.contains(stream))) {
            flush();
        }
        Path aside = aside(name);
        try {
            Files.createDirectories(Disk.directoryOf(aside));
            try (SeekableByteChannel file = Files.newByteChannel(aside, REPLACING, onlyForOwner)) {
                Channels.newOutputStream(file).write(content);
            }
        } catch (IOException e) {
            boolean unused = aside.toFile().delete();
            throw store.unwritable(e);
        }
        waiting.add(name);
        (isRecord ? withRecord : withSegment).add(stream);
    }

    private Path aside(String name) {
        return root.resolve(name + DirectoryStore.UNFINISHED);
    }

    /** Makes the waiting objects durable. After a failure, all writes fail. */
    private void flush() throws IOException {
        if (hasFailed) {
            throw new IOException(root + " can't be written, because an fsync has failed");
        }
        List<String> names = List.copyOf(waiting);
        waiting.clear();
        withRecord.clear();
        withSegment.clear();
        hasFailed = true;
        try {
            sideBySide(names.stream().map(this::aside).toList(), Disk.REAL::force);
            commit(names.stream().filter(StreamObjects::isRecord).toList());
            commit(names.stream().filter(name -> !StreamObjects.isRecord(name)).toList());
        } catch (IOException e) {
            throw store.unwritable(e);
        }
        hasFailed = false;
    }

    /** Gives files their names, and fsyncs the directories on their paths, which may be new. */
    private void commit(List<String> names) throws IOException {
        Set<Path> directories = new LinkedHashSet<>();
        for (String name : names) {
            Path file = root.resolve(name);
            Files.move(aside(name), file, StandardCopyOption.ATOMIC_MOVE);
            for (Path directory = Disk.directoryOf(file); directories.add(directory) && !directory.equals(root); ) {
                directory = Disk.directoryOf(directory);
            }
        }
        sideBySide(directories, Disk.REAL::forceDirectory);
    }

    private interface Fsync {
        void of(Path path) throws IOException;
    }

    /** File systems join the fsyncs that wait at the same time. */
    private void sideBySide(Collection<Path> paths, Fsync fsync) throws IOException {
        ParallelRequests.run(
                store,
                paths,
                path -> {
                    fsync.of(path);
                    return path;
                },
                done -> {});
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        if (waiting.contains(name)) {
            flush();
        }
        return store.get(name, from, length);
    }

    @Override
    public List<Stored> list(String prefix) throws IOException {
        String next = waiting.ceiling(prefix);
        if (next != null && next.startsWith(prefix)) {
            flush();
        }
        return store.list(prefix);
    }

    @Override
    public void delete(String name) throws IOException {
        flush();
        store.delete(name);
    }
}
