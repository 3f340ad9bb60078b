package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.LiveLogException.Kind;
import dev.tidemark.livelog.LiveLogKeys;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.DurationHistogram;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.AsyncResult;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.ProtocolVersion;
import io.vertx.redis.client.Redis;
import io.vertx.redis.client.RedisConnection;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One connection to Redis, confined to the event loop on which it was made. Commands are pipelined, and complete in the order of the calls. Their number in
 * flight is limited, and they time out. Every failure is a {@link LiveLogException} that says whether the command may have been executed.
 *
 * <p>The link has a Redis client of its own, because only closing the client closes a pooled connection for certain. The link also keeps its own queue, and
 * fails the commands in there by itself. So its promises hold even if the client doesn't notice that a connection is gone.
 */
public final class RedisLink {
    private static final Logger LOG = LoggerFactory.getLogger(RedisLink.class);
    /** Rough size of a small command on the wire. */
    private static final int SMALL_BYTES = 200;
    /** Extra time once the oldest command is overdue, for responses that wait in the socket after a pause of this process. */
    private static final long GRACE_MS = 50;

    private final Context context;
    private final Redis client;
    private final RedisConnection connection;
    private final CommandSender pipeline;
    private final RedisSettings settings;
    private final long timeoutMs;
    private final Clock clock;
    private final Runnable onClosed;
    private final ArrayDeque<SentCommand> queue = new ArrayDeque<>();
    private long bytesInFlight;
    /** Time at which the oldest command in the queue became the next one that Redis must respond to. */
    private long waitingSinceNs;

    private @Nullable SentCommand overdue;
    private boolean watched;
    private long pings = -1;
    private boolean open = true;
    private boolean retiring;
    private boolean delivering;

    /** Waits for the replicas that must have a write before it completes; null if none must. */
    private @Nullable ReplicaWait replicas;

    private Runnable beforeEach = () -> {};
    private Consumer<Throwable> afterAll = unknown -> {};
    /** Records the duration of each command. */
    private DurationHistogram times = new DurationHistogram();

    private RedisLink(
            Context context,
            DedicatedConnection own,
            RedisSettings settings,
            long timeoutMs,
            Clock clock,
            Runnable onClosed,
            @Nullable Handler<Response> pushes) {
        this.context = context;
        this.client = own.client();
        this.connection = own.connection();
        this.settings = settings;
        this.timeoutMs = timeoutMs;
        this.clock = clock;
        this.onClosed = onClosed;
        Handler<Throwable> onFailure =
                cause -> VertxContexts.emit(context, String.valueOf(cause.getMessage()), this::lost);
        pipeline = TracedCommands.ARE_WANTED
                ? new TracedCommands(connection, pushes, onFailure)
                : new CommandPipeline(context, connection, pushes, onFailure);
    }

    /**
     * Connects and logs in, on the current event loop. Takes at most the connect timeout, and as long again if the primary is looked up.
     *
     * @param timeoutMs longest silence of Redis while a command awaits its response
     * @param onClosed called once on that loop when the connection is gone for whatever reason but {@link #close}
     */
    public static Future<RedisLink> connect(
            Vertx vertx, RedisSettings settings, long timeoutMs, Clock clock, Runnable onClosed) {
        return connect(vertx, settings, timeoutMs, clock, onClosed, null);
    }

    /**
     * Connects like {@link #connect(Vertx, RedisSettings, long, Clock, Runnable)}.
     *
     * @param pushes receives Redis's push messages; null if none are wanted
     */
    public static Future<RedisLink> connect(
            Vertx vertx,
            RedisSettings settings,
            long timeoutMs,
            Clock clock,
            Runnable onClosed,
            @Nullable Handler<Response> pushes) {
        Context context = vertx.getOrCreateContext();
        if (!context.isEventLoopContext()) {
            return VertxContexts.failed(
                    context, new IllegalStateException("a connection to Redis belongs to an event loop"));
        }
        ProtocolVersion protocol = pushes == null ? ProtocolVersion.RESP2 : ProtocolVersion.RESP3;
        Function<RedisSettings, Future<RedisLink>> open =
                there -> DedicatedConnection.open(context, there, timeoutMs, protocol)
                        .map(own -> new RedisLink(context, own, there, timeoutMs, clock, onClosed, pushes).listen());
        PrimaryLookup lookup = settings.address().lookup();
        return lookup == null
                ? open.apply(settings)
                : lookup.locate(vertx, settings)
                        .map(settings::withAddress)
                        .compose(open)
                        .compose(PrimaryLookup::confirm);
    }

