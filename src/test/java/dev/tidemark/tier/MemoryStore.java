package dev.tidemark.tier;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** Objects in memory. */
public final class MemoryStore implements ObjectStore {
    public final NavigableMap<String, byte[]> objects = new ConcurrentSkipListMap<>();

    @Override
    public void put(String name, Path content) throws IOException {
        objects.put(name, Files.readAllBytes(content));
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        byte[] object = objects.get(name);
        if (object == null || from < 0 || from + length > object.length) {
            throw new IOException("no such bytes");
        }
        return Arrays.copyOfRange(object, (int) from, (int) from + length);
    }

    @Override
    public List<Stored> list(String prefix) {
        return objects.tailMap(prefix).entrySet().stream()
                .takeWhile(object -> object.getKey().startsWith(prefix))
                .map(object -> new Stored(object.getKey(), object.getValue().length))
                .toList();
    }

    @Override
    public void delete(String name) {
        objects.remove(name);
    }
}
