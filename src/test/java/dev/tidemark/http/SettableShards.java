package dev.tidemark.http;

import dev.tidemark.backend.ShardMap;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** A cluster of one shard, which is where the test says. */
final class SettableShards implements ShardMap {
    /** Gets a permit for each refused connection. */
    final Semaphore refusals = new Semaphore(0);

    volatile @Nullable String url;
    volatile boolean here;
    volatile boolean dead;

    void moveTo(int port) {
        url = "http://127.0.0.1:" + port;
    }

    @Override
    public @Nullable String clientUrl(int shard) {
        return null;
    }

    @Override
    public int shards() {
        return 1;
    }

    @Override
    public @Nullable String url(int shard) {
        return url;
    }

    @Override
    public boolean isHere(int shard) {
        return here;
    }

    @Override
    public boolean isDead(String node) {
        return dead;
    }

    @Override
    public void refused(String node) {
        refusals.release();
    }

    @Override
    public void outdated() {}
}