    /** Calls {@code command} with a connection of its own, on any event loop. The result comes on the caller's context. */
    public static <T> Future<T> once(
            Vertx vertx, RedisSettings settings, Clock clock, Function<RedisLink, Future<T>> command) {
        Promise<T> promise = VertxContexts.promise(vertx.getOrCreateContext());
        VertxContexts.create(vertx)
                .runOnContext(none -> connect(vertx, settings, settings.readMs(), clock, () -> {})
                        .compose(link -> link.once(command))
                        .onComplete(promise));
        return promise.future();
    }

    /** Calls {@code command} with this connection, and then closes the connection. Any thread; the result comes on the caller's context. */
    <T> Future<T> once(Function<RedisLink, Future<T>> command) {
        Promise<T> promise = VertxContexts.promise(context.owner().getOrCreateContext());
        VertxContexts.succeeded(context, this)
                .compose(command)
                .andThen(done -> close())
                .onComplete(promise);
        return promise.future();
    }

    private RedisLink listen() {
        connection.endHandler(none -> lost("Redis closed it"));
        connection.exceptionHandler(cause -> lost(String.valueOf(cause.getMessage())));
        pings = VertxContexts.setPeriodic(context, settings.silenceMsMax(timeoutMs) / 3, id -> ping());

        return this;
    }

    /** Sends a {@code PING} on an unused connection, because the client closes a connection on which nothing arrives. */
    private void ping() {
        if (isOpen() && queue.isEmpty()) {
            send(Request.cmd(Command.PING)).onFailure(error -> LOG.debug("No answer to a PING", error));
        }
    }

    /** The exception for an error inside a response, such as that of {@code EXEC}. */
    public static LiveLogException asException(Throwable error) {
        return RedisErrors.of(error);
    }

    /** Counts the time of each further command in {@code commandTimes}. */
    void measure(DurationHistogram commandTimes) {
        times = commandTimes;
    }

    /**
     * Registers a queue that holds commands back.
     *
     * @param send sends them; called before any other command
     * @param fail fails them; called when the connection is gone, after all others have failed
     */
    void setPendingQueue(Runnable send, Consumer<Throwable> fail) {
        beforeEach = send;
        afterAll = fail;
    }

    /**
     * Makes {@link #write} wait for replicas.
     *
     * @param majority true if most Sentinels name this connection's primary
     */
    void replicate(Replicas wanted, Supplier<Future<Boolean>> majority) {
        if (wanted.areWanted()) {
            replicas = new ReplicaWait(
                    wanted,
                    new ReplicaCommands(this::sendOwn, timeoutMs),
                    majority,
                    verdict -> replicated(wanted, verdict),
                    task -> context.runOnContext(none -> task.run()),
                    clock);
        }
    }

    LiveLogKeys keys() {
        return settings.keys();
    }

    RedisAddress address() {
        return settings.address();
    }

    Context context() {
        return context;
    }

    boolean isOpen() {
        return open && !retiring;
    }

    /** True once the connection is gone. One that is about to go is neither open nor shut. */
    boolean isShut() {
        return !open;
    }

    int inFlight() {
        return queue.size();
    }

    long bytesInFlight() {
        return bytesInFlight;
    }

    /** Sends a small command. */
    public Future<@Nullable Response> send(Request request) {
        return send(request, SMALL_BYTES);
    }

