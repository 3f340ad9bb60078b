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
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.AsyncResult;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes one subscriber through a stream that a {@link Relay} follows. The subscriber is served from the relay's ring whenever
 * the ring has all events that the subscriber lacks, and by an {@link CatchUpRead} until then.
 *
 * <pre>
 *  CATCHING_UP ──at the tail, caughtUp──> FOLLOWING
 *       ^                                    |
 *       '──── too far behind, fellBehind ────'
 * </pre>
 *
 * A paused subscription stays where it is. One that isn't writable gets nothing, and falls behind if too many events come meanwhile.
 * Everything runs on the subscriber's loop.
 */
final class RelayedSubscription implements Subscription {
    private static final Logger LOG = LoggerFactory.getLogger(RelayedSubscription.class);

    private enum State {
        RESOLVING,
        CATCHING_UP,
        FOLLOWING,
        CLOSED
    }

    /** @param relayCalls number of the relay's calls that had begun before the start was known */
    private record Begun(ShardReads.Start start, Branch branch, long relayCalls) {}

    private final Relays relays;
    private final StreamName name;
    private final SubscribeRequest request;
    private final Subscriber subscriber;
    private final EventLoop loop;
    private final SealedNotices notices = new SealedNotices();

    private State state = State.RESOLVING;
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

    private boolean paused;
    private boolean skipping;
    /** True within {@link #guarded}: a subscriber may call back while it is called. */
    private boolean running;

    private boolean runAgain;

    RelayedSubscription(
            Relays relays, StreamName name, SubscribeRequest request, Subscriber subscriber, EventLoop loop) {
        this.relays = relays;
        this.name = name;
        this.request = request;
        this.subscriber = subscriber;
        this.loop = loop;
    }

    private void enter(State next) {
        if ((state == State.CATCHING_UP) != (next == State.CATCHING_UP)) {
            relays.catchingUp.addAndGet(next == State.CATCHING_UP ? 1 : -1);
        }
        state = next;
    }

    boolean isClosed() {
        return state == State.CLOSED;
    }

    /** Runs all steps that are possible now. */
    void run() {
        runAgain = true;
        if (!running) {
            guarded(() -> {});
        }
    }

    /** Runs a step, and the further ones that are due. An exception from a session ends only its own subscription. */
    private void guarded(Runnable first) {
        running = true;
        try {
            first.run();
            while (runAgain && begun != null && !isClosed()) {
                runAgain = false;
                step(begun);
            }
        } catch (RuntimeException e) {
            LOG.error("a subscription to {} failed while {}", name, state, e);
            end(ReadProblems.ofSubscription(e));
        } finally {
            running = false;
        }
    }

    // ---- the start

    void started(AsyncResult<ShardReads.Start> found) {
        if (isClosed()) {
            return;
        }
        if (found.succeeded()) {
            guarded(() -> greet(found.result()));
        } else {
            end(ReadProblems.ofSubscription(found.cause()));
        }
    }

    private void greet(ShardReads.Start start) {
        boolean latest = request.tail() < 0 && (request.after() == null || Relays.LATEST.equals(request.after()));
        Branch branch = relays.join(start, request.view(), latest, loop, this);
        begun = new Begun(start, branch, branch.relay.calls());
        at = start.cursor();
        fromEarliest = start.fromEarliest();
        notices.knows(at.position());
        enter(State.CATCHING_UP);
        subscriber.hello(start.stream(), at, start.seam());
        Gap gap = start.gap();
        if (gap != null && !isClosed()) {
            deliver(gap, start.seam().earliest());
        }
        if (!start.first().isEmpty() && !isClosed()) {
            notices.delivered(SealedNotices.highestProvisional(start.first()));
            subscriber.events(start.first());
        }
        if (latest && acceptsEvents()) {
            caughtUp();
        }
        runAgain = true;
    }

    // ---- the way through the stream

