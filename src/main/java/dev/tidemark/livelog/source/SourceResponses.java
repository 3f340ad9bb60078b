package dev.tidemark.livelog.source;

import dev.tidemark.event.Fields;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.LiveLogException;
import dev.tidemark.livelog.SourceEntry;
import dev.tidemark.livelog.SourceGroups;
import dev.tidemark.livelog.SourceKey;
import dev.tidemark.livelog.entry.EntryDecoder;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.ResponseType;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses Redis's responses about the streams of other programs. */
final class SourceResponses {
    private SourceResponses() {}

    /** @param asked number of entries that were asked for */
    static SourceKey.Page page(@Nullable Response response, int asked) {
        int size = response == null ? 0 : response.size();
        List<SourceEntry> entries = new ArrayList<>(size);
        for (int i = 0; i < size; i++) {
            Response entry = list(response == null ? null : response.get(i));
            Position id = position(entry.get(0));
            if (id.ms() == Position.PLAIN_MAX || id.seq() == Position.PLAIN_MAX) {
                return new SourceKey.Page(entries, true, entry.get(0).toString());
            }
            entries.add(new SourceEntry(id, payload(list(entry.get(1)))));
        }
        return new SourceKey.Page(entries, size >= asked, "");
    }

    private static byte[] payload(Response fields) {
        List<byte[]> parts = new ArrayList<>(fields.size());
        for (int i = 0; i < fields.size(); i++) {
            parts.add(fields.get(i).toBytes());
        }
        return Fields.toJson(parts);
    }

    /**
     * Parses the responses to one poll.
     *
     * @param responses the responses to {@code XINFO STREAM} and the range; in a full poll also the older entry and {@code XINFO GROUPS}
     */
    static SourceKey key(Response responses, int asked) {
        Response info = list(responses.get(0));
        boolean isFull = responses.size() > 2;
        SourceKey.Page older = page(isFull ? responses.get(2) : null, 1);
        return new SourceKey(
                number(info, "length"),
                position(info.get("last-generated-id")),
                info.containsKey("entries-added") ? number(info, "entries-added") : SourceKey.UNKNOWN,
                info.containsKey("max-deleted-entry-id") ? position(info.get("max-deleted-entry-id")) : null,
                page(responses.get(1), asked),
                older.entries().isEmpty() ? null : older.entries().get(0),
                isFull ? groups(list(responses.get(3))) : List.of());
    }

    private static List<SourceKey.Group> groups(Response response) {
        List<SourceKey.Group> groups = new ArrayList<>(response.size());
        for (int i = 0; i < response.size(); i++) {
            Response group = list(response.get(i));
            groups.add(new SourceKey.Group(group.get("name").toString(), position(group.get("last-delivered-id"))));
        }
        return groups;
    }

    /** Parses the response to {@code XINFO STREAM key FULL COUNT 1}, which has the oldest pending entry of each group. */
    static SourceGroups allGroups(@Nullable Response response) {
        Response info = list(response);
        Response all = list(info.get("groups"));
        List<SourceGroups.Group> groups = new ArrayList<>(all.size());
        for (int i = 0; i < all.size(); i++) {
            Response group = list(all.get(i));
            Response pending = list(group.get("pending"));
            Response consumers = list(group.get("consumers"));
            long seenMs = 0;
            for (int c = 0; c < consumers.size(); c++) {
                seenMs = Math.max(seenMs, number(list(consumers.get(c)), "seen-time"));
            }
            groups.add(new SourceGroups.Group(
                    group.get("name").toString(),
                    position(group.get("last-delivered-id")),
                    number(group, "pel-count"),
                    pending.size() == 0 ? 0 : list(pending.get(0)).get(2).toLong(),
                    consumers.size(),
                    seenMs));
        }
        return new SourceGroups(number(info, "length"), groups);
    }

    static Response list(@Nullable Response part) {
        if (part == null || part.type() != ResponseType.MULTI) {
            throw unreadable(part);
        }
        return part;
    }

    static Position position(@Nullable Response id) {
        Position position = id == null ? null : EntryDecoder.position(id.toBuffer());
        if (position == null) {
            throw unreadable(id);
        }
        return position;
    }

    private static long number(Response fields, String name) {
        Response number = fields.get(name);
        if (number == null) {
            throw unreadable(null);
        }
        return number.toLong();
    }

    private static LiveLogException unreadable(@Nullable Response part) {
        return new LiveLogException(LiveLogException.Kind.REFUSED, "Redis answered with something else: " + part);
    }
}
