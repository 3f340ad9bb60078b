package dev.tidemark.http.exchange;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Reads;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.search.NewestBy;
import dev.tidemark.search.ScanCount;
import dev.tidemark.search.Search;
import io.vertx.core.Future;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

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
    public static Search search(
            Exchange exchange, Reads reads, StreamName name, @Nullable Filter filter, @Nullable NewestBy newestBy) {
        return search(exchange, reads, name, filter, newestBy, () -> !exchange.hasEnded());
    }

    /** Creates the search of a subscription, which stops when {@code isThere} returns false. */
    public static Search search(
            Exchange exchange,
            Reads reads,
            StreamName name,
            @Nullable Filter filter,
            @Nullable NewestBy newestBy,
            BooleanSupplier isThere) {
        return new Search(
                reads,
                name,
                filter,
                newestBy,
                new Searcher(exchange, isThere),
                exchange.edge.searchMetrics,
                exchange.peer.backPressure.clients());
    }

    public static KeyIndexes keyIndexes(Exchange exchange) {
        return exchange.edge.keyIndexes;
    }

    /** Runs a count that scans, and stops when the request has a response or is abandoned. */
    public static Future<ScanCount.Counted> count(
            Exchange exchange, Reads reads, StreamName name, ScanCount.Request request) {
        return ScanCount.of(
                reads,
                name,
                request,
                untilResponseEnds(exchange),
                exchange.peer.backPressure.clients(),
                exchange.edge.clock);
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
