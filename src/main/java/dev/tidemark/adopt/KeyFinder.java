package dev.tidemark.adopt;

import dev.tidemark.livelog.SourceLink;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the keys of a source that match a rule. Existing keys are found by one scan after each connect, and new keys because Redis reports every change below
 * the rules' prefixes. A key's type is queried at once, even while other keys wait for their streams. So a key that is removed while it waits still gets a
 * stream, which reports the loss. Belongs to one event loop.
 */
public final class KeyFinder {
    /** Gets each key that was found. */
    @FunctionalInterface
    public interface Listener {
        /** Makes a stream for a key. False if the key isn't to be adopted, for whatever reason. */
        Future<Boolean> found(String source, String key);
    }

    private static final Logger LOG = LoggerFactory.getLogger(KeyFinder.class);
    private static final int AT_ONCE = 32;
    private static final int TYPES_AT_ONCE = 1_024;
    private static final int SKIPPED_KEPT = 10_000;
    private static final long RETRY_MS = 2_000;

    private final String source;
    private final List<KeyPattern> patterns;
    private final Predicate<String> isAdopted;
    private final Listener found;
    private final EventLoop loop;

    /** Keys whose type isn't known yet, in the order in which they were seen, and the number of queries in flight. */
    private final Map<String, Origin> untyped = new LinkedHashMap<>();

    private int typing;

    /** Keys that wait for their streams, and keys whose stream is being created. */
    private final Map<String, Origin> waiting = new LinkedHashMap<>();

    private final Map<String, Origin> underWay = new HashMap<>();

    /** Keys that aren't adopted, so that a change doesn't bring each of them up again. The oldest are forgotten. */
    private final Set<String> skipped = new LinkedHashSet<>();

    /** Keys that couldn't be adopted because of a temporary failure. */
    private final Map<String, Origin> later = new LinkedHashMap<>();

    /** The keys in {@link #later} that were streams. */
    private final Set<String> refused = new HashSet<>();

    private final LongAdder goneInAll = new LongAdder();
    private volatile int waitingInAll;
    private volatile boolean someRefused;

    private final LongAdder skippedInAll = new LongAdder();
    private @Nullable SourceLink link;
    private boolean asking;

    /** True once a search over this connection has ended. A key that is seen after that is new. */
    private boolean searched;

    /**
     * @param isAdopted true for keys that are adopted already, or must never be
     * @param loop the loop on which all methods but those for metrics are called
     */
    public KeyFinder(
            String source, List<KeyPattern> patterns, Predicate<String> isAdopted, Listener found, EventLoop loop) {
        this.source = source;
        this.patterns = List.copyOf(patterns);
        this.isAdopted = isAdopted;
        this.found = found;
        this.loop = loop;
    }

    /** Number of keys that match but weren't adopted. Any thread. */
    public long skipped() {
        return skippedInAll.sum();
    }

    /** Number of keys that match and wait for their streams. Any thread. */
    public int waiting() {
        return waitingInAll;
    }

    /** True if streams can't be made for some of these keys now. Any thread. */
    public boolean isRefused() {
        return someRefused;
    }

    /** Number of keys that were removed before a stream could be made for them. Any thread. */
    long gone() {
        return goneInAll.sum();
    }

    /** Determines how the key of a stream came to be adopted. For a stream of an earlier process, a matching rule has to suffice as evidence. */
    Origin origin(LiveStream stream, String key) {
        Origin made = underWay.get(key);
        return made != null ? made : matches(key) && stream.name().value().equals(key) ? Origin.MATCHING : Origin.NAMED;
    }

    /** The prefixes of all rules, without those that begin with another one: Redis refuses these. */
    List<String> prefixes() {
        List<String> all =
                patterns.stream().map(KeyPattern::prefix).distinct().sorted().toList();
        return all.stream()
                .filter(prefix -> all.stream().noneMatch(other -> !other.equals(prefix) && prefix.startsWith(other)))
                .toList();
    }

    /** Searches the keys that exist, over a new connection. */
    void connected(SourceLink open) {
        link = open;
        skipped.clear();
        searched = false;
        if (!open.untracked().isEmpty()) {
            LOG.warn("rules find new keys of source {} only after some seconds: {}", source, open.untracked());
        }
        search(open);
    }

