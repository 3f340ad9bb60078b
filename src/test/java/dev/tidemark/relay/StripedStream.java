package dev.tidemark.relay;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.keeper.Snapshots;
import dev.tidemark.read.World;
import dev.tidemark.stream.ArrivalLog;
import dev.tidemark.stream.BareStream;
import dev.tidemark.stream.Losses;
import dev.tidemark.stream.StripeSnapshot;
import io.vertx.core.Future;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/** A stream with stripes, a window, or both. It lies wholly in memory, and its frontier moves when the test says so. */
final class StripedStream implements BareStream {
    final List<Event> all = new ArrayList<>();

    @Nullable
    Losses losses = Losses.NONE;

    private final World world;
    private final boolean windowed;
    private final List<Stripe> stripes = new ArrayList<>();
    private final List<Runnable> followers = new ArrayList<>();
    private Position frontier = Position.ZERO;
    private Position newest = Position.ZERO;
    private long nowMs = World.START_MS;

    private final class Stripe {
        final int index;
        final ChunkBuilder chunk;
        final ArrivalLog arrivals;
        Position tail = Position.ZERO;
        int count;

        Stripe(int index) {
            this.index = index;
            chunk = new ChunkBuilder(world.id.generation(), index);
            arrivals = new ArrivalLog(stripe(index), Position.ZERO);
        }
    }

    StripedStream(World world, int count, boolean windowed) {
        this.world = world;
        this.windowed = windowed;
        for (int i = 0; i < count; i++) {
            stripes.add(new Stripe(i));
        }
    }

    /** Appends an event, which claims an earlier time if there is a window. */
    void append(Random random) {
        nowMs = Math.max(nowMs + random.nextInt(2), frontier.ms() + 1);
        Stripe to = stripes.get(random.nextInt(stripes.size()));
        to.count++;
        long seq = ((long) to.index << EventId.SEQUENCE_BITS) + to.count;
        Position entry = new Position(nowMs, seq);
        Position id = windowed ? new Position(Math.max(frontier.ms() + 1, nowMs - random.nextInt(8)), seq) : entry;
        byte[] payload = ("{\"n\":" + all.size() + "}").getBytes(StandardCharsets.UTF_8);
        Event event = new Event(id, entry, to.count, Event.NO_TIME, false, ContentType.JSON, null, payload);
        if (windowed) {
            to.arrivals.add(event, settings());
        } else {
            to.chunk.add(event);
        }
        to.tail = Position.max(to.tail, id);
        newest = Position.max(newest, entry);
        all.add(event);
        List.copyOf(followers).forEach(Runnable::run);
    }

    /** Makes the order final, except for the last milliseconds. */
    void seal(int openMs) {
        frontier = Position.max(frontier, Position.min(newest, EventId.lastBefore(nowMs + 1 - openMs)));
        stripes.forEach(stripe -> stripe.arrivals.settle(frontier).forEach(stripe.chunk::add));
        List.copyOf(followers).forEach(Runnable::run);
    }

    @Override
    public StripeSnapshot snapshot(int index) {
        Stripe of = stripes.get(index);
        List<Chunk> chunks = of.chunk.isEmpty() ? List.of() : List.of(of.chunk.view());
        return new StripeSnapshot(
                Snapshots.of(chunks, 0, Position.ZERO, of.tail, frontier, of.count)
                        .chunks(),
                windowed ? of.arrivals.view() : null,
                of.chunk.count(),
                Position.ZERO,
                0,
                of.tail,
                frontier,
                of.count,
                losses,
                true);
    }

    @Override
    public StreamId id() {
        return world.id;
    }

    @Override
    public StreamSettings settings() {
        return StreamSettings.DEFAULT;
    }

    @Override
    public long createdMs() {
        return World.START_MS;
    }

    @Override
    public int stripes() {
        return stripes.size();
    }

    @Override
    public Future<Void> open() {
        return Future.succeededFuture();
    }

    @Override
    public boolean liveLogReachable() {
        return true;
    }

    @Override
    public boolean isDeleted() {
        return false;
    }

    @Override
    public Runnable follow(Runnable onAdvance) {
        followers.add(onAdvance);
        return () -> followers.remove(onAdvance);
    }
}
