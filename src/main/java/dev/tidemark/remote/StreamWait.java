package dev.tidemark.remote;

import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Repeats a read whenever its stream advances, until the result is good enough or the time is up. Runs on one event loop. */
public final class StreamWait<T> {
    private final EventLoop loop;
    private final Supplier<Future<T>> read;
    private final Predicate<T> enough;
    private final Promise<T> result = Promise.promise();

    /** Set by the stream's keeper if the stream has advanced since the last read began. */
    private final AtomicBoolean advanced = new AtomicBoolean();

    private boolean reading;
    private boolean late;

    private StreamWait(EventLoop loop, Supplier<Future<T>> read, Predicate<T> enough) {
        this.loop = loop;
        this.read = read;
        this.enough = enough;
    }

    /** The first result that is good enough, or any once {@code waitMs} are over. */
    public static <T> Future<T> until(
            LiveStream stream, EventLoop loop, long waitMs, Supplier<Future<T>> read, Predicate<T> enough) {
        StreamWait<T> wait = new StreamWait<>(loop, read, enough);
        Runnable unfollow = stream.follow(wait::advanced);
        Runnable cancel = loop.schedule(waitMs, wait::timeIsUp);
        wait.read();
        return wait.result.future().onComplete(ended -> {
            unfollow.run();
            cancel.run();
        });
    }

    private void advanced() {
        if (!advanced.getAndSet(true)) {
            loop.post(this::read);
        }
    }

    private void timeIsUp() {
        late = true;
        read();
    }

    private void read() {
        if (reading || result.future().isComplete()) {
            return;
        }
        reading = true;
        advanced.set(false);
        read.get().onComplete(found -> {
            reading = false;
            if (found.failed() || late || enough.test(found.result())) {
                result.handle(found);
            } else if (advanced.get()) {
                loop.post(this::read);
            }
        });
    }
}
