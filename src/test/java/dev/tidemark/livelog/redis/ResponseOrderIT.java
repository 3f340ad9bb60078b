package dev.tidemark.livelog.redis;

import static dev.tidemark.livelog.LiveLogContract.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.RealLiveLog;
import dev.tidemark.livelog.RedisProcess;
import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Seed;
import dev.tidemark.support.Waiting;
import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.internal.net.NetSocketInternal;
import io.vertx.core.internal.pool.Lease;
import io.vertx.redis.client.Command;
import io.vertx.redis.client.ProtocolVersion;
import io.vertx.redis.client.Request;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.impl.PooledRedisConnection;
import io.vertx.redis.client.impl.RedisConnectionInternal;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Only their order ties Redis's responses to the commands. So each command must get its own response, whichever others fail before, beside
 * or after it. Fault model: half of the large buffers can't be allocated, the link's queue is short, and Redis refuses some commands.
 */
@Timeout(Waiting.TEST_DEADLINE_S)
final class ResponseOrderIT {
    private static final int LARGE_BYTES = 1 << 20;
    private static final String UNSENT = "not sent";

    private final Random commands = new Random(Seed.value());
    private final Random memory = new Random(Seed.value() + 1);
    private final Set<String> seen = new TreeSet<>();
    private RedisProcess redis;
    private RedisSettings settings;
    private RealLiveLog real;

    /** @param response its beginning */
    private record Call(String kind, Request request, String response) {}

    @BeforeEach
    void start() throws IOException {
        redis = RedisProcess.start();
        settings = RealLiveLog.patient(RedisAddress.parse("redis://127.0.0.1:" + redis.port()))
                .withInFlight(10, 2 * LARGE_BYTES);
        real = new RealLiveLog(settings);
    }

    @AfterEach
    void stop() {
        real.close();
        redis.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onALink(boolean takesPushes) throws Exception {
        RedisLink link = await(real.onLoop(() -> RedisLink.connect(
                real.vertx(),
                settings,
                Waiting.DEADLINE_MS,
                Clock.system(),
                () -> {},
                takesPushes ? push -> {} : null)));
        NetSocketInternal socket = field(field(link, "pipeline"), "socket");
        socket.channelHandlerContext().channel().config().setAllocator(new ScarceMemory());

        run(request -> link.send(request, CommandPipeline.bytesMax(request)));

        assertTrue(
                seen.containsAll(List.of("large", "large " + UNSENT, "id " + UNSENT, "large script " + UNSENT)),
                seen::toString);
        assertEquals(List.of(0, 0L), List.of(link.inFlight(), link.bytesInFlight()));
    }

    @Test
    void withATracingAgent() {
        CommandSender sender = await(real.onLoop(() -> DedicatedConnection.open(
                        real.vertx().getOrCreateContext(), settings, Waiting.DEADLINE_MS, ProtocolVersion.RESP2)
                .map(own -> new TracedCommands(
                        withScarceHeap((PooledRedisConnection) own.connection()), null, failure -> {}))));

        run(request -> {
            Promise<Response> response = Promise.promise();
            return sender.send(request, response::handle)
                    ? response.future()
                    : Future.failedFuture(new LiveLogException(LiveLogException.Kind.NOT_SENT, "no memory"));
        });

        assertTrue(seen.containsAll(List.of("large", "large " + UNSENT)), seen::toString);
    }

    private void run(Function<Request, Future<Response>> send) {
        await(real.onLoop(() -> send.apply(Request.cmd(Command.SET).arg("text").arg("a"))));
        long added = 0;
        for (int round = 0; round < 60; round++) {
            int first = 100 * round + 1;
            List<Call> calls = IntStream.range(first, first + 1 + commands.nextInt(13))
                    .mapToObj(this::call)
                    .toList();
            List<Future<Response>> responses = new ArrayList<>();

            await(real.onLoop(() -> {
                calls.forEach(call -> responses.add(send.apply(call.request)));
                return Future.join(responses).otherwiseEmpty();
            }));

            for (int at = 0; at < calls.size(); at++) {
                Call call = calls.get(at);
                String got = textOf(responses.get(at));
                assertTrue(
                        got.equals(UNSENT) || got.contains(call.response),
                        call.kind + " of round " + round + " got " + got);
                seen.add(got.equals(UNSENT) ? call.kind + " " + UNSENT : call.kind);
                added += !got.equals(UNSENT) && call.response.endsWith("-1") ? 1 : 0;
            }
            Response length =
                    await(real.onLoop(() -> send.apply(Request.cmd(Command.XLEN).arg("stream"))));
            assertEquals(added, length.toLong(), "Redis has executed exactly the commands that were sent");
        }
    }

    /** Responses have each form, and differ from those of the commands nearby. */
    private Call call(int n) {
        Request add = Request.cmd(Command.XADD).arg("stream").arg(n + "-1").arg("field");
        Request script = Request.cmd(Command.EVALSHA).arg("0".repeat(40)).arg(0);
        return switch (commands.nextInt(9)) {
            case 0, 1 -> new Call("id", add.arg("value"), n + "-1");
            case 2, 3 -> new Call("large", add.arg(new byte[LARGE_BYTES]), n + "-1");
            case 4 ->
                new Call(
                        "error",
                        Request.cmd(Command.XADD).arg("text").arg("*").arg("a").arg("b"),
                        "WRONGTYPE");
            case 5 ->
                new Call("number", Request.cmd(Command.INCRBY).arg("n" + n).arg(-n), "" + -n);
            case 6 ->
                new Call(
                        "array",
                        Request.cmd(Command.EVAL).arg("return {ARGV[1]}").arg(0).arg("a" + n),
                        "a" + n);
            case 7 -> new Call("script", script, "NOSCRIPT");
            default -> new Call("large script", script.arg(new byte[LARGE_BYTES]), "NOSCRIPT");
        };
    }

    private static String textOf(AsyncResult<Response> outcome) {
        if (outcome.cause() instanceof LiveLogException failure && failure.kind() == LiveLogException.Kind.NOT_SENT) {
            return UNSENT;
        }
        return outcome.failed() ? outcome.cause() + " " + outcome.cause().getCause() : String.valueOf(outcome.result());
    }

    private void allocate(int bytes) {
        if (bytes >= LARGE_BYTES && memory.nextBoolean()) {
            throw new OutOfMemoryError("no room for " + bytes + " bytes");
        }
    }

    private final class ScarceMemory extends AbstractByteBufAllocator {
        @Override
        protected ByteBuf newHeapBuffer(int bytes, int bytesMax) {
            return Unpooled.buffer(bytes, bytesMax);
        }

        @Override
        protected ByteBuf newDirectBuffer(int bytes, int bytesMax) {
            allocate(bytes);
            return Unpooled.directBuffer(bytes, bytesMax);
        }

        @Override
        public boolean isDirectBufferPooled() {
            return false;
        }
    }

    private PooledRedisConnection withScarceHeap(PooledRedisConnection connection) {
        Lease<RedisConnectionInternal> lease = field(connection, "lease");
        return new PooledRedisConnection(lease, null, null) {
            @Override
            public Future<Response> send(Request request) {
                allocate(CommandPipeline.bytesMax(request));
                return super.send(request);
            }
        };
    }

    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    private static <T> T field(Object owner, String name) {
        try {
            Field field = owner.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return (T) field.get(owner);
        } catch (ReflectiveOperationException e) {
            throw new LinkageError(name, e);
        }
    }
}
