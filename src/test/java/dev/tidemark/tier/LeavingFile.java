package dev.tidemark.tier;

import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.id.Position;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Set;
import java.util.function.Function;

/**
 * Prunes an archive at one point of a reader's work, as the fold does on its own thread. Points lie before each call of the archive, and at
 * both ends of each lease.
 */
final class LeavingFile implements InvocationHandler {
    /** Calls whose results no pruning changes. */
    private static final Set<String> WITHOUT_POINT = Set.of("id", "record", "open", "watermark", "readableThrough");

    /** The archive with these points. */
    final ArchiveReader archive = (ArchiveReader) Proxy.newProxyInstance(
            LeavingFile.class.getClassLoader(), new Class<?>[] {ArchiveReader.class, ArchiveCopy.Source.class}, this);

    private final StreamArchive real;
    private final Position olderThan;
    /** Negative while no work is under way, and after the pruning. */
    private int pointsLeft = -1;

    LeavingFile(StreamArchive real, Position olderThan) {
        this.real = real;
        this.olderThan = olderThan;
    }

    /** Lets the file leave at the point with this number, from 0. */
    void leaveAt(int point) {
        pointsLeft = point;
    }

    /** Ends the work. False if that had too few points, so that the file has left only now. */
    boolean end() {
        boolean hasLeft = pointsLeft < 0;
        pointsLeft = Math.min(pointsLeft, 0);
        pass();
        return hasLeft;
    }

    private void pass() {
        if (pointsLeft >= 0 && pointsLeft-- == 0) {
            var unused = real.prune(olderThan, Long.MAX_VALUE, 0, Position.MAX);
        }
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("copy")) {
            return new ArchiveCopy((ArchiveCopy.Source) proxy, (Position) arguments[0]);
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

    private <A, B> Function<A, B> passing(Function<A, B> step) {
        return lease -> {
            pass();
            B result = step.apply(lease);
            pass();
            return result;
        };
    }
}
