package dev.tidemark.simulation;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Measure;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.read.PositionRange;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.search.ScanCount;
import dev.tidemark.search.Search;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.IntStream;

/** The clients that read ranges and tails. A complete response has each event that was known before the request, or names its gap. */
record Readers(World world, Site site) {
    /** The pages of one read. */
    private static final class Pages {
        final List<Position> ids = new ArrayList<>();
        final List<Gap> gaps = new ArrayList<>();
        boolean complete = true;
    }

    /** Reads some range, in some way. */
    void read(History stream) {
        List<Position> known = List.copyOf(stream.events.keySet());
        Position after = known.isEmpty() || world.oneIn(2) ? Position.ZERO : world.oneOf(known);
        // A provisional event may lie above the frontier.
        after = stream.kind.arrivesInOrder() ? after : Position.min(after, stream.settled);
        // The end is the millisecond of a known event, which may be lost.
        Dice dice = world.dice("end of a range at " + world.time.elapsedMs());
        Position through = known.isEmpty() || !dice.oneIn(3)
                ? Position.MAX
                : Position.before(Math.max(after.ms(), dice.oneOf(known).ms()) + 1);
        var unused =
                read(stream, after, through, world.oneIn(4), world.oneIn(2) ? View.LIVE : View.SEALED, world.oneIn(4));
    }

    /** Gives true if the read was complete. */
    Future<Boolean> read(History stream, Position after, boolean descending, View view, boolean filters) {
        return read(stream, after, Position.MAX, descending, view, filters);
    }

    /** @param through the last position of a millisecond, or {@link Position#MAX} */
    private Future<Boolean> read(
            History stream, Position after, Position through, boolean descending, View view, boolean filters) {
        boolean hasEnd = !through.equals(Position.MAX);
        NavigableSet<Position> due =
                new TreeSet<>(stream.events.subMap(after, false, through, true).keySet());
        due.removeIf(id -> filters && !stream.events.get(id).matches());
        boolean fromStart = after.equals(Position.ZERO);
        ReadRequest request = new ReadRequest(
                fromStart ? null : new Cursor(stream.id.generation(), after).toString(),
                null,
                null,
                hasEnd ? through.ms() + 1 : null,
                Long.MAX_VALUE,
                descending,
                view,
                true);
        String what = "read " + stream.id + " after " + after + (hasEnd ? " through " + through : "") + " " + view
                + (descending ? " descending" : "") + (filters ? " filtered" : "");
        Pages got = new Pages();
        long losses = stream.gapEnds.losses.getAsLong();
        return site.send(
                        what,
                        backend -> (filters
                                        ? search(backend, stream).scan(request)
                                        : view == View.SEALED && world.oneIn(2)
                                                ? backend.reads()
                                                        .scan(
                                                                stream.kind.stream,
                                                                new PositionRange(
                                                                        after, through, Long.MAX_VALUE, descending))
                                                : backend.reads().scan(stream.kind.stream, request))
                                .compose(scan -> pull(stream, scan, descending, got)))
                .map(end -> {
                    world.trace("< " + what + ": " + got.ids.size() + " " + got.gaps + " " + got.complete);
                    if (got.complete) {
                        boolean isFinal = view == View.SEALED || stream.kind.arrivesInOrder();
                        NavigableSet<Position> seen = new TreeSet<>(got.ids);
                        Position last = seen.isEmpty() ? after : seen.last();
                        world.check(
                                isFinal ? got.ids.equals(List.copyOf(seen)) : got.ids.size() == seen.size(),
                                "%s repeats or reorders events: %s",
                                what,
                                got.ids);
                        world.check(seen.floor(after) == null, "%s begins too early", what);
                        world.check(seen.higher(through) == null, "%s ends too late", what);
                        world.check(
                                !filters
                                        || seen.stream()
                                                .allMatch(id ->
                                                        stream.events.get(id).matches()),
                                "%s ignores its filter",
                                what);
                        for (Position id :
                                view == View.LIVE || stream.kind.isFinalWhenRead() ? due : due.headSet(last)) {
                            if (!seen.contains(id)) {
                                stream.miss("a read", id, got.gaps, fromStart && seen.floor(id) == null);
                            }
                        }
                        if (isFinal && fromStart && !filters) {
                            stream.settled = Position.max(stream.settled, last);
                        }
                        if (fromStart && !hasEnd && !descending && hasFixedGaps(stream)) {
                            stream.gapEnds.see(got.gaps, losses);
                        }
                        world.count(filters ? "filtered reads" : "reads");
                    }
                    return got.complete;
                })
                .onFailure(failure -> world.check(
                        !(failure instanceof Problem problem && problem.kind() == Problem.Kind.POSITION_AHEAD)
                                || (stream.events.containsKey(after) && stream.maySilentlyLack(after)),
                        "%s doesn't know its own id",
                        what));
    }

