package dev.tidemark.resp.command.group;

import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.Claim;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Take;
import dev.tidemark.resp.command.EventFields;
import dev.tidemark.resp.command.GapErrors;
import dev.tidemark.resp.command.ReadOptions;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One key of an {@code XREADGROUP}: its calls to the group, and the entries that they returned. Owned by the connection's event loop.
 *
 * <p>All takes of a key have the same ticket. So a take whose response was lost is withdrawn by the next one.
 */
final class GroupKey {
    final NamedGroup group;

    /** False if the key had nothing at the last poll, and nothing has come since. */
    boolean isDue = true;

    private final byte[] name;
    private final Groups groups;
    private final Reader reader;
    /** The position after which the consumer's pending entries are read; null to read new entries. */
    private final @Nullable Position after;

    /** Null unless the read claims idle entries before it takes new ones. */
    private final @Nullable IdleEntries idle;

    private final long ticket = newTicket();
    private final long watchTicket = newTicket();

    /** The group as the calls so far have named it; null before the first. */
    private @Nullable GroupId id;
    /** True if a take may have assigned events that the client hasn't received. */
    private boolean mayHold;

    private boolean isWatching;
    private boolean isLeft;

    /** The entries for the reply; null if the key isn't in the reply. */
    private @Nullable List<Slice> events;

    private List<Position> gone = List.of();

    /** The gaps that the last take has got in place of entries, and that the client hasn't seen. */
    private List<Gap> gaps = List.of();

    /**
     * The consumer, and its options for all keys.
     *
     * @param max most entries of each key
     * @param claimMs see {@link ReadOptions#claimMs}
     * @param reportsGaps false to pass gaps silently, as Redis does
     */
    record Reader(String consumer, int max, Take.Mode mode, long claimMs, boolean reportsGaps) {}

    GroupKey(byte[] name, NamedGroup group, Groups groups, Reader reader, @Nullable Position after) {
        this.name = name;
        this.group = group;
        this.groups = groups;
        this.reader = reader;
        this.after = after;
        idle = after == null && reader.claimMs >= 0 ? new IdleEntries(groups, reader) : null;
    }

    private static long newTicket() {
        return ThreadLocalRandom.current().nextLong() | 1;
    }

    boolean isInReply() {
        return events != null;
    }

    long bytes() {
        return events == null ? 0 : Slice.jsonBytes(events);
    }

    long keptBytes() {
        return events == null ? 0 : Pinned.bytes(events);
    }

    boolean readsPending() {
        return after != null;
    }

    boolean isWatching() {
        return isWatching;
    }

    // ---- calls

    /** Fetches entries. The result is true if there were none, but the next poll may find some at once. */
    Future<Boolean> poll(long bytesMax, long waitMs) {
        if (idle != null) {
            return claimAndTake(idle, bytesMax, waitMs);
        }
        return after == null ? take(reader.max, bytesMax, waitMs) : readPending(after, bytesMax);
    }

    private Future<Boolean> claimAndTake(IdleEntries entries, long bytesMax, long waitMs) {
        return group.call(named -> entries.claim(named, bytesMax)).compose(claimed -> {
            if (isLeft) {
                return Future.succeededFuture(false);
            }
            if (claimed.isEmpty()) {
                return take(reader.max, bytesMax, entries.waitMs(waitMs));
            }
            events = claimed;
            if (claimed.size() == reader.max || bytes() >= bytesMax) {
                withdraw();
                return Future.succeededFuture(false);
            }
            return take(reader.max - claimed.size(), bytesMax - bytes(), 0).onFailure(failure -> withdraw());
        });
    }

    private Future<Boolean> take(int max, long bytesMax, long waitMs) {
        return group.call(named -> {
                    id = named;
                    mayHold = true;
                    return groups.take(
                            named,
                            new Take(
                                    reader.consumer,
                                    max,
                                    bytesMax,
                                    waitMs,
                                    List.of(),
                                    reader.mode,
                                    ticket,
                                    true,
                                    reader.reportsGaps));
                })
                .map(taken -> {
                    gaps = reader.reportsGaps && taken.events().isEmpty() ? taken.gaps() : List.of();
                    mayHold = !taken.events().isEmpty() || hasGap();
                    if (isLeft) {
                        // The withdrawal may have overtaken the take.
                        withdraw();
                    } else if (mayHold) {
                        // The token may have lost its right while the take waited.
                        var unused = group.permitted();
                        if (hasGap()) {
                            return false;
                        }
                        events = events == null
                                ? taken.events()
                                : Stream.concat(events.stream(), taken.events().stream())
                                        .toList();
                        if (idle != null) {
                            idle.add(taken);
                        }
                    }
                    return events == null && taken.more();
                });
    }

    private Future<Boolean> readPending(Position behind, long bytesMax) {
        Claim own = new Claim(
                Claim.Kind.OWN,
                reader.consumer,
                List.of(),
                behind.next(),
                reader.max,
                bytesMax,
                0,
                /* counts= */ true,
                /* deliveries= */ null,
                /* givenMs= */ null,
                /* position= */ null);
        return group.call(named -> groups.claim(named, own)).map(claimed -> {
            events = claimed.events();
            gone = claimed.gone();
            return false;
        });
    }

    /** Waits without taking anything. The result is true if there may be something to take. */
    Future<Boolean> watch(long waitMs) {
        isWatching = true;
        return group.call(named -> {
                    id = named;
                    return groups.take(
                            named,
                            new Take(
                                    reader.consumer,
                                    0,
                                    1,
                                    idle == null ? waitMs : idle.waitMs(waitMs),
                                    List.of(),
                                    reader.mode,
                                    watchTicket,
                                    true,
                                    false));
                })
                .andThen(ended -> isWatching = false)
                .map(taken -> taken.more() || idle != null);
    }

    /** Ends the calls under way. Events that the client won't get are due for the next take. */
    void leave(boolean isAnswered) {
        isLeft = true;
        if (id != null && isWatching) {
            var unused = groups.withdraw(id, reader.consumer, watchTicket);
        }
        if (!isAnswered || events == null) {
            withdraw();
        }
    }

    private void withdraw() {
        if (id != null && mayHold) {
            var unused = groups.withdraw(id, reader.consumer, ticket);
        }
    }

    // ---- gaps

    boolean hasGap() {
        return !gaps.isEmpty();
    }

    /** The failure that reports the gaps. The group has passed them, so the next read continues. */
    Throwable reportGap() {
        mayHold = false;
        return new GapErrors.PassedByGroup(
                Objects.requireNonNull(id), gaps.stream().reduce(Gap::and).orElseThrow());
    }

    /** Leaves the gaps to the group's next read. */
    void postponeGap() {
        withdraw();
        mayHold = false;
        gaps = List.of();
    }

    // ---- the reply

    /** Adds the key and its entries. A pending entry whose event is gone has no fields. */
    void addTo(LongReply reply) {
        List<Slice> rest = Objects.requireNonNull(events);
        int count = Slice.count(rest) + gone.size();
        reply.add(out -> {
            out.stream(name);
            out.array(count);
        });
        int from = 0;
        for (Position missing : gone) {
            int to = from;
            while (to < rest.size() && rest.get(to).first().isBefore(missing)) {
                to++;
            }
            reply.entries(rest.subList(from, to))
                    .add(out -> out.array(2).id(missing).noArray());
            from = to;
        }
        reply.entries(rest.subList(from, rest.size()), idle == null ? EventFields::write : idle::write);
    }
}
