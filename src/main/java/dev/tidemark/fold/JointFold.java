package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender.Force;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalSet;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One job that folds a few events of each of many young streams. The steps and their order are those of {@link
 * FoldCycle}, but each is a plain loop over the streams:
 *
 * <ol>
 *   <li>{@link #add} appends each stream's slice.
 *   <li>The shared queue checks its files, writes all slices and fsyncs once; see {@link #forced}.
 *   <li>{@link #publish} publishes each W, and copies all of them to Redis in one batch.
 * </ol>
 *
 * <p>A stream with anything unusual, such as a loss, is left to its own cycle. So is each trim. Runs on one lane.
 */
final class JointFold {
    private static final Logger LOG = LoggerFactory.getLogger(JointFold.class);

    /** Bytes of events after which a job takes no further stream, so that the lane's other tasks don't wait long. */
    static final long BYTES_MAX = 1 << 20;

    /** The streams that have appended nothing. */
    final List<LiveStream> unusual = new ArrayList<>();

    /** The streams whose folds have ended, with a failure or without. */
    final List<LiveStream> ended = new ArrayList<>();

    /** The streams that are folded, and may need a trim. */
    final List<LiveStream> untrimmed = new ArrayList<>();

    private record Member(StreamFold fold, List<Slice> slice, Force force) {}

    private final FoldCycle cycle;
    private final List<Member> members = new ArrayList<>();

    /** Usually one. The queue's next round may begin while the slices are appended. */
    private final List<Force> rounds = new ArrayList<>(1);

    private final Force all = new Force(
            new CompletableFuture<>(), () -> rounds.forEach(one -> one.hurry().run()), null);
    private long bytes;

    JointFold(FoldCycle cycle) {
        this.cycle = cycle;
    }

    boolean isFull() {
        return bytes >= BYTES_MAX;
    }

    /** Steps 0 to 3 for one stream. Its archive is in use from now on, unless the stream is {@link #unusual}. */
    void add(StreamFold fold) {
        try {
            List<Slice> slice = fold.state() == StreamFold.State.RESTING ? cycle.appendIfUsual(fold) : null;
            if (slice != null) {
                Force force = fold.archive.forceSoon();
                Force round = force.round();
                if (round != null && !rounds.contains(round)) {
                    rounds.add(round);
                }
                members.add(new Member(fold, slice, force));
                bytes += Slice.jsonBytes(slice);
                fold.joined(all);
                return;
            }
        } catch (RuntimeException failure) {
            LOG.debug("stream {} is left to its own cycle: {}", fold.stream.id(), failure.getMessage());
        }
        unusual.add(fold.stream);
    }

    /** Step 4. Completes on any thread, when each slice is fsynced or has failed. */
    CompletableFuture<Void> forced() {
        return CompletableFuture.allOf(rounds.stream().map(Force::done).toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Steps 5 and 6.
     *
     * @param end ends a stream's fold, with the number of its events or the failure
     */
    void publish(BiConsumer<StreamFold, AsyncResult<Integer>> end) {
        List<AsyncResult<Integer>> results = new ArrayList<>(members.size());
        List<StreamFold> published = new ArrayList<>(members.size());
        for (Member member : members) {
            AsyncResult<Integer> result = publish(member);
            results.add(result);
            if (result.succeeded()) {
                published.add(member.fold);
            }
        }
        cycle.copySeams(published);
        for (int i = 0; i < members.size(); i++) {
            StreamFold fold = members.get(i).fold;
            (results.get(i).succeeded() && cycle.mayTrim(fold) ? untrimmed : ended).add(fold.stream);
            fold.forced();
            end.accept(fold, results.get(i));
        }
    }

    private AsyncResult<Integer> publish(Member member) {
        try {
            // Complete by now. Throws if this slice wasn't written.
            member.force.done().join();
            int events = Slice.count(member.slice);
            OrdinalSet archived =
                    OrdinalSet.through(member.fold.accounted().get(0).through() + events);
            cycle.publish(member.fold, member.slice, List.of(archived));
            return Future.succeededFuture(events);
        } catch (CompletionException failed) {
            return Future.failedFuture(failed.getCause());
        } catch (RuntimeException failure) {
            return Future.failedFuture(failure);
        }
    }
}
