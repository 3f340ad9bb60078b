package dev.tidemark.cli;

import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Event;
import dev.tidemark.client.EventReader;
import dev.tidemark.client.Follow;
import dev.tidemark.client.Group;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.ReadRange;
import dev.tidemark.client.Subscription;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.server.Server;
import dev.tidemark.server.ServerClasses;
import dev.tidemark.server.config.Configuration;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.server.config.ConfigurationLoader;
import dev.tidemark.server.config.LogFormat;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * The training run for {@link ServerClasses}: starts a server on a scratch directory, makes the usual requests, and does so again on the
 * stored streams. The JVM records the classes that this loads.
 */
@SuppressWarnings({"UnusedVariable", "try"}) // only the loaded classes matter
final class ServerTraining {
    private static final List<NewEvent> EVENTS = Collections.nCopies(100, NewEvent.json("{\"a\":1}"));
    private static final long EVENT_WAIT_SECONDS = 10;

    private ServerTraining() {}

    /** @param args the data directory */
    public static void main(String[] args) throws IOException, InterruptedException {
        int unused = Main.run(new String[] {"serve", "--help"}, Terminal.ofProcess());
        Configuration configuration = ConfigurationLoader.load(
                null,
                Map.of(),
                Map.of(ConfigurationKey.DATA, args[0], ConfigurationKey.HTTP_PORT, "0"),
                Configuration.Start.NORMAL);
        LogFormat.use(configuration);
        for (int start = 0; start < 2; start++) {
            Server server = Server.start(configuration);
            try (TidemarkClient client = TidemarkClient.at(server.url())) {
                use(client);
                followOverWebSocket(server.url());
            } finally {
                server.stop();
            }
        }
        System.exit(0);
    }

    private static void use(TidemarkClient client) throws IOException, InterruptedException {
        var many = client.appendMany(Map.of("all/a", EVENTS.subList(0, 1), "all/b", EVENTS.subList(0, 1)));
        boolean isNew = client.create("collection", Map.of("collect", "all/"));
        var one = client.producer("all/a").append(EVENTS.get(0));
        var batch = client.producer("all/b").append(EVENTS);
        var tail = client.tail("all/a", 10);
        long tails = client.tails("all/", 1).count() + client.streams("").count();
        try (InputStream folded = client.call("POST", Map.of(), "streams", "all/b", "fold");
                EventReader read = client.read("all/b", ReadRange.all())) {
            long bytes = folded.transferTo(OutputStream.nullOutputStream())
                    + read.stream().count();
        }
        Group group = client.group("all/b", "group");
        boolean isNewGroup = group.create(Map.of());
        var settled = group.ack(group.take("consumer", 10, Duration.ZERO).events().stream()
                .map(Event::id)
                .toList());
        CountDownLatch delivered = new CountDownLatch(1);
        try (Subscription subscription = client.subscribe("all/a", Follow.earliest(), event -> delivered.countDown())) {
            boolean isInTime = delivered.await(EVENT_WAIT_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Pages are the first to come back after a restart. */
    private static void followOverWebSocket(String url) throws InterruptedException {
        CountDownLatch caughtUp = new CountDownLatch(1);
        URI target = URI.create(url.replaceFirst("^http", "ws") + "/v1/streams/all%2Fa/subscribe?tail=1");
        var socket = HttpClient.newHttpClient().newWebSocketBuilder().buildAsync(target, new WebSocket.Listener() {
            @Override
            public CompletionStage<?> onText(WebSocket from, CharSequence text, boolean last) {
                if (text.toString().contains("caught_up")) {
                    caughtUp.countDown();
                }
                return WebSocket.Listener.super.onText(from, text, last);
            }
        });
        boolean isInTime = caughtUp.await(EVENT_WAIT_SECONDS, TimeUnit.SECONDS);
    }
}
