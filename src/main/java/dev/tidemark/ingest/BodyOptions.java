package dev.tidemark.ingest;

import dev.tidemark.ingest.body.CloudEvent;
import io.vertx.core.MultiMap;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a request, besides its content type, that say how the body becomes events.
 *
 * @param split true if each element of an array is an event ({@code split=true})
 * @param cloudEvent the attributes to store with the body ({@code cloudevent=true}), else null
 * @param dropsCloudEvent true if the headers hold a CloudEvent's attributes, and the request doesn't ask to store them
 */
public record BodyOptions(boolean split, @Nullable CloudEvent cloudEvent, boolean dropsCloudEvent) {
    public static final BodyOptions NONE = new BodyOptions(false, null, false);

    /** Reads the options of a request from its parameters and headers. */
    public static BodyOptions of(boolean split, boolean cloudEvent, MultiMap headers) {
        if (!cloudEvent) {
            return new BodyOptions(split, null, headers.contains(CloudEvent.VERSION));
        }
        CloudEvent binary = CloudEvent.of(headers, headers.get("Content-Type"));
        // A CloudEvent of binary mode is one event, also if its data is an array.
        return new BodyOptions(split && binary == null, binary, false);
    }
}
