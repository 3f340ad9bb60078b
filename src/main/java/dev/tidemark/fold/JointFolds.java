package dev.tidemark.fold;

import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.Clock;
import dev.tidemark.stream.Folds;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.AsyncResult;
import io.vertx.core.Promise;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Folds the slow young streams of one lane in {@link JointFold}s. They need no turns. */
final class JointFolds {
    private final FoldVerticle lane;
    private final FoldCycle cycle;
    private final Clock clock;
    private final CallerContext callers;
    private final FoldMetrics metrics;

    JointFolds(FoldVerticle lane, FoldCycle cycle, Clock clock, CallerContext callers, FoldMetrics metrics) {
        this.lane = lane;
        this.cycle = cycle;
        this.clock = clock;
        this.callers = callers;
        this.metrics = metrics;
    }

    void foldJointly(List<LiveStream> streams, Folds.Outcomes outcomes) {
        JointFold job = new JointFold(cycle);
        Promise<Void> published = callers.promise();
        lane.<Integer>onFold(promise -> promise.complete(begin(job, streams, published)))
                .onFailure(stopping -> outcomes.left(streams))
                .onSuccess(taken -> {
                    outcomes.left(job.unusual);
                    if (taken < streams.size()) {
                        foldJointly(streams.subList(taken, streams.size()), outcomes);
                    }
                    published.future().onSuccess(all -> {
                        outcomes.ended(job.ended);
                        outcomes.left(job.untrimmed);
                    });
                });
    }

    /** Begins a job with the first of some streams, and returns their number. */
    private int begin(JointFold job, List<LiveStream> streams, Promise<Void> published) {
        long beganNs = clock.monotonicNs();
        int taken = 0;
        while (taken < streams.size() && !job.isFull()) {
            LiveStream stream = streams.get(taken++);
            StreamFold fold = ofLiving(stream);
            if (fold == null) {
                job.unusual.add(stream);
            } else {
                job.add(fold);
            }
        }
        var unused = job.forced()
                .whenComplete((forced, never) -> lane.post(() -> {
                    job.publish((fold, events) -> endedJointly(fold, events, beganNs));
                    published.complete();
                }));
        return taken;
    }

    /** Null if the stream or the lane has ended, or the archive can't be found. */
    private @Nullable StreamFold ofLiving(LiveStream stream) {
        try {
            return lane.isStopped() || stream.isDeleted() ? null : lane.of(stream);
        } catch (RuntimeException forItsOwnCycle) {
            return null;
        }
    }

    private void endedJointly(StreamFold fold, AsyncResult<Integer> events, long beganNs) {
        if (events.succeeded()) {
            metrics.times.add(clock.monotonicNs() - beganNs);
            metrics.folded.add(events.result());
        }
        lane.turns.ended(fold, events.map(fold.archivedThrough()));
    }
}
