package dev.tidemark.twins;

import io.vertx.core.json.JsonObject;

/** Where a follower begins, and which events it is owed. */
enum Start {
    NONE,
    CURSOR,
    EARLIEST,
    TAIL,
    FILTER,
    /** Before the room exists. */
    WAIT;

    private static final int TAIL_EVENTS = 2;

    JsonObject parameters(Room room) {
        return switch (this) {
            case NONE -> new JsonObject();
            case CURSOR -> JsonObject.of("after", room.firstCursor());
            case EARLIEST -> JsonObject.of("after", "earliest");
            case TAIL -> JsonObject.of("tail", TAIL_EVENTS);
            case FILTER -> JsonObject.of("filter", "@.even == true");
            case WAIT -> JsonObject.of("wait", true);
        };
    }

    /** The number of the first event for a follower that joins now. */
    int first(Room room) {
        return switch (this) {
            case NONE, FILTER -> room.size();
            case CURSOR -> 1;
            case EARLIEST, WAIT -> 0;
            case TAIL -> Math.max(0, room.size() - TAIL_EVENTS);
        };
    }

    boolean wants(int n) {
        return this != FILTER || n % 2 == 0;
    }
}
