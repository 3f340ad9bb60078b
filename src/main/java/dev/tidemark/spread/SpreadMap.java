package dev.tidemark.spread;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.remote.ShardReads;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The spread streams that a node knows of. The record of a head on this node is authoritative. All other entries are
 * hints, which get corrected: a shard refuses a call that treats a spread stream as whole, and a member refuses another
 * generation. Any thread.
 */
public class SpreadMap {
    private static final int HINTS_MAX = 10_000;

    /** Most streams at a time for which all shards are asked. */
    private static final int SEARCHES_MAX = 16;

    private static final long SEARCH_MS = 1_000;

    private final SpreadPorts ports;
    private final IntFunction<@Nullable LocalMembers> here;
    private final Map<StreamName, Spread> hints = new ConcurrentHashMap<>();
    private final Map<StreamName, Future<Void>> searches = new ConcurrentHashMap<>();
    /** The collections that were read here. Their readers must still wait for copies when a hint is dropped, or the head has left. */
    private final Map<StreamName, Spread> collections = new ConcurrentHashMap<>();

    /** @param here returns a shard that this node serves; null for others */
    public SpreadMap(SpreadPorts ports, IntFunction<@Nullable LocalMembers> here) {
        this.ports = ports;
        this.here = here;
    }

    /** The shard of a member. */
    public int shardOf(StreamName name, int member) {
        return Spread.shardOf(name, member, ports.shards().count());
    }

    /** The member with that number, in whatever state, if it is on this node; else null. */
    public @Nullable LiveStream member(StreamName name, int index) {
        LocalMembers shard = here.apply(shardOf(name, index));
        LiveStream stream = shard == null ? null : shard.find(name);
        Membership member = stream == null ? null : stream.membership();
        return member != null && member.index() == index ? stream : null;
    }

    /** The live spread stream of that name; null if none is known. */
    public @Nullable Spread known(StreamName name) {
        if (here.apply(shardOf(name, 0)) == null) {
            return hints.get(name);
        }
        LiveStream head = member(name, 0);
        return head == null || !Objects.requireNonNull(head.membership()).isLive() ? null : Spread.of(head);
    }

    /** The collection that had the name when this node last checked; null if there was none. */
    @Nullable
    Spread collection(StreamName name) {
        Spread known = known(name);
        if (known == null) {
            return collections.get(name);
        }
        return known.collects() ? known : null;
    }

    /** Forgets a collection whose name has no stream now, or a stream of another kind. */
    void replaced(Spread collection) {
        collections.remove(collection.name(), collection);
    }

    /**
     * Forgets a collection if its head is gone. Only a few collections exist at a time, so this keeps their map small.
     */
    private void forgetIfGone(Spread collection) {
        ports.record(shardOf(collection.name(), 0), collection.name()).onSuccess(record -> {
            if (record.map(Spread::of).filter(Spread::collects).isEmpty()) {
                replaced(collection);
            }
        });
    }

    public void learn(Spread spread) {
        if (hints.size() >= HINTS_MAX) {
            hints.clear();
        }
        hints.put(spread.name(), spread);
    }

    public void forget(StreamName name) {
        hints.remove(name);
    }

    /** See {@link StreamRecord#replacedThrough}; {@link Position#ZERO} if there is no such stream. */
    public Future<Position> replacedThrough(StreamName name) {
        return ports.record(shardOf(name, 0), name)
                .map(head -> head.map(StreamRecord::replacedThrough).orElse(Position.ZERO));
    }

    /** The ids of the events that were erased one by one in any stream, from the records of all its members. Empty if there is no such stream. */
    public Future<NavigableSet<Position>> blanks(StreamName name) {
        return ports.record(shardOf(name, 0), name).compose(head -> {
            int members = head.map(Spread::of).map(Spread::members).orElse(1);
            List<Future<Optional<StreamRecord>>> records = IntStream.range(0, members)
                    .mapToObj(member ->
                            member == 0 ? Future.succeededFuture(head) : ports.record(shardOf(name, member), name))
                    .toList();
            return Future.all(records)
                    .map(all -> records.stream()
                            .flatMap(record -> record.result().stream())
                            .flatMap(record -> record.erasure().singles().keySet().stream())
                            .collect(Collectors.<Position, NavigableSet<Position>>toCollection(TreeSet::new)));
        });
    }

