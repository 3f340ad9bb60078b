package dev.tidemark.loadtest.compare.cluster;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.compare.report.Table;
import dev.tidemark.loadtest.compare.report.Unit;
import dev.tidemark.loadtest.driver.Crowd;
import dev.tidemark.loadtest.system.Deployment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Thousands of subscribers of one stream on all nodes, whose owner is killed while events are on their way to them. */
final class OwnerKill {
    private static final int SUBSCRIBERS_A_NODE = 3_000;

    /** Events that all have before connections are counted. */
    private static final int EVENTS_FIRST = 25;

    private static final int EVENTS_AT_KILL = 50;
    private static final int EVENTS = 100;
    private static final long RETRY_SECONDS_MAX = 60;
    private static final long RETRY_MS = 100;

    private final Deployment cluster;
    private final int owner;
    private final String stream;
    private final Events events;

    /** @param cluster new nodes, which keep no connections from forwarded requests */
    OwnerKill(Deployment cluster, Events events) throws IOException {
        this.events = events;
        this.cluster = cluster;
        owner = cluster.ports().get(0);
        stream = cluster.createAt(owner, "followed", "{}");
    }

    String run() throws IOException, InterruptedException {
        List<Integer> ports = cluster.ports();
        try (Crowd crowd = new Crowd()) {
            append(owner, 0, 1);
            for (int port : ports) {
                crowd.subscribe(port, stream, SUBSCRIBERS_A_NODE);
            }
            crowd.await(1);
            append(owner, 1, EVENTS_FIRST);
            crowd.await(EVENTS_FIRST);
            List<List<String>> rows = new ArrayList<>();
            for (int port : ports) {
                rows.add(new ArrayList<>(List.of(
                        port == owner ? "the owner" : "another",
                        count(crowd.exact(port, EVENTS_FIRST)),
                        port == owner ? "" : count(cluster.connections(port, owner)))));
            }

            append(owner, EVENTS_FIRST, EVENTS_AT_KILL);
            cluster.kill(owner);
            long killedNs = System.nanoTime();
            append(ports.get(1), EVENTS_AT_KILL, EVENTS_AT_KILL + 1);
            crowd.await(EVENTS_AT_KILL + 1);
            double pause = (System.nanoTime() - killedNs) / 1e9;
            append(ports.get(1), EVENTS_AT_KILL + 1, EVENTS);
            crowd.await(EVENTS);

            Table table = new Table(
                    "node",
                    "subscribers",
                    "connections to the owner",
                    "disconnected by the kill",
                    "got all " + EVENTS + " events once and in order");
            for (int port : ports) {
                List<String> row = rows.get(ports.indexOf(port));
                row.addAll(List.of(count(crowd.disconnected(port)), count(crowd.exact(port, EVENTS))));
                table.row(row.toArray(String[]::new));
            }
            return table + "\nFrom the kill until all who were still connected had the next event: "
                    + Unit.SECONDS.shown(pause) + ".\n";
        }
    }

    private static String count(long count) {
        return String.format(Locale.ROOT, "%,d", count);
    }

    /** Appends the events with these numbers, each exactly once, also during a take-over. */
    private void append(int port, int from, int to) throws IOException, InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(RETRY_SECONDS_MAX);
        try (Http http = new Http(port)) {
            for (int number = from; number < to; number++) {
                byte[] request = Http.request(
                        "POST",
                        "/v1/streams/" + stream + "/events",
                        List.of("Idempotency-Key: event-" + number),
                        "application/json",
                        events.numbered(number));
                for (Http.Answer answer = http.send(request); answer.status() / 100 != 2; answer = http.send(request)) {
                    if (answer.status() != 503 || System.nanoTime() - end > 0) {
                        throw new IOException("an append got " + answer.status() + ": " + answer.text());
                    }
                    Thread.sleep(RETRY_MS);
                }
            }
        }
    }
}
