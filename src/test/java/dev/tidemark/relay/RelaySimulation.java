package dev.tidemark.relay;

import dev.tidemark.event.Event;
import dev.tidemark.event.Seeds;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.read.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Subscribers of a node's relay that come, go, pause, stall and resume, while anything may happen to the stream and to the calls between
 * any two steps. Everything is drawn from the seed. Each {@link Witness} checks what it gets.
 */
final class RelaySimulation implements Witness.Truth {
    private static final int STEPS = 1_500;

    /** The stream, and what happens to it besides appends, folds and trims. */
    enum Kind {
        PLAIN,
        /** Retention prunes the archive. */
        PRUNED,
        /** Redis and the archive come and go, and others remove entries from Redis. */
        ROBBED,
        STRIPED,
        /** A window, with or without stripes. */
        WINDOWED
    }

    private record Subscribed(Witness witness, Subscription subscription) {}

    /** Number of times that each thing was said to a subscriber, which shows what a run has reached. */
    final Map<String, Integer> said = new TreeMap<>();

    private final World world = new World().stepped();
    private final Random random;
    private final Kind kind;
    private final @Nullable StripedStream striped;
    private final SimulatedNode node;
    private final List<Subscribed> running = new ArrayList<>();
    private final List<Witness> witnesses = new ArrayList<>();
    /** Futures and subscriptions swallow what is thrown in them. */
    private @Nullable AssertionError failure;

    RelaySimulation(long seed, Kind kind) {
        this.kind = kind;
        random = Seeds.random(seed);
        striped = switch (kind) {
            case STRIPED -> new StripedStream(world, 2 + random.nextInt(3), false);
            case WINDOWED -> new StripedStream(world, 1 + random.nextInt(3), true);
            default -> null;
        };
        world.found = striped == null ? world : striped;
        ReadLimits pace = new ReadLimits(20, 4_000, 1 + random.nextInt(10), 2_000, 5, 1 + random.nextInt(3), 100);
        long ringBytes = 1L << (8 + random.nextInt(10));
        Relays.Options options = new Relays.Options(ringBytes, ringBytes, 1, 1 + random.nextInt(3), pace);
        node = new SimulatedNode(world, random, options);
        node.faultsEvery = random.nextBoolean() ? 0 : 30;
    }

    void run() {
        for (int i = 0; i < STEPS && failure == null; i++) {
            if (random.nextInt(8) > 0) {
                world.step(random);
            } else {
                change();
            }
        }
        heal();
        int idle = 0;
        while (failure == null && !running.stream().allMatch(this::isDone)) {
            check(
                    idle < 50,
                    () -> "not all get everything: "
                            + running.stream()
                                    .filter(each -> !isDone(each))
                                    .map(each -> each.witness.request + " " + each.witness.said)
                                    .toList());
            int before = given();
            steps(100);
            idle = given() == before ? idle + 1 : 0;
        }
        witnesses.forEach(this::checkEnd);
        running.forEach(each -> each.subscription.close());
        steps(2_000);
        Relays relays = node.relays;
        List<Long> left =
                List.of((long) relays.count(), relays.bytes(), relays.subscriptions(), relays.subscriptionsBehind());
        check(left.equals(List.of(0L, 0L, 0L, 0L)) && !world.step(random), () -> "something is left: " + left);
        if (failure != null) {
            throw failure;
        }
    }

    private int given() {
        return witnesses.stream().mapToInt(witness -> witness.given.size()).sum();
    }

    private void steps(int count) {
        for (int i = 0; i < count; i++) {
            world.step(random);
        }
    }

    private void heal() {
        world.redisAway(false);
        world.archiveAway = false;
        node.away = false;
        node.faultsEvery = 0;
        append();
        if (striped != null) {
            striped.seal(0);
        }
        for (Subscribed each : running) {
            each.witness.writable = true;
            each.subscription.resume();
            each.subscription.drained();
        }
    }

    private boolean isDone(Subscribed each) {
        return each.witness.problem != null || each.witness.hasAll();
    }

    private void checkEnd(Witness witness) {
        witness.said.forEach(what -> said.merge(what, 1, Integer::sum));
        SubscribeRequest request = witness.request;
        Problem problem = witness.problem;
        boolean lost = witness.gaps.stream().anyMatch(gap -> gap.reason() != Gap.Reason.SKIPPED);
        check(!lost || kind == Kind.PRUNED || kind == Kind.ROBBED, () -> "gaps without a loss: " + witness.gaps);
        check(!lost || !request.closeOnGap() || problem != null, () -> "not closed at a gap: " + witness.gaps);
        if (problem != null) {
            boolean expected = switch (problem.kind()) {
                case OVERLOADED -> request.slow() == SubscribeRequest.Slow.CLOSE;
                case EXPIRED -> request.closeOnGap() && lost;
                case UNAVAILABLE -> !witness.said.contains("hello") || kind == Kind.ROBBED;
                default -> false;
            };
            check(expected, () -> request + " was closed: " + problem + ", " + problem.getCause());
        }
    }

