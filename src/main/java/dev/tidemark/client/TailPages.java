package dev.tidemark.client;

import dev.tidemark.client.wire.BytesBody;
import dev.tidemark.client.wire.JsonFields;
import java.net.http.HttpRequest;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Fetches the pages of one call for the tails of many streams. Not thread-safe. */
final class TailPages {
    private final Http http;
    private final RetryPolicy retryPolicy;
    private final Map<String, String> query;
    private final Map<String, String> cursors = new HashMap<>();

    TailPages(Http http, RetryPolicy retryPolicy, int n, View view) {
        this.http = http;
        this.retryPolicy = retryPolicy;
        query = Map.of("n", Integer.toString(n), "view", view.text());
    }

    Stream<StreamTail> ofPrefix(String prefix) {
        Map<String, String> first = prefix.isEmpty() ? query : Http.with(query, "prefix", prefix);
        return walk(
                after -> http.request(after == null ? first : Http.with(first, "after", after), "tails"),
                page -> page.text("next"));
    }

    Stream<StreamTail> ofNames(Collection<String> streams, Map<String, String> unreadAfter) {
        unreadAfter.forEach((stream, cursor) -> cursors.put(Subscriptions.nameOf(stream), cursor));
        NavigableSet<String> names =
                streams.stream().map(Subscriptions::nameOf).collect(Collectors.toCollection(TreeSet::new));
        return walk(after -> request(after == null ? names : names.tailSet(after, false)), page -> {
            List<byte[]> entries = page.array("streams");
            String last = entries.isEmpty()
                    ? null
                    : JsonFields.of(entries.get(entries.size() - 1)).text("stream");
            return last == null || names.higher(last) == null ? null : last;
        });
    }

    private Stream<StreamTail> walk(
            Function<@Nullable String, HttpRequest.Builder> request, Function<JsonFields, @Nullable String> nextOf) {
        return Pages.of(
                after -> retryPolicy.call(within -> page(request.apply(after), within)), this::withRetries, nextOf);
    }

    private HttpRequest.Builder request(Collection<String> all) {
        List<String> names = all.stream().limit(Subscriptions.STREAMS_MAX).toList();
        Map<String, String> known = new HashMap<>();
        names.stream()
                .filter(cursors::containsKey)
                .forEach(name -> known.put(name, Objects.requireNonNull(cursors.get(name))));
        return http.request(query, "tails")
                .header("Content-Type", "application/json")
                .POST(BytesBody.json(Map.of("streams", names, "cursors", known)));
    }

    private JsonFields page(HttpRequest.Builder request, Duration within) {
        JsonFields page = JsonFields.of(http.call(request, within).body());
        if (!page.has("streams")) {
            throw new JsonFields.Malformed("it has no 'streams'");
        }
        if (page.has("missing_shards")) {
            throw TidemarkException.of(
                    TidemarkException.INCOMPLETE,
                    "the tails lack streams, because a part of the cluster is unreachable",
                    true,
                    null);
        }
        return page;
    }

    /** Returns a page's entries, and requests those with a transient problem again. Entries that still fail at the deadline keep their problem. */
    private List<StreamTail> withRetries(JsonFields page) {
        Map<String, StreamTail> entries = new LinkedHashMap<>();
        Map<String, TidemarkException> open = new HashMap<>();
        recordEntries(page, entries, open);
        try {
            boolean unused = open.isEmpty()
                    || retryPolicy.call(within -> {
                        recordEntries(page(request(open.keySet()), within), entries, open);
                        if (!open.isEmpty()) {
                            throw open.values().iterator().next();
                        }
                        return true;
                    });
        } catch (TidemarkException e) {
            if (!e.retryable()) {
                throw e;
            }
        }
        return List.copyOf(entries.values());
    }

    private static void recordEntries(
            JsonFields page, Map<String, StreamTail> entries, Map<String, TidemarkException> open) {
        for (JsonFields fields : page.objects("streams")) {
            StreamTail entry = StreamTail.of(fields);
            entries.put(entry.stream(), entry);
            open.remove(entry.stream());
            if (entry.problem() != null && entry.problem().retryable()) {
                open.put(entry.stream(), entry.problem());
            }
        }
    }
}
