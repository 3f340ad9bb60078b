package dev.tidemark.fold;

import static dev.tidemark.keeper.KeeperWorld.succeeded;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Event;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.livelog.FakeLiveLog.Command;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.StreamReads;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.Workers;
import dev.tidemark.stream.FoldStatus;
import dev.tidemark.stream.Streams;
import dev.tidemark.stream.StripeTails;
import io.vertx.core.Future;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Audits of one stream: keeper, fold and archive as they are, a fake live log, a fake clock. */
class AuditTest {
    private static final Map<Setting, Long> KEEP_3 = Map.of(Setting.LIVE_MAX_EVENTS, 3L, Setting.CHUNK_MAX_EVENTS, 10L);
    private static final long SECOND_LOOK_MS = 500;

    private FoldWorld world;
    private SimulatedLoop loop;
    private StreamReads reads;

    AuditTest() {
        begin(KEEP_3);
    }

    private void begin(Map<Setting, Long> chosen) {
        world = new FoldWorld(chosen);
        loop = new SimulatedLoop(world.keeper.clock);
        reads = new StreamReads(
                new StreamReads.Ports(
                        never(Streams.class),
                        stream -> world.keeper.archive,
                        world.keeper.liveLog,
                        new Inline(),
                        new Inline(),
                        new Inline(),
                        never(StripeTails.class),
                        5_000,
                        () -> loop,
                        stream -> FoldStatus.NONE,
                        stream -> 0,
                        world.keeper.clock),
                ReadLimits.DEFAULT,
                ClientMemory.unlimited());
    }

    private Future<StreamAudit> begun() {
        return reads.audit(world.keeper.liveStream());
    }

    private StreamAudit audit() {
        Future<StreamAudit> audit = begun();
        if (!audit.isComplete()) {
            world.keeper.clock.advanceMs(SECOND_LOOK_MS);
            loop.drain();
        }
        return succeeded(audit);
    }

    private StripeId stripe() {
        return world.keeper.liveStream().stripe(0);
    }

    private List<Event> live() {
        return world.keeper.liveLog.events(stripe());
    }

    private static StreamAudit.Stripe sum(
            long appended, long archived, long live, long lost, long voided, long pending, long mismatches) {
        return new StreamAudit.Stripe(appended, archived, live, lost, voided, pending, mismatches);
    }

    private void assertSum(
            long appended, long archived, long live, long lost, long voided, long pending, long mismatches) {
        assertEquals(List.of(sum(appended, archived, live, lost, voided, pending, mismatches)), audit().stripes());
    }

    // ---- sums

    @Test
    void whatIsAppendedIsLiveThenArchivedAndTrimmingTakesNothingAway() {
        world.keeper.open();
        assertSum(0, 0, 0, 0, 0, 0, 0);
        succeeded(world.keeper.append(10));
        assertSum(10, 0, 10, 0, 0, 0, 0);
        world.sealAndRun();
        assertEquals(3, live().size(), "trimmed");
        assertSum(10, 10, 0, 0, 0, 0, 0);
        succeeded(world.keeper.append(4));
        assertSum(14, 10, 4, 0, 0, 0, 0);
    }

    @Test
    void ordinalsOfRefusedAppendsAreVoidBeforeAndAfterTheFold() {
        succeeded(world.keeper.append(1));
        world.keeper.liveLog.holdReplies(Command.APPEND);
        world.keeper.liveLog.refuseNext(Command.APPEND, Kind.OUT_OF_MEMORY, 1);
        Future<?> refused = world.keeper.append(3);
        Future<?> stored = world.keeper.append(1);
        world.keeper.liveLog.deliver();
        assertTrue(refused.failed() && stored.succeeded());
        assertSum(5, 0, 2, 0, 3, 0, 0);
        succeeded(world.keeper.append(1));
        assertSum(6, 0, 3, 0, 3, 0, 0);
        world.killAndRestart(0);
        assertSum(6, 0, 3, 0, 3, 0, 0);
        world.sealAndRun();
        assertSum(6, 3, 0, 0, 3, 0, 0);
    }

    @Test
    void whatOthersRemoveIsCountedInMemoryAndFoldedFromThere() {
        succeeded(world.keeper.append(6));
        world.keeper.liveLog.removeByOthers(stripe(), live().get(2).entry());
        assertSum(6, 0, 6, 0, 0, 0, 0);
        world.sealAndRun();
        assertSum(6, 6, 0, 0, 0, 0, 0);
    }

    @Test
    void aLossIsAMismatchUntilItIsAnnounced() {
        succeeded(world.keeper.append(6));
        world.keeper.liveLog.removeByOthers(stripe(), live().get(2).entry());
        world.killAndRestart(0);
        assertSum(6, 0, 5, 0, 0, 0, 1);
        world.sealAndRun();
        assertSum(6, 5, 0, 1, 0, 0, 0);
        world.killAndRestart(0);
        assertSum(6, 5, 0, 1, 0, 0, 0);
    }

