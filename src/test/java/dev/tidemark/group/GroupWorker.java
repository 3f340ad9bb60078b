package dev.tidemark.group;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonObject;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.Supplier;

/**
 * A worker of a group, with a thread and a connection of its own. If the server fails, the worker connects again, and repeats the
 * acknowledgements that got no answer. If the worker is killed, its connection breaks wherever it stands, and all that it holds is forgotten.
 */
final class GroupWorker {
    private static final int PATIENCE_MS = 60_000;

    private final String name;
    private final String group;
    private final Supplier<String> urls;
    private final GroupWork work;
    private final Random random;
    private final Thread thread = new Thread(this::run, "group-worker");

    private volatile boolean killed;
    private volatile Socket socket = new Socket();
    private InputStream in = InputStream.nullInputStream();
    private String host = "";

    /** Processed events whose acknowledgement has no answer yet. */
    private List<JsonObject> done = List.of();

    /** @param group path of the group */
    GroupWorker(String name, String group, Supplier<String> urls, GroupWork work, long seed) {
        this.name = name;
        this.group = group;
        this.urls = urls;
        this.work = work;
        random = new Random(seed);
        thread.setDaemon(true);
        thread.start();
    }

    /** Returns when the worker does nothing more. */
    void kill() throws InterruptedException {
        killed = true;
        while (thread.isAlive()) {
            disconnect();
            thread.join(10);
        }
    }

    private void run() {
        while (!killed) {
            try {
                step();
            } catch (IOException e) {
                disconnect();
                socket = new Socket();
                Waiting.ms(50);
            } catch (RuntimeException e) {
                work.found(name + " failed: " + e);
                return;
            }
        }
        disconnect();
    }

    private void step() throws IOException {
        boolean slowly = work.acknowledged.get() >= work.hurryUntil;
        Waiting.ms(slowly ? 100 : 0);
        if (!done.isEmpty() && random.nextBoolean()) {
            post("ack", JsonObject.of("ids", Api.ids(done)));
            answered();
        }
        long asked = work.now();
        JsonObject taken = post(
                "take",
                JsonObject.of("max", slowly ? 1 : 1 + random.nextInt(200), "wait", "200ms", "ack", Api.ids(done)));
        List<JsonObject> events = taken.getJsonArray("events").stream()
                .map(JsonObject.class::cast)
                .toList();
        if (!Collections.disjoint(Api.ids(done), new HashSet<>(Api.ids(events)))) {
            work.found("a take gave an event that it had acknowledged: " + taken);
        }
        answered();
        work.gaps.addAndGet(
                taken.containsKey("gaps") ? taken.getJsonArray("gaps").size() : 0);
        for (JsonObject event : events) {
            work.given(number(event), event.getString("id"), event.getInteger("deliveries"), asked);
            if (event.getInteger("deliveries") >= 3 && events.size() > 1) {
                work.found(event + " didn't come alone");
            }
        }
        process(events);
    }

    private void process(List<JsonObject> events) throws IOException {
        boolean allFail = events.stream().anyMatch(event -> number(event) == work.batchPoison);
        List<JsonObject> failed = events.stream()
                .filter(event -> allFail || number(event) == work.poison)
                .toList();
        done = events.stream().filter(event -> !failed.contains(event)).toList();
        done.forEach(event -> work.processed(number(event)));
        if (!failed.isEmpty()) {
            post("release", JsonObject.of("ids", Api.ids(failed), "delay", "20ms"));
        }
    }

    private void answered() {
        done.forEach(event -> work.answered(number(event)));
        done = List.of();
    }

    private static int number(JsonObject event) {
        return event.getInteger("data");
    }

    // ---- HTTP, on a socket that another thread can close

    /** @throws IOException also for status 503 */
    private JsonObject post(String verb, JsonObject fields) throws IOException {
        if (!socket.isConnected()) {
            URI url = URI.create(urls.get());
            host = url.getAuthority();
            socket.connect(new InetSocketAddress(url.getHost(), url.getPort()));
            socket.setSoTimeout(PATIENCE_MS);
            socket.setTcpNoDelay(true);
            in = new BufferedInputStream(socket.getInputStream());
        }
        String body = fields.put("consumer", name).encode();
        String request = "POST " + group + "/" + verb + " HTTP/1.1\r\nHost: " + host
                + "\r\nContent-Type: application/json\r\nContent-Length: " + body.length() + "\r\n\r\n" + body;
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        String status = line().split(" ", 3)[1];
        int length = 0;
        for (String header = line(); !header.isEmpty(); header = line()) {
            if (header.toLowerCase(Locale.ROOT).startsWith("content-length:")) {
                length = Integer.parseInt(header.split(":", 2)[1].strip());
            }
        }
        byte[] answer = in.readNBytes(length);
        String text = new String(answer, StandardCharsets.UTF_8);
        if (answer.length < length || status.equals("503")) {
            throw new IOException(text);
        }
        if (!status.equals("200")) {
            throw new IllegalStateException(verb + " got status " + status + ": " + text);
        }
        return new JsonObject(text);
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int b = in.read(); b != '\n'; b = in.read()) {
            if (b < 0) {
                throw new EOFException();
            }
            line.append((char) b);
        }
        return line.toString().strip();
    }

    private void disconnect() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
