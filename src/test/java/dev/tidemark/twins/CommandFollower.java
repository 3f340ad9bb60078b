package dev.tidemark.twins;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.List;

/** {@code tidemark read --follow} or {@code tidemark consume}, from the earliest event of a room that has some. */
final class CommandFollower extends Follower {
    private final Invocation command;

    CommandFollower(String role, Site site, String url, Room room, boolean isWorker) throws IOException {
        super(role + (isWorker ? "tidemark consume" : "tidemark read --follow"), null, room, Start.EARLIEST, isWorker);
        command = isWorker
                ? site.command(url, "", "consume", room.name, "command", "--output", "json")
                : site.command(url, "", "read", room.name, "--follow", "--output", "json");
    }

    @Override
    List<JsonObject> messages() {
        return command.output().stream()
                .map(JsonObject.class::cast)
                .map(line -> line.put("type", line.getString("type", "event")))
                .toList();
    }

    @Override
    boolean hasTried() {
        return hasJoined();
    }

    @Override
    boolean hasJoined() {
        return !messages().isEmpty();
    }

    @Override
    String ending() {
        if (!command.hasEnded()) {
            return null;
        }
        return command.exit() == 0 ? FINISHED : "exit " + command.exit();
    }
}
