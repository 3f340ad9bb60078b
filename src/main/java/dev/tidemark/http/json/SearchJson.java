package dev.tidemark.http.json;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.search.FoundTail;
import org.jspecify.annotations.Nullable;

/** The fields that only responses with a filter have. */
public final class SearchJson {
    private SearchJson() {}

    /**
     * Writes how far a search has come.
     *
     * @param reached the position that the search has reached; null for none
     */
    static void searched(long events, long incomparable, @Nullable Cursor reached, JsonOut out) {
        out.ascii(",\"searched\":{\"events\":").number(events);
        if (incomparable > 0) {
            out.ascii(",\"incomparable\":").number(incomparable);
        }
        if (reached != null && reached.position().hasTime()) {
            out.ascii(",\"at\":").number(reached.position().ms());
        }
        out.ascii("}");
    }

    /** Writes where the search for a tail has stopped. */
    public static void stop(FoundTail found, JsonOut out) {
        Cursor next = found.next();
        out.ascii(",\"next\":").ascii(next == null ? "null" : "\"" + next + "\"");
        searched(found.searchedEvents(), found.incomparable(), next, out);
    }

    /** Writes the fields that only a tail with a filter has. */
    public static void tail(FoundTail found, JsonOut out) {
        stop(found, out);
        out.gaps(found.tail().cursor().generation(), found.gaps());
        if (found.hint() != null) {
            out.ascii(",\"hint\":").string(found.hint());
        }
    }
}
