package dev.tidemark.read.audit;

import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.StreamCheck;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finding;
import dev.tidemark.event.Finding.Kind;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogPage;
import dev.tidemark.read.Verification;
import dev.tidemark.read.merge.StreamSource;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a stream of the running server. First the archive is checked up to the watermark W. Then each event that the
 * live log also holds is compared with the archive. The archive is read on workers, a bounded piece at a time, while
 * appends, folds and reads go on. One caller at a time.
 */
public final class StreamVerification implements Verification {
    private static final Logger LOG = LoggerFactory.getLogger(StreamVerification.class);
    private static final int LIVE_PAGE = 500;
    private static final int ARCHIVE_PAGE = 1_000;
    private static final int ARCHIVE_PAGE_BYTES = 4 << 20;

    private final StreamSource source;
    private final StreamCheck check;
    private final Position watermark;

    /** The last progress report of the archive's check. */
    private CheckProgress archive = new CheckProgress(List.of(), false, 0, 0, 0, 0, Position.ZERO, Position.ZERO);

    private boolean archiveDone;
    /**
     * True while a worker does a step of the archive's check. The check's files must stay open until that step ends.
     */
    private boolean running;

    private boolean stopped;

    /** The stripe whose live log is being compared. {@link #liveAfter} is the last entry compared there. */
    private int stripe;

    private Position liveAfter = Position.ZERO;
    /** Number of live events that were compared with the archive so far. */
    private long compared;

    StreamVerification(StreamSource source, StreamCheck check, Position watermark) {
        this.source = source;
        this.check = check;
        this.watermark = watermark;
    }

    @Override
    public Generation generation() {
        return source.generation();
    }

    /** Opens the stream and begins the check. */
    public static Future<Verification> start(StreamSource source) {
        return source.openLiveLog()
                .compose(opened -> source.onWorker(() -> source.archive().check()))
                .map(check -> new StreamVerification(source, check, source.watermark()));
    }

    /** Does one bounded step: a piece of the archive's check, or after that one page of a stripe's live log. */
    @Override
    public Future<Step> next() {
        if (!archiveDone) {
            running = true;
            return source.onWorker(check::next)
                    .compose(progress -> source.isDeleted()
                            ? Future.failedFuture(source.deleted())
                            : Future.succeededFuture(progress))
                    .map(progress -> {
                        archive = progress;
                        archiveDone = progress.end();
                        return step(progress.findings(), false);
                    })
                    .onComplete(ended -> {
                        running = false;
                        // A stop() during this step has left the files open, because a worker was reading them.
                        if (stopped || ended.failed()) {
                            closeFiles();
                        }
                    });
        }
        if (stripe >= source.stream().stripes()) {
            return Future.succeededFuture(step(List.of(), true));
        }
        // Only folded events can be compared. Without an acceptance window, their entries end at W. With a window, a
        // late event has an entry id above its event id, so a folded event may lie anywhere in the log.
        Position through = source.stream().snapshot(stripe).hasWindow() ? Position.MAX : watermark;
        return source.live(stripe, liveAfter, through, LIVE_PAGE)
                .compose(this::compare)
                .recover(failure -> {
                    // Skip the remaining stripes.
                    stripe = Integer.MAX_VALUE;
                    return Future.succeededFuture(List.of(new Finding(
                            Kind.NOTE,
                            "",
                            Finding.NONE,
                            Position.ZERO,
                            "the live log can't be compared with the archive now: " + failure.getMessage())));
                })
                .map(findings -> step(findings, stripe >= source.stream().stripes()));
    }

    private Step step(List<Finding> findings, boolean end) {
        return new Step(findings, end, archive, compared);
    }

    private Future<List<Finding>> compare(LiveLogPage page) {
        liveAfter = page.last();
        if (!page.full()) {
            stripe++;
            liveAfter = Position.ZERO;
        }
        // Leave out events that aren't archived yet, and erased ones, whose payload a sweep may have removed in only
        // one of the two places.
        List<Event> folded = page.events().stream()
                .filter(event -> !event.id().isAfter(watermark)
                        && !source.stream().erasure().covers(event.id())
                        && !source.stream().erasure().hides(event))
                .sorted(Comparator.comparing(Event::id))
                .toList();
        if (folded.isEmpty()) {
            return Future.succeededFuture(List.of());
        }
        compared += folded.size();
        return source.onWorker(() -> new Comparison(folded).run());
    }

    @Override
    public void stop() {
        stopped = true;
        if (!running) {
            closeFiles();
        }
    }

    private void closeFiles() {
        source.onWorker(() -> {
                    check.close();
                    return check;
                })
                .onFailure(failure -> LOG.warn("the files of a check aren't closed", failure));
    }

    /** Compares entries of the live log with the same events in the archive. */
    private final class Comparison {
        private final List<Event> live;
        private final List<Finding> findings = new ArrayList<>();
        private final List<Gap> gaps = new ArrayList<>();

        /** Index of the first event in {@link #live} that wasn't compared yet. */
        private int next;

        /** @param live in the order of their ids */
        Comparison(List<Event> live) {
            this.live = live;
        }

        List<Finding> run() {
            Position after = live.get(0).id().previous();
            Position last = live.get(live.size() - 1).id();
            boolean more = true;
            while (more) {
                ArchivePage page = source.archive().read(after, last, ARCHIVE_PAGE, ARCHIVE_PAGE_BYTES);
                gaps.addAll(page.gaps());
                Chunk events = page.events();
                for (int i = 0; i < events.count(); i++) {
                    compare(events, i);
                }
                more = page.more() && events.count() > 0;
                after = more ? events.last() : after;
            }
            while (next < live.size()) {
                missing(live.get(next++));
            }
            return findings;
        }

        /**
         * Compares one archived event with the live event of the same id, if there is one. Both lists rise, so live
         * events with a lower id have been passed without a match, and the archive lacks them.
         */
        private void compare(Chunk archived, int i) {
            Position id = archived.position(i);
            while (next < live.size() && live.get(next).id().isBefore(id)) {
                missing(live.get(next++));
            }
            if (next == live.size() || !live.get(next).id().equals(id)) {
                return;
            }
            Event event = live.get(next++);
            byte[] slab = archived.slab();
            int from = archived.payloadStart(i);
            boolean same = event.ordinal() == archived.ordinal(i)
                    && event.type().equals(archived.type(i))
                    && Arrays.equals(
                            event.payload(), 0, event.payload().length, slab, from, from + archived.payloadLength(i));
            if (!same) {
                report(event, "the live log and the archive hold it with other content or another ordinal");
            }
        }

        private void missing(Event event) {
            // Retention may prune an event from the archive before it is trimmed from Redis. That is no fault.
            if (!event.id().isAfter(source.prunedThrough())) {
                return;
            }
            boolean announced = gaps.stream()
                    .anyMatch(
                            gap -> event.id().isAfter(gap.from()) && !event.id().isAfter(gap.to()));
            report(
                    event,
                    announced
                            ? "it can't be read from the archive; the live log still holds it"
                            : "the archive doesn't hold it, though it lies at or below W; the live log still does");
        }

        private void report(Event event, String what) {
            findings.add(new Finding(Kind.DIFFERENT, "", Finding.NONE, event.id(), what));
        }
    }
}