    /** False if retention or refused appends may change the gaps, or if a fault has kept a loss from being stored. */
    private boolean hasFixedGaps(History stream) {
        return stream.kind.isFinalWhenRead()
                && stream.kind != StreamKind.AGING
                && site.isServed()
                && IntStream.range(0, stream.kind.members())
                        .allMatch(member -> site.shard(site.shardOf(stream.kind.stream, member))
                                                .streams()
                                                .find(stream.kind.stream)
                                        instanceof KeeperStream kept
                                && !kept.published(0).isStoringLoss);
    }

    private Future<Void> pull(History stream, Reads.Scan scan, boolean descending, Pages got) {
        return scan.next(1 + world.random.nextInt(20 + stream.events.size() / 2), 1 << 16)
                .compose(page -> {
                    got.complete = page.complete() && page.cursor().generation().equals(stream.id.generation());
                    if (got.complete) {
                        got.ids.addAll(descending ? 0 : got.ids.size(), stream.see(page.events()));
                        got.gaps.addAll(page.gaps());
                        stream.seeGaps(page.gaps());
                    }
                    if (page.end() || !got.complete) {
                        return Future.succeededFuture();
                    }
                    return Vertx.currentContext()
                            .owner()
                            .timer(1 + world.random.nextInt(world.oneIn(8) ? 2_000 : 3))
                            .compose(paused -> pull(stream, scan, descending, got));
                });
    }

    private Search search(Backend backend, History stream) {
        return site.processOf(backend).search(stream.kind.stream, History.FILTER, null);
    }

    /** Counts by key. A complete count has each event that was known before and can't be lost. */
    void count(History stream) {
        long due = stream.events.keySet().stream()
                .filter(id -> stream.events.get(id).matches() && !stream.mayLack(id) && !stream.maySilentlyLack(id))
                .count();
        var request = new ScanCount.Request(new Measure(History.FILTER, "@.key", "@.key"), null, null, 1, null);
        site.send("count " + stream.id, backend -> site.processOf(backend).count(stream.kind.stream, request))
                .onSuccess(counted -> {
                    if (counted.reached() != null
                            && counted.reached().generation().equals(stream.id.generation())
                            && counted.next() == null
                            && counted.buckets().all().get(0).complete()) {
                        long events = counted.tally().of(0).events();
                        long most = stream.sentMatches();
                        long lacking = stream.events.keySet().stream()
                                .filter(id -> stream.mayLack(id) || stream.maySilentlyLack(id))
                                .count();
                        world.check(
                                events >= due - lacking && events <= most,
                                "%s counts %d events instead of %d to %d",
                                stream.id,
                                events,
                                due,
                                most);
                        world.count("counts by key");
                    }
                });
    }

    void tail(History stream) {
        var unused = tail(
                stream,
                1 + world.random.nextInt(12),
                stream.kind.isFinalWhenRead() && world.oneIn(2) ? View.SEALED : View.LIVE);
    }

    Future<TailAnswer> tail(History stream, int wanted, View view) {
        List<Position> due = List.copyOf(stream.events.keySet());
        return site.send(
                        "tail " + wanted + " of " + stream.id,
                        backend -> wanted % 4 == 3
                                ? backend.reads().peek(stream.kind.stream, wanted, view, 1 << 20)
                                : backend.reads().tail(stream.kind.stream, wanted, view, 1 << 20))
                .onSuccess(tail -> {
                    if (!tail.stream().equals(stream.id)) {
                        return;
                    }
                    List<Position> ids = stream.see(tail.events());
                    world.trace("< tail of " + stream.id + ": " + ids + " " + tail.complete());
                    world.check(
                            ids.equals(List.copyOf(new TreeSet<>(ids))) && ids.size() <= wanted,
                            "the tail of %s is %s",
                            stream.id,
                            ids);
                    Position from = Slice.count(tail.events()) < wanted
                            ? Position.ZERO
                            : tail.events().get(0).first();
                    for (Position id : due) {
                        world.check(
                                !tail.complete()
                                        || id.isBefore(from)
                                        || ids.contains(id)
                                        || stream.mayBePruned(id)
                                        || stream.maySilentlyLack(id),
                                "the complete tail of %s lacks %s",
                                stream.id,
                                id);
                    }
                    if (view == View.SEALED && tail.complete()) {
                        stream.sealed(tail.cursor().position());
                    }
                    world.count("tails");
                });
    }
}
