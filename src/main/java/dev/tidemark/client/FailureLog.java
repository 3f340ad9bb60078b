package dev.tidemark.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Logs the failures of {@link Producer#send} that the program ignores. A stream's first failures are logged after a second or two. Further ones are summed up
 * once a minute, in one line for all streams. Thread-safe.
 */
final class FailureLog {
    /** Time that the program has to check a failed future, before the failure is logged. */
    private static final long GRACE_NS = TimeUnit.SECONDS.toNanos(1);

    private static final long REPEAT_NS = TimeUnit.MINUTES.toNanos(1);
    /** Most failures in their grace time. Beyond this number, the grace of the oldest one ends early. */
    private static final int FRESH_MAX = 100_000;
    /** Most streams whose failures are recorded by name. The failures of further streams are only counted. */
    private static final int STREAMS_MAX = 10_000;

    private static final int STREAMS_SHOWN_MAX = 5;
    private static final ThreadLocal<Boolean> WRITING = ThreadLocal.withInitial(() -> false);

    private record Failure(String stream, RuntimeException why, BooleanSupplier isUnseen, long atNs) {}

    /** The failures of a stream since its last warning. */
    private static final class Count {
        final Failure first;
        Failure last;
        long failures;

        Count(Failure first) {
            this.first = first;
            last = first;
        }

        String text() {
            return failures + " to '" + first.stream + "' (" + first.why.getMessage() + ")";
        }
    }

    private final LongSupplier nowNs;
    private final Executor inASecond;
    private final Consumer<String> warn;

    // guarded by this
    private final Deque<Failure> fresh = new ArrayDeque<>();
    private final Map<String, Count> counts = new LinkedHashMap<>();
    private long ofFurtherStreams;
    /** The streams that have had a warning since {@link #minuteBeganNs}. */
    private final Set<String> warned = new HashSet<>();

    private long minuteBeganNs;
    private boolean isWarning;
    /** Prints the remaining failures at exit. Null while no failure waits, and no tick is scheduled. */
    private @Nullable ExitHook atExit;

    FailureLog() {
        this(
                System::nanoTime,
                CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS, Nodes.SENDERS),
                line -> System.getLogger(Producer.class.getName()).log(System.Logger.Level.WARNING, line));
    }

    FailureLog(LongSupplier nowNs, Executor inASecond, Consumer<String> warn) {
        this.nowNs = nowNs;
        this.inASecond = inASecond;
        this.warn = warn;
    }

    /** True while this thread logs a warning. Failed sends of a log handler aren't logged, or each warning would cause the next. */
    static boolean isWriting() {
        return WRITING.get();
    }

    /** @param isUnseen called under this object's lock */
    synchronized void add(String stream, RuntimeException why, BooleanSupplier isUnseen) {
        fresh.add(new Failure(stream, why, isUnseen, nowNs.getAsLong()));
        if (fresh.size() > FRESH_MAX) {
            count(fresh.remove());
        }
        if (atExit == null) {
            atExit = new ExitHook(this::writeRest);
            inASecond.execute(this::tick);
        }
    }

    /** True if the first warning for a stream is about to be logged. */
    synchronized boolean hasNews() {
        return isWarning
                || fresh.stream()
                        .anyMatch(failure -> !warned.contains(failure.stream) && failure.isUnseen.getAsBoolean());
    }

    /** Writes all waiting failures to standard error, because the loggers shut down with the program. */
    synchronized void writeRest() {
        while (!fresh.isEmpty()) {
            count(fresh.remove());
        }
        String line = takeLine(true);
        if (line != null) {
            System.err.println("tidemark: " + line);
        }
    }

    private void count(Failure failure) {
        if (!failure.isUnseen.getAsBoolean()) {
            return;
        }
        if (counts.size() >= STREAMS_MAX && !counts.containsKey(failure.stream)) {
            ofFurtherStreams++;
            return;
        }
        Count count = counts.computeIfAbsent(failure.stream, stream -> new Count(failure));
        count.last = failure;
        count.failures++;
    }

    private void tick() {
        try {
            String line = dueLine();
            if (line != null) {
                WRITING.set(true);
                warn.accept(line);
            }
        } finally {
            WRITING.remove();
            planNextTick();
        }
    }

    private synchronized @Nullable String dueLine() {
        long now = nowNs.getAsLong();
        while (!fresh.isEmpty() && now - fresh.element().atNs >= GRACE_NS) {
            count(fresh.remove());
        }
        boolean isNewMinute = warned.isEmpty() || now - minuteBeganNs >= REPEAT_NS;
        if (isNewMinute) {
            warned.clear();
            minuteBeganNs = now;
        }
        String line = takeLine(isNewMinute);
        isWarning = line != null;
        return line;
    }

    private synchronized void planNextTick() {
        isWarning = false;
        if (!fresh.isEmpty() || !counts.isEmpty()) {
            inASecond.execute(this::tick);
        } else if (atExit != null) {
            atExit.remove();
            atExit = null;
        }
    }

    /** Builds the warning for the failures that are due, and forgets them. Returns null if none is due. */
    private @Nullable String takeLine(boolean withRepeats) {
        // A flush has thrown these failures, or the program has checked their futures by now.
        counts.values().removeIf(count -> !count.first.isUnseen.getAsBoolean() && !count.last.isUnseen.getAsBoolean());
        List<Count> due = new ArrayList<>(counts.values());
        due.removeIf(count -> !withRepeats && warned.contains(count.first.stream));
        long all = ofFurtherStreams;
        ofFurtherStreams = 0;
        for (Count count : due) {
            all += count.failures;
            counts.remove(count.first.stream);
            if (warned.size() < STREAMS_MAX) {
                warned.add(count.first.stream);
            }
        }
        if (all == 0) {
            return null;
        }
        List<Count> shown = due.subList(0, Math.min(due.size(), STREAMS_SHOWN_MAX));
        List<String> parts = shown.stream().map(Count::text).collect(Collectors.toCollection(ArrayList::new));
        long others = all - shown.stream().mapToLong(count -> count.failures).sum();
        if (others > 0) {
            parts.add(others + " to other streams");
        }
        return Reasons.oneLine("sends have failed unseen: " + String.join(", ", parts));
    }
}
