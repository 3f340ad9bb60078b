package dev.tidemark.loadtest.compare.report;

/** What is measured of a system: one figure a round. */
public enum Measure {
    APPEND_BATCHES("append, batches of 500 events", Unit.EVENTS),
    APPEND_SINGLE("append, one event a request", Unit.EVENTS),
    BATCHES_CPU("CPU time an event in batches", Unit.MICROSECONDS),
    SINGLE_CPU("CPU time a single append", Unit.MICROSECONDS),
    BATCHES_DRIVER_CPU("the client's CPU time an event in batches", Unit.MICROSECONDS),
    BATCHES_WRITTEN("written to disk an event", Unit.BYTES),
    BATCHES_KEPT("kept on disk an event", Unit.BYTES),
    TAIL_10("tail, n = 10", Unit.REQUESTS),
    TAIL_100("tail, n = 100", Unit.REQUESTS),
    TAIL_10_P50("tail at 500/s, n = 10, p50", Unit.MILLISECONDS),
    TAIL_10_P99("tail at 500/s, n = 10, p99", Unit.MILLISECONDS),
    TAIL_100_P50("tail at 500/s, n = 100, p50", Unit.MILLISECONDS),
    TAIL_100_P99("tail at 500/s, n = 100, p99", Unit.MILLISECONDS),
    BUSY_TAIL_10_P50("tail at 500/s beside 5,000 events/s, n = 10, p50", Unit.MILLISECONDS),
    BUSY_TAIL_10_P99("tail at 500/s beside 5,000 events/s, n = 10, p99", Unit.MILLISECONDS),
    BUSY_TAIL_100_P50("tail at 500/s beside 5,000 events/s, n = 100, p50", Unit.MILLISECONDS),
    BUSY_TAIL_100_P99("tail at 500/s beside 5,000 events/s, n = 100, p99", Unit.MILLISECONDS),
    TO_SUBSCRIBER_P50("append to subscriber at 5,000 events/s, p50", Unit.MILLISECONDS),
    TO_SUBSCRIBER_P99("append to subscriber at 5,000 events/s, p99", Unit.MILLISECONDS),
    XADD_P50("XADD at 5,000 events/s, p50", Unit.MILLISECONDS),
    XADD_P99("XADD at 5,000 events/s, p99", Unit.MILLISECONDS),
    FAN_OUT_100("fan-out over WebSocket, 100 subscribers", Unit.DELIVERIES),
    FAN_OUT_1000("fan-out over WebSocket, 1,000 subscribers", Unit.DELIVERIES),
    APPEND_ALONE_P50("append alone, p50", Unit.MILLISECONDS),
    APPEND_ALONE_P99("append alone, p99", Unit.MILLISECONDS),
    APPEND_BESIDE_P50("append beside tails of n = 1,000 at 200/s, p50", Unit.MILLISECONDS),
    APPEND_BESIDE_P99("append beside tails of n = 1,000 at 200/s, p99", Unit.MILLISECONDS);

    private final String title;
    private final Unit unit;

    Measure(String title, Unit unit) {
        this.title = title;
        this.unit = unit;
    }

    String title() {
        return title;
    }

    public Unit unit() {
        return unit;
    }
}