    private void change() {
        int what = random.nextInt(100);
        if (what < 30) {
            append();
        } else if (what < 60 && striped != null) {
            if (what < 42) {
                striped.seal(random.nextInt(10));
            }
        } else if (what < 60) {
            changeStorage();
        } else if (what < 63) {
            node.away = !node.away && node.faultsEvery > 0;
        } else if (what < 72) {
            subscribe();
        } else if (!running.isEmpty()) {
            disturb(running.get(random.nextInt(running.size())));
        }
    }

    private void append() {
        if (random.nextInt(3) == 0) {
            world.nextMs(1);
        }
        for (int i = random.nextInt(4); i >= 0; i--) {
            if (striped == null) {
                world.append(1);
            } else {
                striped.append(random);
            }
        }
    }

    private void changeStorage() {
        switch (random.nextInt(9)) {
            case 0, 1 -> world.seal();
            case 2, 3 -> world.fold(1 + random.nextInt(20));
            case 4 -> world.trim(1 + random.nextInt(20));
            case 5 -> world.release(random.nextBoolean());
            case 6 -> {
                if (random.nextInt(3) == 0) {
                    world.retire();
                } else {
                    world.releaseAll();
                }
            }
            default -> fault();
        }
    }

    private void fault() {
        int what = random.nextInt(4);
        if (kind == Kind.PRUNED) {
            world.prune(1 + random.nextInt(20));
        } else if (kind == Kind.ROBBED && what == 0) {
            world.archiveAway = !world.archiveAway;
        } else if (kind == Kind.ROBBED && what == 1) {
            world.redisAway(!world.redisAway);
        } else if (kind == Kind.ROBBED && !world.redis.isEmpty()) {
            world.removeByOthers(List.copyOf(world.redis.keySet()).get(random.nextInt(world.redis.size())));
        }
    }

    private void subscribe() {
        View view = random.nextInt(4) == 0 ? View.SEALED : View.LIVE;
        List<Cursor> known = witnesses.isEmpty() ? List.of() : witnesses.get(random.nextInt(witnesses.size())).cursors;
        int how = random.nextInt(known.isEmpty() ? 3 : 7);
        String after = switch (how) {
            case 0 -> "earliest";
            case 1 -> "latest";
            case 2 -> null;
            case 3 -> known.get(random.nextInt(known.size())).toString();
            default ->
                known.get(Math.max(0, known.size() - 1 - random.nextInt(6))).toString();
        };
        int slow = random.nextInt(6);
        SubscribeRequest request = new SubscribeRequest(
                after,
                after == null ? random.nextInt(20) : -1,
                view,
                random.nextInt(6) == 0,
                slow == 0
                        ? SubscribeRequest.Slow.SKIP
                        : slow == 1 ? SubscribeRequest.Slow.CLOSE : SubscribeRequest.Slow.ARCHIVE);
        Witness witness = new Witness(this, request);
        witnesses.add(witness);
        running.add(new Subscribed(witness, node.subscribe(random.nextInt(2), request, witness)));
    }

    private void disturb(Subscribed one) {
        switch (random.nextInt(12)) {
            case 0, 1 -> one.witness.writable = false;
            case 2, 3, 4, 5 -> {
                one.witness.writable = true;
                one.subscription.drained();
            }
            case 6 -> one.subscription.pause();
            case 7, 8, 9 -> one.subscription.resume();
            case 10 -> {
                one.subscription.close();
                running.remove(one);
            }
            default -> {
                if (one.witness.said.contains("hello")) {
                    one.witness.checkCursor(one.subscription.cursor());
                }
            }
        }
    }

    @Override
    public List<Event> all() {
        return striped == null ? world.all : striped.all;
    }

    @Override
    public int parts() {
        return world.found.stripes();
    }

    @Override
    public Position frontier() {
        if (striped != null) {
            return striped.snapshot().frontier();
        }
        return world.all.isEmpty()
                ? Position.ZERO
                : world.all.get(world.all.size() - 1).id();
    }

    @Override
    public boolean isGone(Event event) {
        return striped == null && world.isGone(event);
    }

    @Override
    public void check(boolean condition, Supplier<String> otherwise) {
        if (!condition && failure == null) {
            failure = new AssertionError(
                    otherwise.get().replace(String.valueOf(World.START_MS).substring(0, 10), ""));
        }
    }
}
