package dev.tidemark.http.follow;

import dev.tidemark.access.Caller;
import dev.tidemark.access.Right;
import dev.tidemark.backend.Backend;
import dev.tidemark.edge.ClientLimits;
import dev.tidemark.event.id.Problem;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.Take;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.Parameters;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.group.GroupRequest;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.TimingWheel;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Serves the consumers of groups that wait for events: takes over HTTP, and WebSockets. Tracks the consumers of this event loop. */
public final class ConsumerRoutes {
    private static final List<String> WEB_SOCKET = List.of("consumer", "max", "heartbeat");
    /** Size limit of a take's response, which ends with the event that reaches this size. The response is built in one piece. */
    private static final int TAKE_BYTES_MAX = 4 << 20;
    /** Most events that a socket holds. Their ids then fit into one message of the client, even in their longest form. */
    private static final int HELD_MAX = 1_000;

    private static final long TICK_NS = 250_000_000;
    private static final String STOPPING = "the server is stopping";

    private final Backend backend;
    private final FollowRoutes follow;
    private final ClientLimits limits;
    private final HttpOptions options;
    private final Clock clock;
    private final GroupCalls calls;
    private final Set<WaitingTake> takes = new HashSet<>();
    private final Set<ConsumerSession> sessions = new HashSet<>();

    private long tickedNs;
    private boolean stopping;

    public ConsumerRoutes(Backend backend, FollowRoutes follow, ClientLimits limits, HttpOptions options, Clock clock) {
        this.backend = backend;
        this.follow = follow;
        this.limits = limits;
        this.options = options;
        this.clock = clock;
        calls = new GroupCalls(clock);
        tickedNs = clock.monotonicNs();
    }

    /** Handles a take over HTTP. A take that may wait counts against the client's limit of subscriptions. */
    public void take(Exchange exchange, GroupId group) {
        GroupRequest.collectIds(exchange, request -> {
            Take take = request.take(Math.min(TAKE_BYTES_MAX, options.limits().pageBytesMax()));
            if (stopping) {
                throw Problem.unavailable(Problem.Stored.NO, STOPPING + "; nothing was stored");
            }
            String client = exchange.client();
            boolean counts = take.waitMs() > 0;
            if (counts) {
                limits.subscribe(client);
            }
            WaitingTake waiting = new WaitingTake(exchange, backend.groups(), calls, group, take);
            takes.add(waiting);
            TimingWheel.Alarm alarm = follow.wheel.add(nowNs -> {
                waiting.checkRight();
                return Math.min(TimingWheel.IDLE, exchange.caller().validNs());
            });
            Context own = Vertx.currentContext();
            Runnable makeRoom = () -> own.runOnContext(there -> waiting.makeRoom());
            if (counts) {
                follow.places.addWaiter(makeRoom);
            }
            waiting.start(() -> {
                takes.remove(waiting);
                alarm.cancel();
                if (counts) {
                    limits.unsubscribe(client);
                    follow.places.removeWaiter(makeRoom);
                }
            });
            return waiting.acknowledged;
        });
    }

    /** Upgrades the connection first, and reports any problem on the WebSocket, as for followers. */
    public void webSocket(Exchange exchange) {
        follow.upgrade(exchange, (socket, output) -> {
            try {
                ConsumerSession.Options terms = terms(exchange);
                String client = exchange.client();
                limits.subscribe(client);
                ConsumerSession session = new ConsumerSession(
                        output, backend.groups(), calls, clock, terms, () -> limits.unsubscribe(client));
                sessions.add(session);
                Context own = Vertx.currentContext();
                Runnable makeRoom = () -> own.runOnContext(
                        there -> session.end(follow.places.refusal(), follow.places.retryMsWhenFull()));
                socket.closeHandler(v -> {
                    sessions.remove(session);
                    follow.places.removeWaiter(makeRoom);
                    session.finish();
                });
                output.listen(new ClientMessages(output, session));
                if (stopping) {
                    session.end(STOPPING, follow.places.retryMsAtStop());
                    return;
                }
                // Pages must not shut workers out. So a worker may use one of the kept connections, as a waiting take
                // does.
                if (!exchange.findsPlace(session::end)) {
                    follow.places.addWaiter(makeRoom);
                }
                session.start();
            } catch (RuntimeException e) {
                output.fail(ProblemJson.of(e), null);
            }
        });
    }

    private ConsumerSession.Options terms(Exchange exchange) {
        Caller caller = exchange.caller();
        caller.require(Right.CONSUME, exchange.target.stream());
        GroupId group = GroupRequest.group(exchange.target);
        Parameters parameters = Parameters.of(exchange.target.query(), WEB_SOCKET);
        String consumer = parameters.text("consumer");
        if (consumer == null) {
            throw Problem.badParameter(
                    "consumer", "parameter 'consumer' is missing: any name that tells this worker from others");
        }
        GroupLimits.checkName("consumer", consumer);
        return new ConsumerSession.Options(
                caller,
                group,
                consumer,
                (int) parameters.number("max", 1, 1, HELD_MAX),
                follow.heartbeatMs(parameters));
    }

    /** True while a call to the groups is under way. */
    public boolean isBusy() {
        return calls.isBusy();
    }

    public void tick(long nowNs) {
        if (nowNs - tickedNs < TICK_NS) {
            return;
        }
        tickedNs = nowNs;
        calls.repeat();
    }

    /** Ends all waits, and releases the events that the sockets hold. */
    public void stop() {
        stopping = true;
        List.copyOf(takes).forEach(WaitingTake::withdraw);
        List.copyOf(sessions).forEach(session -> session.end(STOPPING, follow.places.retryMsAtStop()));
    }
}
