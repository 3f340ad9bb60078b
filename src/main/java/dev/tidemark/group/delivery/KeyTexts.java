package dev.tidemark.group.delivery;

import dev.tidemark.event.Headers;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.PendingPage;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the order keys of pending and dead events from their payloads, for display. A group stores only hashes of keys,
 * so erasing a payload also erases its key. Keys that can't be read in time are left out. One event loop.
 */
final class KeyTexts {
    /** Longest wait for the keys, in a request that a person has made. */
    static final long WAIT_MS = 2_000;

    private static final int IDS_AT_ONCE = 100;
    /** No further batch is read once the payloads and headers so far have this size. */
    private static final long BYTES_MAX = 16 << 20;

    private final JournaledGroups journaled;
    private final KeyPath path;
    private final Map<Position, String> texts = new HashMap<>();
    private final Promise<Map<Position, String>> done = Promise.promise();
    private long bytes;

    private KeyTexts(JournaledGroups journaled, KeyPath path) {
        this.journaled = journaled;
        this.path = path;
    }

    /** Reads the keys of these events, whose ids must be sorted. Never fails. */
    static Future<Map<Position, String>> of(JournaledGroups journaled, Group group, List<Position> ids, long waitMs) {
        String path = group.settings.orderKey();
        if (path == null || ids.isEmpty()) {
            return Future.succeededFuture(Map.of());
        }
        KeyTexts keys = new KeyTexts(journaled, KeyPath.parse(path));
        Runnable cancel = journaled.ports.loop().schedule(waitMs, keys::end);
        keys.read(ids);
        return keys.done.future().andThen(ended -> cancel.run());
    }

    static Future<PendingPage> addTo(PendingPage page, JournaledGroups journaled, Group group) {
        return of(
                        journaled,
                        group,
                        page.events().stream().map(PendingPage.Event::id).toList(),
                        WAIT_MS)
                .map(keys -> new PendingPage(
                        page.generation(),
                        page.events().stream()
                                .map(event -> event.withKey(keys.get(event.id())))
                                .toList(),
                        page.more()));
    }

    private void read(List<Position> ids) {
        if (ids.isEmpty() || bytes >= BYTES_MAX || done.future().isComplete()) {
            end();
            return;
        }
        journaled
                .withPage(
                        0,
                        false,
                        room -> Fetch.quietly(journaled, ids.subList(0, Math.min(IDS_AT_ONCE, ids.size())), room))
                .onFailure(unreachable -> end())
                .onSuccess(found -> {
                    found.events.forEach((id, event) -> recordKey(id, event.chunk(), event.from()));
                    List<Position> rest = ids.subList(found.events.size() + found.gone.size(), ids.size());
                    journaled.ports.loop().postSlice(() -> read(rest));
                });
    }

    /** Records the text of an event's key, if it has one. */
    private void recordKey(Position id, Chunk chunk, int index) {
        bytes += chunk.payloadLength(index) + Headers.bytes(chunk.type(index));
        String text = path.value(chunk, index, GroupLimits.NAME_BYTES_MAX);
        if (text != null && path.key(chunk, index) != KeyPath.NONE) {
            texts.put(id, text);
        }
    }

    private void end() {
        done.tryComplete(Map.copyOf(texts));
    }
}
