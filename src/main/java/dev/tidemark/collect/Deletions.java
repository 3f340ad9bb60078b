package dev.tidemark.collect;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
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
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The sources whose deletions wait for one collection. Each gets its last copies, or else a notice, and then an event that reports the deletion. On the collector's loop. */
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

    /** The sources whose deletion no event reports yet. */
    private final Set<KeeperStream> unreported = new LinkedHashSet<>();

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
        // A spread stream's head is deleted last, and stands for all members.
        Membership member = source.membership();
        if (member == null || member.isHead()) {
            unreported.add(source);
        }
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
            if (ended.failed()) {
                unreported.remove(source);
            }
        });
    }

    List<KeeperStream> waiting() {
        return List.copyOf(waiting.keySet());
    }

    /**
     * Lets a source go whose events are all copied. A deletion may be the remedy for a full disk or Redis, so its report
     * may follow later.
     *
     * @param isPaused true if nothing can be appended now
     */
    void copied(KeeperStream source, boolean isPaused) {
        if (isPaused || !unreported.contains(source) || late.contains(source)) {
            allow(source);
        }
    }

    private void allow(KeeperStream source) {
        Optional.ofNullable(waiting.get(source)).ifPresent(Promise::tryComplete);
    }

    /** The sources whose deletion can be reported now, after all their copies and notices. */
    List<KeeperStream> toReport(Predicate<KeeperStream> isCopied) {
        return unreported.stream()
                .filter(source -> source.isDeleted()
                        || late.contains(source)
                        || (waiting.containsKey(source) && isCopied.test(source)))
                .toList();
    }

    void reported(KeeperStream source) {
        unreported.remove(source);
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
        return Stream.concat(late.stream(), unreported.stream()).anyMatch(KeeperStream::isDeleted);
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
