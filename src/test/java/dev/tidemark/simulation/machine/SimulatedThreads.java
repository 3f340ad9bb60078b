package dev.tidemark.simulation.machine;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.util.concurrent.DefaultPromise;
import io.netty.util.concurrent.ScheduledFuture;
import io.netty.util.concurrent.Ticker;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.impl.transports.NioTransport;
import io.vertx.core.internal.VertxBootstrap;
import io.vertx.core.internal.VertxInternal;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Makes a real Vert.x whose event loops, workers and timers are lanes of a {@link Scheduler}. Uses internal API of Vert.x. */
record SimulatedThreads(Scheduler time, Scheduler.Process process) {
    private static final int LOOPS = 3;

    Vertx newVertx() {
        Vertx vertx = VertxBootstrap.create()
                .options(new VertxOptions()
                        .setFileSystemOptions(new FileSystemOptions()
                                .setClassPathResolvingEnabled(false)
                                .setFileCachingEnabled(false)))
                .transport(new NioTransport() {
                    @Override
                    public EventLoopGroup eventLoopGroup(int type, int threads, ThreadFactory factory, int ioRatio) {
                        return loops();
                    }
                })
                .executorServiceFactory((factory, least, most) -> workers(most))
                .init()
                .vertx();
        ((VertxInternal) vertx).blockedThreadChecker().close();
        return vertx;
    }

    private EventLoopGroup loops() {
        List<EventLoop> loops = Stream.generate(this::loop).limit(LOOPS).toList();
        int[] next = {0};
        return partly(EventLoopGroup.class, (self, method, arguments) -> switch (method.getName()) {
            case "next" -> loops.get(next[0]++ % LOOPS);
            case "iterator" -> loops.iterator();
            default -> throw new UnsupportedOperationException(method.toString());
        });
    }

    private EventLoop loop() {
        Scheduler.Lane lane = new Scheduler.Lane(0, process);
        Ticker ticker = partly(Ticker.class, (self, method, arguments) -> time.monotonicNs());
        return partly(EventLoop.class, (self, method, arguments) -> switch (method.getName()) {
            case "inEventLoop" -> time.isIn(lane);
            case "isShuttingDown", "isShutdown" -> false;
            case "ticker" -> ticker;
            case "parent" -> null;
            case "execute" -> {
                time.soon(lane, (Runnable) arguments[0]);
                yield null;
            }
            case "schedule", "scheduleAtFixedRate" -> {
                TimeUnit unit = (TimeUnit) arguments[arguments.length - 1];
                Runnable work =
                        arguments[0] instanceof Runnable plain ? plain : new FutureTask<>((Callable<?>) arguments[0]);
                Timer timer = new Timer(
                        (EventLoop) self, lane, work, arguments.length == 4 ? unit.toNanos((long) arguments[2]) : 0);
                timer.fireIn(unit.toNanos((long) arguments[1]));
                yield timer;
            }
            default -> throw new UnsupportedOperationException(method.toString());
        });
    }

    private ExecutorService workers(int threads) {
        Scheduler.Lane lane = new Scheduler.Lane(threads, process);
        return partly(ExecutorService.class, (self, method, arguments) -> switch (method.getName()) {
            case "execute" -> {
                time.soon(lane, (Runnable) arguments[0]);
                yield null;
            }
            case "shutdownNow" -> List.of();
            case "shutdown" -> null;
            default -> throw new UnsupportedOperationException(method.toString());
        });
    }

    /** Implements the few methods of a large interface that Vert.x calls. */
    private static <T> T partly(Class<T> type, InvocationHandler calls) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (self, method, arguments) -> switch (method.getName()) {
                    case "hashCode" -> System.identityHashCode(self);
                    case "equals" -> self == arguments[0];
                    case "toString" -> type.getSimpleName();
                    default -> calls.invoke(self, method, arguments);
                }));
    }

    private final class Timer extends DefaultPromise<Object> implements ScheduledFuture<Object> {
        private final Scheduler.Lane lane;
        private final Runnable work;
        private final long periodNs;
        private long dueNs;

        Timer(EventLoop loop, Scheduler.Lane lane, Runnable work, long periodNs) {
            super(loop);
            this.lane = lane;
            this.work = work;
            this.periodNs = periodNs;
        }

        void fireIn(long ns) {
            dueNs = time.monotonicNs() + Math.min(ns, Long.MAX_VALUE / 2);
            time.at(dueNs, lane, this::fire);
        }

        private void fire() {
            if (isCancelled()) {
                return;
            }
            work.run();
            if (periodNs > 0) {
                fireIn(periodNs);
            } else {
                trySuccess(null);
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueNs - time.monotonicNs(), TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }
}
