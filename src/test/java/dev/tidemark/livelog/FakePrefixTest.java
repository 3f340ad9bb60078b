package dev.tidemark.livelog;

import dev.tidemark.livelog.redis.SimulatedReplicas;

final class FakePrefixTest extends PrefixContract {
    private final FakeLiveLog redis = new FakeLiveLog();

    @Override
    LiveLog owner(long epoch) {
        return new FakePrefix(redis, new FakePrefix.Reported(), epoch, SimulatedReplicas.none());
    }
}
