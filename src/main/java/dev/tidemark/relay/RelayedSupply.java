package dev.tidemark.relay;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.ReadProblems;
import dev.tidemark.read.SealedNotices;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamSubscription;
import dev.tidemark.read.StreamSubscription.Pace;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.Supply;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.AsyncResult;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Supplies a subscription to a stream that a {@link Relay} follows. The subscriber is served from the relay's ring
 * whenever the ring has all events that the subscriber lacks, and by a {@link CatchUpRead} until then. Everything runs on
 * the subscriber's loop.
 */
final class RelayedSupply implements Supply {

    /** @param relayCalls number of the relay's calls that had begun before the start was known */
    private record Begun(ShardReads.Start start, Branch branch, long relayCalls) {}

    final StreamSubscription subscription;

    private final Relays relays;
    private final SubscribeRequest request;
    private final Subscriber subscriber;
    private final EventLoop loop;
    private final SealedNotices notices = new SealedNotices();

    private @Nullable Begun begun;
    private Cursor at = Subscription.NOWHERE;
    /** The subscriber's position in the ring; null while the ring can't serve the subscriber. */
    private Ring.@Nullable Mark mark;
    /**
     * True if the subscriber has nothing beyond its position in the ring, so that the ring's parcels need no filtering.
     */
    private boolean inStep;

    private @Nullable CatchUpRead catchUp;
    /** True while the subscriber is to begin at the earliest event, and hasn't begun. */
    private boolean fromEarliest;

    RelayedSupply(Relays relays, StreamName name, SubscribeRequest request, Subscriber subscriber, EventLoop loop) {
        this.relays = relays;
        this.request = request;
        this.subscriber = subscriber;
        this.loop = loop;
        subscription = new StreamSubscription(name, request, subscriber, relays.limits, relays.catchingUp, this);
    }

    boolean isClosed() {
        return subscription.isClosed();
    }

    // ---- the start

    void started(AsyncResult<ShardReads.Start> found) {
        if (isClosed()) {
            return;
        }
        if (found.succeeded()) {
            subscription.run(() -> greet(found.result()));
        } else {
            subscription.end(ReadProblems.ofSubscription(found.cause()));
        }
    }

    private void greet(ShardReads.Start start) {
        boolean latest = request.tail() < 0 && (request.after() == null || Relays.LATEST.equals(request.after()));
        Branch branch = relays.join(start, request.view(), latest, loop, this);
        begun = new Begun(start, branch, branch.relay.calls());
        at = start.cursor();
        fromEarliest = start.fromEarliest();
        notices.knows(at.position());
        subscription.begin(start.stream(), start.seam());
        Gap gap = start.gap();
        if (gap != null && !isClosed()) {
            subscription.deliver(gap, start.seam().earliest());
        }
        if (!start.first().isEmpty() && !isClosed()) {
            notices.delivered(SealedNotices.highestProvisional(start.first()));
            subscriber.events(start.first());
        }
        if (latest && subscription.acceptsEvents()) {
            caughtUp();
        }
    }

    // ---- the way through the stream

    @Override
    public void step() {
        Begun of = Objects.requireNonNull(begun);
        Relay relay = of.branch.relay;
        Problem problem = relay.problem() == null && catchUp != null ? catchUp.problem() : relay.problem();
        if (problem != null) {
            drainRing(of);
            subscription.end(problem);
            return;
        }
        if (subscription.isPaused()) {
            // A pause may last for ever, so nothing is kept for it.
            endOwnRead();
            return;
        }
        Relay.RelayState news = of.branch.news();
        if (mark == null
                && news != null
                && (catchUp == null || !catchUp.isBusy())
                && hasPassedErased(of.start.seam())
                && knowsEnd(of, news)) {
            mark = news.ring().markOf(at);
            inStep = false;
        }
        if (mark == null || news == null) {
            readAlone(of);
        } else {
            fromEarliest = false;
            endOwnRead();
            readRing(of, news, mark);
        }
    }

    /** Delivers to a live subscriber the events that the relay had read before its end. */
    private void drainRing(Begun of) {
        Relay.RelayState last = of.branch.relay.news();
        Ring.Mark from = last == null || mark != null ? mark : last.ring().markOf(at);
        if (subscription.isFollowing() && last != null && from != null && !subscription.isSkipping()) {
            var unused = deliverRing(of, last, from);
        }
    }

    /**
     * True if the subscriber may use the ring, which may hold events from before their erasure. A missing member may
     * have erased any event that is final.
     */
    private boolean hasPassedErased(Seam seam) {
        Seam.Erased erased = seam.erased();
        return subscription.isFollowing()
                || ((erased == null || !at.position().isBefore(erased.highest()))
                        && (seam.missingMembers().isEmpty() || !at.position().isBefore(seam.frontier())));
    }

    /**
     * True if the ring can show when the subscriber has caught up. A start's seam without live events may be that of a
     * stream which couldn't be opened, and then lacks the stream's end. Until the relay has a newer response, only the
     * subscriber's own read can find that end.
     */
    private boolean knowsEnd(Begun of, Relay.RelayState news) {
        return subscription.isFollowing() || of.start.seam().liveEvents() > 0 || news.call() > of.relayCalls;
    }

