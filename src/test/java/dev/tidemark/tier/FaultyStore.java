package dev.tidemark.tier;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;

/** A store that fails when the test wants that: at random before a call, or after it, so that something is stored without an answer. */
public final class FaultyStore implements ObjectStore {
    private final ObjectStore store;
    private final Random random;
    /** Share of the calls that fail, in percent. */
    int failing;
    /** Number of the one call that fails in any case, from 1. */
    public int failingCall;

    /** Runs while a put is on its way. */
    Runnable duringPut = () -> {};

    /** Runs while a deletion is on its way. */
    Runnable duringDelete = () -> {};

    /** Number of calls. */
    public int calls;

    public FaultyStore(ObjectStore store, Random random) {
        this.store = store;
        this.random = random;
    }

    private synchronized void mayFail(String when) throws IOException {
        calls++;
        if (random.nextInt(100) < failing || calls == failingCall) {
            throw new IOException("the store is away " + when);
        }
    }

    @Override
    public void put(String name, Path content) throws IOException {
        mayFail("before a put");
        duringPut.run();
        store.put(name, content);
        mayFail("after a put");
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        mayFail("for a get");
        return store.get(name, from, length);
    }

    @Override
    public List<Stored> list(String prefix) throws IOException {
        mayFail("for a listing");
        return store.list(prefix);
    }

    @Override
    public void delete(String name) throws IOException {
        mayFail("before a deletion");
        duringDelete.run();
        store.delete(name);
        mayFail("after a deletion");
    }
}
