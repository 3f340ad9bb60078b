package dev.tidemark.http.follow;

import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.Subscription;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One stream's part of a shared connection. Adds the stream's name to each message, and never closes the connection. */
final class NamedOutput implements FollowOutput {
    private static final int TYPE_AT = "{\"type\":\"".length();

    private final StreamName name;
    private final ConnectionOutput connection;

    // The state that was last sent to the client.
    private String lastType = "";
    private @Nullable Cursor cursor;
    private boolean isLive = true;

    NamedOutput(StreamName name, ConnectionOutput connection) {
        this.name = name;
        this.connection = connection;
    }

    /** Writes a message with the field {@code stream} after its type. */
    static void write(ConnectionOutput to, String stream, String type, JsonOut message) {
        int rest = TYPE_AT + type.length() + 1;
        JsonOut named = new JsonOut(message.length() + stream.length() + 16).raw(message.array(), 0, rest);
        named.ascii(",\"stream\":").string(stream).raw(message.array(), rest, message.length() - rest);
        to.message(type, named, null);
    }

    /** True if a heartbeat would have news for the client. The caller then sends one. */
    boolean hasNews(Subscription running) {
        boolean wasLive = isLive;
        isLive = running.liveLogReachable();
        return isLive != wasLive
                || cursor == null
                || running.cursor().position().isAfter(cursor.position());
    }

    @Override
    public void events(List<Slice> events, boolean batch) {
        if (!events.isEmpty()) {
            Slice last = events.get(events.size() - 1);
            cursor = last.chunk().cursor(last.to() - 1);
            connection.eventsOf(name, events);
        }
    }

    @Override
    public void message(String type, JsonOut message, @Nullable Cursor at) {
        if (!isOpen() || (type.equals("waiting") && type.equals(lastType))) {
            return;
        }
        lastType = type;
        cursor = at == null ? cursor : at;
        if (type.equals("hello")) {
            connection.message(type, message, null);
        } else {
            write(connection, name.value(), type, message);
        }
    }

    @Override
    public boolean writable() {
        return connection.writable();
    }

    @Override
    public boolean isOpen() {
        return !lastType.equals("finished") && !lastType.equals("error");
    }

    @Override
    public void fail(ProblemJson problem, @Nullable Cursor at) {
        message("error", problem.message(at), at);
    }

    @Override
    public void failForNow(ProblemJson problem) {
        fail(problem, null);
    }

    @Override
    public void finished() {}

    @Override
    public void wake() {
        connection.wake();
    }
}
