package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EndsAfterLossTest {
    private final MemoryStore store = new MemoryStore();

    @TempDir
    Path data;

    private static String segment(String stream, long throughMs, long epoch) {
        return new StreamObjects("s/" + stream + "/1/")
                .segment(new StreamObjects.Range(Position.ZERO, new Position(throughMs, 0), epoch));
    }

    private String upload(String stream, long throughMs, long epoch) {
        store.objects.put(segment(stream, throughMs, epoch), new byte[1]);
        return segment(stream, throughMs, epoch);
    }

    private TierOwner claim(long shardEpoch) throws IOException {
        TierOwner owner = new TierOwner(store, "node", shardEpoch, data);
        owner.claimAfter(owner.listNewestClaim());
        return owner;
    }

    private static List<String> listed(TierOwner owner) throws IOException {
        return owner.listForRestore().objects().stream()
                .map(ObjectStore.Stored::name)
                .toList();
    }

    @Test
    void laterOwnersLeaveOutOnlyTheSegmentsThatCameAfterTheListing() throws IOException {
        claim(1);
        String early = upload("a", 10, 1);
        TierOwner second = claim(2);
        assertEquals(List.of(early), listed(second));
        second.storeEnds(true);
        List<String> late = List.of(upload("a", 20, 1), upload("b", 5, 1));
        String own = upload("c", 30, second.begin(second.listNewestClaim()));

        TierOwner third = claim(3);
        assertEquals(List.of(early, own), listed(third));
        assertEquals(
                late, third.late().stream().map(part -> part.object().name()).toList());
        assertEquals(third.listForRestore(), TierListing.of(store), "other readers see the same");
    }

    @Test
    void withoutASuspectedLossAMissingFolderCanBePutBack() throws IOException {
        claim(1);
        String record = new StreamObjects("s/a/1/").record(1, 1);
        store.objects.put(record, new byte[1]);
        TierOwner second = claim(2);
        assertEquals(List.of(record), listed(second));
        second.storeEnds(false);
        upload("a", 20, 1);
        String back = upload("b", 5, 1);
        assertEquals(List.of(record, back), listed(claim(3)));
    }

    @Test
    void endsThatASuccessorNeverSawAreVoid() throws IOException {
        claim(1);
        TierOwner second = claim(2);
        assertEquals(List.of(), listed(second));
        String late = upload("a", 20, 1);
        TierOwner third = new TierOwner(store, "node", 3, data);
        String seen = third.listNewestClaim();
        second.storeEnds(true);
        third.claimAfter(seen);

        assertThrows(IOException.class, second::check);
        assertEquals(List.of(late), listed(third));
        assertEquals(List.of(late), listed(claim(4)));
    }

    @Test
    void aReplacedOwnerFixesNoEnds() throws IOException {
        TierOwner first = claim(1);
        assertEquals(List.of(), listed(first));
        TierOwner second = claim(2);

        assertThrows(IOException.class, () -> first.storeEnds(true));
        second.check();
    }

    @Test
    void noListedSegmentIsLateAndACutTextLeavesNothingOut() {
        for (int seed = 0; seed < 200; seed++) {
            Random random = Seeds.random(seed);
            List<ObjectStore.Stored> objects = new ArrayList<>();
            for (int left = random.nextInt(20); left > 0; left--) {
                objects.add(new ObjectStore.Stored(
                        segment("s" + random.nextInt(5), 1 + random.nextInt(1_000), 1 + random.nextInt(3)), 1));
            }
            String text = EndsAfterLoss.format(new TierListing(objects, true), true, List.of());
            EndsAfterLoss ends = EndsAfterLoss.parse(4, text);
            ObjectStore.Stored beyond = new ObjectStore.Stored(segment("s" + random.nextInt(5), 1_001, 3), 1);

            assertFalse(objects.stream().anyMatch(ends::isLate), "seed " + seed);
            assertTrue(ends.isLate(beyond), "seed " + seed);
            char[] flipped = text.toCharArray();
            flipped[random.nextInt(flipped.length)] ^= (char) (1 << random.nextInt(7));
            assertFalse(objects.stream().anyMatch(EndsAfterLoss.parse(4, new String(flipped))::isLate), "seed " + seed);
            String cut = text.substring(0, random.nextInt(text.length() - 1));
            assertEquals(EndsAfterLoss.NONE, EndsAfterLoss.parse(4, cut), "seed " + seed);
        }
    }

    /** A sweep replaces a segment by a copy with a stamp in its name. */
    @ParameterizedTest
    @CsvSource({"0, 0", "0, 7", "7, 7", "7, 8"})
    void aSegmentStaysLateAfterASweepAndAfterItsStreamHasPassedIt(long stamp, long laterStamp) {
        TierListing listing = new TierListing(List.of(stamped(10, 1, 0), stamped(30, 2, 0)), true);

        EndsAfterLoss ends =
                EndsAfterLoss.parse(3, EndsAfterLoss.format(listing, true, List.of(stamped(20, 1, stamp))));

        assertTrue(ends.isLate(stamped(20, 1, laterStamp)));
        assertFalse(ends.isLate(stamped(10, 1, laterStamp)));
        assertFalse(ends.isLate(stamped(20, 2, laterStamp)));
    }

    private static ObjectStore.Stored stamped(long throughMs, long epoch, long stamp) {
        var range = new StreamObjects.Range(Position.ZERO, new Position(throughMs, 0), epoch, stamp);
        return new ObjectStore.Stored(new StreamObjects("s/a/1/").segment(range), 1);
    }
}
