package dev.tidemark.http.exchange;

import dev.tidemark.access.AccessControl;
import dev.tidemark.access.Caller;
import dev.tidemark.edge.BackPressure;
import dev.tidemark.edge.Connections;
import dev.tidemark.edge.FollowerPlaces;
import dev.tidemark.edge.OutputWatch;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.TimingWheel;
import dev.tidemark.runtime.VertxNetwork;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.SocketAddress;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * One HTTP connection and its deadlines: for a request's head, for a body, for discarding a refused body, and for closing. Owned by its event loop, which
 * visits the connection when one may be due.
 */
public final class ClientConnection implements Connections.Peer {
    private enum State {
        OPEN,
        /** No further request is accepted. The rest of the input is read and discarded, so that the client can still read the last response. */
        LINGERING,
        /** The connection closes as soon as the client has read what was written. */
        CLOSING
    }

    private static final AtomicLong NUMBERS = new AtomicLong();

    public final HttpConnection connection;
    public final Channel channel;
    public final BackPressure backPressure;
    private String identity;
    String address;
    /** Called when a response has ended, or the rest of a body was discarded. */
    final Handler<Void> onResponseEnd = v -> goOnOrClose();
    /** The last {@code Host} that was checked on this connection and accepted. */
    @Nullable
    public String checkedHost;
    /** The last token that was presented on this connection; {@link #caller} is cached for it. */
    private @Nullable String token;

    private @Nullable Caller caller;

    private final ChannelHandlerContext context;
    private final HttpOptions.Timeouts timeouts;
    private final Clock clock;

    private State state = State.OPEN;
    /** Start of the state; in {@link State#OPEN}, the time since when a request head is awaited. */
    private long sinceNs;

    private final OutputWatch output;
    private final TimingWheel wheel;
    private final TimingWheel.Alarm alarm;
    private @Nullable Exchange exchange;
    private FollowerPlaces.@Nullable Place place;

    public ClientConnection(
            HttpConnection connection,
            Connections connections,
            HttpOptions.Timeouts timeouts,
            TimingWheel wheel,
            Clock clock) {
        this.wheel = wheel;
        this.connection = connection;
        this.timeouts = timeouts;
        this.clock = clock;
        context = VertxNetwork.handlerContext(connection);
        channel = context.channel();
        SocketAddress remote = connection.remoteAddress();
        address = remote == null ? "" : remote.hostAddress();
        identity = address + "#" + NUMBERS.incrementAndGet();
        sinceNs = clock.monotonicNs();
        backPressure = new BackPressure(channel, connections, this::inputEnded);
        output = new OutputWatch(backPressure, timeouts.pingMs(), timeouts.pongMs());
        alarm = wheel.add(this::visit);
        backPressure.wakes(alarm);
    }

    /** Name of the client's connection: {@code address#number}. */
    public String identity() {
        return identity;
    }

    /** Adopts the {@link #identity} of a client whose request another node forwards over this connection. */
    public void setForwardedClient(String client) {
        identity = client;
        address = client.substring(0, Math.max(0, client.lastIndexOf('#')));
    }

    // ---- requests

    public void begin(Exchange begun) {
        exchange = begun;
        alarm.wake();
        begun.response.endHandler(begun.countsBytes() ? v -> countBytes(begun) : onResponseEnd);
    }

    /** Returns the caller for a request's token. The result is cached, because the requests of one connection mostly have the same token. */
    Caller caller(AccessControl access, @Nullable String shown) {
        Caller known = caller;
        if (known == null || !Objects.equals(shown, token)) {
            known = access.caller(shown);
            caller = known;
            token = shown;
        }
        return known;
    }

    /** This connection's claim to a follower's place. The place is freed when a response ends or the connection closes. */
    FollowerPlaces.Place place(FollowerPlaces places) {
        if (place == null) {
            FollowerPlaces.Place own = places.place();
            place = own;
            var unused = channel.closeFuture().addListener(closed -> own.release());
        }
        return place;
    }

    /** True if a request or its response is still under way. */
    public boolean busy() {
        return exchange != null && !exchange.done();
    }

    private void countBytes(Exchange ended) {
        ended.countBytes();
        goOnOrClose();
    }

