package dev.tidemark.http.durable;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.http.json.JsonOut;

/** The payloads of some events as the protocol delivers them: as one JSON array, or byte after byte. */
final class Data {
    private final boolean isJson;
    private final JsonOut out = new JsonOut(256);
    private int events;

    Data(boolean isJson) {
        this.isJson = isJson;
        out.ascii(isJson ? "[" : "");
    }

    void add(Chunk chunk, int i) {
        if (isJson && events > 0) {
            out.ascii(",");
        }
        out.raw(chunk.slab(), chunk.payloadStart(i), chunk.payloadLength(i));
        events++;
    }

    int events() {
        return events;
    }

    int length() {
        return out.length();
    }

    /** The whole data. Add nothing afterwards. */
    JsonOut end() {
        return out.ascii(isJson ? "]" : "");
    }
}
