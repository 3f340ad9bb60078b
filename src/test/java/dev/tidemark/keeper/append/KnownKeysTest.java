package dev.tidemark.keeper.append;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Seed;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KnownKeysTest {
    private static final long NOW = 1_764_440_000_000L;

    private final MessageDigest digest = BodyHash.digest();
    private final KnownKeys keys = new KnownKeys();

    private static StoredRequest request(String key, long ms, int... seqs) {
        return new StoredRequest(
                Producer.idempotencyKey(key),
                BodyHash.of(key.getBytes(StandardCharsets.UTF_8)),
                RequestIds.of(IntStream.of(seqs)
                        .mapToObj(seq -> new Position(ms, seq))
                        .toList()),
                ms);
    }

    private long find(String key) {
        return keys.find(KnownKeys.keyOf(Producer.idempotencyKey(key), digest));
    }

    @Test
    void knowsWhatAPlainQueueKnows() {
        Seed.range(Seed.count(3)).forEach(seed -> compare(new Random(seed), "seed " + seed));
    }

    private void compare(Random random, String seed) {
        KnownKeys table = new KnownKeys();
        Map<String, StoredRequest> plain = new LinkedHashMap<>();
        long nowMs = NOW;
        int count = 0;
        for (int round = 0; round < 60; round++) {
            for (int left = random.nextInt(1 << random.nextInt(13)); left > 0; left--) {
                int[] seqs = random.nextInt(20) == 0
                        ? new int[] {1, 5, 6}
                        : random.nextBoolean() ? new int[] {3} : new int[] {3, 4};
                StoredRequest request = request("k".repeat(1 + count % 20) + count++, nowMs, seqs);
                table.restore(request, digest);
                table.restore(request, digest);
                plain.put(request.producer().id(), request);
            }
            nowMs += 1_000L * random.nextInt(1 << random.nextInt(21));
            int newest = random.nextInt(3_000);
            table.expire(nowMs, newest);
            for (Iterator<StoredRequest> oldest = plain.values().iterator(); oldest.hasNext(); oldest.remove()) {
                long keptMs = plain.size() > newest ? StoredRequest.KEY_MS : StoredRequest.NEWEST_KEYS_MS;
                if (oldest.next().storedMs() >= nowMs - keptMs) {
                    break;
                }
            }
            assertEquals(plain.size(), table.size(), seed);
            assertEquals(KnownKeys.KEY_BYTES * table.size(), table.bytesOf(0), seed);
            for (int tries = 0; tries < 300; tries++) {
                int n = Math.max(0, count - random.nextInt(2 * plain.size() + 2));
                String key = "k".repeat(1 + n % 20) + n;
                StoredRequest expected = plain.get(key);
                long entry = table.find(KnownKeys.keyOf(Producer.idempotencyKey(key), digest));
                assertEquals(
                        expected == null ? null : expected.ids(),
                        entry == KnownKeys.NONE ? null : table.ids(entry),
                        seed);
                assertTrue(
                        expected == null || (table.has(entry, expected.body()) && !table.has(entry, BodyHash.of())),
                        seed);
            }
        }
    }

    @Test
    void aKeyTakesAtMost64BytesAndGivesThemBack() {
        for (int i = 1; i <= 300_000; i++) {
            keys.restore(request("key-" + i, NOW, 0), digest);
            assertTrue(i < 1_000 || keys.bytes() <= 64L * i, "at " + i);
        }
        keys.expire(NOW + StoredRequest.KEY_MS, StoredRequest.NEWEST_KEYS);
        assertEquals(300_000, keys.size());

        keys.expire(NOW + StoredRequest.KEY_MS + 1, StoredRequest.NEWEST_KEYS);
        assertTrue(keys.bytes() <= 64L * StoredRequest.NEWEST_KEYS, () -> keys.bytes() + " bytes");
        assertEquals(KnownKeys.NONE, find("key-290000"));
        assertNotEquals(KnownKeys.NONE, find("key-290001"));

        keys.expire(NOW + StoredRequest.NEWEST_KEYS_MS + 1, StoredRequest.NEWEST_KEYS);
        assertEquals(0, keys.size());
    }

    @Test
    void theLaterUseOfAKeyCountsInAnyOrder() {
        keys.restore(request("a", NOW, 0), digest);
        keys.restore(request("a", NOW + 5_000, 0), digest);
        keys.restore(request("b", NOW + 5_000, 0), digest);
        keys.restore(request("b", NOW, 0), digest);
        assertEquals(NOW + 5_000, keys.firstId(find("a")).ms());
        assertEquals(NOW + 5_000, keys.firstId(find("b")).ms());
    }
}