    /** Lets the next request begin, or closes if this was the last one. */
    private void goOnOrClose() {
        if (place != null && exchange != null && exchange.response.getStatusCode() != 101) {
            place.release();
        }
        alarm.wake();
        backPressure.keepsEvents(0);
        if (!ending()) {
            backPressure.resumeDecoding();
        } else if (!busy()) {
            close();
        }
    }

    /** Records that the client sends nothing more. A running request still gets its response. */
    private void inputEnded() {
        Exchange last = exchange;
        if (last == null || last.hasEnded()) {
            close();
        } else {
            closeSoon();
            last.inputEnded();
        }
    }

    @Override
    public Channel channel() {
        return channel;
    }

    @Override
    public long unusedNs(long nowNs) {
        Exchange current = exchange;
        if (state == State.CLOSING) {
            return 0;
        }
        if (current == null) {
            return Math.max(1, nowNs - sinceNs);
        }
        return current.done() ? 1 : current.body.lagNs(nowNs);
    }

    // ---- the end

    /** True if the connection ends after the current response. Further requests are ignored. */
    public boolean ending() {
        return state != State.OPEN;
    }

    /** Accepts no further request. Closes when the rest of the body was discarded, or after the linger time. */
    public void closeSoon() {
        if (state == State.OPEN) {
            enter(State.LINGERING);
        }
    }

    /** Closes the connection as soon as the client has read what was written. */
    public void close() {
        if (state != State.CLOSING) {
            enter(State.CLOSING);
            connection.close();
        }
    }

    @Override
    public void abort() {
        enter(State.CLOSING);
        var unused = context.close();
    }

    private void enter(State next) {
        state = next;
        alarm.wake();
        sinceNs = clock.monotonicNs();
    }

    // ---- time

    /** Ends the deadlines of HTTP, because the connection has closed or switched protocols. */
    public void leaveHttp() {
        alarm.cancel();
    }

    private long visit(long nowNs) {
        tick(nowNs);
        Exchange current = exchange;
        if (state != State.OPEN || output.isFull()) {
            return 0;
        }
        if (current == null) {
            return sinceNs + timeouts.idleMs() * 1_000_000 - nowNs;
        }
        return current.onlyAwaitsEvents() ? output.waitNs(nowNs) : 0;
    }

    private void tick(long nowNs) {
        backPressure.count();
        if (state == State.CLOSING ? isOver(sinceNs, timeouts.closeMs(), nowNs) : isStuck(nowNs)) {
            abort();
        } else if (state == State.LINGERING) {
            tickLingering(nowNs);
        } else if (state == State.OPEN) {
            tickOpen(nowNs);
        }
    }

    /** Watches a tunnel for stuck output, because the owner's pings detect a lost client only while no output waits. */
    public void watchTunnel() {
        TimingWheel.Alarm tunnel = wheel.add(nowNs -> {
            backPressure.count();
            if (output.isStuck(false, false, nowNs)) {
                abort();
            }
            return TimingWheel.IDLE;
        });
        backPressure.wakes(tunnel);
        var unused = channel.closeFuture().addListener(closed -> tunnel.cancel());
    }

    /** Closes the connection after the linger time, which begins at the end of the response. */
    private void tickLingering(long nowNs) {
        Exchange last = exchange;
        if (last != null && !last.hasEnded()) {
            sinceNs = nowNs;
            last.tick(nowNs, timeouts.bodyMs());
        } else if (isOver(sinceNs, timeouts.lingerMs(), nowNs)) {
            close();
        }
    }

    private void tickOpen(long nowNs) {
        Exchange current = exchange;
        if (current != null && !current.done()) {
            current.tick(nowNs, timeouts.bodyMs());
            return;
        }
        if (current != null || output.isFull()) {
            exchange = null;
            sinceNs = nowNs;
        }
        if (isOver(sinceNs, timeouts.idleMs(), nowNs)) {
            close();
        }
    }

    private boolean isStuck(long nowNs) {
        Exchange current = exchange;
        boolean mustRead = current == null || ending() || !current.isFollowed();
        return output.isStuck(current != null && current.isResponding(), mustRead, nowNs);
    }

    private static boolean isOver(long sinceNs, long ms, long nowNs) {
        return nowNs - sinceNs >= ms * 1_000_000;
    }
}
