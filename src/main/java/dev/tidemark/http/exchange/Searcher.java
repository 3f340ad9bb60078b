package dev.tidemark.http.exchange;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Reads;
import dev.tidemark.search.Search;
import java.util.function.BooleanSupplier;

/** The client of a request, as a search sees it. */
public final class Searcher implements Search.Client {
    private final Exchange exchange;
    private final BooleanSupplier isThere;

    private Searcher(Exchange exchange, BooleanSupplier isThere) {
        this.exchange = exchange;
        this.isThere = isThere;
    }

    /** Returns a client that counts as connected until its request has a response or is abandoned. */
    public static Search.Client untilResponseEnds(Exchange exchange) {
        return new Searcher(exchange, () -> !exchange.hasEnded());
    }

    /** Creates the search of a read or a tail, which stops when the request has a response or is abandoned. */
    public static Search search(Exchange exchange, Reads reads, StreamName name, Filter filter) {
        return new Search(
                reads,
                name,
                filter,
                untilResponseEnds(exchange),
                exchange.edge.searchMetrics,
                exchange.peer.backPressure.clients());
    }

    /** Creates the search of a subscription, which stops when {@code isThere} returns false. */
    public static Search search(
            Exchange exchange, Reads reads, StreamName name, Filter filter, BooleanSupplier isThere) {
        return new Search(
                reads,
                name,
                filter,
                new Searcher(exchange, isThere),
                exchange.edge.searchMetrics,
                exchange.peer.backPressure.clients());
    }

    @Override
    public void later(Runnable step) {
        exchange.later(step);
    }

    @Override
    public boolean isConnected() {
        return isThere.getAsBoolean();
    }

    @Override
    public void skipped(long bytes) {
        if (exchange.countsBytes()) {
            exchange.edge.limits.used(exchange.client(), bytes);
        }
    }
}
