package dev.tidemark.http.follow;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.read.Seam;
import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeartbeatTest {
    private static final Generation GENERATION = new Generation(7);
    private static final Position EVENT = new Position(1_800_000_000_000L, 0);

    private final Heartbeat first = Heartbeat.of(null, cursor(EVENT), seam(0), true);

    private static Cursor cursor(Position position) {
        return new Cursor(GENERATION, position, List.of());
    }

    private static Seam seam(long archived) {
        Seam.LastFold fold = new Seam.LastFold("none", 0, "");
        return new Seam(
                EVENT,
                EVENT,
                EVENT,
                EVENT,
                EVENT,
                1,
                archived,
                1,
                0,
                0,
                0,
                0,
                fold,
                0,
                List.of(),
                GENERATION,
                List.of(),
                null,
                null);
    }

    private JsonObject next(Position position, long archived, boolean isReachable) {
        return new JsonObject(Heartbeat.of(first, cursor(position), seam(archived), isReachable)
                .json()
                .toString());
    }

    @Test
    void theBytesAreReusedWhileNothingChanges() {
        assertSame(
                first.json(), Heartbeat.of(first, cursor(EVENT), seam(0), true).json());
        assertEquals("heartbeat", next(EVENT, 0, true).getString("type"));
        assertEquals("ok", next(EVENT, 0, true).getString("live"));
    }

    @Test
    void eachChangeShows() {
        assertEquals(
                cursor(EVENT.next()).toString(), next(EVENT.next(), 0, true).getString("cursor"));
        assertEquals(1, next(EVENT, 1, true).getJsonObject("seam").getLong("archived_events"));
        assertEquals("away", next(EVENT, 0, false).getString("live"));
    }
}
