package dev.tidemark.keeper.append;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Seed;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProducerHistoryTest {
    private static final long NOW = 1_764_440_000_000L;

    private final ProducerHistory history = new ProducerHistory(3);

    private static StoredRequest request(Producer producer, long storedMs) {
        return new StoredRequest(
                producer, new BodyHash(1, producer.seq()), RequestIds.of(List.of(new Position(storedMs, 0))), storedMs);
    }

    private static StoredRequest request(String id, long epoch, long seq, long storedMs) {
        return request(new Producer(id, epoch, seq), storedMs);
    }

    private static @Nullable WriterRequests producer(ProducerHistory history, String id, long nowMs) {
        return history.find(new Producer(id, 0, 0), nowMs);
    }

    private static long producers(ProducerHistory history) {
        return history.all().stream()
                .map(request -> request.producer().id())
                .distinct()
                .count();
    }

    @Test
    void theLastFiveRequestsOfAProducerAreRemembered() {
        for (int seq = 0; seq < 9; seq++) {
            history.remember(request("p", 0, seq, NOW + seq));
        }
        WriterRequests of = Objects.requireNonNull(producer(history, "p", NOW));
        assertNull(of.find(3));
        assertNotNull(of.find(4));
        assertEquals(8, of.newestSeq());
        assertEquals(5, history.size());
    }

    @Test
    void aNewEpochForgetsTheOlderOne() {
        history.remember(request("p", 0, 7, NOW));
        history.remember(request("p", 2, 0, NOW));
        history.remember(request("p", 0, 8, NOW));
        WriterRequests of = Objects.requireNonNull(producer(history, "p", NOW));
        assertEquals(2, of.epoch());
        assertNull(of.find(7));
        assertEquals(1, history.size());
    }

    @Test
    void theOrderOfAddingAndAddingTwiceChangeNothing() {
        long seed = Seed.value();
        List<StoredRequest> all = new ArrayList<>();
        for (int seq = 0; seq < 12; seq++) {
            all.add(request("p", 1, seq, NOW + seq));
            all.add(request("q", seq / 5, seq % 5, NOW + seq));
        }
        all.forEach(history::remember);
        Random random = new Random(seed);
        for (int round = 0; round < 50; round++) {
            List<StoredRequest> shuffled = new ArrayList<>(all);
            shuffled.addAll(all.subList(0, random.nextInt(all.size())));
            Collections.shuffle(shuffled, random);
            ProducerHistory other = new ProducerHistory(3);
            shuffled.forEach(other::remember);
            assertEquals(new HashSet<>(history.all()), new HashSet<>(other.all()), "seed " + seed);
        }
    }

    @Test
    void aProducerIsForgottenAfterADay() {
        history.remember(request("p", 0, 0, NOW));

        long day = NOW + ProducerHistory.PRODUCER_MS;
        assertNotNull(producer(history, "p", day));
        assertNull(producer(history, "p", day + 1));
        history.expire(day);
        assertEquals(1, history.size());
        history.expire(day + 1);
        assertEquals(0, history.size());
        assertEquals(List.of(), history.all());
    }

    @Test
    void aKeyIsNoProducer() {
        history.rememberAll(List.of(request(Producer.idempotencyKey("x"), NOW)));
        assertNull(producer(history, "x", NOW));
    }

    private static ProducerHistory full(String client, int places) {
        ProducerHistory full = new ProducerHistory(places);
        for (int i = 0; i < places; i++) {
            full.remember(request("x" + i, 0, 0, NOW + i), client);
        }
        return full;
    }

    @Test
    void aProducerThatWroteWithinAQuarterOfAnHourIsNeverForgottenForANewOne() {
        ProducerHistory full = full("1.1.1.1#1", 100);
        assertFalse(full.hasPlaceForProducer("1.1.1.1#1", 0, NOW + ProducerHistory.SILENT_MS));
        assertNotNull(producer(full, "x0", NOW));
        assertTrue(full.hasPlaceForProducer("1.1.1.1#1", 0, NOW + ProducerHistory.SILENT_MS + 1));
        assertNull(producer(full, "x0", NOW), "the one that was silent made room");
        assertNotNull(producer(full, "x1", NOW));
    }

    @Test
    void whoHoldsMostMakesRoomFirst() {
        ProducerHistory history = new ProducerHistory(4);
        history.remember(request("quiet", 0, 0, NOW), "2.2.2.2#1");
        for (int i = 0; i < 3; i++) {
            history.remember(request("x" + i, 0, 0, NOW + 1), "1.1.1.1#" + i);
        }
        long later = NOW + ProducerHistory.SILENT_MS + 10;
        assertTrue(history.hasPlaceForProducer("1.1.1.1#9", 0, later));
        assertNotNull(producer(history, "quiet", later));
        assertNull(producer(history, "x0", later));
    }

    @Test
    void aFullTableHasRoomForClientsThatHoldLittle() {
        ProducerHistory full = full("1.1.1.1#1", 800);
        int more = 0;
        while (full.hasPlaceForProducer("1.1.1.1#2", 0, NOW)) {
            full.remember(request("y" + more++, 0, 0, NOW + 1_000), "1.1.1.1#2");
        }
        assertEquals(50, more, "a second connection that takes all it can get leaves half of the reserve");
        assertFalse(full.hasPlaceForProducer("1.1.1.1#1", 0, NOW));
        assertTrue(full.hasPlaceForProducer("1.1.1.1#3", 0, NOW));
    }

    @Test
    void anAddressWithManyConnectionsLeavesRoomForOthers() {
        ProducerHistory full = full("1.1.1.1#1", 800);
        int more = 0;
        while (full.hasPlaceForProducer("1.1.1.1#" + (more + 2), 0, NOW)) {
            full.remember(request("y" + more, 0, 0, NOW + 1_000), "1.1.1.1#" + (more + 2));
            more++;
        }
        assertTrue(more >= 50, more + " connections found a place");
        assertTrue(full.hasPlaceForProducer("2.2.2.2#1", 0, NOW));
    }

    @Test
    void whatIsBuiltAnewRemembersTheSameProducers() {
        ProducerHistory before = new ProducerHistory(10);
        List<StoredRequest> all = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            all.add(request("x" + i % 30, 0, i, NOW + i));
        }
        before.rememberAll(all);
        Collections.reverse(all);
        ProducerHistory after = new ProducerHistory(10);
        after.rememberAll(before.all());
        after.rememberAll(all);
        assertEquals(producers(before), producers(after));
        for (int i = 0; i < 30; i++) {
            assertEquals(producer(before, "x" + i, NOW) == null, producer(after, "x" + i, NOW) == null, "x" + i);
        }
        assertNotNull(producer(after, "x9", NOW), "it wrote last");
    }

    @Test
    void theLimitsOfAStreamAreSharedByItsStripes() {
        assertEquals(10_000, ProducerHistory.ofStripe(1).producersMax());
        assertEquals(5_001, ProducerHistory.ofStripe(4).producersMax());
    }

    private static int takeAll(ProducerHistory history, String sender, long nowMs) {
        int taken = 0;
        while (true) {
            Producer next = new Producer("p" + taken, 0, 0).ownedBy(sender);
            String connection = "1.1.1." + taken + "#" + taken;
            String client = ClientSlots.clientOf(next, connection);
            if (!history.hasPlaceForProducer(client, 0, nowMs)) {
                return taken;
            }
            history.remember(request(next, nowMs), connection);
            taken++;
        }
    }

    @Test
    void aSenderThatOnlyAppendsTakesHalfOfTheFreeSlotsFromAnyAddressAndAfterARestart() {

        ProducerHistory before = new ProducerHistory(800);
        assertEquals(450, takeAll(before, "jwt:eve", NOW));
        ProducerHistory after = new ProducerHistory(800);
        after.rememberAll(before.all());
        assertEquals(0, takeAll(after, "jwt:eve", NOW));
        assertEquals(225, takeAll(after, "jwt:bob", NOW));
    }

    @Test
    void aSenderThatOnlyAppendsEvictsOnlyItsOwnProducersWhileThereIsRoom() {
        ProducerHistory history = new ProducerHistory(800);
        history.remember(request("quiet", 0, 0, NOW), "2.2.2.2#1");
        long later = NOW + ProducerHistory.SILENT_MS + 10;
        assertEquals(450, takeAll(history, "jwt:eve", later));
        assertNotNull(producer(history, "quiet", later));

        String eve = ClientSlots.clientOf(new Producer("new", 0, 0).ownedBy("jwt:eve"), "");
        assertTrue(history.hasPlaceForProducer(eve, 0, later + ProducerHistory.SILENT_MS + 10));
        assertNotNull(producer(history, "quiet", later));
    }
}
