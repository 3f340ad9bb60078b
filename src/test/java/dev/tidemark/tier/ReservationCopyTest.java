package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReservationCopyTest {
    private static final Term TERM = new Term("owner/0000000003_0000000000000000007-a", List.of());

    @TempDir
    Path folder;

    private static ReservationCopy after(String... runs) {
        ReservationCopy copy = ReservationCopy.NONE;
        for (String run : runs) {
            copy = copy.next(TERM, 1, 0, 1, run);
        }
        return copy;
    }

    private static ReservationCopy newestOf(List<String> names) {
        return ReservationCopy.newestIn(names.stream()
                .sorted()
                .map(name -> new ObjectStore.Stored(name, 3))
                .toList());
    }

    @Test
    void theNameOfFormat11IsRead() {
        ReservationCopy copy = newestOf(List.of(
                "owner/0000000003_0000000000000000007-a",
                "owner/needs-a-newer-version_format-11",
                "owner/reserved_000000000000000003_000000003221225474_000000000000000000_000001798761605000"
                        + "_4b43b0aee3-83878c9117.83878c9117-cfcd208495"));
        assertEquals(
                List.of(3L, 3_221_225_474L, 0L, 1_798_761_605_000L),
                List.of(copy.claim(), copy.number(), copy.moves(), copy.highMs()));
        assertTrue(copy.isOn("r-p"));
        assertTrue(copy.hasMovedFrom("p-0"));
    }

    @Test
    void aListingShowsTheLatestCopy() {
        Random random = new Random(Seed.value());
        for (int round = 0; round < 200; round++) {
            List<ReservationCopy> copies = new ArrayList<>();
            ReservationCopy runs = ReservationCopy.NONE;
            for (int i = 0; i < 9; i++) {
                runs = runs.next(TERM, 0, 0, 0, random.nextInt(20) + "-" + random.nextInt(3));
                long number = random.nextLong(1L << random.nextInt(1, 59));
                copies.add(new ReservationCopy(random.nextInt(12), number, i, random.nextLong(1L << 42), runs.runs()));
            }
            ReservationCopy newest =
                    newestOf(copies.stream().map(ReservationCopy::name).toList());
            assertEquals(
                    copies.stream()
                            .max(Comparator.comparingLong(ReservationCopy::claim)
                                    .thenComparingLong(ReservationCopy::number)
                                    .thenComparingLong(ReservationCopy::moves))
                            .orElseThrow(),
                    newest);
            assertTrue(newest.name().length() <= 230, newest::name);
        }
    }

    @Test
    void aPrimaryThatIsPromotedAgainMayReportItsFirstRun() {
        assertTrue(after("p-0", "r-p").hasMovedFrom("p-0"));
        assertFalse(after("p-0", "r-p", "p-r").hasMovedFrom("p-0"));
        assertTrue(after("p-0", "r-p", "p-r").hasMovedFrom("r-p"));
    }

    @Test
    void aFailoverCountsAfterRedisHasForgottenThePromotion() {
        String none = "-" + "0".repeat(40);
        ReservationCopy later = after("p" + none, "r-p", "r" + none, "r" + none);

        assertTrue(later.hasFailedOverSince("p" + none, "restarted" + none));
        assertTrue(later.hasFailedOverSince("", "empty" + none));
        assertFalse(later.hasFailedOverSince("r" + none, "restarted" + none));
        assertFalse(later.hasMovedFrom("r" + none));
        assertFalse(later.hasMovedFrom("r-p"));
        assertFalse(after("p" + none, "q" + none).hasFailedOverSince("", "empty" + none));
    }

    @Test
    void aReplacedPrimaryThatForgetsItsOwnPromotionStaysLeft() {
        String none = "-" + "0".repeat(40);
        ReservationCopy later = after("p" + none, "q-p", "r-q");

        assertTrue(later.hasMovedFrom("q" + none));
        assertFalse(later.hasMovedFrom("q-r"));
    }

    @Test
    void aRunThatRedisDoesNotReportIsNeverLeft() {
        assertFalse(after("", "r-p").hasMovedFrom(""));
    }

    @Test
    void aCopyOrAClaimCountsOnlyWithoutARivalOfTheSameNumber() throws IOException {
        ObjectStore store = new DirectoryStore(folder);
        Path scratch = folder.resolve("scratch");
        store.putText(TERM.claim(), TierOwner.EMPTY, scratch);
        store.putText("owner/0000000003_0000000000000000006--stopped", TierOwner.EMPTY, scratch);
        TERM.store(store, newest -> newest.next(TERM, 1, 0, 5, "p-0"), scratch);
        Term.removeCopies(store, TERM.store(store, newest -> newest.next(TERM, 2, 0, 9, "p-0"), scratch));
        assertEquals(3, store.list("owner/").size());
        assertEquals(9, TERM.confirm(store).highMs());

        assertThrows(
                IOException.class,
                () -> TERM.store(
                        store,
                        newest -> {
                            claim(store, "owner/0000000003_0000000000000000001-b");
                            return newest.next(TERM, 3, 0, 14, "p-0");
                        },
                        scratch));
        assertTrue(TERM.isOver(store));
    }

    private void claim(ObjectStore store, String name) {
        try {
            store.putText(name, TierOwner.EMPTY, folder.resolve("rival"));
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }
}