    private void search(SourceLink open) {
        Future<Void> done = Future.succeededFuture();
        for (KeyPattern pattern : patterns) {
            done = done.compose(before -> search(open, pattern.forScan(), "0"));
        }
        done.onComplete(ended -> {
            if (open != link) {
                return;
            }
            searched |= ended.succeeded();
            if (ended.failed()) {
                LOG.warn(
                        "keys of source {} can't be searched: {}",
                        source,
                        ended.cause().getMessage());
            }
            if (ended.failed() || !open.untracked().isEmpty()) {
                loop.schedule(RETRY_MS, () -> {
                    if (open == link) {
                        search(open);
                    }
                });
            }
        });
    }

    private Future<Void> search(SourceLink open, String pattern, String cursor) {
        return open.scan(pattern, cursor).compose(some -> {
            some.keys().forEach(this::exists);
            next();
            return some.cursor().equals("0") ? Future.succeededFuture() : search(open, pattern, some.cursor());
        });
    }

    private boolean matches(String key) {
        return patterns.stream().anyMatch(pattern -> pattern.matches(key));
    }

    private boolean isWanted(String key) {
        return !isAdopted.test(key)
                && !skipped.contains(key)
                && !waiting.containsKey(key)
                && !underWay.containsKey(key)
                && !later.containsKey(key)
                && matches(key);
    }

    /** Queues a key that a scan has found. */
    private void exists(String key) {
        if (isWanted(key)) {
            waiting.put(key, origin());
        }
    }

    private Origin origin() {
        return searched ? Origin.CREATED : Origin.FOUND;
    }

    /** Checks a key that has changed and isn't adopted. */
    void changed(String key) {
        if (isWanted(key)) {
            untyped.putIfAbsent(key, origin());
            next();
        }
    }

    /** Waits for the next connection. */
    void disconnected() {
        link = null;
    }

    private void next() {
        SourceLink open = link;
        if (asking || open == null) {
            return;
        }
        asking = true;
        while (typing < TYPES_AT_ONCE && !untyped.isEmpty()) {
            String key = untyped.keySet().iterator().next();
            askType(open, key, Objects.requireNonNull(untyped.remove(key)));
        }
        while (underWay.size() < AT_ONCE && !waiting.isEmpty()) {
            String key = waiting.keySet().iterator().next();
            make(key, Objects.requireNonNull(waiting.remove(key)));
        }
        asking = false;
        waitingInAll = waiting.size() + underWay.size() + later.size();
        someRefused = !refused.isEmpty();
    }

    private void askType(SourceLink open, String key, Origin origin) {
        typing++;
        open.isStream(key).onComplete(type -> {
            typing--;
            if (type.failed()) {
                tryLater(key, origin, type.cause());
            } else if (type.result() && isWanted(key)) {
                waiting.put(key, origin);
            } else if (refused.remove(key) && !type.result()) {
                goneInAll.increment();
            }
            next();
        });
    }

    private void make(String key, Origin origin) {
        underWay.put(key, origin);
        found.found(source, key).onComplete(made -> {
            if (made.succeeded()) {
                refused.remove(key);
                recordOutcome(key, made.result());
            } else {
                refused.add(key);
                tryLater(key, origin, made.cause());
            }
            // The new stream is handed to the adopter by a task of this loop, which comes first.
            loop.post(() -> {
                underWay.remove(key);
                next();
            });
        });
    }

    private void tryLater(String key, Origin origin, Throwable why) {
        if (later.isEmpty()) {
            LOG.warn("{}, and maybe other keys, can't be adopted now; they are tried again: {}", key, why.getMessage());
            loop.schedule(RETRY_MS, () -> {
                untyped.putAll(later);
                later.clear();
                next();
            });
        }
        later.put(key, origin);
    }

    private void recordOutcome(String key, boolean made) {
        if (!made) {
            skippedInAll.increment();
            skipped.add(key);
            if (skipped.size() > SKIPPED_KEPT) {
                skipped.remove(skipped.iterator().next());
            }
        }
    }
}
