package dev.tidemark.client;

import java.io.ByteArrayOutputStream;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;

/** Collects the body of a response, and fails if the body stalls. A request's own time limit ends with the response's head. */
final class WholeBody implements Flow.Subscriber<List<ByteBuffer>> {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final HttpResponse.BodySubscriber<byte[]> outer =
            HttpResponse.BodySubscribers.fromSubscriber(this, whole -> whole.bytes.toByteArray());
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    private final Duration silenceMax;

    private WholeBody(Duration silenceMax) {
        this.silenceMax = silenceMax;
    }

    static HttpResponse.BodyHandler<byte[]> handler(Duration silenceMax) {
        return head -> new WholeBody(silenceMax).outer;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        subscription.request(Long.MAX_VALUE);
        watch(subscription);
    }

    private void watch(Flow.Subscription subscription) {
        int before = bytes.size();
        var unused = ended.copy()
                .completeOnTimeout(false, silenceMax.toNanos(), TimeUnit.NANOSECONDS)
                .thenAccept(isOver -> {
                    if (!isOver && bytes.size() > before) {
                        watch(subscription);
                    } else if (!isOver) {
                        outer.onError(new HttpTimeoutException("the response stands still"));
                        subscription.cancel();
                    }
                });
    }

    @Override
    public void onNext(List<ByteBuffer> pieces) {
        for (ByteBuffer piece : pieces) {
            byte[] copy = new byte[piece.remaining()];
            piece.get(copy);
            bytes.writeBytes(copy);
        }
    }

    @Override
    public void onError(Throwable failure) {
        ended.complete(true);
    }

    @Override
    public void onComplete() {
        ended.complete(true);
    }
}
