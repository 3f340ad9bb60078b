package dev.tidemark.livelog;

import dev.tidemark.livelog.redis.PrefixOwner;
import java.util.ArrayList;
import java.util.List;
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

    @AfterEach
    void stop() {
        owners.forEach(RealLiveLog::close);
        redis.close();
    }
}
