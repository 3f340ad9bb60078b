package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.redis.Replicas.Connected;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Counts the replicas that have the writes of one connection. A connected {@linkplain ReplicaRanks spare} counts without
 * being waited for, once {@code redis.replicas} others have confirmed.
 *
 * <p>{@code WAIT} reports only a number, which may include a spare in place of a replica that can be promoted. So
 * {@code ROLE} follows it: if n replicas have confirmed, those with the n highest offsets have the writes.
 *
 * @param asked the number at which the count ends
 * @param ms longest time of each {@code WAIT}
 */
record ReplicaCount(Replicas replicas, Replicas.Commands redis, int asked, long ms) {
    /** Completes at the response to its last command, so that the count covers each write that has a response. */
    Future<Integer> run() {
        Set<String> spares = replicas.excused().spares();
        return spares.isEmpty()
                ? redis.waitFor(asked, ms).onSuccess(confirmed -> noteIfLate(confirmed, asked))
                : countBeside(spares, Math.min(asked, Math.max(replicas.wanted(), asked - spares.size())));
    }

    private Future<Integer> countBeside(Set<String> spares, int awaited) {
        Future<@Nullable List<Connected>> before = redis.connected();
        Future<Integer> waited = redis.waitFor(awaited, ms);
        Future<@Nullable List<Connected>> after = redis.connected();
        return Future.all(before, waited, after).compose(responded -> {
            int confirmed = waited.result();
            int count = confirmed < replicas.wanted()
                    ? confirmed
                    : withSpares(confirmed, before.result(), after.result(), spares);
            if (count < asked && confirmed >= awaited) {
                return countBeside(spares, confirmed + 1);
            }
            noteIfLate(confirmed, count < asked ? awaited : 0);
            return Future.succeededFuture(count);
        });
    }

    private static int withSpares(
            int confirmed, @Nullable List<Connected> before, @Nullable List<Connected> after, Set<String> spares) {
        // A replica that has left meanwhile may be among the confirmed, and replicas with one address can't be told
        // apart.
        if (before == null || after == null || !addresses(before).equals(addresses(after))) {
            return confirmed;
        }
        if (addresses(after).stream().distinct().count() < after.size()) {
            return confirmed;
        }
        return after.size()
                - (int) lacking(after, confirmed).stream()
                        .filter(address -> !spares.contains(address))
                        .count();
    }

    private static List<String> addresses(List<Connected> list) {
        return list.stream().map(Connected::address).toList();
    }

    /** The replicas that may lack the writes, if so many have confirmed them. */
    private static List<String> lacking(List<Connected> all, int confirmed) {
        long reached = all.stream()
                .map(Connected::offset)
                .sorted(Comparator.reverseOrder())
                .limit(confirmed)
                .reduce(Long.MAX_VALUE, Math::min);
        return addresses(
                all.stream().filter(replica -> replica.offset() < reached).toList());
    }

    /** Reports a wait that has taken its full time in vain, and then the replicas that are to blame. */
    private void noteIfLate(int confirmed, int awaited) {
        if (confirmed < awaited && ms >= Replicas.WAIT_MS) {
            replicas.wereLate();
            redis.connected().onSuccess(all -> replicas.areSlow(all == null ? List.of() : lacking(all, confirmed)));
        }
    }
}
