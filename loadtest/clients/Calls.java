import dev.tidemark.client.Consume;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.Producer;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.Worker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.params.XAddParams;

/**
 * The calls of {@code loadtest/compare --clients} in Java. {@code ClientProgram} describes the arguments and the lines. The class path
 * chooses the client's version.
 */
public final class Calls {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<String, Producer> producers = new ConcurrentHashMap<>();
    private final List<String> events;
    private final TidemarkClient tidemark;
    private final ThreadLocal<Jedis> jedis;
    private long keys;

    private record Load(String job, int callers, String prefix, int streams, int seconds) {}

    private Calls(int port, Path samples) throws Exception {
        events = Files.readAllLines(samples);
        tidemark = TidemarkClient.at("http://127.0.0.1:" + port);
        var config = DefaultJedisClientConfig.builder().serverDefaultProtocol().timeoutMillis(30_000).build();
        jedis = ThreadLocal.withInitial(() -> new Jedis("127.0.0.1", port, config));
    }

    public static void main(String[] arguments) {
        boolean redis = arguments[0].equals("redis");
        try (Scanner in = new Scanner(System.in)) {
            Calls calls = new Calls(Integer.parseInt(arguments[1]), Path.of(arguments[2]));
            String jar = Jedis.class.getProtectionDomain().getCodeSource().getLocation().getPath();
            System.out.println(redis ? jar.replaceAll(".*/jedis-(.*)\\.jar", "Jedis $1") : "Java " + Runtime.version().feature());
            while (in.hasNext()) {
                Load load = new Load(in.next(), in.nextInt(), in.next(), in.nextInt(), in.nextInt());
                System.out.println(redis ? calls.onRedis(load) : calls.onTidemark(load));
            }
        } catch (Exception | LinkageError e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private int onTidemark(Load load) throws Exception {
        if (load.job().equals("append")) {
            return repeat(load, (stream, event) -> producer(stream).append(NewEvent.json(event)));
        }
        if (load.job().equals("send")) {
            int calls = repeat(load, (stream, event) -> producer(stream).send(NewEvent.json(event)));
            tidemark.flush();
            return calls;
        }
        if (load.job().equals("keyed-send")) {
            int calls = repeat(load, (stream, event) -> producer(stream).send(NewEvent.json(event).withKey("java-" + keys++)));
            tidemark.flush();
            return calls;
        }
        if (load.job().equals("tail")) {
            return repeat(load, (stream, event) -> checkTail(tidemark.tail(stream, 10).events()));
        }
        AtomicInteger handled = new AtomicInteger();
        Consume options = Consume.defaults().concurrency(load.callers());
        try (Worker worker = tidemark.consume(load.prefix() + 0, UUID.randomUUID().toString(), options, event -> {
            if (load.job().equals("work")) {
                Thread.sleep(50);
            }
            handled.incrementAndGet();
        })) {
            Thread.sleep(1_000L * load.seconds());
            worker.done().getNow(null);
        }
        return handled.get();
    }

    private Producer producer(String stream) {
        return producers.computeIfAbsent(stream, tidemark::producer);
    }

    private int onRedis(Load load) throws Exception {
        XAddParams trim = XAddParams.xAddParams().maxLen(1_000).approximateTrimming();
        if (load.job().equals("append")) {
            return repeat(load, (stream, event) -> jedis.get().xadd(stream, trim, Map.of("data", event)));
        }
        if (load.job().equals("tail")) {
            return repeat(load, (stream, event) -> checkTail(jedis.get().xrevrange(stream, "+", "-", 10)));
        }
        AtomicInteger queued = new AtomicInteger();
        try (Pipeline pipeline = jedis.get().pipelined()) {
            return repeat(load, (stream, event) -> {
                pipeline.xadd(stream, trim, Map.of("data", event));
                if (queued.incrementAndGet() % 500 == 0) {
                    pipeline.sync();
                }
            });
        }
    }

    private static void checkTail(List<?> events) {
        if (events.size() != 10) {
            throw new IllegalStateException("a tail has " + events.size() + " events");
        }
    }

    private int repeat(Load load, BiConsumer<String, String> call) throws Exception {
        AtomicInteger calls = new AtomicInteger();
        long until = System.nanoTime() + 1_000_000_000L * load.seconds();
        Callable<Void> caller = () -> {
            while (System.nanoTime() < until) {
                int n = calls.getAndIncrement();
                call.accept(load.prefix() + n % load.streams(), events.get(n % events.size()));
            }
            return null;
        };
        for (Future<Void> ended : threads.invokeAll(Collections.nCopies(load.callers(), caller))) {
            ended.get();
        }
        return calls.get();
    }
}
