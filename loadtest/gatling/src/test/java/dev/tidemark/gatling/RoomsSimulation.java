package dev.tidemark.gatling;

import static io.gatling.javaapi.core.CoreDsl.StringBody;
import static io.gatling.javaapi.core.CoreDsl.asLongAs;
import static io.gatling.javaapi.core.CoreDsl.constantUsersPerSec;
import static io.gatling.javaapi.core.CoreDsl.details;
import static io.gatling.javaapi.core.CoreDsl.doIf;
import static io.gatling.javaapi.core.CoreDsl.dummy;
import static io.gatling.javaapi.core.CoreDsl.exec;
import static io.gatling.javaapi.core.CoreDsl.jsonPath;
import static io.gatling.javaapi.core.CoreDsl.nothingFor;
import static io.gatling.javaapi.core.CoreDsl.pause;
import static io.gatling.javaapi.core.CoreDsl.rampUsers;
import static io.gatling.javaapi.core.CoreDsl.scenario;
import static io.gatling.javaapi.http.HttpDsl.http;
import static io.gatling.javaapi.http.HttpDsl.status;
import static io.gatling.javaapi.http.HttpDsl.ws;

import io.gatling.javaapi.core.Assertion;
import io.gatling.javaapi.core.ChainBuilder;
import io.gatling.javaapi.core.PopulationBuilder;
import io.gatling.javaapi.core.Session;
import io.gatling.javaapi.http.HttpRequestActionBuilder;
import io.gatling.javaapi.http.WsFrameCheck;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * WebSocket subscribers with appends of one event each beside them: every subscriber must get {@code hello}, {@code caught_up} and every
 * event of its room, each once and in order. A room is a stream, and the appends go to the rooms in turn.
 */
abstract class RoomsSimulation extends TidemarkSimulation {
    private static final String COMPLETE = "every event came";
    private static final String INBOX = "inbox";
    private static final String LATENCY = "latency";
    private static final String ROOM = "room";
    private static final int CONNECTS_PER_SECOND = 400;
    /** How long messages may wait to be looked at before some are lost. */
    private static final int BUFFERED_SECONDS = 10;

    private final int rate;
    private final Deliveries deliveries;

    /** @param rate appends a second, of all rooms together */
    RoomsSimulation(int rate) {
        this.rate = rate;
        deliveries =
                new Deliveries(rate * Options.warmUp().plus(Options.duration()).toSeconds());
    }

    /** Sets the simulation up, with the subscribers spread evenly over streams that exist. */
    final void follow(List<String> rooms, int subscribers) {
        // Time for all of them to connect before the first append.
        Duration connecting = Duration.ofSeconds(3 + 2 * subscribers / CONNECTS_PER_SECOND);
        List<Assertion> assertions = new ArrayList<>(nothingFailed());
        assertions.add(details(COMPLETE).successfulRequests().count().is((long) subscribers));
        setUp(subscriptions(rooms, subscribers), appends(inTurn(rooms), connecting))
                .protocols(
                        protocol().wsUnmatchedInboundMessageBufferSize(1_000 + BUFFERED_SECONDS * rate / rooms.size()))
                .assertions(assertions);
    }

    @Override
    public void after() {
        super.after();
        System.out.println(deliveries.summary());
    }

    private static Iterator<Map<String, Object>> inTurn(List<String> rooms) {
        return Stream.iterate(0, room -> (room + 1) % rooms.size())
                .map(room -> Map.<String, Object>of(ROOM, room, "stream", rooms.get(room)))
                .iterator();
    }

    private PopulationBuilder subscriptions(List<String> rooms, int subscribers) {
        // A subscriber looks at its messages no more often than its room gets one.
        Duration period = Duration.ofMillis(Math.max(100, 1_000L * rooms.size() / rate));
        return scenario("subscribe")
                .feed(inTurn(rooms))
                .exec(session -> session.set(INBOX, new Inbox(deliveries, session.getInt(ROOM), rooms.size())))
                .exec(ws("connect")
                        .connect("/v1/streams/#{stream}/subscribe?after=latest")
                        .await(10)
                        .on(first("hello"))
                        .await(10)
                        .on(first("caught_up")))
                .exitHereIfFailed()
                .exec(asLongAs(session -> !inbox(session).isDone()).on(pause(period), drain()))
                .exec(dummy(COMPLETE, 0).withSuccess(session -> inbox(session).isComplete()))
                .exec(ws("close").close())
                .injectOpen(rampUsers(subscribers).during(subscribers / CONNECTS_PER_SECOND));
    }

    private static WsFrameCheck first(String type) {
        return ws.checkTextMessage(type).check(jsonPath("$.type").is(type));
    }

    /** Looks at what has come, and puts one of the latencies into the report: it takes its time for each. */
    private static ChainBuilder drain() {
        return exec(ws.processUnmatchedMessages((messages, session) ->
                        session.set(LATENCY, inbox(session).take(messages))))
                .exec(doIf(session -> session.getInt(LATENCY) >= 0)
                        .then(exec(dummy("append to delivery (a sample)", session -> session.getInt(LATENCY)))));
    }

    private static Inbox inbox(Session session) {
        return Objects.requireNonNull(session.get(INBOX));
    }

    private PopulationBuilder appends(Iterator<Map<String, Object>> rooms, Duration connecting) {
        HttpRequestActionBuilder append = http("append an event")
                .post("/v1/streams/#{stream}/events")
                .header("Content-Type", "application/json")
                .body(StringBody(session -> Payloads.event(session.getInt(ROOM))))
                .check(status().is(201));
        return scenario("append (warm-up)")
                .feed(rooms)
                .exec(append.silent())
                .exec(this::answered)
                .injectOpen(nothingFor(connecting), constantUsersPerSec(rate).during(Options.warmUp()))
                .andThen(scenario("append")
                        .feed(rooms)
                        .exec(this::begun)
                        .exec(append)
                        .exec(this::answered)
                        .injectOpen(constantUsersPerSec(rate).during(Options.duration())));
    }

    private Session begun(Session session) {
        deliveries.count();
        return session;
    }

    private Session answered(Session session) {
        deliveries.answered(!session.isFailed());
        return session;
    }
}
