package dev.tidemark.loadtest.compare.measure;

import dev.tidemark.loadtest.Events;
import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Ring;

/**
 * A stream, and the server that gets the requests for it.
 *
 * @param member of a spread stream; negative for an ordinary stream
 */
public record Destination(int port, String stream, int member) {
    /** Settings of an ordinary stream with which folds and trims run all the time. */
    public static final String SETTINGS = "{\"live_max_events\":1000}";

    public Destination at(int otherPort) {
        return new Destination(otherPort, stream, member);
    }

    /** @param route such as {@code events} */
    public String path(String route) {
        return "/v1/streams/" + stream + "/" + route;
    }

    /** Requests that append batches of that size. */
    public Ring<byte[]> appends(Events events, int size) {
        return events.appends(appendPath(), size);
    }

    /** A request that appends one event. */
    public byte[] append(byte[] event) {
        return Http.request("POST", appendPath(), "application/json", event);
    }

    private String appendPath() {
        return path("events") + (member < 0 ? "" : "?member=" + member);
    }
}
