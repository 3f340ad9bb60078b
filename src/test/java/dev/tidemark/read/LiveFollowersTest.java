package dev.tidemark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.stream.FollowerClaims;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The time for which a removal waits for followers. */
class LiveFollowersTest {

    private static final long FOLLOWER = 7;

    private final World world = new World();
    private final LiveFollowers followers = new LiveFollowers(() -> world, world);

    private void assertEndsAfter(long ms, Future<?> wait) {
        pass(ms - 1);
        assertFalse(wait.isComplete());
        // The longest pause between two checks.
        pass(20);
        assertTrue(wait.succeeded());
    }

    private void pass(long ms) {
        LongStream.range(0, ms).forEach(each -> world.elapse(1).drain());
    }

    @Test
    void aRemovalWaitsUntilEachFollowerHasItsEvents() {
        assertTrue(followers.await(world).succeeded());
        FollowerClaims.Claim claim = followers.claim(world, FOLLOWER, 20_000);
        AtomicInteger wakeUps = new AtomicInteger();
        var unused = world.follow(wakeUps::incrementAndGet);
        Future<Void> wait = followers.await(world);
        world.drain();
        assertEquals(1, wakeUps.get());
        pass(1_000);
        claim.reach(claim.round());
        assertEndsAfter(1, wait);
    }

    @Test
    void aSilentFollowerHoldsItUpForFiveSeconds() {
        var unused = followers.claim(world, FOLLOWER, 20_000);
        assertEndsAfter(5_000, followers.await(world));
    }

    @ParameterizedTest
    @CsvSource({"false, 25000", "true, 5000"})
    void aClaimOutlastsItsCallByFiveSeconds(boolean hasResponded, long ms) {
        FollowerClaims.Claim claim = followers.claim(world, FOLLOWER, 20_000);
        if (hasResponded) {
            followers.responded(claim);
        }
        world.elapse(ms - 1);
        assertTrue(followers.mayExist(world));
        world.elapse(1);
        assertFalse(followers.mayExist(world));
    }

    @Test
    void followersGetASecondToFindTheNewOwner() {
        followers.takenOver(() -> false);
        assertEndsAfter(1_000, followers.await(world));
        assertFalse(followers.mayExist(world));
    }

    @Test
    void aBriefWaitEndsWithTheRemovalOrAfterHalfASecond() {
        assertEndsAfter(500, followers.briefly(Promise.<Void>promise().future()));
        Future<Void> wait = followers.briefly(Future.failedFuture("refused"));
        world.drain();
        assertTrue(wait.succeeded());
    }
}
