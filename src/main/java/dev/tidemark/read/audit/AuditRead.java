package dev.tidemark.read.audit;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.merge.StreamSource;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;

/**
 * Audits an open stream: checks that each ordinal of a stripe is accounted for. W is the watermark, the newest archived
 * event. Three independent counts are taken, in this order:
 *
 * <pre>
 *   archived   the archive's running count, taken at one moment with W
 *   appended   the keeper's last acknowledged ordinal
 *   live       the entries above W, counted in Redis
 * </pre>
 *
 * <p>Apart from lost and void ordinals, appended must be archived plus live. {@link StripeTally} does that arithmetic.
 *
 * <p>Appends go on meanwhile, so entries above the appended ordinal are ignored. Folds and trims go on too. If W has
 * moved by the end, the counts are discarded and taken again. A mismatch is reported only if a second audit after a
 * pause finds one too. Runs on the caller's context.
 */
public final class AuditRead {
    /** The pause before the second audit, after the first has found a mismatch. */
    static final long RECOUNT_MS = 500;
    /** Maximum number of attempts to count while W stands still. */
    private static final int TRIES = 8;
    /** Number of entries that one call to Redis reads. */
    private static final int PAGE = 500;

    private final StreamSource source;
    private final EventLoop loop;
    private final Clock clock;
    private final int pagesMax;

    /** @param pagesMax the maximum number of pages of entries above W in one stripe; with more, the audit fails */
    public AuditRead(StreamSource source, EventLoop loop, Clock clock, int pagesMax) {
        this.source = source;
        this.loop = loop;
        this.clock = clock;
        this.pagesMax = pagesMax;
    }

    /** Runs the audit. Fails with a retryable {@link Problem} if the stream can't be audited now. */
    public Future<StreamAudit> read() {
        return countOnce(TRIES)
                .compose(first -> first.mismatches() == 0
                        ? Future.succeededFuture(first)
                        : later().compose(passed -> countOnce(TRIES)))
                .recover(failure ->
                        Future.failedFuture(failure instanceof LiveLogException ? source.unreachable() : failure));
    }

    private Future<Void> later() {
        Promise<Void> passed = Promise.promise();
        loop.schedule(RECOUNT_MS, passed::complete);
        return passed.future();
    }

    /** Makes the three counts, and repeats them if a fold has moved W meanwhile. */
    private Future<StreamAudit> countOnce(int triesLeft) {
        LiveStream stream = source.stream();
        if (source.isDeleted()) {
            return Future.failedFuture(source.deleted());
        }
        ArchiveCount count = source.archive().count();
        List<Future<StreamAudit.Stripe>> stripes = new ArrayList<>();
        for (int i = 0; i < stream.stripes(); i++) {
            StripeSnapshot memory = stream.snapshot(i);
            if (!memory.isOpen()) {
                return Future.failedFuture(notNow("isn't open"));
            }
            StripeTally tally = new StripeTally(i, memory, count);
            // A refused append uses up ordinals without storing events. The keeper lists some of these void ordinals.
            // Later events carry the others, and entries() adds those to the list.
            List<OrdinalRange> refused = new ArrayList<>(stream.voided(i));
            // Memory's events above W count as live too, in case Redis has lost some of them.
            List<Slice> held = memory.aboveAll(count.watermark());
            stripes.add(entries(i, count.watermark(), tally, refused, pagesMax).map(counted -> {
                tally.memory(held);
                tally.refused(refused);
                if (source.generation().isAdopted()) {
                    // Entries of an adopted key can vanish before they are read. So the remaining ordinals count as
                    // lost, and not as mismatches.
                    tally.countRestAsLost();
                }
                return tally.result();
            }));
        }
        return Future.join(stripes).compose(all -> {
            if (!source.watermark().equals(count.watermark())) {
                return triesLeft > 1 ? countOnce(triesLeft - 1) : Future.failedFuture(notNow("is folded all the time"));
            }
            List<StreamAudit.Stripe> results =
                    stripes.stream().map(Future::result).toList();
            return Future.succeededFuture(
                    new StreamAudit(source.generation(), clock.wallMs(), results, count.missing()));
        });
    }

    /**
     * Counts a stripe's entries in Redis after a position, page by page, and collects the void ordinals that they list.
     */
    private Future<Void> entries(
            int stripe, Position after, StripeTally tally, List<OrdinalRange> refused, int pagesLeft) {
        return source.live(stripe, after, Position.MAX, PAGE).compose(page -> {
            for (Event event : page.events()) {
                tally.entry(event);
                refused.addAll(event.voided());
            }
            if (!page.full()) {
                return Future.succeededFuture();
            }
            return pagesLeft > 1
                    ? entries(stripe, page.last(), tally, refused, pagesLeft - 1)
                    : Future.failedFuture(notNow("has too much that isn't folded"));
        });
    }

    private Problem notNow(String why) {
        return new Problem(
                Problem.Kind.UNAVAILABLE, "stream '" + source.stream().name() + "' can't be audited now: it " + why);
    }
}
