package dev.tidemark.http.forward;

import dev.tidemark.backend.ShardMap;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.MemberRoutes;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.spread.Spread;
import dev.tidemark.spread.SpreadMap;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.http.HttpMethod;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the shard for a request about a stream. That is the stream's own shard, unless the request is for a member of a spread stream. A node only guesses
 * whether a stream elsewhere is spread. The shard checks the guess against its record, and corrects it in its response.
 */
final class Routing {
    /** In a forwarded append: the member that was chosen, and among how many, as {@code 2/12}. In the response: the member. */
    static final String MEMBER = "tidemark-member";

    /** In a response to a node: {@link Spread#text} of the stream, or any other text if the node should forget what it knows about the stream. */
    private static final String SPREAD = "tidemark-spread";

    private static final Pattern CHOICE = Pattern.compile("(\\d{1,2})/(\\d{1,2})");

    private final ShardMap shards;
    private final @Nullable SpreadMap spreads;

    /**
     * The route of a request.
     *
     * @param member the member that was chosen for an append, out of {@code members}; negative if none was
     * @param merged true for a read that any node can put together from the members
     * @param mustBeWhole true for an append that assumes that the stream isn't spread
     */
    record Route(int shard, int member, int members, boolean merged, boolean mustBeWhole) {}

    /** @param spreads null if no stream is spread */
    Routing(ShardMap shards, @Nullable SpreadMap spreads) {
        this.shards = shards;
        this.spreads = spreads;
    }

    /** Chooses the route of a client's request, by what this node knows now. */
    Route of(Exchange exchange, StreamName name) {
        Spread spread = spreads == null ? null : spreads.known(name);
        Route route = plain(exchange, name, spread != null);
        return spread != null && route.mustBeWhole
                ? toMember(name, memberFor(exchange, spread), spread.members())
                : route;
    }

    /** The route that another node has chosen for a request. */
    Route chosen(Exchange exchange, StreamName name) {
        String choice = exchange.request.getHeader(MEMBER);
        Matcher parts = choice == null ? null : CHOICE.matcher(choice);
        return parts != null && parts.matches()
                ? toMember(name, Integer.parseInt(parts.group(1)), Integer.parseInt(parts.group(2)))
                : plain(exchange, name, false);
    }

    private Route toMember(StreamName name, int member, int members) {
        return new Route(Spread.shardOf(name, member, shards.shards()), member, members, false, false);
    }

    private Route plain(Exchange exchange, StreamName name, boolean isSpread) {
        List<Integer> named = MemberRoutes.namedIn(exchange.target.query());
        boolean appends = exchange.request.method().equals(HttpMethod.POST) && exchange.target.isBelowStream("/events");
        boolean merged = (named.size() > 1 || (isSpread && named.isEmpty()))
                && exchange.onlyReads()
                && exchange.target.isBelowStream()
                && !exchange.target.isBelowStream("/record")
                && !exchange.target.isBelowStream("/segment");
        int shard = Spread.shardOf(name, named.size() == 1 ? named.get(0) : 0, shards.shards());
        return new Route(shard, -1, 0, merged, appends && named.isEmpty());
    }

    private static int memberFor(Exchange exchange, Spread spread) {
        MultiMap headers = exchange.request.headers();
        try {
            return new ProducerHeaders(
                            headers.get(ProducerHeaders.ID),
                            headers.get(ProducerHeaders.EPOCH),
                            headers.get(ProducerHeaders.SEQ),
                            headers.get(ProducerHeaders.KEY))
                    .memberAmong(spread.members(), exchange.peer.identity());
        } catch (Problem anyMemberRefusesThem) {
            return 0;
        }
    }

    /** True if the route ends on this node, and the shard's record agrees with it. */
    boolean endsHere(StreamName name, Route route) {
        if (!shards.isHere(route.shard)) {
            return false;
        }
        if (spreads == null || (route.member < 0 && !route.mustBeWhole)) {
            return true;
        }
        LiveStream member = spreads.member(name, Math.max(0, route.member));
        return route.mustBeWhole
                ? member == null
                : member != null
                        && member.settings().spread() == route.members
                        && Objects.requireNonNull(member.membership()).isLive();
    }

    /** Adds a header that corrects the sending node's guess about the stream. */
    void correct(Exchange exchange, StreamName name, Route route, boolean accepted) {
        if (spreads == null || !shards.isHere(route.shard)) {
            return;
        }
        Spread spread = route.shard == spreads.shardOf(name, 0) ? spreads.known(name) : null;
        if (spread != null && route.member < 0) {
            exchange.response.putHeader(SPREAD, spread.text());
        } else if (!accepted && route.member >= 0) {
            exchange.response.putHeader(SPREAD, "none");
            spreads.repairMember(name, route.member);
        }
    }

    /** Writes the route into a request for another node. */
    static void write(Route route, MultiMap to) {
        if (route.member >= 0) {
            to.set(MEMBER, route.member + "/" + route.members);
        } else {
            to.remove(MEMBER);
        }
    }

    /** Applies a correction from another node's response, and removes its header. */
    void learn(StreamName name, MultiMap response) {
        String reported = spreads == null ? null : response.get(SPREAD);
        if (spreads != null && reported != null) {
            response.remove(SPREAD);
            Optional.ofNullable(Spread.parseOrNull(name, reported))
                    .ifPresentOrElse(spreads::learn, () -> spreads.forget(name));
        }
    }

    /** Finds out if the stream is spread, without asking the stream's own shard. */
    Future<Boolean> search(StreamName name) {
        SpreadMap map = spreads;
        return map == null ? Future.succeededFuture(false) : map.search(name).map(ended -> map.known(name) != null);
    }
}
