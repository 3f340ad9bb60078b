package dev.tidemark.loadtest.compare.wide;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import java.io.IOException;
import java.util.List;

/** The jobs on all streams of a server, which have a few events each. */
record SmallStreams(Events flights, int count) implements Jobs {
    static final List<String> ROWS = List.of("backup", "backup-again", "restore");

    private static final int EVENTS = 20;
    private static final String TAILS = """
            after=
            while curl -sSf "$TIDEMARK_URL/v1/tails?prefix=small-&n=20$after" >page; cat page; next=$(tail -c 200 page | grep -oP '"next":"\\K[^"]+'); do
              after="&after=$next"
            done""";

    @Override
    public void fill(Workbench bench) throws IOException, InterruptedException {
        Ring<byte[]> batches = flights.lines(EVENTS);
        try (Http http = bench.server.connect()) {
            for (int number = 0; number < count; number++) {
                Http.Answer unused = http.expect(
                        201,
                        Http.request(
                                "POST",
                                "/v1/streams/small-" + number + "/events",
                                "application/x-ndjson",
                                batches.next()));
            }
        }
        bench.run("tidemark backup backup");
    }

    @Override
    public List<Row> rows() {
        Script tails = new Script("all tails", TAILS, "\"id\":\"EVT", (long) EVENTS * count)
                .after("`tidemark streams`", "tidemark streams");
        return List.of(
                new Row("backup", new Script("`backup`", "tidemark backup $NEW", ": up to EVT", count), tails),
                new Row(
                        "backup-again",
                        new Script("`backup` without changes", "tidemark backup backup", ": 0.0 MB new", 1),
                        tails),
                new Row(
                        "restore",
                        new Script(
                                "`restore`", "tidemark restore backup --data $NEW", ": " + EVENTS + " events", count),
                        tails));
    }
}
