package dev.tidemark.fold;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StreamSnapshot;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Function;

/**
 * A mutant of rising reads in the live view. It reads final events only up to the frontier of its start, and then looks for provisional
 * events in a later snapshot.
 */
final class FrontierOfTheStart implements Reads.Scan {
    /** The wrong step after the final events. */
    enum Fault {
        /** Ends if no event is provisional any more. */
        ENDS_EARLY,
        /** Gives empty pages if memory has released the arrivals after that frontier. */
        NEVER_ENDS
    }

    private final Fault fault;
    private final LiveStream stream;
    private final Function<String, Future<Reads.Scan>> liveAfter;
    private Reads.Scan scan;
    private boolean sealed = true;

    private FrontierOfTheStart(
            Fault fault, LiveStream stream, Reads.Scan scan, Function<String, Future<Reads.Scan>> liveAfter) {
        this.fault = fault;
        this.stream = stream;
        this.scan = scan;
        this.liveAfter = liveAfter;
    }

    /** The same reads, but for those of a whole stream. */
    static Reads in(Reads reads, LiveStream stream, Fault fault) {
        ReadRequest whole = all(null, View.LIVE);
        return (Reads) Proxy.newProxyInstance(
                Reads.class.getClassLoader(), new Class<?>[] {Reads.class}, (proxy, method, arguments) -> {
                    if (!method.getName().equals("scan") || !whole.equals(arguments[1])) {
                        return method.invoke(reads, arguments);
                    }
                    StreamName name = stream.name();
                    return reads.scan(name, all(null, View.SEALED))
                            .map(scan -> new FrontierOfTheStart(
                                    fault, stream, scan, after -> reads.scan(name, all(after, View.LIVE))));
                });
    }

    private static ReadRequest all(String after, View view) {
        return new ReadRequest(after, null, null, null, Long.MAX_VALUE, false, view, true);
    }

    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax) {
        return scan.next(eventsMax, bytesMax)
                .compose(page -> sealed && page.bounded() ? afterFinal(page) : Future.succeededFuture(page));
    }

    private Future<ReadPage> afterFinal(ReadPage page) {
        StreamSnapshot now = stream.snapshot();
        ReadPage more = new ReadPage(page.events(), page.gaps(), page.cursor(), false, false, page.complete());
        boolean provisional = now.tail().isAfter(now.frontier());
        if (fault == Fault.ENDS_EARLY && !provisional) {
            return Future.succeededFuture(page);
        }
        List<Position> floors =
                now.arrived().stream().map(entry -> Position.ZERO).toList();
        if (fault == Fault.NEVER_ENDS
                && provisional
                && !now.coversArrivals(floors, page.cursor().position())) {
            return Future.succeededFuture(more);
        }
        sealed = false;
        return liveAfter.apply(page.cursor().toString()).map(rest -> {
            scan = rest;
            return more;
        });
    }
}
