package dev.tidemark.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.runtime.Clock;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class FollowerPlacesTest {
    private final List<String> evicted = new ArrayList<>();

    private long admitted(FollowerPlaces places, String client, int followers) {
        return IntStream.range(0, followers)
                .filter(i -> places.place().take(client, () -> evicted.add(client)))
                .count();
    }

    @Test
    void aClientYieldsOnlyThePlacesAboveHalfAndCannotTakeThemBack() {
        FollowerPlaces places = new FollowerPlaces(100, Clock.system());
        assertEquals(90, admitted(places, "first", 150));
        assertEquals(45, admitted(places, "second", 150));
        assertEquals(0, admitted(places, "first", 150));
        assertEquals(Collections.nCopies(45, "first"), evicted);
    }

    @Test
    void theAdviceAtAStopGrowsWithTheCrowd() {
        FollowerPlaces places = new FollowerPlaces(30_000, Clock.system());
        assertTrue(LongStream.generate(places::retryMsAtStop).limit(1_000).allMatch(ms -> ms < 5_000));
        assertEquals(20_000, admitted(places, "crowd", 20_000));
        assertTrue(LongStream.generate(places::retryMsAtStop).limit(1_000).anyMatch(ms -> ms > 15_000));
    }
}
