package dev.tidemark.loadtest.compare.summaries;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.system.Programs;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Counts the delayed flights by time and origin, with their distances. Each way must find as many as were appended. */
final class DelayCounts {
    private static final int BUCKETS = 96;
    private static final String QUERY =
            "counts?buckets=" + BUCKETS + "&filter=%40.delay%3E0&value=%40.distance&by=%40.origin";
    private static final Pattern NEXT = Pattern.compile("\"next\":\"([^\"]+)\"");
    private static final Pattern BUCKET = Pattern.compile("\"events\":(\\d+),\"exact\"");
    private static final Pattern DELAYED = Pattern.compile("\"delay\":[1-9]");
    private static final Pattern CPU = Pattern.compile("user ([\\d.]+) sys ([\\d.]+)");

    private final KeyedFlights stream;
    private final long delayed;

    DelayCounts(KeyedFlights stream) {
        this.stream = stream;
        delayed = IntStream.range(0, stream.count())
                .filter(place -> DELAYED.matcher(stream.flights().at(place)).find())
                .count();
    }

    /** CPU seconds of the server and its Redis. */
    double inTidemark() throws IOException {
        double before = stream.server().cpuSeconds();
        long found = 0;
        try (Http http = stream.server().connect()) {
            for (String after = ""; after != null; ) {
                String text =
                        http.expect(200, Http.get(stream.path(QUERY + after))).text();
                found += BUCKET.matcher(text)
                        .results()
                        .mapToLong(bucket -> Long.parseLong(bucket.group(1)))
                        .sum();
                Matcher next = NEXT.matcher(text);
                after = next.find() ? "&after=" + next.group(1) : null;
            }
        }
        expect("Tidemark", found);
        return stream.server().cpuSeconds() - before;
    }

    /** Writes the stream as {@code tidemark export} does. */
    void export(CompareOptions options, Path file) throws IOException, InterruptedException {
        Process export = new ProcessBuilder(
                        Tidemark.javaExecutable(),
                        "-jar",
                        options.jar().toString(),
                        "export",
                        stream.stream(),
                        "--url",
                        "http://127.0.0.1:" + stream.server().port())
                .redirectOutput(file.toFile())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        if (export.waitFor() != 0) {
            throw new IOException("the export ended with " + export.exitValue());
        }
    }

    /** CPU seconds of DuckDB's query, which is told the columns that it needs. */
    double inDuckDb(Path duckDb, Path export) throws IOException, InterruptedException {
        String query =
                "SELECT sum(n), sum(total), min(least), max(most) FROM (SELECT count(*) n, sum(data.distance) total, min(data.distance) least, max(data.distance) most FROM read_ndjson('"
                        + export
                        + "', columns={\"at\": 'BIGINT', data: 'STRUCT(delay INTEGER, distance INTEGER, origin VARCHAR)'}) WHERE data.delay > 0 GROUP BY \"at\" // 1000, data.origin)";
        String output = Programs.output(List.of(
                "bash",
                "-c",
                "TIMEFORMAT='user %U sys %S'; time \"$0\" -csv -noheader -c \"$1\"",
                duckDb.toString(),
                query));
        Matcher cpu = CPU.matcher(output);
        if (!cpu.find()) {
            throw new IOException("DuckDB printed " + output);
        }
        expect("DuckDB", Long.parseLong(output.substring(0, output.indexOf(','))));
        return Double.parseDouble(cpu.group(1)) + Double.parseDouble(cpu.group(2));
    }

    private void expect(String way, long found) throws IOException {
        if (found != delayed) {
            throw new IOException(way + " counted " + found + " flights instead of " + delayed);
        }
    }
}
