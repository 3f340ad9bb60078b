import dev.tidemark.client.Appended;
import dev.tidemark.client.Event;
import dev.tidemark.client.Follow;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.Producer;
import dev.tidemark.client.Subscription;
import dev.tidemark.client.TidemarkClient;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.concurrent.Semaphore;
import reactor.core.publisher.Flux;
import reactor.core.scheduler.Schedulers;

/** Uses the client from Vert.x and Reactor without blocking their threads. Needs vertx-core and reactor-core. */
public class EventLoops {
    /** Half of the default bufferBytes. The rest is for the encoding of events. */
    private static final Semaphore OPEN_BYTES = new Semaphore(16 << 20);

    private static final int CALL_BYTES = 256;

    /** Fails at once where {@code send} would wait for room. */
    static Future<Appended> send(Context context, Producer producer, byte[] payload) {
        int bytes = payload.length + CALL_BYTES;
        if (!OPEN_BYTES.tryAcquire(bytes)) {
            return Future.failedFuture("too many events are unsent");
        }
        return Future.fromCompletionStage(producer.send(NewEvent.bytes("application/octet-stream", payload)), context)
                .andThen(ended -> OPEN_BYTES.release(bytes));
    }

    /** The subscription's own thread waits for demand, so the other events stay on the server. */
    static Flux<Event> follow(TidemarkClient tidemark, String stream, Follow from) {
        return Flux.<Event>create(sink -> {
                    Semaphore demand = new Semaphore(0);
                    sink.onRequest(count -> demand.release(Math.toIntExact(count)));
                    Subscription subscription = tidemark.subscribe(stream, from, event -> {
                        if (!sink.isCancelled()) {
                            demand.acquire();
                            sink.next(event);
                        }
                    });
                    subscription.done().whenComplete((done, failure) -> {
                        if (failure == null) {
                            sink.complete();
                        } else {
                            sink.error(failure);
                        }
                    });
                    sink.onDispose(() -> {
                        demand.release();
                        Schedulers.boundedElastic().schedule(subscription::close);
                    });
                })
                .limitRate(32);
    }

    public static void main(String[] args) {
        TidemarkClient tidemark = TidemarkClient.at("http://127.0.0.1:8440");
        Producer producer = tidemark.producer("clicks").keepSending();
        Vertx vertx = Vertx.vertx();
        Context context = vertx.getOrCreateContext();
        context.runOnContext(start -> send(context, producer, new byte[] {1})
                .compose(appended -> context.executeBlocking(() -> tidemark.tail("clicks", 1)))
                .onSuccess(tail -> System.out.println("tail " + tail.events().size()))
                .onFailure(Throwable::printStackTrace)
                .onComplete(ended -> follow(tidemark, "clicks", Follow.earliest())
                        .take(30)
                        .count()
                        .doFinally(signal -> vertx.close())
                        .subscribe(count -> System.out.println("followed " + count))));
    }
}
