package dev.tidemark.twins;

import java.util.List;

/** The protocols by which a {@link Page} follows or works. */
enum Way {
    WEB_SOCKET,
    EVENT_SOURCE,
    SHARED_SOCKET,
    SHARED_EVENT_STREAM,
    DURABLE_POLL,
    DURABLE_EVENT_SOURCE,
    REDIS_READ,
    WORKER_SOCKET,
    WORKER_TAKES;

    /** The ways with Tidemark's own messages and parameters. */
    static final List<Way> SUBSCRIPTIONS = List.of(WEB_SOCKET, EVENT_SOURCE, SHARED_SOCKET, SHARED_EVENT_STREAM);

    boolean isWorker() {
        return this == WORKER_SOCKET || this == WORKER_TAKES;
    }

    List<Start> starts() {
        if (SUBSCRIPTIONS.contains(this)) {
            return List.of(Start.values());
        }
        return isWorker() ? List.of(Start.EARLIEST) : List.of(Start.NONE, Start.EARLIEST);
    }
}