    @Test
    void theOrdinalOfAPossibleLossAtAStartIsPendingUntilItIsAnnounced() {
        succeeded(world.keeper.append(5));
        world.sealAndRun();
        world.keeper.redisRestarted();
        world.stopMachineAndRestart(0);
        assertSum(6, 5, 0, 0, 0, 1, 0);
        succeeded(world.keeper.append(2));
        assertSum(8, 5, 2, 0, 0, 1, 0);
        world.sealAndRun();
        assertSum(8, 7, 0, 1, 0, 0, 0);
    }

    @Test
    void knownOrdinalsBeforeThatOfAPossibleLossArePendingWithIt() {
        succeeded(world.keeper.append(6));
        world.keeper.liveLog.removeByOthers(stripe(), live().get(2).entry());
        world.keeper.redisRestarted();
        world.stopMachineAndRestart(0);
        assertSum(7, 0, 5, 0, 0, 2, 0);
        succeeded(world.keeper.append(1));
        world.sealAndRun();
        assertSum(8, 6, 0, 2, 0, 0, 0);
    }

    // ---- one moment

    @Test
    void aFoldAndATrimDuringTheCountBeginItAgain() {
        succeeded(world.keeper.append(5));
        world.sealAndRun();
        succeeded(world.keeper.append(10));
        world.keeper.seal();
        world.keeper.liveLog.holdReplies(Command.RANGE);
        Future<StreamAudit> audit = begun();
        Future<Position> folded = world.run();
        assertFalse(audit.isComplete());
        world.keeper.liveLog.deliver();
        succeeded(folded);
        assertEquals(List.of(sum(15, 15, 0, 0, 0, 0, 0)), succeeded(audit).stripes());
        assertEquals(3, live().size());
    }

    @Test
    void whatIsAcknowledgedDuringTheCountIsLeftToTheNextOne() {
        succeeded(world.keeper.append(5));
        world.keeper.liveLog.holdReplies(Command.APPEND);
        Future<?> underWay = world.keeper.append(2);
        assertSum(5, 0, 5, 0, 0, 0, 0);
        world.keeper.liveLog.deliver();
        succeeded(underWay);
        assertSum(7, 0, 7, 0, 0, 0, 0);
    }

    @Test
    void whatDoesntAddUpOnlyOnceIsNotTold() {
        succeeded(world.keeper.append(6));
        world.keeper.liveLog.removeByOthers(stripe(), live().get(2).entry());
        world.killAndRestart(0);
        Future<StreamAudit> audit = begun();
        assertFalse(audit.isComplete(), "a second look");
        world.sealAndRun();
        world.keeper.clock.advanceMs(SECOND_LOOK_MS);
        loop.drain();
        assertEquals(List.of(sum(6, 5, 0, 1, 0, 0, 0)), succeeded(audit).stripes());
    }

    @Test
    void aRedisThatIsAwayIsNoMismatchButNoAnswer() {
        succeeded(world.keeper.append(6));
        world.keeper.liveLog.refuse(Kind.NOT_NOW, Command.RANGE);
        assertTrue(begun().failed());
        world.keeper.liveLog.accept();
        assertSum(6, 0, 6, 0, 0, 0, 0);
    }

    // ---- what must be found

    @Test
    void aForgedEntryIsFound() {
        succeeded(world.keeper.append(6));
        Event last = live().get(5);
        Position entry = last.entry().next();
        world.keeper.liveLog.forge(
                stripe(), new Event(entry, entry, 4, Event.NO_TIME, false, last.type(), null, last.payload()));
        assertSum(6, 0, 6, 0, 0, 0, 1);
    }

    @Test
    void anArchiveThatLostAnEventIsFound() {
        succeeded(world.keeper.append(6));
        world.sealAndRun();
        world.keeper.archive.removeOldest();
        assertSum(6, 5, 0, 0, 0, 0, 1);
        assertEquals(1, audit().mismatches());
    }

    // ---- stripes and windows

    private static NewEvent claiming(long timeMs) {
        return new NewEvent("1".getBytes(StandardCharsets.UTF_8), "application/json", timeMs, null);
    }

    @Test
    void aLossBelowArchivedOrdinalsOfAWindowIsPendingUntilAnotherEventIsArchived() {
        begin(Map.of(Setting.ACCEPTANCE_WINDOW, 2_000L));
        world.keeper.open();
        world.keeper.pass(5_000);
        long nowMs = world.keeper.clock.wallMs();
        succeeded(world.keeper.append(0, List.of(claiming(nowMs), claiming(nowMs), claiming(nowMs - 1_500))));
        world.keeper.pass(1_000);
        world.sealAndRun();
        assertSum(3, 1, 2, 0, 0, 0, 0);
        live().forEach(event -> world.keeper.liveLog.removeByOthers(stripe(), event.entry()));
        world.killAndRestart(0);
        world.keeper.pass(5_000);
        world.sealAndRun();
        assertSum(4, 1, 0, 0, 0, 3, 0);

        succeeded(world.keeper.append(0, List.of(claiming(world.keeper.clock.wallMs()))));
        assertSum(5, 1, 1, 0, 0, 3, 0);
        world.keeper.pass(5_000);
        world.sealAndRun();
        assertSum(5, 2, 0, 3, 0, 0, 0);
    }

