package dev.tidemark.ingest;

import dev.tidemark.event.Headers;
import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.Problem;
import dev.tidemark.ingest.body.CloudEvent;
import io.vertx.core.MultiMap;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a request, besides its content type, that say how the body becomes events.
 *
 * @param split true if each element of an array is an event ({@code split=true})
 * @param cloudEvent the attributes to store with the body ({@code cloudevent=true}), else null
 * @param attributes the headers that each event gets for a CloudEvent of binary mode, without {@code cloudevent=true}
 * @param kept the request's headers that each event gets; null without the parameter {@code headers}
 */
public record BodyOptions(
        boolean split,
        @Nullable CloudEvent cloudEvent,
        Map<String, String> attributes,
        @Nullable Map<String, String> kept) {
    public static final BodyOptions NONE = new BodyOptions(false, null, Map.of(), null);

    /** Reads the options of a request from its parameters and headers. */
    public static BodyOptions of(
            boolean split, boolean cloudEvent, MultiMap headers, @Nullable Map<String, String> kept) {
        if (!cloudEvent) {
            Map<String, String> attributes = attributes(headers);
            return split || !attributes.isEmpty() || kept != null
                    ? new BodyOptions(split, null, attributes, kept)
                    : NONE;
        }
        CloudEvent binary = CloudEvent.of(headers, headers.get("Content-Type"));
        // A CloudEvent of binary mode is one event, also if its data is an array.
        return new BodyOptions(split && binary == null, binary, Map.of(), kept);
    }

    private static Map<String, String> attributes(MultiMap headers) {
        try {
            return CloudEvent.asHeaders(headers);
        } catch (Problem e) {
            throw BodyReading.storedNothing(e);
        }
    }

    /** All headers that each event gets from the request; null for none. */
    @Nullable
    Map<String, String> added() {
        if (attributes.isEmpty()) {
            return kept;
        }
        Map<String, String> all = new TreeMap<>(attributes);
        all.putAll(kept == null ? Map.of() : kept);
        return all;
    }

    /**
     * Picks the headers that the parameter {@code headers} names. Only the operator's list is allowed, because a writer could otherwise read back a secret
     * that a proxy adds.
     */
    public static Map<String, String> keep(String names, List<String> allowed, MultiMap headers) {
        SortedMap<String, String> kept = new TreeMap<>();
        try {
            for (String written : names.split(",", -1)) {
                String name = Headers.name(written.strip());
                if (!name.equals(Headers.SENDER) && allowed.stream().noneMatch(name::equalsIgnoreCase)) {
                    throw Problem.badRequest("the header '" + name
                            + "' isn't in the setting http.event_headers; add it there, or send envelopes");
                }
                List<String> sent = name.equals(Headers.SENDER) ? List.of() : headers.getAll(name);
                // HTTP allows a tab wherever it allows a space.
                byte[] value = String.join(", ", sent).replace('\t', ' ').getBytes(StandardCharsets.ISO_8859_1);
                if (!ByteScan.isUtf8(value, 0, value.length)) {
                    throw Problem.badRequest("the header '" + name + "' isn't UTF-8");
                }
                Headers.add(kept, name, new String(value, StandardCharsets.UTF_8));
            }
        } catch (Problem e) {
            throw BodyReading.storedNothing(e.with("parameter", "headers"));
        }
        kept.keySet().removeIf(name -> !name.equals(Headers.SENDER) && !headers.contains(name));
        return kept;
    }
}