    /** Sends a small command that Redis may forbid. The result is null in that case. */
    public Future<@Nullable Response> sendIfAllowed(Request request) {
        return ifAllowed(send(request));
    }

    /** The response to a command; null if Redis has forbidden the command. */
    static Future<@Nullable Response> ifAllowed(Future<@Nullable Response> response) {
        return response.recover(
                failure -> failure instanceof LiveLogException reported && reported.kind() == Kind.REFUSED
                        ? Future.succeededFuture()
                        : Future.failedFuture(failure));
    }

    /**
     * Sends a command, or refuses it at once. If Redis has forgotten the script that an {@code EVALSHA} needs, nothing was executed, and
     * script and command are sent again.
     *
     * @param bytes rough size on the wire
     */
    public Future<@Nullable Response> send(Request request, long bytes) {
        return send(request, bytes, false);
    }

    /** See {@link Replicas#delay}. */
    String delay() {
        return replicas == null ? "" : replicas.replicas().delay();
    }

    /** See {@link dev.tidemark.livelog.StripeAppender#waitsForReplicas}. */
    boolean waitsForReplicas(long silentMsMax) {
        return replicas != null && replicas.isAdvancing(silentMsMax);
    }

    /** Sends a write like {@link #send(Request, long)}, and completes once the required number of replicas have it. */
    Future<@Nullable Response> write(Request request, long bytes) {
        if (replicas == null) {
            return send(request, bytes, false);
        }
        Replicas wanted = replicas.replicas();
        Replicas.Verdict verdict = wanted.judgeUnconfirmed();
        return verdict == Replicas.Verdict.REFUSED
                ? VertxContexts.failed(context, wanted.refusal(Kind.NOT_NOW))
                : send(request, bytes, verdict == Replicas.Verdict.WAITS);
    }

    private Future<@Nullable Response> send(Request request, long bytes, boolean replicated) {
        beforeEach.run();
        if (!isOpen()) {
            return notSent("the connection to Redis is closed");
        }
        if (queue.size() >= settings.commandsMax()) {
            return notSent("too much in flight to Redis: " + queue.size() + " commands");
        }
        if (bytesInFlight > 0 && bytesInFlight + bytes > settings.bytesMax()) {
            return notSent("too much in flight to Redis: " + bytesInFlight + " bytes");
        }
        SentCommand sent = new SentCommand(request, bytes, clock.monotonicNs(), VertxContexts.promise(context));
        if (queue.isEmpty()) {
            waitingSinceNs = sent.sentNs;
        }
        sent.unreplicated = replicated;
        queue.add(sent);
        bytesInFlight += bytes;
        if (replicated) {
            awaitReplicas();
        }
        transmit(sent);
        watch(timeoutMs);
        return sent.promise.future();
    }

    private Future<@Nullable Response> notSent(String why) {
        return VertxContexts.failed(context, new LiveLogException(Kind.NOT_SENT, why));
    }

    /** Queues a command for the next write. If there is no room for that, the command fails as not sent. */
    private void transmit(SentCommand sent) {
        if (!pipeline.send(sent.request, done -> onResponse(sent, done))) {
            sent.response = notSent("there is no memory now for a command of " + sent.bytes + " bytes");
            context.runOnContext(later -> deliver());
        }
    }

    /** Sends a command of the link itself. The waiting commands depend on it, so a failure ends the connection. */
    private void sendOwn(Request request, Handler<AsyncResult<Response>> then) {
        if (open && !pipeline.send(request, then)) {
            lost("there is no memory for a command");
        }
    }

    /** The result comes at once with Redis's response, and never if the connection ends first. */
    private Future<@Nullable Response> sendOwn(Request request) {
        Promise<@Nullable Response> response = Promise.promise();
        sendOwn(request, done -> response.complete(done.result(), done.failed() ? RedisErrors.of(done.cause()) : null));
        return response.future();
    }

    private void awaitReplicas() {
        if (replicas != null) {
            replicas.begin();
        }
    }

