package dev.tidemark.shard.interim;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.StripeCount;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.fold.StreamEnd;
import dev.tidemark.keeper.ArchivedState.Archived;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class EndTextTest {

    private static Position position(Random random) {
        return random.nextInt(4) == 0
                ? Position.ZERO
                : new Position(EventId.EPOCH_MS + random.nextInt(1 << 30), random.nextInt(100));
    }

    private static long number(Random random) {
        return random.nextLong() >>> (2 + random.nextInt(62));
    }

    private static <T> List<T> some(Random random, Supplier<T> one) {
        return Stream.generate(one).limit(random.nextInt(3)).toList();
    }

    private static Gap gap(Random random) {
        return new Gap(
                position(random),
                position(random),
                random.nextBoolean() ? Gap.Reason.LOST : Gap.Reason.EXPIRED,
                number(random));
    }

    private static StoredRequest request(Random random) {
        return new StoredRequest(
                new Producer("p" + random.nextInt(2), random.nextInt(9), random.nextInt(9)),
                random.nextBoolean() ? null : new BodyHash(random.nextLong(), random.nextLong()),
                RequestIds.of(List.of(new Position(EventId.EPOCH_MS + random.nextInt(1 << 30), 0))),
                number(random));
    }

    private static EndText text(Random random, Supplier<List<StoredRequest>> requests) {
        int stripes = 1 + random.nextInt(3);
        Position watermark = position(random);
        Map<Integer, StripeCount> counts = new HashMap<>();
        List<StreamEnd.Stripe> all = new ArrayList<>();
        for (int i = 0; i < stripes; i++) {
            if (random.nextBoolean()) {
                counts.put(
                        i,
                        new StripeCount(
                                1 + number(random), number(random), number(random), number(random), number(random)));
            }
            all.add(new StreamEnd.Stripe(
                    new Archived(
                            watermark,
                            number(random),
                            number(random),
                            some(random, () -> new OrdinalRange(1 + random.nextInt(9), 10 + number(random))),
                            position(random),
                            random.nextBoolean() ? null : gap(random),
                            position(random)),
                    requests.get()));
        }
        StreamRecord record = new StreamRecord(
                new StreamId(new StreamName("a i b"), new Generation(1 + random.nextInt(1 << 30))),
                Map.of(Setting.STRIPES, (long) stripes),
                random.nextInt(1 << 30),
                false);
        return new EndText(
                record,
                random.nextBoolean(),
                position(random),
                new StreamEnd(
                        all,
                        random.nextBoolean() ? null : new Finish(watermark, "é \"" + random.nextInt()),
                        random.nextBoolean() ? null : "ÿ " + random.nextInt(),
                        new ArchiveCount(watermark, counts, number(random)),
                        new StreamEnd.Metrics(
                                position(random), number(random), number(random), some(random, () -> gap(random)))));
    }

    @Test
    void anEndComesBackAsItWas() {
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = Seeds.random(seed);
            EndText end = text(random, () -> random.nextInt(5) == 0 ? null : some(random, () -> request(random)));
            assertEquals(end, EndText.parse("a i b", end.format(number(random), number(random))), "seed " + seed);
        }
    }

    @Test
    void tooManyRequestsAreLeftOutAndNotTakenForNone() {
        Random random = Seeds.random(1);
        String text = text(
                        random,
                        () -> Stream.generate(() -> request(random))
                                .limit(6_000)
                                .toList())
                .format(1, 1);

        assertTrue(text.length() < 1_000);
        assertNull(EndText.parse("a i b", text).end().stripes().get(0).requests());
    }

    @Test
    void olderKeysAreLeftOutFirstAndStayMissingInACopy() {
        long nowMs = EventId.EPOCH_MS + StoredRequest.NEWEST_KEYS_MS;
        RequestIds ids = RequestIds.of(List.of(new Position(nowMs, 0)));
        List<StoredRequest> kept = List.of(
                new StoredRequest(new Producer("p", 0, 0), null, ids, EventId.EPOCH_MS),
                new StoredRequest(Producer.idempotencyKey("recent"), null, ids, nowMs - StoredRequest.KEY_MS),
                new StoredRequest(Producer.idempotencyKey("newest"), null, ids, nowMs));
        List<StoredRequest> all = new ArrayList<>(kept);
        for (int i = 0; i < 6_000; i++) {
            all.add(new StoredRequest(Producer.idempotencyKey("k" + i), null, ids, nowMs - StoredRequest.KEY_MS - 1));
        }

        EndText read = EndText.parse("a i b", text(Seeds.random(1), () -> all).format(1, 1));

        assertEquals(kept, read.end().stripes().get(0).requests());
        assertTrue(read.end().stripes().get(0).lacksKeys());
        assertEquals(read, EndText.parse("a i b", read.format(1, 2)));
    }

    @Test
    void aDamagedTextIsRefusedOrReadAndACutOneIsRefused() {
        for (int seed = 0; seed < 5_000; seed++) {
            Random random = Seeds.random(seed);
            StringBuilder text = new StringBuilder(text(random, () -> some(random, () -> request(random)))
                    .format(1, 1));
            assertFalse(isRead(text.substring(0, random.nextInt(text.length()))), "seed " + seed);
            text.setCharAt(random.nextInt(text.length()), (char) (' ' + random.nextInt(95)));
            var unused = isRead(text.toString());
        }
    }

    /** Any other exception fails the test. */
    private static boolean isRead(String text) {
        try {
            return EndText.parse("a i b", text) != null;
        } catch (IllegalArgumentException refused) {
            return false;
        }
    }
}
