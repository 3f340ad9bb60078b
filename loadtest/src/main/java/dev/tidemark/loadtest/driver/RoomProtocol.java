package dev.tidemark.loadtest.driver;

/** How a system's rooms are written and followed. */
public enum RoomProtocol {
    TIDEMARK,
    NCHAN,
    BARE;

    String appendPath(int room) {
        return this == NCHAN ? "/pub/room-" + room : "/v1/streams/room-" + room + "/events";
    }

    /** @param cursor empty to begin with the room's first event */
    byte[] upgrade(int port, int room, String cursor) {
        if (this == TIDEMARK) {
            String after = cursor.isEmpty() ? "earliest" : cursor;
            return WebSocketRequests.upgrade("/v1/streams/room-" + room + "/subscribe?after=" + after, port);
        }
        if (this == BARE) {
            return WebSocketRequests.upgrade(appendPath(room) + "?" + (cursor.isEmpty() ? "0" : cursor), port);
        }
        String query = cursor.isEmpty() ? "" : "?last_event_id=" + cursor;
        return WebSocketRequests.upgrade(
                "/sub/room-" + room + query, port, "Sec-WebSocket-Protocol: ws+meta.nchan\r\n");
    }

    /** In an event's message, the cursor follows this text. */
    String beforeCursor() {
        return this == NCHAN ? "id: " : "\"cursor\":\"";
    }

    boolean reportsCaughtUp() {
        return this != NCHAN;
    }
}
