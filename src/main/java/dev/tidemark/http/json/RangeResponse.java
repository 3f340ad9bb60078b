package dev.tidemark.http.json;

import dev.tidemark.access.Right;
import dev.tidemark.event.Finish;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Skipped;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.exchange.Searcher;
import dev.tidemark.read.Backfill;
import dev.tidemark.read.DeletedEnds;
import dev.tidemark.read.FutureIds;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Reads.Scan;
import dev.tidemark.read.Seam;
import dev.tidemark.search.NewestBy;
import dev.tidemark.search.Search;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The response to one range read, as a JSON page or as NDJSON. Page after page is read, written and dropped, as fast as the client reads, so that memory use
 * stays flat. Nothing more is read once the client has disconnected.
 *
 * <p>While the live log can't be read, a response ends where the live log begins, and says that it is incomplete. If such a response would be empty, the
 * request is refused instead, with a time to retry. Otherwise the client would request the next page at once, forever.
 *
 * <p>With a filter or {@code newest_by}, a JSON page also ends once enough bytes were searched. NDJSON covers the whole range, with heartbeats while nothing matches.
 */
public final class RangeResponse {
    /** Approximate size of a page that is read. */
    private static final int PULL_BYTES = 256 << 10;
    /** Size of the first page of lines. Small, so that the first byte comes soon. The next pages are larger. */
    private static final int PULL_BYTES_FIRST = 16 << 10;

    private static final int PULL_GROWTH = 4;
    private static final int PULL_EVENTS = 8_192;
    /** Room for the JSON that usually surrounds the events of a page. */
    private static final int FRAME_BYTES = 1 << 10;

    /** Silence after which a search writes a heartbeat. */
    private static final long HEARTBEAT_NS = 5_000_000_000L;
    /** Like {@link #HEARTBEAT_NS}, for a client that has closed its sending side. If the client is gone, the second heartbeat fails. */
    private static final long LEAVING_HEARTBEAT_NS = 100_000_000;

    private final Exchange exchange;
    private final Reads reads;
    private final StreamName name;
    private final ReadRequest request;
    private final Accept form;
    private final boolean lines;
    private final boolean control;
    private final long bytesMax;

    private final List<Gap> gaps = new ArrayList<>();
    private JsonOut out = new JsonOut(0);
    private @Nullable Cursor cursor;
    private Function<Cursor, String> continuation = Cursor::toString;

    /** Advice about the filter. Only a complete response has it, so that clients take any other hint for the cause. */
    private @Nullable String advice;
    /** The reason why the range's times can't select the right events. */
    private @Nullable String wrongTimes;

    private boolean complete = true;
    private long bytes;
    private int pullBytes;

    private boolean lacksNewest;
    private boolean hasFinish;

    private boolean filtered;
    private long searchedEvents;
    private long incomparable;
    private long skippedBytes;
    private long lastLineNs;

    public RangeResponse(
            Exchange exchange,
            Reads reads,
            StreamName name,
            ReadRequest request,
            Accept form,
            boolean control,
            long bytesMax) {
        this.exchange = exchange;
        this.reads = reads;
        this.name = name;
        this.request = request;
        this.form = form;
        lines = form == Accept.NDJSON;
        this.control = control;
        this.bytesMax = lines ? Long.MAX_VALUE : bytesMax;
        pullBytes = lines ? PULL_BYTES_FIRST : PULL_BYTES;
    }

    /** Starts the read. */
    public void start(@Nullable Filter filter, @Nullable NewestBy newestBy) {
        filtered = filter != null || newestBy != null;
        lastLineNs = exchange.nowNs();
        Search search = filtered ? Searcher.search(exchange, reads, name, filter, newestBy) : null;
        Future<Scan> started = search == null
                ? reads.scan(name, request)
                : search.scan(request)
                        .compose(scan -> search.hint().map(found -> {
                            advice = found;
                            return scan;
                        }));
        exchange.on(started.recover(failure -> Future.failedFuture(explained(failure))), scan -> {
            continuation = scan::continuation;
            if (exchange.isHead()) {
                var unused = exchange.begin(form, -1);
            } else {
                pull(scan);
            }
        });
    }

    private Throwable explained(Throwable failure) {
        return request.descending()
                ? failure
                : DeletedEnds.forReaderAt(failure, cursor == null ? request.after() : cursor.toString());
    }

    private void pull(Scan scan) {
        if (exchange.hasEnded()) {
            return;
        }
        try {
            exchange.caller().require(Right.READ, name);
        } catch (Problem revokedMeanwhile) {
            failed(revokedMeanwhile);
            return;
        }
        int bytesOfPage = Math.min(pullBytes, exchange.pieceBytes());
        pullBytes = Math.min(PULL_BYTES, bytesOfPage * PULL_GROWTH);
        exchange.onResult(
                exchange.page(bytesOfPage, scan.members(), () -> scan.next(PULL_EVENTS, Math.min(bytesOfPage, room()))),
                page -> {
                    if (page.succeeded()) {
                        long pageBytes = EventWriter.arrayBytes(page.result().events());
                        exchange.countRetained(
                                keptBytes(scan) + Pinned.bytes(page.result().events()));
                        exchange.inTurn(pageBytes, () -> take(scan, page.result(), pageBytes));
                    } else {
                        failed(explained(page.cause()));
                    }
                });
    }

