package dev.tidemark.spread;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.spread.merge.SpreadTail;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * The two phases of a tail, for a client that chooses the newest events itself. The client asks each node for that
 * node's members.
 */
public final class DirectTail {
    private final SpreadMap map;

    public DirectTail(SpreadMap map) {
        this.map = map;
    }

    /** The responses of the first phase, by member. A member that didn't respond has no entry. */
    public record MemberResponses(Spread spread, SortedMap<Integer, MemberCalls.Keys> keys) {}

    /** Events of one member, from one id to another; both included. */
    public record Run(Position first, Position last) {}

    /** The result of the second phase, without the events of the missing members. */
    public record FetchedEvents(Spread spread, List<Slice> events, List<Integer> missing) {}

    /** The time after which a silent member is left out. */
    public long timeoutMs(Spread spread) {
        return map.stream(spread).ports.tailTimeoutMs();
    }

    /** @param members empty for all */
    public Future<MemberResponses> keys(StreamName name, List<Integer> members, int n, long bytesMax) {
        return of(name, stream -> {
            members.forEach(member -> checkMember(stream.spread, member));
            return stream.askAll(
                            stream.ports.tailTimeoutMs(),
                            member -> members.isEmpty() || members.contains(member)
                                    ? stream.call(member, (calls, id) -> calls.keys(id, n, Position.MAX, bytesMax))
                                    : null)
                    .map(responses -> {
                        SortedMap<Integer, MemberCalls.Keys> keys = new TreeMap<>();
                        IntStream.range(0, responses.size())
                                .forEach(member -> responses.get(member).ifPresent(own -> keys.put(member, own)));
                        return new MemberResponses(stream.spread, keys);
                    });
        });
    }

    /**
     * Fetches the events of some runs, in the order of the runs. Leaves out a member that doesn't respond.
     *
     * @param runs at most one for each member
     */
    public Future<FetchedEvents> events(StreamName name, List<Run> runs, long bytesMax) {
        return of(name, stream -> {
            Map<Integer, Run> byMember = new HashMap<>();
            for (Run run : runs) {
                int member = EventId.of(run.first).node();
                checkMember(stream.spread, member);
                if (EventId.of(run.last).node() != member
                        || run.first.isAfter(run.last)
                        || byMember.put(member, run) != null) {
                    throw Problem.badParameter(
                            "between", "each pair names the first and the last id of one member, and each member once");
                }
            }
            long share = bytesMax / Math.max(1, runs.size());
            // The client doesn't state the size of the runs, so the maximum is reserved.
            return stream.ports
                    .memory()
                    .with(
                            new ClientMemory.Demand(MemoryUse.TAILS, bytesMax),
                            room -> stream.askAll(stream.ports.tailTimeoutMs(), member -> {
                                Run run = byMember.get(member);
                                return run == null ? null : SpreadTail.between(stream, run.first, run.last, share);
                            }))
                    .map(found -> new FetchedEvents(
                            stream.spread,
                            runs.stream()
                                    .flatMap(run ->
                                            found.get(EventId.of(run.first).node()).stream())
                                    .flatMap(List::stream)
                                    .toList(),
                            byMember.keySet().stream()
                                    .filter(member -> found.get(member).isEmpty())
                                    .sorted()
                                    .toList()));
        });
    }

    private static void checkMember(Spread spread, int member) {
        if (member >= spread.members()) {
            throw Problem.notFound("stream '" + spread.name() + "' has no member " + member + "; it has 0 to "
                    + (spread.members() - 1));
        }
    }

    private <T> Future<T> of(StreamName name, Function<SpreadStream, Future<T>> read) {
        Function<SpreadStream, Future<T>> caught =
                stream -> Future.succeededFuture(stream).compose(read);
        return map.either(name, () -> map.ask(name).compose(caught), caught);
    }
}
