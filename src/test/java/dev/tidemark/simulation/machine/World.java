package dev.tidemark.simulation.machine;

import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakePrefix;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** Everything that outlives a process: time, Redis, the bucket, and the faults that hold now. Also keeps the trace of a run. */
public final class World {
    public static final long ROOMY_BYTES = 1L << 40;

    /** The dice of the clients. */
    public final Dice random;

    public final Dice planDice;
    public final Dice faultDice;
    final Dice machineDice;
    public final Holds holds;
    public final Scheduler time;

    /** The keys of a single server, or those of shard 0 and the cluster's table. */
    public final FakeLiveLog redis = new FakeLiveLog();

    public final FakePrefix.Reported redisReports = new FakePrefix.Reported();

    /** The tier of a single server, or the folder of shard 0. */
    public final NavigableMap<String, byte[]> bucket = new TreeMap<>();

    /** The keys of each shard. */
    public final List<FakeLiveLog> prefixes = new ArrayList<>(List.of(redis));

    /** The folders of a cluster's tier. The one without a name has the cluster's own objects. */
    public final Map<String, NavigableMap<String, byte[]>> folders =
            new TreeMap<>(Map.of("", new TreeMap<>(), "shard-0/", bucket));

    public final SimulatedLinks links = new SimulatedLinks(this);

    /** The names of the segments that have arrived after their requests had failed, or will. */
    public final Set<String> lateUploads = new TreeSet<>();

    /** How often each thing of interest has happened. */
    public final Map<String, Long> counts = new TreeMap<>();

    public long bootId = 1;
    public long freeBytes = ROOMY_BYTES;
    public int failingForcesPercent;
    /** Forces that succeed before that applies. */
    public int soundForces;
    /** Forces that may still fail. */
    public int failingForcesMax = Integer.MAX_VALUE;

    public int failingRequestsPercent;
    /** Time that each request to the bucket takes. */
    public long requestMs;
    /** Unless 0, the next request to the bucket hangs for so long. */
    public long hangsOnceMs;
    /** A pattern for writes to the bucket that fail, such as {@code put s/.*seg}. */
    public String refusedWrites = "";

    /** The next write of the tier that matches this takes effect, but its response is lost. */
    public String unansweredOnce = "";

    /** The same for the names of objects that are read. */
    public String refusedReads = "";

    /** Unless 0, the upload of a segment fails, and arrives so much later. */
    public long uploadsLateByMs;

    /** Runs after each task. */
    public Runnable watcher = () -> {};

    /** Gets the name of each count. */
    public Consumer<String> onCount = what -> {};

    private final long seed;
    private final Consumer<String> lines;
    private long digest;
    Runnable afterTask = () -> {};
    /** Told of each command that Redis has executed, and of each write to the bucket. */
    Consumer<String> onWrite = write -> {};

    private Throwable failure;

    public World(long seed, Consumer<String> lines) {
        this.seed = seed;
        this.lines = lines;
        random = new Dice(seed, "clients");
        planDice = new Dice(seed, "plan");
        faultDice = new Dice(seed, "faults");
        machineDice = new Dice(seed, "machines");
        holds = new Holds(this);
        time = new Scheduler(new Dice(seed, "tasks"), holds);
        redisReports.clock = time;
        time.origins = this::comment;
        redis.delayBy(time::overNetwork);
        time.afterEachTask(this::look);
    }

    /** New dice for one more part of a run. The same name gives the same numbers. */
    public Dice dice(String part) {
        return new Dice(seed, part);
    }

    /** Makes the keys and folders of so many shards, unless they are there. */
    public void addShards(int count) {
        while (prefixes.size() < count) {
            FakeLiveLog prefix = new FakeLiveLog();
            prefix.delayBy(time::overNetwork);
            prefix.onAppend = redis.onAppend;
            prefix.replicas = redis.replicas;
            folders.put("shard-" + prefixes.size() + "/", new TreeMap<>());
            prefixes.add(prefix);
        }
    }

    /** Remembers all that Redis has now. The result lets Redis restart with that. */
    public Runnable saveRedis() {
        List<FakeLiveLog.Image> images =
                prefixes.stream().map(FakeLiveLog::image).toList();
        return () -> IntStream.range(0, images.size())
                .forEach(shard -> prefixes.get(shard).restore(images.get(shard)));
    }

    public void emptyRedis() {
        prefixes.forEach(prefix -> prefix.restore(new FakeLiveLog().image()));
    }

    /** Does nothing while a job is held, because the compiler decides which of its variables still count. */
    public void collectGarbage() {
        if (!time.jobs.isAnyHeld()) {
            note("the garbage is collected");
            time.jobs.garbage.collect();
        }
    }

    public boolean oneIn(int times) {
        return random.oneIn(times);
    }

    public <T> T oneOf(List<T> choices) {
        return random.oneOf(choices);
    }

    public void trace(String line) {
        String timed = time.wallMs() + " [" + time.tasks() + "] " + line;
        digest = digest * 31 + timed.hashCode();
        lines.accept(timed);
    }

    /** Shows a line that isn't part of the trace, because it may name a directory. */
    public void comment(String line) {
        lines.accept("# " + line);
    }

    public void count(String what) {
        counts.merge(what, 1L, Long::sum);
        onCount.accept(what);
    }

    /** Traces and counts. */
    public void note(String what) {
        trace(what);
        count(what);
    }

    /** Lets time pass until Redis or the bucket has executed a command that begins so. */
    public void runUntil(String command, long msMax) {
        boolean[] seen = {false};
        onWrite = write -> seen[0] |= write.startsWith(command);
        time.runUntil(() -> seen[0], msMax);
    }

    /** A hash of the trace, which has each command of Redis, each write to the bucket, each hold and each response to a client. Each line has the number of tasks so far. */
    public long digest() {
        return digest;
    }

    /** Ends the run after the present task, whoever catches exceptions in there. */
    public void fail(Throwable found) {
        failure = failure == null ? found : failure;
    }

    /** @throws AssertionError if the shard has broken a promise */
    public void check(boolean holds, String otherwise, Object... arguments) {
        if (!holds) {
            AssertionError broken = new AssertionError(otherwise.formatted(arguments));
            fail(broken);
            throw broken;
        }
    }

    private void look() {
        afterTask.run();
        watcher.run();
        for (FakeLiveLog prefix : prefixes) {
            for (String command : prefix.takeTrace()) {
                trace("  redis " + command);
                onWrite.accept(command);
            }
        }
        if (failure instanceof AssertionError broken) {
            throw broken;
        }
        if (failure != null) {
            throw new IllegalStateException("uncaught: " + failure, failure);
        }
    }
}
