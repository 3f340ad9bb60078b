package dev.tidemark.event;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ArchiveSize.Piece;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RetentionRulesTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            at the limit                         | 500 | 1000 |   0 |   0 | false
            a day's file above the limit         | 500 | 1001 |   0 |   1 | true
            a long piece of a tenth              | 500 | 1001 | 100 | 899 | true
            a larger one                         | 500 | 1001 | 101 | 899 | false
            a larger one after nine tenths       | 500 | 1001 | 101 | 900 | true
            a larger one within the limit        | 500 | 1000 | 101 | 900 | false
            a piece that is too old              | 499 |    1 |   0 |   0 | true
            a larger one that is too old         | 499 | 1001 | 101 | 899 | true
            """)
    void theOldestPieceGoesByItsAgeOrTheStreamsSize(
            String name, long newestMs, long bytes, long longBytes, long laterBytes, boolean goes) {
        RetentionRules rules = new RetentionRules(1_000, new Position(500, 0));
        assertEquals(
                goes,
                rules.removes(new RetentionRules.Oldest(new Position(newestMs, 0), longBytes, laterBytes), bytes));
        assertEquals(goes || bytes > 1_000, rules.mayRemove(new Position(newestMs, 0), bytes));
    }

    @Test
    void nothingIsTooOldUnderAnAgeThatReachesBefore1970() {
        assertEquals(Position.ZERO, RetentionRules.before(Long.MAX_VALUE, 1_000));
        assertEquals(new Position(700, 0), RetentionRules.before(300, 1_000));
    }

    /** The bytes of the pieces that begin after a cut, and so are readable as a whole. */
    private static long bytesAfter(Position cut, List<List<Piece>> members) {
        long bytes = 0;
        for (List<Piece> pieces : members) {
            for (int i = 1; i < pieces.size(); i++) {
                bytes += pieces.get(i - 1).through().isBefore(cut)
                        ? 0
                        : pieces.get(i).bytes();
            }
        }
        return bytes;
    }

    @Test
    void segmentsOfAnySizeLeaveASpreadStreamNineTenthsOfItsLimit() {
        Random random = new Random(Seed.value());
        int cuts = 0;
        for (int round = 0; round < 5_000; round++) {
            List<List<Piece>> members = new ArrayList<>();
            for (int member = 1 + random.nextInt(4); member > 0; member--) {
                List<Piece> pieces = new ArrayList<>();
                long ms = 0;
                for (int left = 1 + random.nextInt(30); left > 0; left--) {
                    ms += 1 + random.nextInt(100);
                    pieces.add(
                            new Piece(new Position(ms, member), 1 + random.nextInt(random.nextInt(9) == 0 ? 999 : 50)));
                }
                members.add(pieces);
            }
            long limit = 10L * (1 + random.nextInt(400));
            long bytes = members.stream()
                    .flatMap(List::stream)
                    .mapToLong(Piece::bytes)
                    .sum();
            long named = bytes - limit + 1_000;
            List<ArchiveSize> sizes = members.stream()
                    .map(pieces -> ArchiveSize.of(
                            pieces.stream().mapToLong(Piece::bytes).sum(), pieces.subList(0, pieces.size() - 1), named))
                    .toList();
            Position cut = new RetentionRules(limit, Position.ZERO).cut(sizes, named, Position.ZERO);
            if (!cut.equals(Position.ZERO)) {
                cuts++;
                assertTrue(bytes > limit && bytesAfter(cut, members) >= limit / 10 * 9, "round " + round);
            }
        }
        assertTrue(cuts > 1_000, "only " + cuts + " rounds have pruned");
    }

    /** One member has 100 bytes at 1 ms and then 500; the other has 200 at 2 ms, 200 at 3 ms and then 500. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            files of a day go down to the limit        | 1200 | 999 | 9 | 2
            the cut ends with the named bytes          |  100 | 100 | 9 | 1
            a newest piece across the cut isn't kept   |  800 | 999 | 0 | 1
            a smaller limit needs less of it           |  500 | 999 | 0 | 3
            """)
    void theCutOfASpreadStream(String name, long limit, long named, long shortThroughMs, long cutMs) {
        List<ArchiveSize> members = List.of(
                ArchiveSize.of(600, List.of(new Piece(new Position(1, 0), 100)), named),
                ArchiveSize.of(
                        900, List.of(new Piece(new Position(2, 0), 200), new Piece(new Position(3, 0), 200)), named));

        assertEquals(
                new Position(cutMs, 0),
                new RetentionRules(limit, Position.ZERO).cut(members, named, new Position(shortThroughMs, 0)));
    }
}
