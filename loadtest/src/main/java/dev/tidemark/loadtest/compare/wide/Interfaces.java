package dev.tidemark.loadtest.compare.wide;

import java.io.IOException;
import java.util.List;

/** The flights of {@link OneStream} through the interfaces that aren't commands. The Redis port gets a hundredth of them, beside Redis. */
record Interfaces(OneStream flights) implements Jobs {

    static final List<String> ROWS =
            List.of("js-read", "python-read", "java-read", "event-stream", "websocket", "xrange", "xadd");

    private static final int RANGES = 20;

    @Override
    public void fill(Workbench bench) throws IOException, InterruptedException {
        bench.run("""
                tidemark append ended flights; tidemark streams finish ended
                "$JAVA_HOME/bin/javac" -proc:none -d . -cp "$JAR" "$ROOT/loadtest/clients/Read.java"
                """ + xadds("jobs", "$REDIS_PORT"));
    }

    private static String xadds(String key, String port) {
        return "sed \"s/.*/XADD " + key + " * data '&'/\" hundredth | redis-cli -p " + port + " --pipe";
    }

    @Override
    public List<Row> rows() {
        String distance = flights.distance();
        String node = "node --experimental-websocket $ROOT/loadtest/clients/read.mjs ";
        String python = "PYTHONPATH=$ROOT/src/main/python ${PYTHON:-python3} -B $ROOT/loadtest/clients/read.py ";
        Script parsed = new Script("`JSON.parse` of the same lines", node + "lines", distance, 1);
        String ranges = "redis-cli -r " + RANGES + " -p %s XRANGE jobs - +";
        long entries = (long) RANGES * flights.hundredth();
        String added = "errors: 0, replies: " + flights.hundredth();
        return List.of(
                new Row("js-read", new Script("JavaScript's `read`", node + "$TIDEMARK_URL", distance, 1), parsed),
                new Row(
                        "python-read",
                        new Script("Python's `read`", python + "$TIDEMARK_URL", distance, 1),
                        new Script("`json.loads` of the same lines", python + "lines", distance, 1)),
                new Row(
                        "java-read",
                        new Script(
                                "Java's `read`",
                                "\"$JAVA_HOME/bin/java\" -cp \"$JAR:.\" Read $TIDEMARK_URL",
                                distance,
                                1),
                        flights.range().after("the start of Java", "\"$JAVA_HOME/bin/java\" -version")),
                new Row(
                        "event-stream",
                        new Script(
                                "the history as an event stream",
                                "curl -sSf -H 'Accept: text/event-stream' \"$STREAMS/ended/events?after=earliest\"",
                                "\"origin\"",
                                flights.count()),
                        flights.range()),
                new Row(
                        "websocket",
                        new Script(
                                "JavaScript's `follow` over a WebSocket", node + "$TIDEMARK_URL follow", distance, 1),
                        parsed),
                new Row(
                        "xrange",
                        new Script("`XRANGE` of a hundredth", ranges.formatted("$RESP_PORT"), "\"origin\"", entries),
                        new Script("the same from Redis", ranges.formatted("$REDIS_PORT"), "\"origin\"", entries)),
                new Row(
                        "xadd",
                        new Script("a pipeline of `XADD` with a hundredth", xadds("$NEW", "$RESP_PORT"), added, 1),
                        new Script("the same to Redis", xadds("$NEW", "$REDIS_PORT"), added, 1)));
    }
}
