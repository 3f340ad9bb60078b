package dev.tidemark.loadtest.compare.streams;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;
import dev.tidemark.loadtest.compare.measure.Watch;
import dev.tidemark.loadtest.compare.systems.RedisTurn;
import dev.tidemark.loadtest.driver.Answers;
import dev.tidemark.loadtest.driver.ClosedLoop;
import dev.tidemark.loadtest.driver.HttpAnswers;
import dev.tidemark.loadtest.driver.NatsAnswers;
import dev.tidemark.loadtest.driver.RespAnswers;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Appends that go to numbered streams in turn, in each system's protocol.
 *
 * @param streams at most 100,000
 * @param batch events of a request, or of a pipeline
 * @param across true if each event of a batch goes to another stream
 */
public record StreamLoad(Events events, int streams, int batch, int connections, boolean across) {
    /** The beginning of the subjects in NATS. */
    static final String SUBJECT = "streams.";

    public static String path(int stream) {
        return "/v1/streams/" + StreamRequests.name(stream) + "/events";
    }

    /** Appends to Tidemark. A response with 503 counts as refused. */
    ClosedLoop http(int port, Watch watch) {
        StreamRequests requests =
                requests(across ? events.batches(batch).map(StreamLoad::many) : events.appends(path(0), batch));
        return new ClosedLoop(port, number -> {
            HttpAnswers answers = HttpAnswers.orRefused(201);
            return requests.talk(number, "", 1, bytes -> {
                long before = answers.refused();
                int completed = answers.completed(bytes);
                long refused = answers.refused() - before;
                watch.refused(refused * batch);
                watch.count((completed - refused) * batch);
                return completed;
            });
        });
    }

    private static byte[] many(List<String> batch) {
        byte[] body =
                joined(batch, event -> "{\"stream\":\"" + StreamRequests.name(0) + "\",\"data\":" + event + "}\n");
        return Http.request("POST", "/v1/events", "application/vnd.tidemark.events+ndjson", body);
    }

    /**
     * Pipelines of XADD.
     *
     * @param gate runs before each pipeline, and may hold up all connections
     */
    ClosedLoop resp(int port, Watch watch, Runnable gate) {
        StreamRequests requests = requests(RedisTurn.xadds(StreamRequests.name(0), events, batch));
        return new ClosedLoop(port, number -> {
            ClosedLoop.Talk talk = requests.talk(number, "", batch, counted(new RespAnswers(), watch));
            return new ClosedLoop.Talk(talk.greeting(), talk.request(), talk.answers(), bytes -> {
                gate.run();
                talk.change().in(bytes);
            });
        });
    }

    /** Publishes to JetStream, with an inbox for each connection's acknowledgements. */
    ClosedLoop nats(int port, Watch watch) {
        String head = "PUB " + SUBJECT + StreamRequests.name(0) + " " + StreamRequests.inbox(0) + " ";
        StreamRequests requests = requests(events.batches(batch)
                .map(all -> joined(all, event -> head + Events.bytes(event).length + "\r\n" + event + "\r\n")));
        return new ClosedLoop(port, number -> {
            String greeting =
                    "CONNECT {\"verbose\":false,\"pedantic\":false}\r\nSUB " + StreamRequests.inbox(number) + " 1\r\n";
            return requests.talk(number, greeting, batch, counted(new NatsAnswers(), watch));
        });
    }

    private StreamRequests requests(Ring<byte[]> toFirstStream) {
        return new StreamRequests(toFirstStream.all(), streams, across);
    }

    private static byte[] joined(List<String> batch, Function<String, String> text) {
        return Events.bytes(batch.stream().map(text).collect(Collectors.joining()));
    }

    private static Answers counted(Answers answers, Watch watch) {
        return bytes -> {
            int completed = answers.completed(bytes);
            watch.count(completed);
            return completed;
        };
    }
}