    /** Heap that the response keeps between two pages. */
    private long keptBytes(Scan scan) {
        return scan.keptBytes() + (lines ? 0 : out.array().length);
    }

    /** Size limit of the next page. A search may examine more bytes than that. */
    private long room() {
        long left = bytesMax - bytes - skippedBytes;
        return filtered ? Math.max(Math.min(left, PULL_BYTES_FIRST), left / Skipped.DISCOUNT) : left;
    }

    private void take(Scan scan, ReadPage page, long pageBytes) {
        if (exchange.hasEnded()) {
            return;
        }
        if (out.length() == 0) {
            // Lines are written in this step, so they can use the shared buffer. A JSON page may wait for more events,
            // or for its seam.
            out = lines ? exchange.buffer(pageBytes + FRAME_BYTES) : new JsonOut((int) pageBytes + FRAME_BYTES);
        }
        cursor = page.cursor();
        if (lines) {
            writeLines(page);
        } else {
            writeEvents(page);
        }
        exchange.countRetained(keptBytes(scan));
        bytes += pageBytes;
        skippedBytes += page.skipped().bytes();
        incomparable += page.skipped().incomparable();
        searchedEvents += Slice.count(page.events()) + page.skipped().events();
        complete &= page.complete();
        hasFinish |= Finish.atEnd(page.events()) != null;
        // A descending read can lack only events above its start, so the end that it has reached is the real one.
        boolean reached = page.end() && page.bounded() && (page.complete() || request.descending());
        if (!page.complete() && !reached && isEmptySoFar()) {
            throw new Problem(
                            Problem.Kind.UNAVAILABLE,
                            "the newest events of stream '" + name + "' can't be read now; try again with this cursor")
                    .with("cursor", continuation.apply(page.cursor()));
        }
        lacksNewest = !reached && jumpsOverEvents(page);
        if (lacksNewest && request.before() != null) {
            throw new Problem(
                    Problem.Kind.UNAVAILABLE,
                    "the events of stream '" + name + "' just before this position can't be read now; try again");
        }
        if (page.end() || !page.complete() || bytes + skippedBytes >= bytesMax) {
            finish(reached);
        } else if (lines && filtered && out.length() == 0) {
            searchOn(scan, page.cursor());
        } else if (lines || out.length() >= exchange.pieceBytes()) {
            lastLineNs = exchange.nowNs();
            JsonOut piece = out;
            // Hold no buffer while waiting for a slow client.
            out = new JsonOut(0);
            exchange.countRetained(keptBytes(scan));
            exchange.piece(form, piece, () -> pull(scan));
        } else {
            exchange.later(() -> pull(scan));
        }
    }

    /** Continues after a page without a line. Only a write shows whether a client that has closed its sending side is still connected. */
    private void searchOn(Scan scan, Cursor reached) {
        out = new JsonOut(0);
        boolean leaving = exchange.peer.backPressure.inputEnded;
        if (exchange.nowNs() - lastLineNs < (leaving ? LEAVING_HEARTBEAT_NS : HEARTBEAT_NS) || !(control || leaving)) {
            exchange.later(() -> pull(scan));
        } else if (control) {
            lastLineNs = exchange.nowNs();
            JsonOut heartbeat = new JsonOut(128)
                    .ascii("{\"type\":\"heartbeat\",\"cursor\":\"" + continuation.apply(reached) + "\"");
            SearchJson.searched(searchedEvents, incomparable, reached, heartbeat);
            exchange.piece(form, heartbeat.ascii("}\n"), () -> pull(scan));
        } else {
            exchange.peer.close();
        }
    }

    /**
     * True if a JSON page of a descending read begins below an unreachable part. All pages but the last are marked incomplete, so the client couldn't notice
     * that without another field.
     */
    private boolean jumpsOverEvents(ReadPage page) {
        boolean endsAtThatPart = page.end() && Slice.count(page.events()) < request.limit();
        return !lines && request.descending() && !page.complete() && !endsAtThatPart;
    }

    /** True if the response has neither an event nor a gap so far. */
    private boolean isEmptySoFar() {
        boolean gap = lines ? out.length() > 0 : !gaps.isEmpty();
        return bytes == 0 && !gap && !exchange.isResponding();
    }

    // ---- NDJSON

    /** Writes events and gaps in reading order. */
    private void writeLines(ReadPage page) {
        int gap = 0;
        for (EventIterator run = new EventIterator(page.events(), request.descending()); !run.atEnd(); run.advance()) {
            while (gap < page.gaps().size() && isBefore(page.gaps().get(gap), run)) {
                gapLine(page.gaps().get(gap++), page.cursor().generation());
            }
            EventWriter.line(run.chunk(), run.index(), out);
        }
        page.gaps()
                .subList(gap, page.gaps().size())
                .forEach(rest -> gapLine(rest, page.cursor().generation()));
    }

