package dev.tidemark.tier;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/** A store in memory that counts its requests, and fails those that a test chooses. Any thread. */
public final class WatchedStore implements ObjectStore {
    public final MemoryStore memory = new MemoryStore();
    /** Chooses the requests that fail, by kind and name. */
    public volatile BiPredicate<String, String> fails = (kind, name) -> false;

    private final Map<String, Integer> requests = new TreeMap<>();

    /** The numbers of PUT, GET, LIST and DELETE since the last call. */
    public synchronized Map<String, Integer> takeRequests() {
        Map<String, Integer> taken = new TreeMap<>(requests);
        requests.clear();
        return taken;
    }

    private synchronized void request(String kind, String name) throws IOException {
        requests.merge(kind, 1, Integer::sum);
        if (fails.test(kind, name)) {
            throw new IOException("no " + kind + " of " + name);
        }
    }

    @Override
    public void put(String name, Path content) throws IOException {
        request("PUT", name);
        memory.put(name, content);
    }

    @Override
    public void putText(String name, String text, Path scratch) throws IOException {
        request("PUT", name);
        memory.objects.put(name, text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        request("GET", name);
        return memory.get(name, from, length);
    }

    @Override
    public List<Stored> list(String prefix) throws IOException {
        request("LIST", prefix);
        return memory.list(prefix);
    }

    @Override
    public void delete(String name) throws IOException {
        request("DELETE", name);
        memory.delete(name);
    }
}
