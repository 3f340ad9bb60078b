package dev.tidemark.tier.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A segment is written as {@code after-through@epoch}. */
class SegmentChainTest {
    private static List<SegmentChain.Part> parts(String text) {
        return Arrays.stream(text.split(" "))
                .map(name -> {
                    long[] numbers = Arrays.stream(name.split("[-@]"))
                            .mapToLong(Long::parseLong)
                            .toArray();
                    return new SegmentChain.Part(
                            new ObjectStore.Stored(name, 1),
                            new StreamObjects.Range(
                                    new Position(numbers[0], 0), new Position(numbers[1], 0), numbers[2]));
                })
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0-5@1 0-25@1 5-90@2         | 0-5@1 5-90@2
            0-5@1 0-25@1 5-10@2 10-90@3 | 0-5@1 5-10@2 10-90@3
            0-5@1 0-25@1 5-25@2 25-90@2 | 0-5@1 5-25@2 25-90@2
            0-5@1 0-20@1 0-25@1 5-90@2  | 0-5@1 5-90@2
            0-25@1 5-90@2               | 0-25@1 5-90@2
            0-5@1 0-25@1 5-10@2         | 0-25@1
            0-5@1 0-25@1 25-90@2        | 0-25@1 25-90@2
            """)
    void aSegmentThatASuccessorNeverSawCountsOnlyIfOthersLackAPartOfIt(String stored, String counted) {
        assertEquals(parts(counted), SegmentChain.of(parts(stored), true).parts());
        assertEquals(parts(counted), SegmentChain.of(parts(stored), false).parts());
    }

    @Test
    void aLateShortSegmentHidesNoLongerOneOfAnEarlierOwner() {
        assertEquals(
                parts("0-5@2 0-25@1"),
                SegmentChain.of(parts("0-25@1 0-5@2"), true).parts());
    }
}
