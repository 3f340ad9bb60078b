package dev.tidemark.remote.link;

import dev.tidemark.event.id.Problem;
import dev.tidemark.remote.Dialer;
import dev.tidemark.remote.LinkMetrics;
import dev.tidemark.remote.LinkSocket;
import dev.tidemark.remote.Peers;
import dev.tidemark.remote.wire.Frames;
import dev.tidemark.remote.wire.WireOut;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.VertxContexts;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The calling end of a link: one connection to one node, for the calls of all event loops. A link that has broken stays so, and is replaced.
 * Any thread may call. The state belongs to the link's own context.
 */
public final class OutgoingLink {
    /** Most calls without a response. Nearly all of them are long polls, one for each followed stream or member. */
    public static final int CALLS_MAX = 65_536;

    /** Most bytes of calls that the other node hasn't taken. */
    private static final long WAITING_BYTES_MAX = 32 << 20;

    private static final long CHECK_MS = 100;

    /** Silence after which the other node gets a ping. Long polls return sooner. */
    private static final long PING_NS = 10_000_000_000L;

    /** Silence after which the link is cut although the node lives: the network between the two may be lost. */
    private static final long SILENT_NS_MAX = 60_000_000_000L;

    private final Context context;
    private final String url;
    private final Peers peers;
    private final LinkMetrics metrics;
    private final Clock clock;

    /** The calls that each event loop has made since it last sent a batch. A list belongs to its thread. */
    private final Map<EventExecutor, List<Call>> batches = new ConcurrentHashMap<>();

    private volatile @Nullable Throwable broken;

    // Owned by the context.
    private final Map<Integer, Promise<byte[]>> open = new HashMap<>();
    private final List<WireOut> early = new ArrayList<>();
    private long earlyBytes;
    private @Nullable FrameSocket socket;
    private int lastId;
    private long heardNs;
    private boolean pinged;
    private boolean watching;

    private record Call(WireOut frame, Promise<byte[]> response) {}

    /** @param context in no deployment, because the link outlives the shard that needs it first */
    public OutgoingLink(Context context, String url, Peers peers, LinkMetrics metrics, Clock clock) {
        this.context = context;
        this.url = url;
        this.peers = peers;
        this.metrics = metrics;
        this.clock = clock;
    }

    /** Begins to connect. Calls wait meanwhile. */
    public void dial(Dialer dialer) {
        context.runOnContext(
                here -> Future.succeededFuture(url).compose(dialer::dial).onComplete(this::connected));
    }

    /** True if a call has failed because its link broke, and the other node may have got the call before that. */
    public static boolean mayHaveArrived(Throwable failure) {
        return failure instanceof Unanswered;
    }

    public boolean isBroken() {
        return broken != null;
    }

    /**
     * Sends a call, together with the other calls from this iteration of the caller's event loop.
     *
     * @return the frame of the response, on the caller's context; fails with a {@link Problem} if the call is refused
     *     here, and with anything else if the link breaks
     */
    public Future<byte[]> call(WireOut frame) {
        Context caller = context.owner().getOrCreateContext();
        EventExecutor callerLoop = VertxContexts.nettyLoop(caller);
        Call call = new Call(frame, VertxContexts.promise(caller));
        if (!callerLoop.inEventLoop()) {
            context.runOnContext(here -> send(List.of(call)));
            return call.response.future();
        }
        List<Call> turn = batches.computeIfAbsent(callerLoop, loop -> new ArrayList<>());
        turn.add(call);
        if (turn.size() == 1) {
            callerLoop.execute(() -> {
                List<Call> calls = List.copyOf(turn);
                turn.clear();
                VertxContexts.emit(context, calls, this::send);
            });
        }
        return call.response.future();
    }

    /** Breaks the link. */
    public void close() {
        context.runOnContext(here -> broke(new LinkBroken("this node stops")));
    }

    private void send(List<Call> calls) {
        calls.forEach(this::add);
        if (socket != null) {
            socket.flush();
        }
        if (!watching) {
            watch();
        }
    }

    private void add(Call call) {
        Throwable failure = broken;
        if (failure != null) {
            call.response.fail(failure);
            return;
        }
        if (open.size() >= CALLS_MAX || (socket == null ? earlyBytes : socket.waitingBytes()) > WAITING_BYTES_MAX) {
            call.response.fail(Problem.overloaded("too many calls wait for the node " + url + "; allowed are "
                    + CALLS_MAX + ", and " + WAITING_BYTES_MAX + " bytes that it hasn't taken"));
            return;
        }
        if (open.isEmpty()) {
            resetSilence();
        }
        do {
            lastId = lastId == Integer.MAX_VALUE ? 1 : lastId + 1;
        } while (open.putIfAbsent(lastId, call.response) != null);
        Frames.identify(call.frame, lastId);
        metrics.calls.increment();
        if (socket == null) {
            early.add(call.frame);
            earlyBytes += call.frame.length();
        } else {
            socket.add(call.frame);
        }
    }

    private void connected(AsyncResult<LinkSocket> dialed) {
        if (dialed.failed()) {
            broke(new LinkBroken(
                    "the node " + url + " can't be reached (" + dialed.cause().getMessage() + ")"));
            return;
        }
        FrameSocket made = new FrameSocket(dialed.result(), metrics);
        if (isBroken()) {
            made.cut();
            return;
        }
        socket = made;
        early.forEach(made::add);
        early.clear();
        made.start(
                Frames.RESPONSE_BYTES_MAX,
                this::onResponse,
                () -> {},
                () -> broke(new LinkBroken("the link to the node " + url + " broke")));
        made.flush();
    }

    private void onResponse(byte[] frame) {
        resetSilence();
        Promise<byte[]> response = open.remove(Frames.id(frame));
        if (response != null) {
            response.complete(frame);
        }
    }

    private void resetSilence() {
        heardNs = clock.monotonicNs();
        pinged = false;
    }

    /** Periodically checks whether responses can still arrive, as long as a call waits for one. */
    private void watch() {
        watching = !open.isEmpty();
        if (watching) {
            context.owner().setTimer(CHECK_MS, timer -> {
                checkLiveness(clock.monotonicNs() - heardNs);
                watch();
            });
        }
    }

    private void checkLiveness(long silentNs) {
        if (peers.isDead(url)) {
            broke(new LinkBroken("the node " + url + " is dead"));
        } else if (silentNs >= SILENT_NS_MAX) {
            broke(new LinkBroken("the node " + url + " doesn't answer"));
        } else if (silentNs >= PING_NS && !pinged && socket != null) {
            pinged = true;
            socket.add(Frames.ping());
            socket.flush();
        }
    }

    private void broke(LinkBroken failure) {
        if (isBroken()) {
            return;
        }
        broken = failure;
        if (socket != null) {
            socket.cut();
        }
        List<Promise<byte[]>> unanswered = List.copyOf(open.values());
        open.clear();
        early.clear();
        Throwable reported = socket == null ? failure : new Unanswered(failure);
        unanswered.forEach(response -> response.fail(reported));
    }

    private static final class LinkBroken extends RuntimeException {
        private static final long serialVersionUID = 1L;

        LinkBroken(String reason) {
            super(reason, null, false, false);
        }
    }

    private static final class Unanswered extends RuntimeException {
        private static final long serialVersionUID = 1L;

        Unanswered(LinkBroken reason) {
            super(reason.getMessage(), null, false, false);
        }
    }
}
