package dev.tidemark.group.delivery;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.MemoryUse;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the payloads of pending events that a {@link Search} has passed, until their delivery. Such an event waits for
 * its order key, or was just found to be due. Without this cache, {@link Fetch} would start a read for nearly each of
 * them. One event loop.
 *
 * <ol>
 *   <li>{@link #add} keeps a reference into the page that the event was read from. Most events are delivered at once,
 *       and so are never copied.
 *   <li>Such a reference keeps its whole page on the heap. So after serving takes, {@link #detach} copies the remaining
 *       events into compact chunks, or drops them if there is no room.
 *   <li>{@link #remove} takes an event out. A copy shares its chunk with other copies, so its memory isn't free yet.
 *       {@link #detach} copies the rest again once more than half of the bytes are removed ones.
 * </ol>
 */
final class WaitingEventCache {
    private static final long GROUP_BYTES_MAX = 4 << 20;

    /**
     * No copies are made while the read-ahead of all groups exceeds this size, or a quarter of the memory for clients.
     */
    private static final long PROCESS_BYTES_MAX = 64 << 20;

    /** Estimated heap of one entry of the cache. */
    private static final int ENTRY_BYTES = 96;

    private final Group group;
    private final ClientMemory memory;

    /** Events that still lie in their pages, by id. Most are delivered before {@link #detach}. */
    private Map<Position, Slice> inPages = new LinkedHashMap<>();

    private final NavigableMap<Position, Slice> copies = new TreeMap<>();

    /** Heap of the chunks with the copies. It doesn't fall when a copy is removed. */
    private long bytes;

    /** Bytes of JSON of the events in {@link #copies}. */
    private long liveBytes;

    /** Bytes of JSON of the copies that were removed, but may still lie in those chunks. */
    private long removedBytes;

    WaitingEventCache(Group group, ClientMemory memory) {
        this.group = group;
        this.memory = memory;
    }

    void add(Position id, Slice event) {
        remove(id);
        inPages.put(id, event);
    }

    @Nullable
    Slice find(Position id) {
        Slice event = inPages.get(id);
        return event == null ? copies.get(id) : event;
    }

    /** Removes and returns an event; null if it isn't cached. */
    @CanIgnoreReturnValue
    @Nullable
    Slice remove(Position id) {
        Slice copy = copies.remove(id);
        if (copy == null) {
            return inPages.remove(id);
        }
        liveBytes -= copy.jsonBytes();
        removedBytes += copy.jsonBytes();
        return copy;
    }

    /**
     * Copies new events out of their pages if there is room, and releases the pages. Returns the heap of all copies.
     */
    long detach() {
        if (group.keys != null && copies.size() > 2 * group.keys.waiting()) {
            // Most copies are of events that no longer wait, because of a claim or an acknowledgement. Drop those.
            List.copyOf(copies.keySet()).stream().filter(id -> !isWaiting(id)).forEach(this::remove);
        }
        // More than half of the chunks' content is removed events. Copy the rest again, to free that memory.
        if (removedBytes > liveBytes) {
            List<Slice> live = List.copyOf(copies.values());
            dropCopies();
            keep(Pinned.compact(live));
        }
        if (!inPages.isEmpty()) {
            List<Slice> fresh = Pinned.compact(List.copyOf(inPages.values()));
            inPages = new LinkedHashMap<>();
            // If there is no room, the events are just dropped, and are read again when they are due.
            if (hasRoom(heap(fresh))) {
                keep(fresh);
            }
        }
        return bytes;
    }

    private boolean isWaiting(Position id) {
        TrackedEvent tracked = group.pending.get(id);
        return tracked != null && tracked.isWaiting();
    }

    private boolean hasRoom(long more) {
        return bytes + more <= GROUP_BYTES_MAX
                && memory.bytes(MemoryUse.READ_AHEAD) + more <= Math.min(PROCESS_BYTES_MAX, memory.bytesMax() / 4);
    }

    private static long heap(List<Slice> events) {
        return Pinned.bytes(events) + (long) ENTRY_BYTES * events.size();
    }

    private void keep(List<Slice> events) {
        events.forEach(event -> copies.put(event.first(), event));
        bytes += heap(events);
        liveBytes += Slice.jsonBytes(events);
    }

    private void dropCopies() {
        copies.clear();
        bytes = 0;
        liveBytes = 0;
        removedBytes = 0;
    }

    void clear() {
        inPages.clear();
        dropCopies();
    }
}
