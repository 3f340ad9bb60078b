package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.support.Waiting;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Holds one thread at a point, and lets a second one go on until that has ended or must wait for the first. From then on, the first gives way
 * at each point. Points lie before and after the calls of archives, folders and the disk.
 */
final class Race {
    /** The calls that block, and those that tell the end of an archive. */
    private static final Set<String> CALLS = Set.of(
            "read",
            "readReverse",
            "append",
            "force",
            "publish",
            "verify",
            "prune",
            "totals",
            "write",
            "extend",
            "remove",
            "record");

    private volatile Thread held;
    private Predicate<String> isPoint;
    private Thread other;
    private volatile CompletableFuture<?> awaitedByOther;
    /** Null until the first thread was held. */
    String heldAt;

    /** The point with this number, from 0. */
    static Predicate<String> number(int point) {
        AtomicInteger passed = new AtomicInteger();
        return name -> passed.getAndIncrement() == point;
    }

    /** @return false if the first step has no such point, so that the second came after it */
    boolean run(Runnable first, Predicate<String> point, Runnable second) {
        CompletableFuture<Void> ended = CompletableFuture.runAsync(second, task -> other = new Thread(task, "second"));
        other.setDaemon(true);
        isPoint = point;
        heldAt = null;
        held = Thread.currentThread();
        try {
            first.run();
        } finally {
            held = null;
        }
        if (heldAt == null) {
            other.start();
        }
        await(ended);
        return heldAt != null;
    }

    void pass(String point) {
        if (Thread.currentThread() != held) {
            return;
        }
        if (heldAt == null && isPoint.test(point)) {
            heldAt = point;
            other.start();
        }
        long deadlineNs = Waiting.deadlineNs();
        while (heldAt != null && other.isAlive() && !otherWaits()) {
            assertTrue(System.nanoTime() < deadlineNs, "the second thread neither ends nor waits for the first");
            LockSupport.parkNanos(200_000);
        }
    }

    private boolean otherWaits() {
        CompletableFuture<?> write = awaitedByOther;
        ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(other.getId());
        return (write != null && !write.isDone()) || (info != null && info.getLockOwnerId() == held.getId());
    }

    /** Waits for work that either thread may have taken. */
    void await(CompletableFuture<Void> work) {
        if (Thread.currentThread() == other) {
            awaitedByOther = work;
        }
        SharedWriter.await(work.isDone() ? work : work.orTimeout(Waiting.DEADLINE_S, TimeUnit.SECONDS));
    }

    /** The same object with points such as "before entries.force". The archives that it returns have them too, as "folder". */
    <T> T watching(String name, Class<T> port, T real) {
        Class<?>[] ports = real instanceof ArchiveCopy.Source
                ? new Class<?>[] {port, ArchiveCopy.Source.class}
                : new Class<?>[] {port};
        return port.cast(Proxy.newProxyInstance(port.getClassLoader(), ports, (proxy, method, arguments) -> {
            String call = CALLS.contains(method.getName()) ? name + "." + method.getName() : null;
            if (call != null) {
                pass("before " + call);
                if (method.getParameterCount() == 2 && arguments[1] instanceof Function<?, ?> withLease) {
                    arguments[1] = passing("inside " + call, withLease);
                }
            }
            try {
                Object result = method.invoke(real, arguments);
                if (call != null) {
                    pass("after " + call);
                }
                return result instanceof ArchiveAppender folder
                        ? watching("folder", ArchiveAppender.class, folder)
                        : result;
            } catch (InvocationTargetException e) {
                throw e.getCause();
            }
        }));
    }

    private <A, B> Function<A, B> passing(String point, Function<A, B> step) {
        return argument -> {
            pass(point);
            return step.apply(argument);
        };
    }
}
