package dev.tidemark.collect;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.runtime.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.Supplier;

/** The sources whose deletions wait for one collection. Each gets its last copies, or else a notice. On the collector's loop. */
final class Deletions {
    /** Longest wait for the copies. The wait for the notice, {@link #NOTICE_MS}, follows. */
    private static final long COPY_MS = 2_000;

    private static final long NOTICE_MS = 3_000;

    private final StreamName collection;
    private final EventLoop loop;
    private final Runnable wake;
    private final Map<KeeperStream, Promise<Void>> waiting = new LinkedHashMap<>();
    /** The sources that need a notice. */
    private final Set<KeeperStream> late = new LinkedHashSet<>();

    private final Set<KeeperStream> noticed = Collections.newSetFromMap(new WeakHashMap<>());

    Deletions(StreamName collection, EventLoop loop, Runnable wake) {
        this.collection = collection;
        this.loop = loop;
        this.wake = wake;
    }

    private static Problem refusal(StreamName collection, String why) {
        return Problem.unavailable(
                Problem.Stored.NO,
                "the stream isn't deleted, because collection '" + collection + "' must copy its events first"
                        + (why.isEmpty() ? "" : ": " + why) + "; try again, or delete the collection");
    }

    Future<Void> await(KeeperStream source, Supplier<String> trouble) {
        Promise<Void> safe = Promise.promise();
        waiting.put(source, safe);
        noticed.remove(source);
        Runnable cancelNotice = loop.schedule(COPY_MS, () -> {
            late.add(source);
            wake.run();
        });
        Runnable cancelRefusal =
                loop.schedule(COPY_MS + NOTICE_MS, () -> safe.tryFail(refusal(collection, trouble.get())));
        return safe.future().andThen(ended -> {
            cancelNotice.run();
            cancelRefusal.run();
            waiting.remove(source);
            late.remove(source);
        });
    }

    List<KeeperStream> waiting() {
        return List.copyOf(waiting.keySet());
    }

    void allow(KeeperStream source) {
        Optional.ofNullable(waiting.get(source)).ifPresent(Promise::tryComplete);
    }

    /**
     * Records that a source was deleted with uncopied events. Its deletion may have begun before the collection was
     * created.
     */
    void missed(KeeperStream source) {
        if (!noticed.remove(source)) {
            late.add(source);
        }
    }

    /** True while a source is deleted, and no notice reports that yet. */
    boolean owesNotice() {
        return late.stream().anyMatch(KeeperStream::isDeleted);
    }

    List<KeeperStream> late() {
        return List.copyOf(late);
    }

    void noticed(KeeperStream source) {
        late.remove(source);
        noticed.add(source);
        allow(source);
    }
}
