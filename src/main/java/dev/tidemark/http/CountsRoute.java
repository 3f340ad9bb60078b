package dev.tidemark.http;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.filter.Measure;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.Searcher;
import dev.tidemark.http.json.CountsJson;
import dev.tidemark.read.Reads;
import dev.tidemark.search.CopyPaths;
import dev.tidemark.search.ScanCount;
import dev.tidemark.search.TimeCount;
import java.util.List;
import java.util.stream.Stream;

/** {@code GET /v1/streams/{stream}/counts}: the numbers of events over time. */
final class CountsRoute {
    private static final List<String> PARAMETERS =
            List.of("from", "to", "buckets", "filter", Measure.VALUE, Measure.BY, "after", MemberRoutes.MEMBER);

    private final Backend backend;

    CountsRoute(Backend backend) {
        this.backend = backend;
    }

    void handle(Exchange exchange, StreamName name) {
        Parameters parameters = Parameters.of(exchange.target.query(), PARAMETERS);
        Long fromMs = parameters.timeMs("from");
        Long toMs = parameters.timeMs("to");
        int most = (int) parameters.number("buckets", TimeCount.BUCKETS_DEFAULT, 1, TimeCount.BUCKETS_MAX);
        Reads reads = MemberRoutes.backendFor(backend, name, parameters).reads();

        if (Stream.of("filter", Measure.VALUE, Measure.BY).anyMatch(scans -> parameters.text(scans) != null)) {
            Measure measure =
                    new Measure(parameters.text("filter"), parameters.text(Measure.VALUE), parameters.text(Measure.BY));
            scan(exchange, reads, name, new ScanCount.Request(measure, fromMs, toMs, most, parameters.text("after")));
        } else if (parameters.text("after") != null) {
            throw Problem.badParameter(
                    "after", "'after' continues a count with 'filter', 'value' or 'by'; send these again");
        } else {
            exchange.on(
                    exchange.page(
                            exchange.pieceBytes(),
                            1,
                            () -> TimeCount.of(
                                    reads,
                                    name,
                                    Searcher.untilResponseEnds(exchange),
                                    fromMs,
                                    toMs,
                                    most,
                                    exchange.wallMs())),
                    buckets -> exchange.json(200, CountsJson.of(name, buckets)));
        }
    }

    private static void scan(Exchange exchange, Reads reads, StreamName name, ScanCount.Request request) {
        exchange.on(
                CopyPaths.hint(reads, name, request.measure().firstNames()),
                hint -> exchange.on(
                        Searcher.count(exchange, reads, name, request),
                        counted -> exchange.json(200, CountsJson.of(name, request.measure(), counted, hint))));
    }
}
