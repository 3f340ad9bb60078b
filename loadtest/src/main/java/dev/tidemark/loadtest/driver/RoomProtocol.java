package dev.tidemark.loadtest.driver;

/** How a system's rooms are written and followed. */
public enum RoomProtocol {
    TIDEMARK,
    NCHAN;

    String appendPath(int room) {
        return this == TIDEMARK ? "/v1/streams/room-" + room + "/events" : "/pub/room-" + room;
    }

    /** @param cursor empty to begin with the room's first event */
    byte[] upgrade(int port, int room, String cursor) {
        if (this == TIDEMARK) {
            String after = cursor.isEmpty() ? "earliest" : cursor;
            return WebSocketRequests.upgrade("/v1/streams/room-" + room + "/subscribe?after=" + after, port);
        }
        String query = cursor.isEmpty() ? "" : "?last_event_id=" + cursor;
        return WebSocketRequests.upgrade(
                "/sub/room-" + room + query, port, "Sec-WebSocket-Protocol: ws+meta.nchan\r\n");
    }

    /** In an event's message, the cursor follows this text. */
    String beforeCursor() {
        return this == TIDEMARK ? "\"cursor\":\"" : "id: ";
    }

    boolean reportsCaughtUp() {
        return this == TIDEMARK;
    }
}
