package dev.tidemark.loadtest.compare.wide;

import java.io.IOException;
import java.util.List;

/** Features on the flights of {@link OneStream}, each beside the same job without the feature. */
record Features(OneStream flights) implements Jobs {

    static final List<String> ROWS =
            List.of("headers", "keys", "many-streams", "newest-by", "count", "order-key", "verify");

    private static final int STREAMS = 100;

    @Override
    public void fill(Workbench bench) throws IOException, InterruptedException {
        bench.run("""
                awk 'NR % 10 == 0 { print "{\\"n\\":" NR "," substr($0, 2) }' flights >numbered
                sed 's/.*/{"data":&}/' hundredth >envelopes
                awk '{ print "{\\"stream\\":\\"many-" NR % STREAMS "\\"," substr($0, 2) }' envelopes >many
                """.replace("STREAMS", "" + STREAMS));
    }

    @Override
    public List<Row> rows() {
        String stored = ": " + flights.count() / 10 + " events";
        String append = "tidemark append $NEW numbered";
        Script plain = new Script("the same without them", append, stored, 1);
        String post =
                "for turn in $(seq 10); do curl -sSf -H 'Content-Type: application/vnd.tidemark.events+ndjson' -H Expect: --data-binary @%s; done";
        String consume = "tidemark consume jobs $NEW --until-done";
        Script search = flights.search().after("`tidemark streams`", "tidemark streams");
        return List.of(
                new Row(
                        "headers",
                        new Script("`append` of a tenth with headers", append + " --header tenant=acme", stored, 1),
                        plain),
                new Row(
                        "keys",
                        new Script("`append` of a tenth with idempotency keys", append + " --key-field @.n", stored, 1),
                        plain),
                new Row(
                        "many-streams",
                        new Script(
                                "ten appends to 100 streams each",
                                post.formatted("many $TIDEMARK_URL/v1/events"),
                                "\"duplicate\":false",
                                10L * Math.min(STREAMS, flights.hundredth())),
                        new Script(
                                "the same to one stream",
                                post.formatted("envelopes $STREAMS/$NEW/events"),
                                "\"duplicate\":false",
                                10)),
                new Row(
                        "newest-by",
                        new Script(
                                "`read --newest-by`",
                                "tidemark read flights --newest-by @.origin",
                                OneStream.ORIGIN,
                                1),
                        search),
                new Row(
                        "count",
                        new Script(
                                "`count --by`",
                                "tidemark count flights --buckets 1 --by @.origin >counts; grep -m 1 -o DFW counts",
                                "DFW",
                                1),
                        search),
                new Row(
                        "order-key",
                        new Script(
                                "`consume` of a hundredth with `order_key`",
                                consume + " --set order_key=@.origin",
                                OneStream.EVENT,
                                flights.hundredth()),
                        new Script("the same without it", consume, OneStream.EVENT, flights.hundredth())),
                new Row(
                        "verify",
                        new Script("`verify`", "tidemark verify flights", "flights: good", 1),
                        flights.range().after("`tidemark streams`", "tidemark streams")));
    }
}
