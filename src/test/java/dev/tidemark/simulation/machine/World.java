package dev.tidemark.simulation.machine;

import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.livelog.FakePrefix;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Everything that outlives a process: time, Redis, the bucket, and the faults that hold now. Also keeps the trace of a run. */
public final class World {
    public static final long ROOMY_BYTES = 1L << 40;

    public final Random random;
    public final Scheduler time;
    public final FakeLiveLog redis = new FakeLiveLog();
    public final FakePrefix.Reported redisReports = new FakePrefix.Reported();
    public final NavigableMap<String, byte[]> bucket = new TreeMap<>();
    /** How often each thing of interest has happened. */
    public final Map<String, Long> counts = new TreeMap<>();

    public long bootId = 1;
    public long freeBytes = ROOMY_BYTES;
    public int failingForcesPercent;
    /** Forces that succeed before that applies. */
    public int soundForces;

    public int failingRequestsPercent;
    /** A pattern for writes to the bucket that fail, such as {@code put s/.*seg}. */
    public String refusedWrites = "";

    private final Consumer<String> lines;
    private long digest;
    Runnable afterTask = () -> {};
    /** Told of each command that Redis has executed, and of each write to the bucket. */
    Consumer<String> onWrite = write -> {};

    private Throwable failure;

    public World(long seed, Consumer<String> lines) {
        this.lines = lines;
        random = new Random(new SplittableRandom(seed).nextLong());
        time = new Scheduler(new Random(random.nextLong()));
        redis.delayBy(time::overNetwork);
        time.afterEachTask(this::look);
    }

    public boolean oneIn(int times) {
        return random.nextInt(times) == 0;
    }

    public <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    public void trace(String line) {
        String timed = time.wallMs() + " " + line;
        digest = digest * 31 + timed.hashCode();
        lines.accept(timed);
    }

    /** Shows a line that isn't part of the trace, because it may name a directory. */
    public void comment(String line) {
        lines.accept("# " + line);
    }

    public void count(String what) {
        counts.merge(what, 1L, Long::sum);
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

    /** A hash of the trace, which has each command of Redis, each write to the bucket, and each response to a client. */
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
        redis.takeTrace().forEach(command -> {
            trace("  redis " + command);
            onWrite.accept(command);
        });
        if (failure instanceof AssertionError broken) {
            throw broken;
        }
        if (failure != null) {
            throw new IllegalStateException("uncaught: " + failure, failure);
        }
    }
}