    private void replicated(Replicas asked, Replicas.Verdict verdict) {
        waitingSinceNs = clock.monotonicNs();
        for (SentCommand sent : queue) {
            // Redis responds in order, so a write without a response was sent after the WAIT.
            if (sent.response != null && sent.outcome() == null && verdict != Replicas.Verdict.WAITS) {
                sent.unreplicated = false;
                if (verdict == Replicas.Verdict.REFUSED) {
                    sent.response = Future.failedFuture(asked.refusal(Kind.UNKNOWN));
                }
            }
        }
        if (queue.stream().anyMatch(sent -> sent.unreplicated && sent.outcome() == null)) {
            awaitReplicas();
        }
        deliver();
    }

    private void onResponse(SentCommand sent, AsyncResult<Response> done) {
        Throwable cause = done.cause();
        if (sent.response != null) {
            return;
        }
        if (cause != null && !sent.resent && RedisErrors.isNoScript(cause)) {
            resend(sent);
        } else {
            sent.response = done;
            retiring |= cause != null && RedisErrors.asksForNewConnection(cause);
            deliver();
        }
    }

    /** Sends script and command again. Later commands may be executed before this one, but complete after it. */
    private void resend(SentCommand sent) {
        sent.resent = true;
        for (Request load : List.of(Scripts.load(Scripts.APPEND), Scripts.load(PackQueue.SCRIPT))) {
            sendOwn(load, loaded -> {});
        }
        transmit(sent);
    }

    private void deliver() {
        if (delivering) {
            return;
        }
        delivering = true;
        try {
            for (SentCommand head = queue.peek(); head != null; head = queue.peek()) {
                AsyncResult<Response> outcome = head.outcome();
                if (outcome == null) {
                    break;
                }
                queue.remove();
                bytesInFlight -= head.bytes;
                waitingSinceNs = clock.monotonicNs();
                times.add(waitingSinceNs - head.sentNs);
                head.complete(outcome);
            }
        } finally {
            delivering = false;
        }
        if (retiring && open && queue.isEmpty()) {
            lost("Redis asks for another one");
        }
    }

    private void watch(long afterMs) {
        if (!watched) {
            watched = true;
            VertxContexts.setTimer(context, Math.max(1, afterMs), id -> checkTimeout());
        }
    }

    /** Closes the connection if Redis has been silent for too long. Runs only while a command awaits its response. */
    private void checkTimeout() {
        watched = false;
        SentCommand head = queue.peek();
        if (!open || head == null) {
            overdue = null;
            return;
        }
        long silentMs = TimeUnit.NANOSECONDS.toMillis(clock.monotonicNs() - waitingSinceNs);
        long allowedMs = timeoutMs + head.bytes / RedisSettings.BYTES_PER_MS;
        if (silentMs < allowedMs) {
            overdue = null;
            watch(allowedMs - silentMs);
        } else if (overdue != head) {
            overdue = head;
            watch(GRACE_MS);
        } else {
            lost("Redis has been silent for " + silentMs + " ms");
        }
    }

    /** Ends a connection that must not be used any more, and notifies its user. */
    void lost(String why) {
        if (open) {
            shut("the connection to Redis at " + settings.address() + " broke: " + why);
            onClosed.run();
        }
    }

    /** Closes the connection. The outcome of the commands in flight is unknown. */
    public void close() {
        if (open) {
            shut("the connection to Redis was closed");
        }
    }

    private void shut(String why) {
        open = false;
        List<SentCommand> unanswered = List.copyOf(queue);
        queue.clear();
        bytesInFlight = 0;
        pipeline.close();
        client.close();
        context.owner().cancelTimer(pings);
        Future<Response> unknown = Future.failedFuture(new LiveLogException(Kind.UNKNOWN, why));
        for (SentCommand sent : unanswered) {
            AsyncResult<Response> outcome = sent.outcome();
            sent.complete(outcome == null ? unknown : outcome);
        }
        afterAll.accept(unknown.cause());
    }
}
