package dev.tidemark.simulation.machine;

import dev.tidemark.remote.LinkSocket;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.net.ConnectException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The connections between nodes. Bytes keep their order, arrive in any pieces, and wait for a reader that is slow. Fault model: connections
 * break, and lose what is under way; a node's connections carry nothing for a while, or are slow; an address without a process refuses.
 */
public final class SimulatedLinks {
    /** Pieces under way with which a socket is full. */
    private static final int PIECES_MAX = 4;

    private record Listener(SimulatedMachine machine, Context context, Consumer<LinkSocket> accepted) {}

    private final World world;
    private final Map<String, Listener> listeners = new TreeMap<>();
    private final List<End> ends = new ArrayList<>();
    private final Set<SimulatedMachine> isolated = new HashSet<>();

    /** The machine whose connections are slow; null if there is none. */
    private SimulatedMachine slow;

    private int delayMsMax;
    private long slowUntilMs;

    /** The last time at which a connection broke. */
    public long brokenMs;

    SimulatedLinks(World world) {
        this.world = world;
    }

    public void listen(String url, SimulatedMachine machine, Context context, Consumer<LinkSocket> accepted) {
        listeners.put(url, new Listener(machine, context, accepted));
    }

    public boolean refuses(String url) {
        return !listeners.containsKey(url);
    }

    /** Connects for the caller's context. */
    public Future<LinkSocket> dial(SimulatedMachine from, String url) {
        Listener to = listeners.get(url);
        if (to == null) {
            return Future.failedFuture(new ConnectException("Connection refused"));
        }
        End near = new End(from, Vertx.currentContext());
        End far = new End(to.machine, to.context);
        near.other = far;
        far.other = near;
        ends.addAll(List.of(near, far));
        world.count("links");
        to.context.runOnContext(there -> to.accepted.accept(far));
        return from.vertx().timer(1).map(near);
    }

    /** Ends a machine's listener and its connections. */
    public void close(SimulatedMachine machine) {
        listeners.values().removeIf(listener -> listener.machine.equals(machine));
        cut(machine);
    }

    public void cut(SimulatedMachine machine) {
        ends.stream().filter(end -> end.machine.equals(machine)).toList().forEach(End::cut);
    }

    public void isolate(SimulatedMachine machine) {
        isolated.add(machine);
    }

    /** For a while, bytes to and from a machine take up to so much longer, and arrive in bursts. */
    public void slowDown(SimulatedMachine machine, int byMsMax, long forMs) {
        slow = machine;
        delayMsMax = byMsMax;
        slowUntilMs = world.time.elapsedMs() + forMs;
    }

    public void rejoin(SimulatedMachine machine) {
        isolated.remove(machine);
        ends.forEach(End::carry);
    }

    private final class End implements LinkSocket {
        private final SimulatedMachine machine;
        private final Context context;
        private final Queue<Buffer> incoming = new ArrayDeque<>();
        private final Promise<Void> ended = Promise.promise();
        private End other;
        private Consumer<Buffer> reader;
        private Runnable drained;
        private boolean isPaused = true;
        private boolean isDelayed;

        End(SimulatedMachine machine, Context context) {
            this.machine = machine;
            this.context = context;
        }

        @Override
        public void start(Consumer<Buffer> bytes, Runnable hasRoom, Runnable closed) {
            reader = bytes;
            drained = hasRoom;
            ended.future().onComplete(over -> context.runOnContext(there -> closed.run()));
            resume();
        }

        @Override
        public void write(Buffer bytes) {
            int split = (int) (world.machineDice.nextDouble() * bytes.length());
            other.incoming.addAll(List.of(bytes.getBuffer(0, split), bytes.getBuffer(split, bytes.length())));
            other.carry();
        }

        private void carry() {
            if (isDelayed) {
                return;
            }
            if (world.time.elapsedMs() < slowUntilMs && (machine == slow || other.machine == slow)) {
                isDelayed = true;
                world.time.after(world.machineDice.nextInt(delayMsMax), () -> {
                    isDelayed = false;
                    arrive();
                });
            } else {
                arrive();
            }
        }

        private void arrive() {
            world.time.overNetwork(() -> context.runOnContext(there -> read()));
        }

        private void read() {
            boolean wasFull = other.isFull();
            while (isOpen()
                    && !isPaused
                    && !incoming.isEmpty()
                    && !isolated.contains(machine)
                    && !isolated.contains(other.machine)) {
                reader.accept(incoming.remove());
            }
            if (wasFull && !other.isFull()) {
                other.context.runOnContext(there -> other.drained.run());
            }
        }

        @Override
        public boolean isOpen() {
            return !ended.future().isComplete();
        }

        @Override
        public boolean isFull() {
            return other.incoming.size() >= PIECES_MAX;
        }

        @Override
        public void pause() {
            isPaused = true;
        }

        @Override
        public void resume() {
            isPaused = false;
            carry();
        }

        @Override
        public void cut() {
            if (ended.tryComplete()) {
                brokenMs = world.time.elapsedMs();
                ends.remove(this);
                world.time.overNetwork(other::cut);
            }
        }
    }
}
