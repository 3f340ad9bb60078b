package dev.tidemark.livelog;

import dev.tidemark.livelog.redis.SimulatedReplicas;
import io.vertx.core.Future;
import java.util.function.Supplier;

final class FakePrefixTest extends PrefixContract {
    private final FakeLiveLog redis = new FakeLiveLog();

    @Override
    LiveLog owner(long epoch) {
        return new FakePrefix(redis, new FakePrefix.Reported(), epoch, SimulatedReplicas.none());
    }

    @Override
    <T> Future<T> onLoop(Supplier<Future<T>> call) {
        return call.get();
    }
}
