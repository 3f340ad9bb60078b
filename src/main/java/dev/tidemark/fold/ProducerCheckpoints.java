package dev.tidemark.fold;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.keeper.append.ProducerHistory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the producers' requests that one stream's archive holds, and writes checkpoints of them into the archive. A
 * keeper needs these requests to recognize retries after a restart. With checkpoints, a start reads only the last one
 * and a bounded number of later events.
 *
 * <p>Of the idempotency keys, a checkpoint has only the newest; see {@link StoredRequest#NEWEST_KEYS}. They would take
 * too much memory here, so they are only counted, and are read from the archive again for each checkpoint.
 *
 * <p>The requests are loaded from the archive when they are first needed, so never for a stream without producers. Runs
 * on the stream's lane.
 */
final class ProducerCheckpoints {
    /** Minimum number of events between two checkpoints. */
    static final int EVENTS_MIN = 10_000;
    /**
     * Minimum number of events between two checkpoints for each request in them. So checkpoints cost little compared
     * with events.
     */
    static final int EVENTS_PER_REQUEST = 8;

    /** The same for each idempotency key. It is lower, because each stream that wakes reads these events. */
    static final int EVENTS_PER_KEY = 4;

    /** So many keys cost a checkpoint less than it costs to count the events since the last one. */
    private static final int FEW_KEYS = 50;

    /** The value of {@link #events} if the last checkpoint's position is unknown: large, but safe to add to. */
    private static final long UNKNOWN = Long.MAX_VALUE / 2;

    private final ArchiveAppender archive;
    private final int stripes;
    private final Map<Integer, ProducerHistory> histories = new TreeMap<>();

    /**
     * True if the histories match the archive up to W. This field and {@link #awaitsPublication} give three states. Both are false
     * while the histories must be loaded from the archive. Only {@code awaitsPublication} is true between the append of a slice and
     * its publication. If the write fails, {@code known} stays false, so the next use loads the histories again.
     */
    private boolean known;
    /** True if the histories will match the archive once the appended slice is published. */
    private boolean awaitsPublication;
    /** Number of events since the last checkpoint. */
    private long events;
    /** The most idempotency keys that the next checkpoint can have. */
    private long keys;

    /** Number of slices since the last checkpoint. */
    private long slicesSince;
    /** True if an event since the last checkpoint had a producer. */
    private boolean changed;
    /** End of the roll file that the last slice went to. */
    private Position fileEnd = Position.ZERO;

    ProducerCheckpoints(ArchiveAppender archive, int stripes) {
        this.archive = archive;
        this.stripes = stripes;
    }

    /** The stored requests of one stripe in the archive up to W. Call this only between slices. */
    List<StoredRequest> requests(int stripe) {
        if (!known && !archive.hasProducers()) {
            return List.of();
        }
        Map<Integer, List<StoredRequest>> read = load();
        return withKeys(stripe, read == null && keys > 0 ? archive.producers() : read);
    }

    /** The requests of a stripe's producers, and the keys among the requests that were read. */
    private List<StoredRequest> withKeys(int stripe, @Nullable Map<Integer, List<StoredRequest>> read) {
        ProducerHistory history = histories.get(stripe);
        List<StoredRequest> all = history == null ? new ArrayList<>() : history.all();
        if (read != null) {
            read.getOrDefault(stripe, List.of()).stream()
                    .filter(StoredRequest::isKey)
                    .forEach(all::add);
        }
        return all;
    }

    /** Returns what it has read from the archive; null if the requests were known. */
    private @Nullable Map<Integer, List<StoredRequest>> load() {
        if (known) {
            return null;
        }
        histories.clear();
        keys = 0;
        Map<Integer, List<StoredRequest>> read = archive.producers();
        read.forEach((stripe, requests) -> {
            of(stripe).rememberAll(requests);
            keys += requests.stream().filter(StoredRequest::isKey).count();
        });
        slicesSince = 0;
        if (keys > FEW_KEYS) {
            // Keys make a checkpoint too large to write one whenever the stream wakes.
            events = Math.max(
                    0,
                    archive.eventsThrough(archive.readableThrough()) - archive.eventsThrough(archive.producersFrom()));
            slicesSince = events;
        } else {
            // The next slice with a producer gets a new checkpoint.
            events = archive.hasProducers() ? UNKNOWN : 0;
        }
        known = true;
        return read;
    }

    @CanIgnoreReturnValue
    private ProducerHistory of(int stripe) {
        return histories.computeIfAbsent(stripe, s -> ProducerHistory.ofStripe(stripes));
    }

    /** Records the requests in slices that are appended but not yet fsynced. Appends a checkpoint if one is due. */
    void appended(List<Slice> slices, long nowMs) {
        awaitsPublication = false;
        if (slices.isEmpty()) {
            return;
        }
        boolean newFile = isNewFile(slices.get(0).first()) && archive.hasProducers();
        List<Found> found = find(slices);
        // Nothing to do if the histories aren't loaded, and neither the slice nor a new file needs them.
        if (!known && found.isEmpty() && !newFile) {
            return;
        }
        var unused = load();

        // The histories are ahead of the archive until the slice is published, and the write may still fail.
        known = false;
        awaitsPublication = true;
        for (Found one : found) {
            if (one.request.isKey()) {
                keys++;
            } else {
                of(one.stripe).remember(one.request);
            }
        }
        events = Math.min(UNKNOWN, events) + Slice.count(slices);
        slicesSince++;
        changed |= !found.isEmpty();
        if (isDue(newFile, nowMs)) {
            write(found, slices.get(slices.size() - 1).last().ms());
        }
    }

    /** True if a slice that begins with this event goes to a new roll file. Also updates {@link #fileEnd}. */
    private boolean isNewFile(Position first) {
        Position before = fileEnd;
        Position end = archive.sliceEnd(first);
        if (end.equals(before)) {
            return false;
        }
        fileEnd = end;
        Position watermark = archive.readableThrough();
        // At the first slice of this process, the previous file is the one with the watermark.
        if (before.equals(Position.ZERO) && !watermark.equals(Position.ZERO)) {
            before = archive.sliceEnd(watermark);
        }
        return fileEnd.isAfter(before);
    }

    /** Records that the appended slices are fsynced and published. */
    void published() {
        known |= awaitsPublication;
        awaitsPublication = false;
    }

    /**
     * True if a checkpoint is due. A new file gets one, so that older files aren't needed. Otherwise, enough events or slices must have come since
     * the last one.
     */
    private boolean isDue(boolean newFile, long nowMs) {
        // In the shared queue, each slice since the last checkpoint costs a start one read. So many slices make a
        // checkpoint due, even with few events. A slicesMax of 0 means that the archive has no such limit.
        int slicesMax = archive.checkpointSlices();
        boolean isFarBack = slicesMax > 0 && slicesSince >= slicesMax;
        if (!newFile && (!changed || (events < EVENTS_MIN && !isFarBack))) {
            return false;
        }
        histories.values().forEach(history -> history.expire(nowMs));
        long requests =
                histories.values().stream().mapToLong(ProducerHistory::size).sum();
        // A checkpoint must be small compared with the events since the last one: 1,000 requests need 8,000 events. If
        // a start would have to read many slices, 1,000 events are enough.
        long newestKeys = Math.min(keys, StoredRequest.NEWEST_KEYS);
        if (newFile) {
            return requests + keys > 0 && events >= newestKeys;
        }
        return events
                >= (isFarBack ? requests + newestKeys : EVENTS_PER_REQUEST * requests + EVENTS_PER_KEY * newestKeys);
    }

    /** @param found the requests of the slices that the archive doesn't show yet */
    private void write(List<Found> found, long lastMs) {
        Map<Integer, List<StoredRequest>> keysByStripe = new TreeMap<>();
        BiConsumer<Integer, StoredRequest> collect = (stripe, request) -> {
            if (request.isKey() && request.storedMs() >= lastMs - StoredRequest.NEWEST_KEYS_MS) {
                keysByStripe.computeIfAbsent(stripe, first -> new ArrayList<>()).add(request);
            }
        };
        if (keys > found.stream().filter(one -> one.request.isKey()).count()) {
            archive.producers().forEach((stripe, requests) -> requests.forEach(one -> collect.accept(stripe, one)));
        }
        found.forEach(one -> collect.accept(one.stripe, one.request));
        // With an acceptance window, the archive's order isn't that of arrival.
        keysByStripe.values().forEach(its -> its.sort(Comparator.comparingLong(StoredRequest::storedMs)));
        keysByStripe.replaceAll(
                (stripe, its) -> its.subList(Math.max(0, its.size() - StoredRequest.NEWEST_KEYS), its.size()));
        keysByStripe.keySet().forEach(this::of);
        Map<Integer, List<StoredRequest>> all = new TreeMap<>();
        histories.keySet().forEach(stripe -> all.put(stripe, withKeys(stripe, keysByStripe)));
        archive.appendProducers(all);
        keys = keysByStripe.values().stream().mapToLong(List::size).sum();
        events = 0;
        slicesSince = 0;
        changed = false;
    }

    private record Found(int stripe, StoredRequest request) {}

    private static List<Found> find(List<Slice> slices) {
        List<Found> found = new ArrayList<>();
        for (int s = 0; s < slices.size(); s++) {
            Slice slice = slices.get(s);
            Chunk chunk = slice.chunk();
            for (int i = slice.from(); i < slice.to(); i++) {
                if (chunk.extras(i) != null) {
                    @Nullable
                    StoredRequest request = StoredRequest.of(chunk.position(i), chunk.entry(i), chunk.extras(i));
                    if (request != null) {
                        found.add(new Found(chunk.stripe(i), request));
                    }
                }
            }
        }
        return found;
    }
}