    /** True if the gap comes before the run's event in reading order. */
    private boolean isBefore(Gap gap, EventIterator run) {
        return request.descending() != run.position().isAfter(gap.from());
    }

    private void gapLine(Gap gap, Generation generation) {
        if (control) {
            out.ascii("{\"type\":\"gap\",").gap(generation, gap, null).ascii("}\n");
        }
    }

    /** Begins the last line, which shows that the response wasn't cut off. */
    public static void endFields(String cursor, boolean complete, JsonOut out) {
        out.ascii("{\"type\":\"end\",\"cursor\":\"" + cursor + "\",\"complete\":" + complete);
    }

    /** Writes the last fields of the response's final object, and closes that object. */
    private void close(@Nullable Seam seam, boolean isComplete) {
        Cursor reached = cursor;
        out.finished(hasFinish
                || (seam != null && reached != null && !request.descending() && seam.isFinishedAt(reached.position())));
        if (filtered) {
            SearchJson.searched(searchedEvents, incomparable, cursor, out);
        }
        String hint = isComplete ? advice : wrongTimes;
        if (hint != null) {
            out.ascii(",\"hint\":").string(hint);
        }
        out.ascii("}\n");
    }

    // ---- JSON

    private void writeEvents(ReadPage page) {
        String separator = ",";
        if (bytes == 0) {
            separator = "{\"events\":[";
            out.clear();
        }
        for (EventIterator run = new EventIterator(page.events(), request.descending()); !run.atEnd(); run.advance()) {
            out.ascii(separator);
            separator = ",";
            EventWriter.object(run.chunk(), run.index(), out);
        }
        gaps.addAll(page.gaps());
    }

    private void jsonEnd(@Nullable Cursor next, Generation generation, Seam seam) {
        out.ascii(bytes == 0 ? "{\"events\":[" : "");
        out.ascii("],\"next\":").ascii(next == null ? "null" : "\"" + continuation.apply(next) + "\"");
        // A page before the last one never looks like the end.
        out.ascii(",\"complete\":").bool(complete && next == null);
        out.ascii(lacksNewest ? ",\"lacks_newest\":true" : "").gaps(generation, gaps);
        out.ascii(",\"seam\":").seam(seam);
        close(seam, complete && next == null);
    }

    // ---- the end

    private void finish(boolean bounded) {
        Cursor reached = Objects.requireNonNull(cursor, "no page was taken");
        if (lines && control && (request.fromMs() != null || request.toMs() != null)) {
            // The lines lie in the shared buffer, which can't wait for the seam.
            JsonOut piece = out;
            out = new JsonOut(piece.length() + FRAME_BYTES).raw(piece.array(), 0, piece.length());
            exchange.onResult(checkedSeam(bounded), seam -> {
                complete &= seam.succeeded();
                exchange.guard(() -> endLines(reached, seam.result()));
            });
        } else if (lines && control && bytes == 0 && out.length() == 0) {
            // The read may have begun after the finish.
            out = new JsonOut(FRAME_BYTES);
            exchange.onResult(reads.seam(name), seam -> exchange.guard(() -> endLines(reached, seam.result())));
        } else if (lines) {
            endLines(reached, null);
        } else {
            exchange.on(checkedSeam(bounded), seam -> {
                jsonEnd(bounded ? null : reached, reached.generation(), seam);
                exchange.last(form, out);
            });
        }
    }

    /** Reads the seam, and marks the response as incomplete if its times can't select the right events. */
    private Future<Seam> checkedSeam(boolean isLastPage) {
        long nowMs = exchange.wallMs();
        Long fromMs = request.fromMs();
        Long toMs = fromMs != null && fromMs > nowMs ? null : request.toMs();
        return reads.seam(name)
                .compose(seam -> FutureIds.hideFromMs(reads, name, seam, isLastPage ? toMs : null, nowMs)
                        .onSuccess(hiddenMs -> markIncomplete(hiddenMs != Long.MAX_VALUE, FutureIds.HINT))
                        .compose(checked -> Backfill.spoils(reads, name, seam, fromMs, toMs))
                        .onSuccess(isSpoiled -> markIncomplete(isSpoiled, Backfill.HINT))
                        .map(seam));
    }

    private void markIncomplete(boolean applies, String why) {
        if (applies) {
            complete = false;
            wrongTimes = why;
        }
    }

    private void endLines(Cursor reached, @Nullable Seam seam) {
        if (control) {
            endFields(continuation.apply(reached), complete, out);
            close(seam, complete);
        }
        exchange.last(form, out);
    }

    /**
     * Reports a failure. Before anything was written, the response is a problem. Later, a JSON page ends early and says so, and an NDJSON response is cut off
     * without its end line.
     */
    private void failed(Throwable failure) {
        if (!exchange.isResponding()) {
            exchange.refuse(failure);
            return;
        }
        ProblemJson problem = ProblemJson.of(failure);
        if (!lines) {
            complete = false;
            exchange.guard(() -> finish(false));
            return;
        }
        exchange.breakOff(control ? problem.message(cursor).ascii("\n") : new JsonOut(0));
    }
}
