package dev.tidemark.spread;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Verification.Step;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.stream.ArchiveCut;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The check of three members, each of which takes two steps of ten events. */
class SpreadVerificationTest {
    private static final StreamId ID = new StreamId(new StreamName("quakes"), new Generation(4_711));

    /** @param moves true if the member's second step fails */
    private record Member(int index, boolean moves) implements ArchiveCalls {
        @Override
        public Future<Step> verify(StreamId stream, long check, int step) {
            CheckProgress archive = new CheckProgress(
                    List.of(),
                    step == 1,
                    1,
                    100,
                    100,
                    10L * (step + 1),
                    new Position(9 - index, 0),
                    new Position(20 - index, 0));
            return moves && step == 1
                    ? Future.failedFuture(new Problem(Problem.Kind.CONFLICT, "it has moved"))
                    : Future.succeededFuture(new Step(List.of(), step == 1, archive, 1));
        }

        @Override
        public Future<Sizes> sizes(StreamId stream, long fileBytes, long segmentBytes) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<Void> prune(StreamId stream, ArchiveCut cut) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<List<Gap>> losses(StreamId stream, Position after, Position through) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<Long> lengthAbove(StreamId stream, Position begin) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Future<Void> stopCheck(StreamId stream, long check) {
            throw new UnsupportedOperationException();
        }
    }

    private static List<Step> steps(int moving) {
        Shards shards = new Shards() {
            @Override
            public int count() {
                return 3;
            }

            @Override
            public <T> T at(int shard, Class<T> calls) {
                int index = Math.floorMod(shard - Shards.home(ID.name(), 3), 3);
                return calls.cast(new Member(index, index == moving));
            }
        };
        CallerContext callers = new CallerContext() {
            @Override
            public <T> Promise<T> promise() {
                return Promise.promise();
            }
        };
        SpreadPorts ports = new SpreadPorts(
                shards,
                () -> {
                    throw new UnsupportedOperationException();
                },
                callers,
                FakeClock.atStart(),
                1,
                1,
                ClientMemory.unlimited());
        SpreadVerification check = new SpreadVerification(new SpreadStream(new Spread(ID, 3, false), ports, () -> {}));
        List<Step> steps = new ArrayList<>();
        do {
            steps.add(check.next().result());
        } while (!steps.get(steps.size() - 1).end());
        return steps;
    }

    @Test
    void theLastStepHasTheSumsOfAllMembers() {
        List<Step> steps = steps(-1);
        CheckProgress sum =
                new CheckProgress(List.of(), true, 3, 300, 300, 60, new Position(7, 0), new Position(20, 0));
        assertEquals(List.of(new Step(List.of(), true, sum, 3, 2)), steps.subList(5, steps.size()));
    }

    @Test
    void aMemberThatIsNotCheckedToItsEndIsDamageAndTheOthersAreStillChecked() {
        List<Step> steps = steps(1);
        List<Step> found =
                steps.stream().filter(step -> !step.findings().isEmpty()).toList();
        assertEquals(List.of(1), found.stream().map(Step::member).toList());
        Finding finding = found.get(0).findings().get(0);
        assertTrue(finding.isDamage() && finding.what().endsWith("it has moved"), finding::toString);
        assertEquals(50, steps.get(steps.size() - 1).archive().events());
    }
}
