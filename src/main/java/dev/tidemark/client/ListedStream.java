package dev.tidemark.client;

import dev.tidemark.client.wire.JsonFields;

/** An entry of {@link TidemarkClient#streams}. Immutable and thread-safe. */
public final class ListedStream {
    private final String name;
    private final long createdMs;
    private final boolean finished;
    private final boolean available;

    ListedStream(JsonFields fields) {
        name = fields.text("stream", "");
        createdMs = fields.number("created", 0);
        finished = fields.isTrue("finished");
        available = !fields.has("unavailable");
    }

    /** The stream's whole name. */
    public String name() {
        return name;
    }

    /** The stream's creation time, Unix milliseconds. */
    public long createdMs() {
        return createdMs;
    }

    /** True if the stream is known to be finished. */
    public boolean finished() {
        return finished;
    }

    /** False if the server can't read the stream's state now. */
    public boolean available() {
        return available;
    }

    @Override
    public String toString() {
        return name;
    }
}