    static IntStream seeds() {
        return IntStream.rangeClosed(1, Integer.getInteger("tidemark.audit.seeds", 40));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void sumsOfStripedStreamsWithAWindowAreRightAtEveryStep(int seed) {
        begin(Map.of(
                Setting.STRIPES, 3L,
                Setting.ACCEPTANCE_WINDOW, 2_000L,
                Setting.LIVE_MAX_EVENTS, 10L,
                Setting.CHUNK_MAX_EVENTS, 10L));
        world.keeper.open();
        run(seed, 3, 2_000);
        world.keeper.pass(5_000);
        world.sealAndRun();
        StreamAudit last = audit();
        assertEquals(0, last.mismatches(), () -> "seed " + seed + ": " + last);
        assertTrue(last.stripes().stream().anyMatch(stripe -> stripe.archived() > 0), last::toString);
        assertTrue(last.stripes().stream().allMatch(stripe -> stripe.live() == 0), last::toString);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void sumsAreRightAtEveryStep(int seed) {
        world.keeper.open();
        run(seed, 1, 0);
        world.sealAndRun();
        StreamAudit last = audit();
        assertEquals(0, last.mismatches(), () -> "seed " + seed + ": " + last);
        assertEquals(0, last.stripes().get(0).live());
    }

    private void run(int seed, int stripes, int windowMs) {
        SplittableRandom random = new SplittableRandom(seed);
        boolean[] notCarried = new boolean[stripes];
        for (int i = 0; i < 120; i++) {
            int what = random.nextInt(20);
            int stripe = random.nextInt(stripes);
            if (what < 11) {
                append(random, stripe, windowMs);
                notCarried[stripe] = false;
            } else if (what < 13) {
                refuseThenAppend(random, stripe, windowMs);
                notCarried[stripe] = true;
            } else if (what < 16) {
                world.sealAndRun();
            } else if (what < 19) {
                world.keeper.pass(random.nextInt(10) * 100L);
            } else if (!isAny(notCarried) && audit().stripes().stream().allMatch(sum -> sum.pending() == 0)) {
                // Refused ordinals that no later append carried look lost after a kill; what is pending isn't known to
                // be any more.
                world.killAndRestart(0);
            }
            StreamAudit audit = audit();
            String step = "seed " + seed + ", step " + i + ", " + what + ": " + audit;
            assertEquals(0, audit.mismatches(), step);
        }
    }

    private static boolean isAny(boolean[] flags) {
        boolean any = false;
        for (boolean flag : flags) {
            any |= flag;
        }
        return any;
    }

    private void append(SplittableRandom random, int stripe, int windowMs) {
        succeeded(world.keeper.append(stripe, events(random, windowMs)));
    }

    private List<NewEvent> events(SplittableRandom random, int windowMs) {
        List<NewEvent> events = new ArrayList<>();
        for (int n = random.nextInt(4); n >= 0; n--) {
            events.add(
                    windowMs == 0
                            ? NewEvent.json("1".getBytes(StandardCharsets.UTF_8))
                            : claiming(world.keeper.clock.wallMs() - random.nextInt(windowMs * 3 / 2)));
        }
        return events;
    }

    private void refuseThenAppend(SplittableRandom random, int stripe, int windowMs) {
        world.keeper.liveLog.holdReplies(Command.APPEND);
        world.keeper.liveLog.refuseNext(Command.APPEND, Kind.OUT_OF_MEMORY, 1);
        Future<?> refused = world.keeper.append(stripe, events(random, windowMs));
        Future<?> stored = world.keeper.append(stripe, events(random, windowMs));
        world.keeper.liveLog.deliver();
        assertTrue(refused.failed());
        succeeded(stored);
    }

    /** A port that an audit doesn't use. */
    private static <T> T never(Class<T> port) {
        return port.cast(Proxy.newProxyInstance(port.getClassLoader(), new Class<?>[] {port}, (proxy, method, args) -> {
            throw new UnsupportedOperationException(method.getName());
        }));
    }

    private static final class Inline implements Workers {
        @Override
        public <T> Future<T> call(Callable<T> blocking) {
            try {
                return Future.succeededFuture(blocking.call());
            } catch (Exception e) {
                return Future.failedFuture(e);
            }
        }
    }
}
