package dev.tidemark.client.scenarios;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.proxy.TcpProxy;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Gives a client one address across restarts. Like nginx, it passes a request on once the whole has arrived. A path may begin with {@code /as/NAME}, to look like another server. Fault model: a response is swallowed; the line is
 * slow; open connections go silent, or close at their next request; streamed responses are buffered; a size is refused; the proxy responds in the server's place,
 * before or after the server has got the request.
 */
public final class FaultyProxy extends TcpProxy {
    private record Loss(String text, Runnable meanwhile) {}

    private record Replacement(String text, int bodyBytesMin, int status, AtomicInteger left) {}

    private static final class Link {
        final Socket client;
        volatile boolean isDead;
        volatile boolean closesAtRequest;
        volatile boolean hasClientLeft;
        /** 0 to pass the server's response. */
        volatile int replacedBy;

        Link(Socket client) {
            this.client = client;
        }
    }

    private static final int KEPT_CHARS = 32 << 10;
    private static final Pattern LENGTH = Pattern.compile("(?i)\r\ncontent-length: *(\\d+)");
    private static final Pattern UNFRAMED = Pattern.compile("(?i)\r\n(upgrade: websocket|transfer-encoding:)");
    private static final String PAGE =
            "HTTP/1.1 %d Proxy\r\nLocation: /maintenance\r\nContent-Type: text/html\r\nContent-Length: 3\r\nConnection: close\r\n\r\n<p>";

    /** 0 for no limit. */
    volatile int bytesPerSecond;
    /** True to hold a streamed response back until its end, as a compressing proxy does, unless the response forbids that. */
    volatile boolean buffers;

    volatile boolean losesAll;
    /** Runs before the client gets a response that contains "401"; null for nothing. */
    volatile Runnable beforeUnauthorized;

    private final Supplier<String> serverUrl;
    private final AtomicReference<Loss> planned = new AtomicReference<>();
    private final AtomicReference<Replacement> replacement = new AtomicReference<>();
    private final AtomicLong responseBytes = new AtomicLong();

    private final Set<Link> links = ConcurrentHashMap.newKeySet();
    private final AtomicLong lineFreeNs = new AtomicLong(System.nanoTime());
    private final AtomicInteger strikes = new AtomicInteger();
    private final AtomicInteger standIns = new AtomicInteger();
    /** A fault for the connection of the next request, in case the client has closed its idle ones. */
    private final AtomicReference<Consumer<Link>> ofNextRequest = new AtomicReference<>();

    private volatile int standInStatus;
    private volatile int bodyBytesMax = Integer.MAX_VALUE;
    private volatile int sizeStatus;

    private final StringBuilder lastResponses = new StringBuilder();

    FaultyProxy(Supplier<String> serverUrl, ServerSocket listener) {
        super(listener);
        this.serverUrl = serverUrl;
        start();
    }

    /** A proxy for plain HTTP, without a driver. */
    public static FaultyProxy before(Supplier<String> serverUrl) throws IOException {
        return new FaultyProxy(serverUrl, new Entrance().listen());
    }

    /** Loses the next response that contains the text. Its client waits until {@code meanwhile} has run. */
    void lose(String text, Runnable meanwhile) {
        planned.set(new Loss(text, meanwhile));
    }

    boolean hasLost() {
        return planned.get() == null;
    }

    /** Drops all bytes of the open connections, as a firewall does after its failover. New connections work. */
    void dropSilently() {
        strikeOpenLinks(link -> link.isDead = true);
    }

    void closeAtNextRequest() {
        strikeOpenLinks(link -> link.closesAtRequest = true);
    }

    private void strikeOpenLinks(Consumer<Link> fault) {
        links.forEach(fault);
        ofNextRequest.set(fault);
    }

    void refuseBodies(int bytesMax, int status) {
        sizeStatus = status;
        bodyBytesMax = bytesMax;
    }

    /** Passes on the next request with so large a body, and replaces its response with a page. */
    public void replaceResponse(int bodyBytesMin, int status) {
        replaceResponses("", bodyBytesMin, status, 1);
    }

    /** The same for several requests whose heads contain the text. */
    public void replaceResponses(String text, int bodyBytesMin, int status, int requests) {
        replacement.set(new Replacement(text, bodyBytesMin, status, new AtomicInteger(requests)));
    }

    /** Cuts the open connections, and responds to the next requests with a page. */
    public void standIn(int status, int requests) {
        standInStatus = status;
        strikes.set(0);
        standIns.set(requests);
        for (Link link : links) {
            assertDoesNotThrow(link.client::close);
        }
    }

    public boolean hasEndedStandIn() {
        return standIns.get() == 0;
    }

    /** Ends these faults. */
    public void heal() {
        bytesPerSecond = 0;
        buffers = false;
        bodyBytesMax = Integer.MAX_VALUE;
        standIns.set(0);
        replacement.set(null);
        ofNextRequest.set(null);
        strikes.set(0);
        for (Link link : links) {
            if (link.isDead || link.closesAtRequest) {
                assertDoesNotThrow(link.client::close);
            }
        }
    }

    /** True if a request has met one of these faults. */
    public boolean hasStruck() {
        return strikes.get() > 0;
    }

    /** Returns the number of such requests since the last call. */
    int takeStrikes() {
        return strikes.getAndSet(0);
    }

    long responseBytes() {
        return responseBytes.get();
    }

