package dev.tidemark.client;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The nodes of a cluster that a client calls besides its own URL. The server names their addresses, and the client sends them its token. So an address is used
 * only under the rules of {@link TidemarkClient.Builder#direct}. Thread-safe.
 */
final class Nodes {
    /** Time for which the client avoids a node that it couldn't use. */
    static final long AVOID_NS = TimeUnit.SECONDS.toNanos(30);

    private static final int KNOWN_MAX = 1_000;
    private static final Pattern ADDRESS =
            Pattern.compile("(https?)://([\\w.-]{1,253}|\\[[\\p{XDigit}:.]{2,45}])(?::[1-9]\\d{0,4})?");
    private static final Pattern LOOPBACK =
            Pattern.compile("(?i)https?://(localhost|127\\.[\\d.]+|0\\.0\\.0\\.0|\\[[0:]+1?])(:\\d+)?");
    /** Threads for requests that run in parallel. On two processors, {@code sendAsync} would start a thread for each. */
    static final ExecutorService SENDERS =
            new ThreadPoolExecutor(0, Integer.MAX_VALUE, 10, TimeUnit.SECONDS, new SynchronousQueue<>(), Nodes::daemon);

    /** The client's own URL. */
    final Http home;

    final Time time;
    /** False if the client calls nothing but its own URL. */
    final boolean enabled;

    private final Map<String, Http> known = new ConcurrentHashMap<>();
    private final Map<String, Long> avoidedSinceNs = new ConcurrentHashMap<>();

    Nodes(Http home, Time time, boolean direct) {
        this.home = home;
        this.time = time;
        // A path prefix indicates a proxy, and the nodes behind a proxy aren't meant to be called directly.
        enabled = direct && URI.create(home.toString()).getRawPath().isEmpty();
    }

    /** Returns the node at an address that the server has named; null if the address isn't allowed, or is being avoided. */
    @Nullable
    Http at(String url) {
        if (url.equals(home.toString())) {
            return home;
        }
        Long sinceNs = avoidedSinceNs.get(url);
        if (!enabled || (sinceNs != null && time.nowNs() - sinceNs < AVOID_NS)) {
            return null;
        }
        Http node = known.get(url);
        if (node == null && isAllowed(url)) {
            node = home.at(URI.create(url));
            putBounded(known, url, node);
        }
        return node;
    }

    private boolean isAllowed(String url) {
        Matcher parts = ADDRESS.matcher(url);
        if (!parts.matches()) {
            return false;
        }
        URI address;
        try {
            address = new URI(url);
        } catch (URISyntaxException e) {
            return false;
        }
        String own = home.toString();
        return (address.getHost() != null || Http.hostWithUnderscore(address) != null)
                && address.getPort() <= 0xffff
                && (parts.group(1).equals("https") || own.startsWith("http:"))
                && (!LOOPBACK.matcher(url).matches() || LOOPBACK.matcher(own).matches());
    }

    /** Avoids a node for {@link #AVOID_NS}. */
    void avoid(Http node) {
        putBounded(avoidedSinceNs, node.toString(), time.nowNs());
    }

    /** Puts an entry into a cache. A full cache is cleared first. */
    static <V> void putBounded(Map<String, V> cache, String key, V value) {
        if (cache.size() >= KNOWN_MAX && !cache.containsKey(key)) {
            cache.clear();
        }
        cache.put(key, value);
    }

    static Thread daemon(Runnable requests) {
        Thread thread = new Thread(requests, "tidemark-request");
        thread.setDaemon(true);
        return thread;
    }

    /** Runs a request on a daemon thread. */
    static Future<?> inBackground(Runnable request) {
        return SENDERS.submit(request);
    }
}