    /**
     * Asks a shard to compare a member with its head, after a call didn't find that member. A lost member is then
     * created again.
     */
    public void repairMember(StreamName name, int member) {
        var unused = ports.shards().at(shardOf(name, member), MemberCalls.class).conform(name);
    }

    /**
     * Asks the shards after a stream's home shard whether they have members of the stream, when the home shard doesn't
     * respond. Never fails.
     */
    public Future<Void> search(StreamName name) {
        Promise<Void> ended = Promise.promise();
        Future<Void> running =
                searches.size() >= SEARCHES_MAX ? Future.succeededFuture() : searches.putIfAbsent(name, ended.future());
        if (running != null) {
            return ports.callers().here(running);
        }
        List<Future<Spread>> asked = IntStream.range(
                        1, (int) Math.min(ports.shards().count(), Setting.STRIPES_MAX))
                .mapToObj(member -> ports.record(shardOf(name, member), name)
                        .map(record -> record.map(Spread::of).orElseThrow()))
                .toList();
        ports.within(SEARCH_MS, Future.any(asked).<Void>mapEmpty(), Future::succeededFuture)
                .onComplete(over -> {
                    asked.stream().filter(Future::succeeded).findFirst().ifPresent(found -> learn(found.result()));
                    searches.remove(name);
                    ended.complete();
                });
        return ended.future();
    }

    /** Finds a spread stream by its head's record. Fails unless the stream is spread. */
    Future<SpreadStream> ask(StreamName name) {
        return ports.record(shardOf(name, 0), name).map(record -> {
            Spread spread = record.map(Spread::of)
                    .orElseThrow(() ->
                            record.filter(whole -> whole.membership() == null).isPresent()
                                    ? Spread.notSpreadProblem(name)
                                    : Problem.noStream(name));
            learn(spread);
            return stream(spread);
        });
    }

    SpreadStream stream(Spread spread) {
        if (spread.collects()) {
            if (collections.put(spread.name(), spread) == null) {
                collections.values().stream()
                        .filter(other -> !other.equals(spread))
                        .forEach(this::forgetIfGone);
            }
            // A hint of an earlier stream would hide the collection once its head has left this node.
            hints.computeIfPresent(spread.name(), (name, hint) -> hint.collects() ? hint : null);
        }
        return new SpreadStream(spread, ports, () -> hints.remove(spread.name(), spread));
    }

    /**
     * Runs one of two reads, depending on whether a stream is spread. Runs the other read if the first choice was
     * wrong.
     */
    <T> Future<T> either(StreamName name, Supplier<Future<T>> whole, Function<SpreadStream, Future<T>> spread) {
        Spread known = known(name);
        return known == null
                ? asWhole(name, whole, spread)
                : spread.apply(stream(known))
                        .recover(failure -> isOutdated(known, failure)
                                ? asWhole(name, whole, spread)
                                : Future.failedFuture(failure));
    }

    private boolean isOutdated(Spread used, Throwable failure) {
        return SpreadPorts.is(Problem.Kind.NOT_FOUND, failure) && !used.equals(known(used.name()));
    }

    private <T> Future<T> asWhole(
            StreamName name, Supplier<Future<T>> whole, Function<SpreadStream, Future<T>> spread) {
        LiveStream head = member(name, 0);
        Problem refusal = head == null ? null : ShardReads.refusalAsWhole(head);
        Future<T> read = refusal == null ? whole.get() : Future.failedFuture(refusal);
        return read.succeeded()
                ? read
                : read.recover(failure -> {
                    Spread reported = Spread.fromRefusal(name, failure);
                    if (reported == null) {
                        return Future.failedFuture(failure);
                    }
                    learn(reported);
                    return spread.apply(stream(reported));
                });
    }
}
