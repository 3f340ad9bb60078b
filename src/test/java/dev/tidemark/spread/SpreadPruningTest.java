package dev.tidemark.spread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.event.ArchiveSize;
import dev.tidemark.event.ArchiveSize.Piece;
import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The position up to which the members of a spread stream prune. A member is the list of its files here. */
class SpreadPruningTest {
    private static List<List<Piece>> members(Random random) {
        List<List<Piece>> members = new ArrayList<>();
        for (int member = 2 + random.nextInt(5); member > 0; member--) {
            List<Piece> files = new ArrayList<>();
            int bytesMax = random.nextBoolean() ? 10 : 1_000;
            long ms = 0;
            for (int file = random.nextInt(12); file > 0; file--) {
                ms += 1 + random.nextInt(100);
                files.add(new Piece(new Position(ms, member), 1 + random.nextInt(bytesMax)));
            }
            members.add(files);
        }
        return members;
    }

    private static List<Piece> removable(List<Piece> files) {
        return files.subList(0, Math.max(0, files.size() - 1));
    }

    private static long bytes(List<Piece> files) {
        return files.stream().mapToLong(Piece::bytes).sum();
    }

    private static List<ArchiveSize> answers(List<List<Piece>> members, long wantedBytes) {
        return members.stream()
                .map(files -> ArchiveSize.of(bytes(files), removable(files), wantedBytes))
                .toList();
    }

    /** The head's two rounds, to which different members may answer. */
    private static Position cut(List<List<Piece>> first, List<List<Piece>> second, long limit) {
        long excess = SpreadPruning.excess(answers(first, 0), limit);
        return new RetentionRules(limit, Position.ZERO).cut(answers(second, excess), excess, Position.MAX);
    }

    /** Removes the oldest file of the whole stream, one after the other. */
    private static Position expected(List<List<Piece>> members, long limit) {
        long left = members.stream().mapToLong(SpreadPruningTest::bytes).sum();
        Position at = Position.ZERO;
        while (left > limit) {
            Piece oldest = null;
            for (List<Piece> files : members) {
                for (Piece file : removable(files)) {
                    if (file.through().isAfter(at)
                            && (oldest == null || file.through().isBefore(oldest.through()))) {
                        oldest = file;
                    }
                }
            }
            if (oldest == null) {
                break;
            }
            at = oldest.through();
            left -= oldest.bytes();
        }
        return at;
    }

    @Test
    void theOldestFilesOfTheWholeStreamGoUntilItIsWithinItsLimit() {
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            List<List<Piece>> members = members(random);
            long limit = 1L + random.nextInt(8_000);
            assertEquals(expected(members, limit), cut(members, members, limit), "seed " + seed);
        }
    }

    @Test
    void membersThatAreAwayNeverRaiseTheCut() {
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            List<List<Piece>> members = members(random);
            long limit = 1L + random.nextInt(8_000);
            List<List<Piece>> first =
                    members.stream().filter(files -> random.nextInt(4) > 0).toList();
            List<List<Piece>> second =
                    members.stream().filter(files -> random.nextInt(4) > 0).toList();
            assertFalse(cut(first, second, limit).isAfter(expected(members, limit)), "seed " + seed);
        }
    }

    @Test
    void oneMemberMayUseTheWholeLimit() {
        List<List<Piece>> members = List.of(
                List.of(new Piece(new Position(1, 0), 50), new Piece(new Position(2, 0), 50)), List.of(), List.of());
        assertEquals(Position.ZERO, cut(members, members, 100));
        assertEquals(new Position(1, 0), cut(members, members, 99));
    }
}
