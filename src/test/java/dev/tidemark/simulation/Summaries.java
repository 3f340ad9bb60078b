package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.search.ScanCount;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Reads with {@code newest_by} and counts, for a script. */
record Summaries(ShardScene scene, String stream) {
    /** The pages of a read, in reading order. */
    record Pages(List<Event> events, List<Gap> gaps, List<ReadPage> all) {
        List<Position> ids() {
            return events.stream().map(Event::id).toList();
        }

        long searchedBytes() {
            return all.stream().mapToLong(ReadPage::searchedBytes).sum();
        }
    }

    /** Makes the next read a cold one. */
    void forgetIndexes() {
        Owner owner = scene.site.owner;
        owner.keyIndexes = KeyIndexes.of(owner.machine.vertx(), ClientMemory.unlimited(), owner.machine.clock());
    }

    Pages plain(ReadRequest request) {
        return read(request, backend -> backend.reads().scan(new StreamName(stream), request));
    }

    Pages newest(String path, String filter, ReadRequest request) {
        return read(request, backend -> start(path, filter, request));
    }

    private Future<Reads.Scan> start(String path, String filter, ReadRequest request) {
        return scene.site.owner.search(new StreamName(stream), filter, path).scan(request);
    }

    /** Reads each page in a request of its own, as a client does. */
    Pages inRequests(String path, ReadRequest first, int eventsMax, Runnable between) {
        Pages pages = new Pages(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (ReadRequest rest = first; ; between.run()) {
            ReadRequest request = rest;
            Reads.Scan[] scan = {null};
            ReadPage page = scene.call(backend -> start(path, null, request).compose(started -> {
                scan[0] = started;
                return started.next(eventsMax, 1 << 18);
            }));
            add(page, first.descending(), pages);
            if (page.end()) {
                return pages;
            }
            assertTrue(pages.all.size() < 2_000, "the pages don't end");
            String next = scan[0].continuation(page.cursor());
            rest = first.descending() ? first.endingBefore(next) : first.startingAfter(next);
        }
    }

    private Pages read(ReadRequest request, Function<Backend, Future<Reads.Scan>> start) {
        Pages pages = new Pages(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        return scene.call(backend -> start.apply(backend).compose(scan -> pull(scan, request.descending(), pages)));
    }

    private Future<Pages> pull(Reads.Scan scan, boolean descending, Pages pages) {
        return scan.next(4_000, 1 << 17).compose(page -> {
            add(page, descending, pages);
            Promise<Void> turn = Promise.promise();
            Vertx.currentContext().runOnContext(turn::complete);
            return page.end()
                    ? Future.succeededFuture(pages)
                    : turn.future().compose(v -> pull(scan, descending, pages));
        });
    }

    private static void add(ReadPage page, boolean descending, Pages pages) {
        assertTrue(page.complete(), "a page isn't complete");
        List<Event> events = new ArrayList<>();
        page.events()
                .forEach(slice -> IntStream.range(slice.from(), slice.to())
                        .forEach(i -> events.add(slice.chunk().event(i))));
        if (descending) {
            Collections.reverse(events);
        }
        pages.events.addAll(events);
        pages.gaps.addAll(page.gaps());
        pages.all.add(page);
    }

    ScanCount.Counted count(ScanCount.Request request) {
        return scene.call(backend -> scene.site.owner.count(new StreamName(stream), request));
    }
}
