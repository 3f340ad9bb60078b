package dev.tidemark.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Events that come again by a claim, or by a move back. */
class GroupRepeatsTest extends OneGroup {

    private List<Integer> claim(Claim.Kind kind, boolean counts, Long deliveries, int... ordinals) {
        List<Position> ids = IntStream.of(ordinals).mapToObj(world::position).toList();
        Claim claim = new Claim(kind, "a", ids, Position.ZERO, 10, Long.MAX_VALUE, 0, counts, deliveries, null, null);
        return now(groups.claim(id, claim)).events().stream()
                .map(slice -> (int) slice.chunk().ordinal(slice.from()))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({"OWN, 2", "OWN, 10", "ANY, 4", "LISTED, 4"})
    void anEventThatKillsAWorkerWhichClaimsDiesAlone(Claim.Kind kind, int deliveriesMax) {
        world.append(4);
        create("ack_wait", "none", "max_deliveries", deliveriesMax);
        take("a", 10);
        List<Integer> done = new ArrayList<>();
        int crashes = 1;
        for (int run = 0; run < 30; run++) {
            List<Integer> got = claim(kind, true, null, 1, 2, 3, 4);
            if (got.isEmpty()) {
                break;
            } else if (got.contains(2)) {
                crashes++;
            } else {
                got.forEach(ordinal -> settle(Settle.Verb.ACK, "a", ordinal));
                done.addAll(got);
            }
        }
        assertEquals(List.of(1, 3, 4), done);
        assertEquals(deliveriesMax, crashes);
        assertEquals(1, show().dead());
    }

    @Test
    void claimsAreNotLimitedIfNothingCountsThem() {
        world.append(2);
        create("max_deliveries", 1);
        take("a", 10);
        assertEquals(List.of(1, 2), claim(Claim.Kind.ANY, false, null));
        create("max_deliveries", "none");
        for (int i = 0; i < 5; i++) {
            assertEquals(List.of(1, 2), claim(Claim.Kind.OWN, true, null));
        }
    }

    @Test
    void theGreatestCountNeitherKillsAnEventNorOverflows() {
        world.append(1);
        create("max_deliveries", "none");
        take("a", 1);
        claim(Claim.Kind.LISTED, true, Long.MAX_VALUE, 1);
        elapse(30_000);
        assertEquals("1x" + Integer.MAX_VALUE, take("a", 1));
    }

    @Test
    void theFinishCannotBeClaimed() {
        create();
        world.append(1).finish("done");
        assertEquals(List.of(1), claim(Claim.Kind.FORCED, true, null, 1, 2));
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void afterAMoveBackADueEventComesOnceAndInItsTurn(boolean ordered) {
        world.append(3);
        create("ordered", ordered);
        take("a", 9);
        settle(Settle.Verb.ACK, "a", 1, 2);
        elapse(30_000);
        now(groups.move(id, Start.EARLIEST));
        assertEquals("1x1 2x1 3x1", take("a", 9));
        assertEquals(0, show().mismatches());
    }

    @ParameterizedTest
    @CsvSource({"true, 1x1", "false, 2x2"})
    void aDueEventAboveThePositionDoesNotBlockAFullGroup(boolean ordered, String first) {
        world.append(2);
        create("ordered", ordered, "max_pending", 1);
        take("a", 9);
        settle(Settle.Verb.ACK, "a", 1);
        take("a", 9);
        elapse(30_000);
        now(groups.move(id, Start.EARLIEST));
        assertEquals(first, take("a", 9));
    }
}
