package dev.tidemark.simulation;

import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;

/** The directory of a backup. Fault model: the command is killed between two writes. */
final class BackupStore implements ObjectStore {
    /** Ends the command. Nothing is written afterwards. */
    static final class Killed extends RuntimeException {}

    private final MemoryStore memory = new MemoryStore();

    final NavigableMap<String, byte[]> objects = memory.objects;

    /** Writes that succeed before the kill. */
    int writesLeft = Integer.MAX_VALUE;

    /** A copy of the objects below a folder, without that part of their names. */
    BackupStore folder(String folder) {
        BackupStore part = new BackupStore();
        list(folder)
                .forEach(object ->
                        part.objects.put(object.name().substring(folder.length()), objects.get(object.name())));
        return part;
    }

    private void write() {
        if (writesLeft-- <= 0) {
            throw new Killed();
        }
    }

    @Override
    public void put(String name, Path content) throws IOException {
        write();
        memory.put(name, content);
    }

    @Override
    public void delete(String name) {
        write();
        memory.delete(name);
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        return memory.get(name, from, length);
    }

    @Override
    public List<Stored> list(String prefix) {
        return memory.list(prefix);
    }

    /** Keeps a restore on the simulation's thread. */
    @Override
    public boolean isConcurrent() {
        return false;
    }
}
