package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.Http;
import dev.tidemark.loadtest.Payloads;

/**
 * A stream, and the server that gets the requests for it.
 *
 * @param member of a spread stream; negative for an ordinary stream
 */
record Destination(int port, String stream, int member) {
    /** Settings of an ordinary stream with which folds and trims run all the time. */
    static final String SETTINGS = "{\"live_max_events\":1000}";

    Destination at(int otherPort) {
        return new Destination(otherPort, stream, member);
    }

    /** @param route such as {@code events} */
    String path(String route) {
        return "/v1/streams/" + stream + "/" + route;
    }

    byte[] append(int events) {
        String path = path("events") + (member < 0 ? "" : "?member=" + member);
        return Http.request("POST", path, "application/x-ndjson", Payloads.lines(events));
    }
}
