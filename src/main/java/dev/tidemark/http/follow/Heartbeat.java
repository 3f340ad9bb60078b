package dev.tidemark.http.follow;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.Seam;
import org.jspecify.annotations.Nullable;

/** A follower's heartbeat with its bytes, which are sent again as long as nothing changes. */
record Heartbeat(Cursor cursor, Seam seam, boolean isReachable, JsonOut json) {
    /** @param last the follower's previous heartbeat, if any */
    static Heartbeat of(@Nullable Heartbeat last, Cursor cursor, Seam seam, boolean isReachable) {
        if (last != null && last.isReachable == isReachable && last.cursor.equals(cursor) && last.seam.equals(seam)) {
            return last;
        }
        JsonOut json = new JsonOut(768).ascii("{\"type\":\"heartbeat\",\"cursor\":\"" + cursor + "\",\"seam\":");
        json.seam(seam).ascii(isReachable ? ",\"live\":\"ok\"}" : ",\"live\":\"away\"}");
        return new Heartbeat(cursor, seam, isReachable, new JsonOut(json.length()).raw(json.array(), 0, json.length()));
    }
}
