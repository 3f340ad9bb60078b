package dev.tidemark.keeper.append;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WriterRequestsTest {
    private static final long NOW = 1_764_440_000_000L;

    @Test
    void theNewestRequestsOfTheNewestEpochComeBackAsTheyWere() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            WriterRequests requests = new WriterRequests("p");
            TreeMap<Long, StoredRequest> expected = new TreeMap<>();
            long epoch = 0;
            for (int step = 0; step < 40; step++) {
                Producer producer = new Producer("p", step / 20 + random.nextInt(2), random.nextInt(4 + step));
                StoredRequest request = any(producer, random);
                requests.add(request);
                if (producer.epoch() > epoch) {
                    epoch = producer.epoch();
                    expected.clear();
                }
                if (producer.epoch() == epoch) {
                    expected.putIfAbsent(producer.seq(), request);
                }
                if (expected.size() > StoredRequest.PER_PRODUCER) {
                    expected.pollFirstEntry();
                }
                List<StoredRequest> all = new ArrayList<>();
                requests.addAllTo(all);
                assertEquals(List.copyOf(expected.values()), all, "seed " + seed);
                assertEquals(expected.get(producer.seq()), requests.find(producer.seq()), "seed " + seed);
                assertEquals(expected.firstKey(), requests.oldestSeq(), "seed " + seed);
                assertEquals(expected.lastKey(), requests.newestSeq(), "seed " + seed);
            }
        }
    }

    /** The ids are one run, several, or scattered. */
    private static StoredRequest any(Producer producer, Random random) {
        long ms = NOW + random.nextInt(1_000_000);
        boolean isOneRun = random.nextInt(3) > 0;
        List<Position> ids = IntStream.range(0, 1 + random.nextInt(2 * RequestIds.RUNS_MAX))
                .mapToObj(i -> isOneRun ? new Position(ms, i) : new Position(ms + i, 0))
                .toList();
        BodyHash body = random.nextInt(4) == 0 ? null : new BodyHash(random.nextInt(2), random.nextLong(-1, 2));
        return new StoredRequest(producer, body, RequestIds.of(ids), ms);
    }
}
