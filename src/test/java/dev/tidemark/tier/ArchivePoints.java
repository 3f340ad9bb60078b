package dev.tidemark.tier;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Takes another thread's step at one point of a reader's work. Points lie before each call of an archive, and at both ends of each lease.
 */
final class ArchivePoints implements InvocationHandler {
    /** Calls whose results no pruning changes. */
    private static final Set<String> WITHOUT_POINT = Set.of("id", "record", "open", "watermark", "readableThrough");

    /** The archive with these points. */
    final ArchiveReader archive = (ArchiveReader) Proxy.newProxyInstance(
            ArchivePoints.class.getClassLoader(), new Class<?>[] {ArchiveReader.class, ArchiveCopy.Source.class}, this);

    /** If not null, a pruning has published this, and hasn't deleted its files. */
    Gap undeleted;

    private final StreamArchive real;
    private Runnable step;
    /** Negative while no work is under way, and after the step. */
    private int pointsLeft = -1;

    ArchivePoints(StreamArchive real) {
        this.real = real;
    }

    /** Takes a step at the point with this number, from 0. */
    void at(int point, Runnable next) {
        step = next;
        pointsLeft = point;
    }

    /** Ends the work. False if that had too few points, so that the step came only now. */
    boolean end() {
        boolean wasTaken = pointsLeft < 0;
        pointsLeft = Math.min(pointsLeft, 0);
        pass();
        return wasTaken;
    }

    private void pass() {
        if (pointsLeft >= 0 && pointsLeft-- == 0) {
            step.run();
        }
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("copy")) {
            return new ArchiveCopy((ArchiveCopy.Source) proxy, (Position) arguments[0]);
        }
        if (method.getName().equals("removed") && undeleted != null) {
            return List.of(undeleted);
        }
        if (!WITHOUT_POINT.contains(method.getName())) {
            pass();
        }
        int last = method.getParameterCount() - 1;
        if (last >= 0 && arguments[last] instanceof Function<?, ?> withLease) {
            arguments[last] = passing(withLease);
        }
        try {
            return method.invoke(real, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }

    private <A, B> Function<A, B> passing(Function<A, B> read) {
        return lease -> {
            pass();
            B result = read.apply(lease);
            pass();
            return result;
        };
    }
}
