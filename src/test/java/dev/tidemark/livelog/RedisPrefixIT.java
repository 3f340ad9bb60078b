package dev.tidemark.livelog;

import dev.tidemark.livelog.redis.PrefixOwner;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;

final class RedisPrefixIT extends PrefixContract {
    private final RedisProcess redis = RedisProcess.start();
    private final List<RealLiveLog> owners = new ArrayList<>();

    @Override
    LiveLog owner(long epoch) {
        RealLiveLog next =
                new RealLiveLog(RealLiveLog.patient(redis.address()), new PrefixOwner("shard", "node " + epoch, epoch));
        owners.add(next);
        return next.log();
    }

    @Override
    <T> Future<T> onLoop(Supplier<Future<T>> call) {
        return owners.get(owners.size() - 1).onLoop(call);
    }

    @AfterEach
    void stop() {
        owners.forEach(RealLiveLog::close);
        redis.close();
    }
}