    /** The end of what the client got, for the message of a failure. */
    public synchronized String lastResponses() {
        return lastResponses.toString();
    }

    private synchronized void keep(byte[] response, int length) {
        lastResponses.append(new String(response, 0, length, ISO_8859_1));
        lastResponses.delete(0, Math.max(0, lastResponses.length() - KEPT_CHARS));
    }

    @Override
    protected int target() throws IOException {
        String url = serverUrl.get();
        if (url == null) {
            throw new IOException("the server is down");
        }
        return URI.create(url).getPort();
    }

    @Override
    protected void serve(Socket client, Socket server) throws IOException {
        Link link = new Link(client);
        links.add(link);
        run(() -> {
            try (server) {
                passRequests(link, new BufferedInputStream(client.getInputStream()), server.getOutputStream());
            } finally {
                link.hasClientLeft = true;
            }
        });
        try {
            passResponses(link, server.getInputStream());
        } finally {
            links.remove(link);
        }
    }

    private void passRequests(Link link, InputStream in, OutputStream server) throws IOException {
        for (String head; (head = headOf(in)) != null; ) {
            Matcher length = LENGTH.matcher(head);
            int bytes = length.find() ? Integer.parseInt(length.group(1)) : 0;
            byte[] body = in.readNBytes(bytes);
            throttle(head.length() + bytes);
            Optional.ofNullable(ofNextRequest.getAndSet(null)).ifPresent(fault -> fault.accept(link));
            if (link.isDead || link.closesAtRequest) {
                strikes.incrementAndGet();
            }
            if (link.closesAtRequest || body.length < bytes) {
                return;
            }
            if (link.isDead) {
                continue;
            }
            int status = statusInPlaceOf(head, bytes);
            if (status != 0) {
                link.client.getOutputStream().write(PAGE.formatted(status).getBytes(ISO_8859_1));
                return;
            }
            Replacement due = replacement.get();
            if (due != null
                    && bytes >= due.bodyBytesMin()
                    && head.contains(due.text())
                    && due.left().getAndDecrement() > 0) {
                link.replacedBy = due.status();
            }
            server.write(head.replaceFirst(" /as/[^/ ]+", " ").getBytes(ISO_8859_1));
            server.write(body);
            if (UNFRAMED.matcher(head).find()) {
                byte[] buffer = new byte[8 << 10];
                for (int count; (count = in.read(buffer)) >= 0; ) {
                    server.write(buffer, 0, link.isDead ? 0 : count);
                }
            }
        }
    }

    /** Returns 0 for a request that goes to the server. */
    private int statusInPlaceOf(String head, int bodyBytes) {
        if (head.contains(" /maintenance ")) {
            return 200;
        }
        int status = bodyBytes > bodyBytesMax
                ? sizeStatus
                : standIns.getAndUpdate(left -> Math.max(0, left - 1)) > 0 ? standInStatus : 0;
        strikes.addAndGet(status == 0 ? 0 : 1);
        return status;
    }

    private static String headOf(InputStream in) throws IOException {
        StringBuilder head = new StringBuilder();
        for (int next; (next = in.read()) >= 0; ) {
            if (head.append((char) next).indexOf("\r\n\r\n", head.length() - 4) >= 0) {
                return head.toString();
            }
        }
        return null;
    }

    private void passResponses(Link link, InputStream server) throws IOException {
        byte[] buffer = new byte[64 << 10];
        ByteArrayOutputStream held = new ByteArrayOutputStream();
        boolean holds = false;
        for (int length;
                (length = server.read(buffer, 0, bytesPerSecond > 0 ? 4 << 10 : buffer.length)) >= 0 && !losesAll; ) {
            if (link.replacedBy != 0) {
                strikes.incrementAndGet();
                link.client
                        .getOutputStream()
                        .write(PAGE.formatted(link.replacedBy).getBytes(ISO_8859_1));
                return;
            }
            String text = new String(buffer, 0, length, ISO_8859_1);
            Loss loss = planned.get();
            if (loss != null && text.contains(loss.text()) && planned.compareAndSet(loss, null)) {
                loss.meanwhile().run();
                return;
            }
            Runnable before = beforeUnauthorized;
            if (before != null && text.contains("401")) {
                before.run();
            }
            if (buffers && text.startsWith("HTTP/1.1 ")) {
                strikes.incrementAndGet();
                holds = text.contains("transfer-encoding: chunked") && !text.contains("no-transform");
            }
            held.write(buffer, 0, link.isDead ? 0 : length);
            if (!holds || text.endsWith("0\r\n\r\n")) {
                throttle(held.size());
                held.writeTo(link.client.getOutputStream());
                held.reset();
                responseBytes.addAndGet(length);
                keep(buffer, length);
            }
        }
        // A dead connection doesn't show the server's end either.
        Waiting.await().dontCatchUncaughtExceptions().until(() -> !link.isDead || link.hasClientLeft);
    }

    /** All connections and both directions share the line. */
    private void throttle(int bytes) {
        int rate = bytesPerSecond;
        if (rate > 0) {
            long nowNs = System.nanoTime();
            long untilNs = lineFreeNs.updateAndGet(freeNs -> Math.max(freeNs, nowNs) + bytes * 1_000_000_000L / rate);
            Waiting.ms((untilNs - nowNs) / 1_000_000);
        }
    }
}
