package dev.tidemark.twins;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;

/** A client library's {@code follow} or {@code consume}. Only its proxy shows when it has joined. */
final class ClientFollower extends Follower {
    private final Client client;
    private final boolean beginsAtTheEnd;

    private ClientFollower(String role, Client client, Room room, Start start, boolean isWorker) {
        super(role + client.name() + (isWorker ? " consume" : " follow"), client.build(), room, start, isWorker);
        this.client = client;
        beginsAtTheEnd = start == Start.NONE;
    }

    /** @param start {@link Start#NONE} only for the driver's first command, or {@link Start#EARLIEST} */
    static Follower following(String role, Client client, Room room, Start start) throws IOException {
        Follower follower = new ClientFollower(role, client, room, start, false);
        client.driver().begin("follow", room.name, "after", start == Start.NONE ? "latest" : "earliest");
        return follower;
    }

    static Follower consuming(String role, Client client, Room room) throws IOException {
        Follower worker = new ClientFollower(role, client, room, Start.EARLIEST, true);
        client.driver().begin("consume", room.name, "group", client.id(), "max", 5);
        return worker;
    }

    @Override
    List<JsonObject> messages() {
        return client.driver().printed().stream()
                .filter(line -> line.containsKey("gap") || line.containsKey("id"))
                .map(line -> line.put("type", line.containsKey("gap") ? "gap" : "event"))
                .toList();
    }

    @Override
    boolean hasTried() {
        return hasJoined() || client.hasMet("retryable");
    }

    @Override
    boolean hasJoined() {
        return !messages().isEmpty() || (beginsAtTheEnd && client.hasMet("caught_up"));
    }

    @Override
    String ending() {
        return client.ending();
    }
}
