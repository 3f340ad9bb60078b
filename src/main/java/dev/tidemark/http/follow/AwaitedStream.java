package dev.tidemark.http.follow;

import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.runtime.VertxLoops;
import io.vertx.core.Vertx;
import java.util.Objects;
import java.util.function.Consumer;

/** Polls for the stream of a follower that waits for the stream's creation. Used on the connection's event loop. */
final class AwaitedStream {

    private static final long PAUSE_MS_MIN = 20;
    private static final long PAUSE_MS_MAX = 250;

    private final FollowSession session;
    private final Runnable subscribe;
    private final EventLoop loop = VertxLoops.of(Objects.requireNonNull(Vertx.currentContext()));
    private long pauseMs = PAUSE_MS_MIN;

    private AwaitedStream(FollowSession session, Runnable subscribe) {
        this.session = session;
        this.subscribe = subscribe;
    }

    /**
     * Lets a session wait for a missing stream. All events of a stream that is created later are new, so the session then begins at the first one. A follower
     * with a position doesn't wait, because its stream has existed and is gone.
     */
    static void await(FollowSession session, SubscribeRequest request, Consumer<SubscribeRequest> subscribe) {
        if (!session.resumes) {
            SubscribeRequest all = fromFirst(request);
            session.whenAbsent = new AwaitedStream(session, () -> subscribe.accept(all))::pollLater;
        }
    }

    static SubscribeRequest fromFirst(SubscribeRequest request) {
        return request.resumedAfter("earliest");
    }

    private void pollLater() {
        loop.schedule(pauseMs, () -> {
            if (!session.isOver()) {
                subscribe.run();
            }
        });
        pauseMs = Math.min(PAUSE_MS_MAX, pauseMs + pauseMs / 4);
    }
}
