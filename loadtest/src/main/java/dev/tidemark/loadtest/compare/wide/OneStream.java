package dev.tidemark.loadtest.compare.wide;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.compare.archive.ArchiveRun;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.stream.IntStream;

/** The jobs on one stream of flights. */
final class OneStream implements Jobs {
    static final List<String> ROWS = List.of("append", "import", "export", "read", "consume", "search");

    private static final int BATCH = 10_000;
    static final String EVENT = "\"id\":\"EVT";
    private static final String RANGE = "curl -sSf -H 'Accept: application/x-ndjson' \"$STREAMS/flights/events%s\"";
    static final String ORIGIN = "\"origin\":\"DTW\"";
    private static final String FILTER = "?filter=%40.origin%3D%3D%22DTW%22";

    private final Events flights;
    private final int count;
    private final int jobs;

    OneStream(Events flights, int count) {
        this.flights = flights;
        this.count = count;
        jobs = Math.max(1, count / 100);
    }

    int count() {
        return count;
    }

    int hundredth() {
        return jobs;
    }

    @Override
    public void fill(Workbench bench) throws IOException, InterruptedException {
        Files.write(
                bench.folder.resolve("flights"),
                IntStream.range(0, count).mapToObj(flights::at).toList());
        bench.run("tidemark append flights flights; head -n " + jobs
                + " flights >hundredth; tidemark append jobs hundredth");
        ArchiveRun.foldAll(bench.server, "flights", count);
        bench.run(
                "split -l " + BATCH + " flights batch-; tidemark export flights >export; tidemark read flights >lines");
    }

    Script range() {
        return new Script("curl of the range", RANGE.formatted(""), EVENT, count);
    }

    Script search() {
        return new Script(
                "a search forwards",
                RANGE.formatted(FILTER),
                ORIGIN,
                IntStream.range(0, count)
                        .filter(place -> flights.at(place).contains(ORIGIN))
                        .count());
    }

    @Override
    public List<Row> rows() {
        String stored = ": " + count + " events";
        Script batches = new Script(
                "curl with batches of 10,000",
                "for batch in batch-*; do curl -sSf -H 'Content-Type: application/x-ndjson' -H Expect: --data-binary @$batch $STREAMS/$NEW/events; done",
                "\"duplicate\":false",
                (count + BATCH - 1) / BATCH);
        Script range = range();
        Script search = search();
        String consume = "tidemark consume jobs $NEW --until-done";
        return List.of(
                new Row("append", new Script("`append` of a file", "tidemark append $NEW flights", stored, 1), batches),
                new Row("import", new Script("`import`", "tidemark import $NEW export", stored, 1), batches),
                new Row("export", new Script("`export`", "tidemark export flights", EVENT, count), range),
                new Row("read", new Script("`read`", "tidemark read flights", EVENT, count), range),
                new Row(
                        "consume",
                        new Script("`consume` that prints a hundredth", consume, EVENT, jobs),
                        new Script("the same with `--max 500`", consume + " --max 500", EVENT, jobs)),
                new Row(
                        "search",
                        new Script(
                                "a search backwards", RANGE.formatted(FILTER + "&order=desc"), ORIGIN, search.times()),
                        search));
    }

    /** The output of a program that has read all flights. */
    String distance() {
        return "distance "
                + IntStream.range(0, count)
                        .mapToLong(place ->
                                Long.parseLong(flights.at(place).replaceFirst(".*\"distance\":(\\d+).*", "$1")))
                        .sum()
                + ".";
    }
}
