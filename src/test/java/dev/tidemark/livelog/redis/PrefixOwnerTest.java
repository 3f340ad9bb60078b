package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.LiveLogKeys;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** After a change of Redis, a shard's owner uses no connection before the witness has ruled out a later owner. */
class PrefixOwnerTest {
    private final Queue<Promise<Boolean>> questions = new ArrayDeque<>();
    private final List<String> moves = new ArrayList<>();
    private final PrefixOwner owner = new PrefixOwner("id", "here", 2, 1_000, new PrefixOwner.Witness() {
        @Override
        public Future<Boolean> hasSuccessor(boolean hasChanged) {
            Promise<Boolean> response = Promise.promise();
            questions.add(response);
            return response.future();
        }

        @Override
        public Future<Void> moveTo(String run) {
            moves.add(run);
            return Future.succeededFuture();
        }
    });

    /** The owner's key, of which each run of Redis has a copy. */
    private String claim = "";

    @BeforeEach
    void claimTheFirstRun() {
        assertTrue(owner.claimUntilOurs(new Connection("first")).succeeded());
        assertTrue(connect("first").succeeded());
    }

    private Future<Void> connect(String run) {
        return owner.check(new Connection(run));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReturnToTheFirstRunNeedsTheWitnessToo(boolean hasSuccessor) {
        Future<Void> away = connect("second");
        questions.remove().fail("the tier is unreachable");
        assertTrue(away.failed());

        Future<Void> back = connect("first");
        assertFalse(back.isComplete());
        questions.remove().complete(hasSuccessor);

        assertEquals(hasSuccessor, back.failed());
        assertEquals(hasSuccessor, owner.isFenced());
        assertEquals(hasSuccessor ? List.of() : List.of("first"), moves);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aResponseAboutOneRunDoesNotCoverAConnectionToTheNext(boolean hasSuccessor) {
        Future<Void> asking = connect("second");
        Future<Void> waiting = connect("third");
        questions.remove().complete(false);
        assertTrue(asking.succeeded());
        assertFalse(waiting.isComplete());

        questions.remove().complete(hasSuccessor);

        assertEquals(hasSuccessor, waiting.failed());
        assertEquals(hasSuccessor ? List.of("second") : List.of("second", "third"), moves);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void connectionsToOneRunShareAResponse(boolean hasSuccessor) {
        List<Future<Void>> all = List.of(connect("second"), connect("second"), connect("second"));
        assertTrue(all.stream().noneMatch(Future::isComplete));

        questions.remove().complete(hasSuccessor);

        assertTrue(all.stream().allMatch(hasSuccessor ? Future::failed : Future::succeeded));
        assertTrue(questions.isEmpty());
    }

    @Test
    void aRedisThatHidesItsRunNeedsTheWitnessForEachConnection() {
        for (int i = 0; i < 2; i++) {
            Future<Void> checked = connect("");
            assertFalse(checked.isComplete());
            questions.remove().complete(false);
            assertTrue(checked.succeeded());
        }
        assertEquals(List.of(), moves);
    }

    /** Redis responds at once. */
    private final class Connection implements PrefixOwner.Commands {
        private final String run;
        private boolean isOpen = true;

        Connection(String run) {
            this.run = run;
        }

        @Override
        public LiveLogKeys keys() {
            return new LiveLogKeys("shard");
        }

        @Override
        public Object address() {
            return "redis";
        }

        @Override
        public boolean isOpen() {
            return isOpen;
        }

        @Override
        public void end(String why) {
            isOpen = false;
        }

        @Override
        public Future<?> name() {
            return Future.succeededFuture();
        }

        @Override
        public Future<String> get() {
            return Future.succeededFuture(claim);
        }

        @Override
        public Future<String> run() {
            return Future.succeededFuture(run);
        }

        @Override
        public Future<String> replaceOurs(String beginning, String value) {
            claim = claim.startsWith(beginning) ? value : claim;
            return get();
        }

        @Override
        public Future<String> replace(String found, String value) {
            claim = claim.equals(found) ? value : claim;
            return get();
        }

        @Override
        public Future<?> forgetStreams() {
            return Future.succeededFuture();
        }

        @Override
        public Future<Boolean> endOthers() {
            return Future.succeededFuture(true);
        }

        @Override
        public Future<?> pause(long ms) {
            return Future.succeededFuture();
        }

        @Override
        public Future<Void> within(long ms, Future<Void> step) {
            return step;
        }
    }
}