    private void step(Begun of) {
        Relay relay = of.branch.relay;
        Problem problem = relay.problem() == null && catchUp != null ? catchUp.problem() : relay.problem();
        if (problem != null) {
            drainRing(of);
            end(problem);
            return;
        }
        if (paused) {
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
        if (state == State.FOLLOWING && last != null && from != null && !skipping) {
            var unused = deliverRing(of, last, from);
        }
    }

    /**
     * True if the subscriber may use the ring, which may hold events from before their erasure. A missing member may
     * have erased any event that is final.
     */
    private boolean hasPassedErased(Seam seam) {
        Seam.Erased erased = seam.erased();
        return state == State.FOLLOWING
                || ((erased == null || !at.position().isBefore(erased.highest()))
                        && (seam.missingMembers().isEmpty() || !at.position().isBefore(seam.frontier())));
    }

    /**
     * True if the ring can show when the subscriber has caught up. A start's seam without live events may be that of a
     * stream which couldn't be opened, and then lacks the stream's end. Until the relay has a newer response, only the
     * subscriber's own read can find that end.
     */
    private boolean knowsEnd(Begun of, Relay.RelayState news) {
        return state == State.FOLLOWING || of.start.seam().liveEvents() > 0 || news.call() > of.relayCalls;
    }

    private boolean acceptsEvents() {
        return !paused && !isClosed() && subscriber.writable();
    }

    private void readAlone(Begun of) {
        if (catchUp == null) {
            Feed feed = relays.upstream.open(of.start, fromEarliest ? null : at, request.view(), FollowerClaims.NOBODY);
            catchUp = new CatchUpRead(relays, of.branch, feed, this::run);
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
            runAgain = true;
            return;
        }
        fromEarliest &= page.cursor().equals(at);
        deliver(Parcel.of(of.branch.relay.cursorRules, at, page, read.earliest()));
        // Until the relay has its claim, nothing would keep the next events for a live subscriber.
        if (page.bounded() && read.beganAfterRelay()) {
            caughtUp();
        }
        runAgain = true;
    }

    private void endOwnRead() {
        if (catchUp != null) {
            catchUp.close();
            catchUp = null;
        }
    }

    private void readRing(Begun of, Relay.RelayState news, Ring.Mark from) {
        if (state == State.FOLLOWING && from.number() < news.head().end()) {
            boolean tooFar =
                    news.head().events() - from.events() > relays.limits.lagEventsMax() && !subscriber.writable();
            if (skipping || tooFar || from.number() < news.ring().first()) {
                fallBehind(of, news);
                return;
            }
        }
        if (deliverRing(of, news, from)
                && state == State.CATCHING_UP
                && hasAllSinceStart(of, news)
                && acceptsEvents()) {
            caughtUp();
        }
    }

    /** Delivers the ring's parcels while the subscriber accepts them. Returns true if it has got them all. */
    private boolean deliverRing(Begun of, Relay.RelayState news, Ring.Mark from) {
        CursorRules cursorRules = of.branch.relay.cursorRules;
        long end = news.head().end();
        long next = from.number();
        while (next < end && acceptsEvents()) {
            Ring.Batch batch = of.branch.batch(news, next);
            if (batch == null) {
                mark = state == State.FOLLOWING ? mark : null;
                runAgain = true;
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
        if (state == State.CATCHING_UP) {
            enter(State.FOLLOWING);
            subscriber.caughtUp(at);
        }
    }

    private void deliver(Parcel parcel) {
        notices.delivered(parcel.provisionalMax());
        for (Parcel.Piece piece : parcel.pieces()) {
            at = piece.after();
            Gap gap = piece.gap();
            if (gap == null) {
                subscriber.events(piece.events());
            } else {
                deliver(gap, parcel.earliest());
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

    private void deliver(Gap gap, Position earliest) {
        subscriber.gap(gap, earliest);
        if (request.closeOnGap() && gap.reason() != Gap.Reason.SKIPPED) {
            end(ReadProblems.gone(at.generation(), gap.reason(), earliest)
                    .with("reason", gap.reason().text()));
        }
    }

    // ---- slow subscribers

    private void fallBehind(Begun of, Relay.RelayState news) {
        switch (request.slow()) {
            case ARCHIVE -> catchUpAgain();
            case SKIP -> {
                skipping = !subscriber.writable();
                if (!skipping) {
                    skipTo(of.branch.relay.cursorRules, news);
                }
            }
            case CLOSE -> end(ReadProblems.tooSlow());
        }
    }

    private void skipTo(CursorRules cursorRules, Relay.RelayState news) {
        Ring.Head head = news.head();
        Position from = at.position();
        at = cursorRules.union(head.cursor(), at);
        mark = new Ring.Mark(head.end(), head.events());
        if (head.highest().isAfter(from)) {
            deliver(
                    new Gap(from, head.highest(), Gap.Reason.SKIPPED),
                    news.seam().earliest());
        }
        if (!isClosed() && notices.takeNoticeIfDue(at.position())) {
            subscriber.sealed(at.position());
        }
    }

    private void catchUpAgain() {
        mark = null;
        skipping = false;
        runAgain = true;
        enter(State.CATCHING_UP);
        subscriber.fellBehind(at);
    }

    // ---- calls of the session

    private void end(Problem problem) {
        if (!isClosed()) {
            close();
            subscriber.closed(problem, at);
        }
    }

    @Override
    public void drained() {
        run();
    }

    @Override
    public void pause() {
        paused = true;
        run();
    }

    @Override
    public void resume() {
        if (!paused) {
            return;
        }
        paused = false;
        Relay.RelayState news = begun == null ? null : begun.branch.news();
        if (state == State.FOLLOWING
                && !running
                && news != null
                && mark != null
                && mark.number() < news.ring().first()) {
            // The subscriber asked for a pause, so it doesn't count as slow.
            guarded(this::catchUpAgain);
        } else {
            run();
        }
    }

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
        if (!isClosed()) {
            enter(State.CLOSED);
            endOwnRead();
            relays.subscriptions.decrementAndGet();
            if (begun != null) {
                relays.leave(begun.branch);
            }
        }
    }
}