    private void readAlone(Begun of) {
        if (catchUp == null) {
            Feed feed = relays.upstream.open(of.start, fromEarliest ? null : at, request.view(), FollowerClaims.NOBODY);
            catchUp = new CatchUpRead(relays, of.branch, feed, subscription::wake);
        }
        CatchUpRead read = catchUp;
        ReadPage page = read.take();
        if (page == null) {
            if (subscriber.writable()) {
                read.request(at, subscriber);
            }
            return;
        }
        if (read.isLate()) {
            endOwnRead();
            subscription.wake();
            return;
        }
        fromEarliest &= page.cursor().equals(at);
        deliver(Parcel.of(of.branch.relay.cursorRules, at, page, read.earliest()));
        // Until the relay has its claim, nothing would keep the next events for a live subscriber.
        if (page.bounded() && read.beganAfterRelay()) {
            caughtUp();
        }
        subscription.wake();
    }

    private void endOwnRead() {
        if (catchUp != null) {
            catchUp.close();
            catchUp = null;
        }
    }

    private void readRing(Begun of, Relay.RelayState news, Ring.Mark from) {
        if (subscription.isFollowing() && from.number() < news.head().end()) {
            Pace pace = subscription.pace(
                    from.number() < news.ring().first(), () -> news.head().events() - from.events());
            if (pace == Pace.SKIP) {
                skipTo(of.branch.relay.cursorRules, news);
            }
            if (pace != Pace.DELIVER) {
                return;
            }
        }
        if (deliverRing(of, news, from)
                && !subscription.isFollowing()
                && hasAllSinceStart(of, news)
                && subscription.acceptsEvents()) {
            caughtUp();
        }
    }

    /** Delivers the ring's parcels while the subscriber accepts them. Returns true if it has got them all. */
    private boolean deliverRing(Begun of, Relay.RelayState news, Ring.Mark from) {
        CursorRules cursorRules = of.branch.relay.cursorRules;
        long end = news.head().end();
        long next = from.number();
        while (next < end && subscription.acceptsEvents()) {
            Ring.Batch batch = of.branch.batch(news, next);
            if (batch == null) {
                mark = subscription.isFollowing() ? mark : null;
                subscription.wake();
                return false;
            }
            mark = batch.next();
            next = batch.next().number();
            inStep = inStep || cursorRules.covers(batch.parcel().before(), at);
            deliver(inStep ? batch.parcel() : batch.parcel().forReaderAt(cursorRules, at));
        }
        return next >= end;
    }

    /**
     * True if a subscriber at the end of the ring has all events that were stored at its start. The relay may lag a
     * moment.
     */
    private boolean hasAllSinceStart(Begun of, Relay.RelayState news) {
        Seam then = of.start.seam();
        boolean live = request.view() == View.LIVE;
        Position last = live ? then.tail() : Position.min(then.tail(), then.frontier());
        if (!news.bounded() || news.call() > of.relayCalls) {
            return news.bounded();
        }
        // The seam of a stream that isn't open counts no events, and shows only the archived ones.
        boolean known = (then.appended() > 0 || then.tail().equals(Position.ZERO)) && of.branch.relay.isReachable();
        boolean counted = live && news.seam().appended() >= then.appended();
        return known && news.call() > 0 && (counted || !last.isAfter(at.position()));
    }

    private void caughtUp() {
        subscription.reachTail();
        subscription.reportCaughtUp();
    }

    private void deliver(Parcel parcel) {
        notices.delivered(parcel.provisionalMax());
        for (Parcel.Piece piece : parcel.pieces()) {
            at = piece.after();
            Gap gap = piece.gap();
            if (gap == null) {
                subscriber.events(piece.events());
            } else {
                subscription.deliver(gap, parcel.earliest());
            }
            if (isClosed()) {
                return;
            }
        }
        at = parcel.after();
        if (notices.takeNoticeIfDue(at.position())) {
            subscriber.sealed(at.position());
        }
    }

    // ---- slow subscribers

    private void skipTo(CursorRules cursorRules, Relay.RelayState news) {
        Ring.Head head = news.head();
        Position from = at.position();
        at = cursorRules.union(head.cursor(), at);
        mark = new Ring.Mark(head.end(), head.events());
        if (head.highest().isAfter(from)) {
            subscription.deliver(
                    new Gap(from, head.highest(), Gap.Reason.SKIPPED),
                    news.seam().earliest());
        }
        if (!isClosed() && notices.takeNoticeIfDue(at.position())) {
            subscriber.sealed(at.position());
        }
    }

    @Override
    public boolean hasLostTail() {
        Relay.RelayState news = begun == null ? null : begun.branch.news();
        return news != null && mark != null && mark.number() < news.ring().first();
    }

    @Override
    public void leaveTail() {
        mark = null;
    }

    // ---- calls of the session

    @Override
    public Cursor cursor() {
        return at;
    }

    @Override
    public Seam seam() {
        if (begun == null) {
            return Seam.UNKNOWN;
        }
        Relay.RelayState news = begun.branch.relay.news();
        return news == null || news.call() < begun.relayCalls ? begun.start.seam() : news.seam();
    }

    @Override
    public boolean liveLogReachable() {
        return begun != null && begun.branch.relay.isReachable();
    }

    @Override
    public void close() {
        endOwnRead();
        relays.subscriptions.decrementAndGet();
        if (begun != null) {
            relays.leave(begun.branch);
        }
    }
}
