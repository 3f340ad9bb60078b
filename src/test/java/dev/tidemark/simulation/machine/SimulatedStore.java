package dev.tidemark.simulation.machine;

import dev.tidemark.runtime.YieldPoints;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;

/** One process's use of the bucket. Fault model: a request is slow, hangs or fails, and a failed write may have happened, or happen much later. Objects are never damaged. */
record SimulatedStore(World world, SimulatedMachine machine, NavigableMap<String, byte[]> bucket)
        implements ObjectStore {
    static SimulatedStore of(World world, SimulatedMachine machine, StoreUrl url) {
        String folder = url.directory().getFileName() + "/";
        return new SimulatedStore(
                world, machine, world.folders.getOrDefault(folder.equals("cluster/") ? "" : folder, world.bucket));
    }

    @Override
    public void put(String name, Path content) throws IOException {
        byte[] bytes = Files.readAllBytes(content);
        if (world.uploadsLateByMs > 0 && name.endsWith(".seg")) {
            reach();
            world.lateUploads.add(name);
            world.time.after(world.uploadsLateByMs, () -> {
                world.note("an upload arrives late");
                bucket.put(name, bytes);
            });
            throw new IOException("the tier doesn't respond");
        }
        // A name at the top of a cluster's tier may lie in a shard's folder.
        String folder = name.substring(0, name.indexOf('/') + 1);
        boolean isInShard = folder.startsWith("shard-") && world.folders.containsKey(folder);
        write(
                "put " + name,
                () -> (isInShard ? world.folders.get(folder) : bucket)
                        .put(name.substring(isInShard ? folder.length() : 0), bytes));
    }

    @Override
    public void delete(String name) throws IOException {
        write("delete " + name, () -> bucket.remove(name));
    }

    private void write(String request, Runnable change) throws IOException {
        machine.beforeWrite();
        reach();
        if (request.matches(world.refusedWrites)) {
            throw new IOException("the tier refuses " + request);
        }
        change.run();
        world.onWrite.accept(request);
        // The ids of data directories aren't drawn from the seed.
        world.trace("  tier " + request.replaceAll("[0-9a-f]{32}|\\w{8}(-\\w{4}){4}\\w{8}", "ID"));
        if (request.matches(world.unansweredOnce)) {
            world.unansweredOnce = "";
            throw new IOException("the tier doesn't respond to " + request);
        }
        reach();
    }

    @Override
    public byte[] get(String name, long from, int length) throws IOException {
        reach();
        if (name.matches(world.refusedReads)) {
            throw new IOException("the tier refuses " + name);
        }
        byte[] object = bucket.get(name);
        if (object == null) {
            throw new NoSuchFileException(name);
        }
        if (from + length > object.length) {
            throw new EOFException(name);
        }
        return onItsWay(Arrays.copyOfRange(object, (int) from, (int) from + length));
    }

    @Override
    public List<Stored> list(String prefix) throws IOException {
        reach();
        return onItsWay(bucket.subMap(prefix, prefix + Character.MAX_VALUE).entrySet().stream()
                .map(object -> new Stored(object.getKey(), object.getValue().length))
                .toList());
    }

    /** A response may be outdated when it arrives. */
    private <T> T onItsWay(T response) {
        travel();
        return response;
    }

    /** The way to the bucket, or back. */
    private void travel() {
        long ms = world.requestMs / 2 + world.hangsOnceMs;
        if (ms > 0 && Thread.currentThread() instanceof JobThread thread) {
            world.hangsOnceMs = 0;
            thread.job.delayMs = ms;
        }
        YieldPoints.pass();
    }

    @Override
    public boolean isConcurrent() {
        return false;
    }

    private void reach() throws IOException {
        travel();
        if (!machine.isAlive()
                || machine.isCutFromTier
                || (!machine.isJoining
                        && world.failingRequestsPercent > 0
                        && world.machineDice.nextInt(100) < world.failingRequestsPercent)) {
            throw new IOException("the tier is unreachable");
        }
    }
}
