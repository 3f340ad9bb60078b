package dev.tidemark.http;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.Searcher;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.search.Buckets;
import dev.tidemark.search.Buckets.Bucket;
import dev.tidemark.search.TimeCount;
import java.util.List;

/** {@code GET /v1/streams/{stream}/counts}: the numbers of events over time. */
final class CountsRoute {
    private static final List<String> PARAMETERS = List.of("from", "to", "buckets", MemberRoutes.MEMBER);

    private final Backend backend;

    CountsRoute(Backend backend) {
        this.backend = backend;
    }

    void handle(Exchange exchange, StreamName name) {
        Parameters parameters = Parameters.of(exchange.target.query(), PARAMETERS);
        Long fromMs = parameters.timeMs("from");
        Long toMs = parameters.timeMs("to");
        int most = (int) parameters.number("buckets", TimeCount.BUCKETS_DEFAULT, 1, TimeCount.BUCKETS_MAX);
        exchange.on(
                exchange.page(
                        exchange.pieceBytes(),
                        1,
                        () -> TimeCount.of(
                                MemberRoutes.backendFor(backend, name, parameters)
                                        .reads(),
                                name,
                                Searcher.untilResponseEnds(exchange),
                                fromMs,
                                toMs,
                                most,
                                exchange.wallMs())),
                buckets -> exchange.json(200, json(name, buckets)));
    }

    private static JsonOut json(StreamName name, Buckets buckets) {
        List<Bucket> all = buckets.all();
        JsonOut json = new JsonOut(512 + 80 * all.size());
        json.ascii("{\"stream\":").string(name.value());
        json.ascii(",\"from\":").number(buckets.fromMs());
        json.ascii(",\"to\":").number(buckets.toMs());
        json.ascii(",\"step_ms\":").number(buckets.stepMs());
        json.ascii(",\"exact\":").bool(all.stream().allMatch(Bucket::exact));
        json.ascii(",\"complete\":").bool(all.stream().allMatch(Bucket::complete));
        json.ascii(",\"buckets\":[");
        for (int i = 0; i < all.size(); i++) {
            Bucket bucket = all.get(i);
            json.ascii(i == 0 ? "{" : ",{").ascii("\"from\":").number(bucket.fromMs());
            json.ascii(",\"events\":").number(bucket.events());
            json.ascii(",\"exact\":").bool(bucket.exact());
            json.ascii(",\"complete\":").bool(bucket.complete()).ascii("}");
        }
        return json.ascii("]}");
    }
}
