package dev.tidemark.livelog.redis;

import dev.tidemark.livelog.redis.SentinelReport.Peer;
import dev.tidemark.runtime.VertxContexts;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Asks the Sentinels once, in up to three steps. Runs on one event loop.
 *
 * <ol>
 *   <li>Those of {@code redis.url} are asked at once, because one on a dead machine doesn't respond.
 *   <li>Then the others are asked, which those or earlier polls have named.
 *   <li>If a vote still lacks its majority, the agreeing ones are asked whom they have heard from since the start. The
 *       addresses that Sentinels announce may work only among themselves.
 * </ol>
 */
final class SentinelPoll {
    /** Time in which the Sentinels of {@code redis.url} usually decide alone. */
    private static final long LISTED_MS = 100;
    /** Time in which Sentinels ping each other, which they do once a second. */
    private static final long PINGS_MS = 1_300;
    /** Most addresses that are asked besides those of {@code redis.url}. */
    static final int OTHERS_MAX = 32;

    private final Context context;
    private final PrimaryLookup lookup;
    private final RedisSettings settings;
    private final SentinelTally tally;
    private final List<Peer> remembered;
    private final @Nullable RedisAddress candidate;
    private final Predicate<SentinelTally> isDecided;
    private final Promise<SentinelTally> result;

    private final Set<String> asked = new HashSet<>();
    private int pending;
    private boolean asksOthers;
    private boolean hasAskedAgain;

    /**
     * @param candidate the primary that needs a majority; null if none does
     * @param isDecided ends the poll before all Sentinels have reported
     */
    SentinelPoll(
            Context context,
            PrimaryLookup lookup,
            RedisSettings settings,
            SentinelTally tally,
            List<Peer> remembered,
            @Nullable RedisAddress candidate,
            Predicate<SentinelTally> isDecided) {
        this.context = context;
        this.lookup = lookup;
        this.settings = settings;
        this.tally = tally;
        this.remembered = remembered;
        this.candidate = candidate;
        this.isDecided = isDecided;
        result = VertxContexts.promise(context);
    }

    /** Never fails. Each step takes at most the connect timeout. */
    Future<SentinelTally> run() {
        lookup.servers().forEach(server -> asked.add(server.server()));
        // Counted as a request, so that a failure at once doesn't end the poll before all are sent.
        pending++;
        lookup.servers().forEach(server -> ask(server, ""));
        after(LISTED_MS, () -> asksOthers = true);
        after(PINGS_MS, this::askAgain);
        pending--;
        proceed();
        return result.future();
    }

    private void after(long ms, Runnable step) {
        long timer = VertxContexts.setTimer(context, ms, id -> {
            step.run();
            proceed();
        });
        result.future().onComplete(ended -> context.owner().cancelTimer(timer));
    }

    /** @param id the Sentinel that is expected; empty for any. An announced address may belong to another one by now */
    private void ask(RedisAddress server, String id) {
        pending++;
        report(server).onComplete(responded -> {
            if (responded.failed()) {
                tally.addFailure(server, String.valueOf(responded.cause().getMessage()));
            } else if (id.isEmpty() || id.equals(responded.result().id())) {
                tally.add(responded.result());
            } else {
                tally.addFailure(server, "the server there has another id");
            }
            pending--;
            proceed();
        });
    }

    private Future<SentinelReport> report(RedisAddress server) {
        return lookup.ask(
                context,
                settings.withAddress(server),
                sentinel -> SentinelReport.ask(sentinel, server, lookup.primary(), settings.address()));
    }

    private void proceed() {
        if (result.future().isComplete()) {
            return;
        }
        if (isDecided.test(tally)) {
            result.complete(tally);
            return;
        }
        asksOthers |= pending == 0;
        if (asksOthers) {
            askOthers();
        }
        if (pending == 0 && (hasAskedAgain || !needsVouching())) {
            result.tryComplete(tally);
        }
    }

    private void askOthers() {
        for (Peer peer :
                Stream.concat(tally.running().stream(), remembered.stream()).toList()) {
            if (!tally.hasReportOf(peer.id())
                    && asked.size() < lookup.servers().size() + OTHERS_MAX
                    && asked.add(peer.at().server())) {
                ask(peer.at(), peer.id());
            }
        }
    }

    private boolean needsVouching() {
        return candidate != null
                && !tally.naming(candidate).isEmpty()
                && tally.lacksReports()
                && !tally.elects(candidate);
    }

    private void askAgain() {
        hasAskedAgain = true;
        RedisAddress primary = candidate;
        if (primary == null || !needsVouching()) {
            return;
        }
        for (SentinelReport first : tally.naming(primary)) {
            pending++;
            report(first.at()).onComplete(responded -> {
                if (responded.succeeded()
                        && responded
                                .result()
                                .primary()
                                .server()
                                .equals(first.primary().server())) {
                    tally.vouch(responded.result(), PINGS_MS);
                }
                pending--;
                proceed();
            });
        }
    }
}
