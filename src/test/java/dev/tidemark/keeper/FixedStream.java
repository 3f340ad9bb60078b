package dev.tidemark.keeper;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.stream.BareStream;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** A stream whose state a test sets. The snapshot is that of its last stripe, and the others stay closed. */
public final class FixedStream implements BareStream {
    private final StreamId id;
    private final StreamSettings settings;
    public final List<Runnable> followers = new CopyOnWriteArrayList<>();
    public volatile StripeSnapshot snapshot = StripeSnapshot.COLD;
    public volatile boolean deleted;
    public volatile boolean followed = true;
    public volatile Future<Void> opening = Future.succeededFuture();

    public FixedStream(StreamId id, Map<Setting, Long> chosen) {
        this.id = id;
        this.settings = StreamSettings.DEFAULT.with(chosen);
    }

    @Override
    public StreamId id() {
        return id;
    }

    @Override
    public StreamSettings settings() {
        return settings;
    }

    @Override
    public long createdMs() {
        return 0;
    }

    @Override
    public int stripes() {
        return settings.stripes();
    }

    @Override
    public StripeSnapshot snapshot(int stripe) {
        return stripe == stripes() - 1 ? snapshot : StripeSnapshot.COLD;
    }

    @Override
    public Future<Void> open() {
        return opening;
    }

    @Override
    public boolean liveLogReachable() {
        return true;
    }

    @Override
    public boolean isDeleted() {
        return deleted;
    }

    @Override
    public Runnable follow(Runnable onAdvance) {
        followers.add(onAdvance);
        return () -> followers.remove(onAdvance);
    }

    @Override
    public boolean hasFollowers() {
        return followed;
    }

    @Override
    public String toString() {
        return id.name().value();
    }
}
