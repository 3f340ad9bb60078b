package dev.tidemark.livelog;

import static dev.tidemark.livelog.LiveLogContract.at;
import static dev.tidemark.livelog.LiveLogContract.await;
import static dev.tidemark.livelog.LiveLogContract.events;
import static dev.tidemark.livelog.LiveLogContract.kindOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The part of a {@link LiveLog} that shards use beside the {@link LiveLogContract}. The real one and the fake each have a subclass. */
abstract class PrefixContract {
    private static final StreamName NAME = new StreamName("contract");
    private static final StreamId STREAM = new StreamId(NAME, new Generation(7));
    private static final StreamId LATER = new StreamId(NAME, new Generation(8));
    private static final String DESCRIPTION = "{\"generation\":\"" + STREAM.generation() + "\"}";

    /** The live log of one more owner, in a Redis that was empty when the test began. */
    abstract LiveLog owner(long epoch);

    /** Runs a call where the newest owner's appenders may be used. */
    abstract <T> Future<T> onLoop(Supplier<Future<T>> call);

    private LiveLog opened(long epoch) {
        LiveLog log = owner(epoch);
        await(log.open(true));
        return log;
    }

    @Test
    void aLaterOwnerShutsEarlierOnesOut() {
        LiveLog first = opened(1);
        assertEquals(0, first.claimBefore());
        LiveLog third = opened(3);
        await(third.confirmClaim());
        assertEquals(1, third.claimBefore());
        assertEquals(LiveLogException.Kind.NOT_NOW, kindOf(first.reserve("late")));
        assertTrue(first.isFenced() && first.isTaken() && !first.isUndone());
        assertEquals(LiveLogException.Kind.REFUSED, kindOf(owner(2).open(true)));
        assertEquals("", await(third.reserved()));
        assertFalse(third.isFenced());
    }

    @Test
    void theNextOwnerFindsReservationRecordsAndTombstones() {
        LiveLog first = opened(1);
        await(first.reserve("ids"));
        await(first.register(STREAM, DESCRIPTION));
        await(first.storeTombstone(STREAM, "one"));
        await(first.storeTombstone(LATER, "two"));
        await(first.dropTombstone(STREAM));
        await(first.close());
        assertEquals(LiveLogException.Kind.NOT_SENT, kindOf(first.reserved()));

        LiveLog next = opened(2);
        assertEquals("ids", await(next.reserved()));
        assertEquals(Map.of(NAME.value(), DESCRIPTION), await(next.registered()));
        assertEquals(List.of("two"), List.copyOf(await(next.tombstones())));
    }

    @Test
    void aCountedReservationIsCreatedOnlyIfItMayBe() {
        LiveLog log = opened(1);
        await(log.reserveAndCount("refused", false));
        assertEquals("", await(log.reserved()));
        await(log.reserveAndCount("created", true));
        await(log.reserveAndCount("renewed", false));
        assertEquals("renewed", await(log.reserved()));
        assertTrue(await(log.timeMs()) > 1_700_000_000_000L);
    }

    @Test
    void theNextOwnerFindsTheLastMarksOfProgress() {
        LiveLog first = opened(1);
        assertEquals(Map.of(), await(first.progress()));
        await(first.markProgress("start", "1"));
        await(first.markProgress("beat", "2"));
        await(first.markProgress("beat", "3"));
        assertEquals(Map.of("start", "1", "beat", "3"), await(opened(2).progress()));
    }

    @Test
    void aRenewalReplacesAReservationAndCreatesNone() {
        LiveLog log = opened(1);
        await(log.renewReservation("early"));
        assertEquals("", await(log.reserved()));
        await(log.reserve("first"));
        await(log.renewReservation("second"));
        assertEquals("second", await(log.reserved()));
    }

    @Test
    void keysComeBackAtTheWatermark() {
        LiveLog log = opened(1);
        StripeId stripe = new StripeId(STREAM, 0);
        await(log.createAt(STREAM, 1, DESCRIPTION, at(3)));
        await(log.wake(STREAM, DESCRIPTION, at(9)));
        assertEquals(at(3), await(log.state(stripe)).lastGenerated());
        await(log.removeIdleKeys(STREAM, at(3)));
        assertFalse(await(log.state(stripe)).exists());
        assertEquals(Map.of(), await(log.registered()));
        await(log.wake(STREAM, DESCRIPTION, at(5)));
        assertEquals(at(5), await(log.state(stripe)).lastGenerated());
        assertEquals(Map.of(NAME.value(), DESCRIPTION), await(log.registered()));
    }

    /** The key has the events 1 to 3. A removal may arrive after the stream has woken. */
    @ParameterizedTest
    @CsvSource({"0, true", "1, true", "2, true", "3, false", "4, false"})
    void anIdleKeyStaysIfItHasAnEntryAboveTheWatermark(int watermark, boolean stays) {
        LiveLog log = opened(1);
        StripeId stripe = new StripeId(STREAM, 0);
        await(log.wake(STREAM, DESCRIPTION, at(0)));
        StripeAppender appender = await(onLoop(() -> log.connect(() -> {})));
        await(onLoop(() -> appender.append(stripe, NewEntries.plain(events(1, 3)))));

        await(log.removeIdleKeys(STREAM, at(watermark)));

        assertEquals(stays, await(log.state(stripe)).exists());
        assertEquals(stays ? 3 : 0, await(log.state(stripe)).length());
    }

    @Test
    void anEndGivesWayToALaterOneAndGoesWithItsIncarnation() {
        LiveLog log = opened(1);
        StoredEnds ends = log.ends();
        await(ends.write(NAME, "1 10 " + DESCRIPTION));
        await(ends.write(NAME, "1 9 " + DESCRIPTION));
        assertEquals(Map.of(NAME.value(), "1 10 " + DESCRIPTION), await(ends.all()));
        await(ends.write(NAME, "2 1 " + DESCRIPTION));
        await(ends.drop(LATER));
        assertEquals(Map.of(NAME.value(), "2 1 " + DESCRIPTION), await(ends.all()));
        await(log.delete(STREAM, 1));
        assertEquals(Map.of(), await(ends.all()));
    }

    @Test
    void onlyTheExpectedVoucherIsReplaced() {
        StoredEnds ends = opened(1).ends();
        await(ends.replaceVoucher("", "first"));
        assertEquals("", await(ends.voucher()));
        await(ends.write(NAME, "1 1 " + DESCRIPTION));
        await(ends.clear("begun"));
        await(ends.replaceVoucher("begun", "good"));
        await(ends.replaceVoucher("begun", "late"));
        assertEquals("good", await(ends.voucher()));
        assertEquals(Map.of(), await(ends.all()));
        assertNotEquals("", await(ends.runIds()));
    }
}
