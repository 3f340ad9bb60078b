package dev.tidemark.tier.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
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

    private static List<SegmentChain.Part> inQueue(StreamObjects queue, String text) {
        return parts(text).stream()
                .map(part ->
                        new SegmentChain.Part(new ObjectStore.Stored(queue.segment(part.range()), 1), part.range()))
                .toList();
    }

    /** A marker {@code 4>1} says that epoch 4 continues epoch 1. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0-5@1 0-5@2 0-5@3 5-9@4          | 4>1     | 0-5@1 5-9@4
            0-5@1 0-5@2 0-5@3 5-9@4          | 4>2     | 0-5@2 5-9@4
            0-5@1 0-5@2 0-5@3 5-9@4          | 3>1     | 0-5@3 5-9@4
            0-5@1 0-5@2 5-7@3 5-7@4 7-9@5    | 3>1 5>3 | 0-5@1 5-7@3 7-9@5
            0-5@1 0-5@2 5-7@3 5-7@4 7-9@5    | 3>1 4>2 | 0-5@2 5-7@4 7-9@5
            0-2@1 2-5@1 2-5@2 5-7@3 7-9@3    | 3>1     | 0-2@1 2-5@1 5-7@3 7-9@3
            0-2@1 2-5@3 5-9@4                | 4>2     | 0-2@1 5-9@4
            0-5@1 0-5@2                      | 3>1     | 0-5@2
            """)
    void theQueuesChainHasOnlyTheOwnersThatWereContinued(String stored, String markers, String counted) {
        StreamObjects queue = new StreamObjects(StreamObjects.folderOf(StreamName.SHARED_QUEUE) + "00000000001/");
        List<ObjectStore.Stored> listed = Arrays.stream(markers.split(" "))
                .map(pair -> Predecessors.marker(queue, pair.charAt(0) - '0', pair.charAt(2) - '0'))
                .map(name -> new ObjectStore.Stored(name, 3))
                .toList();
        assertEquals(
                inQueue(queue, counted),
                SegmentChain.of(inQueue(queue, stored), true, Predecessors.in(listed))
                        .parts());
    }

    @Test
    void aLateShortSegmentHidesNoLongerOneOfAnEarlierOwner() {
        assertEquals(
                parts("0-5@2 0-25@1"),
                SegmentChain.of(parts("0-25@1 0-5@2"), true).parts());
    }
}
