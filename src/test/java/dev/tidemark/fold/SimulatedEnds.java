package dev.tidemark.fold;

import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.YoungSimulation.Mutant;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.StoredEnds;
import io.vertx.core.Future;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The table of ends in the Redis of a {@link YoungSimulation}. Commands take their time, may overtake each other, and answers get lost. */
final class SimulatedEnds implements StoredEnds {

    private final YoungSimulation world;
    Map<String, String> texts = new TreeMap<>();
    String voucher = "";
    int history;

    /** True while a start runs, which takes no time. */
    boolean answersAtOnce;

    SimulatedEnds(YoungSimulation world) {
        this.world = world;
    }

    private <T> Future<T> call(Supplier<T> command) {
        if (answersAtOnce) {
            return Future.succeededFuture(command.get());
        }
        YoungOwner caller = world.process;
        return caller.delay().compose(sent -> {
            if (world.away) {
                throw new LiveLogException(LiveLogException.Kind.NOT_SENT, "Redis is away");
            }
            T answer = command.get();
            return world.random.nextInt(30) == 0
                    ? Future.failedFuture(new LiveLogException(LiveLogException.Kind.UNKNOWN, "no answer"))
                    : caller.delay().map(answer);
        });
    }

    private Future<Void> run(Runnable command) {
        return call(() -> {
            command.run();
            return null;
        });
    }

    @Override
    public Future<Void> write(StreamName stream, String text) {
        return run(() -> {
            String[] before = texts.getOrDefault(stream.value(), "0 0 ").split(" ", 3);
            String[] next = text.split(" ", 3);
            if (!before[0].equals(next[0]) || Long.parseLong(before[1]) <= Long.parseLong(next[1])) {
                texts.put(stream.value(), text);
            }
        });
    }

    void forget(StreamId stream) {
        if (world.mutant != Mutant.KEEPS_THE_END_OF_A_DELETED_STREAM) {
            texts.values().removeIf(text -> text.contains(stream.generation().toString()));
        }
    }

    @Override
    public Future<Void> drop(StreamId stream) {
        return run(() -> forget(stream));
    }

    @Override
    public Future<Map<String, String>> all() {
        return call(() -> Map.copyOf(texts));
    }

    @Override
    public Future<String> voucher() {
        return call(() -> voucher);
    }

    @Override
    public Future<Void> clear(String next) {
        return run(() -> {
            texts.clear();
            voucher = next;
        });
    }

    @Override
    public Future<Void> replaceVoucher(String expected, String next) {
        return run(() -> voucher = voucher.equals(expected) ? next : voucher);
    }

    @Override
    public Future<String> history() {
        return call(() -> "run" + (world.mutant == Mutant.TRUSTS_AN_OLDER_REDIS ? 0 : history));
    }

    @Override
    public Future<Map<String, String>> registered() {
        return call(() -> world.redis.registry().entrySet().stream()
                .collect(Collectors.toMap(entry -> entry.getKey().value(), Map.Entry::getValue)));
    }
}
