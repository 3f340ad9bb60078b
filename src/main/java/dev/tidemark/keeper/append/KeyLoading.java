package dev.tidemark.keeper.append;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.memory.KeyBudget;
import dev.tidemark.keeper.stripe.StripeContext;
import dev.tidemark.livelog.StripeAppender;
import io.vertx.core.Future;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the idempotency keys of a stream, once. The live log is read before the archive, so a key that is folded and
 * trimmed meanwhile is found in the archive. Any stripe may have keys, for example after a restore of a spread stream.
 *
 * <p>A checkpoint has only the newest keys. If those are all recent, the others of the last 15 minutes are read from
 * their events.
 */
final class KeyLoading {
    private static final Logger LOG = LoggerFactory.getLogger(KeyLoading.class);

    /** More keys than these are sorted and added on a worker. */
    private static final int ON_LOOP_KEYS_MAX = 1_000;

    private final StripeContext context;
    private final KeyBudget budget;
    private final KnownKeys keys = new KnownKeys();
    private final MessageDigest digest = BodyHash.digest();

    /** The keys of the live logs, of the last checkpoint and of the events after it. */
    private final List<StoredRequest> newest = new ArrayList<>();

    private boolean lacksRecent;
    private long countedBytes;

    KeyLoading(StripeContext context, KeyBudget budget) {
        this.context = context;
        this.budget = budget;
    }

    /** Completes on the keeper's event loop. Call {@link #release} then. */
    Future<KnownKeys> load(StripeAppender appender, Position watermark) {
        KeeperStream stream = context.stream;
        long recentMs = context.nowMs() - StoredRequest.KEY_MS;
        Future<Void> read = Future.succeededFuture();
        for (int i = 0; i < stream.stripes(); i++) {
            int stripe = i;
            read = read.compose(before -> context.readRequests(appender, stripe, watermark, request -> {
                if (request.isKey()) {
                    newest.add(request);
                }
            }));
        }
        for (int i = 0; i < stream.stripes(); i++) {
            int stripe = i;
            read = read.compose(before -> context.loop.archive.requestsWithKeys(stream, stripe))
                    .map(archived -> take(archived, recentMs))
                    .mapEmpty();
        }
        // An event's id may be earlier than its arrival, by the acceptance window.
        Position from = Position.before(Math.max(1, recentMs - stream.settings().acceptanceWindowMs()));
        return read.compose(all -> lacksRecent
                        ? context.loop.archivedKeys.scan(stream, from, this::addRecent)
                        : Future.succeededFuture())
                .compose(scanned -> {
                    long nowMs = context.nowMs();
                    return newest.size() <= ON_LOOP_KEYS_MAX
                            ? Future.succeededFuture(addNewest(nowMs))
                            : context.loop.workers.call(() -> addNewest(nowMs));
                })
                .onFailure(failure -> {
                    if (!Problem.isNotFound(failure)) {
                        LOG.warn(
                                "stream '{}': its idempotency keys aren't known yet: {}",
                                stream.name(),
                                failure.getMessage());
                    }
                });
    }

    private boolean take(List<StoredRequest> archived, long recentMs) {
        List<StoredRequest> its = archived.stream().filter(StoredRequest::isKey).toList();
        lacksRecent |= its.stream().filter(key -> key.storedMs() >= recentMs).count() >= StoredRequest.NEWEST_KEYS;
        return newest.addAll(its);
    }

    private KnownKeys addNewest(long nowMs) {
        newest.sort(Comparator.comparingLong(StoredRequest::storedMs)
                .thenComparingLong(request -> request.ids().firstNumber()));
        newest.forEach(request -> keys.restore(request, digest));
        keys.expire(nowMs, StoredRequest.NEWEST_KEYS);
        count();
        return keys;
    }

    /** Runs on a worker. */
    private void addRecent(StoredRequest request) {
        keys.restore(request, digest);
        count();
    }

    /** The keys may be too many, because other streams have taken the room, or this server has less than the one that stored them. */
    private void count() {
        long more = keys.bytes() - countedBytes;
        if (more != 0) {
            budget.changed(more);
            countedBytes += more;
            if (budget.left() < 0) {
                throw Refusals.tooManyKeys(budget.quota(), Problem.Stored.UNKNOWN);
            }
        }
    }

    /** Stops counting the keys in the budget. */
    void release() {
        budget.changed(-countedBytes);
        countedBytes = 0;
    }
}
