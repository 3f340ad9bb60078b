package dev.tidemark.shard.interim;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.catalog.YoungStreams;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.fold.StreamEnd;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * The streams of a shard as Redis had them at a take-over. The end of an idle stream is parsed only when it is needed.
 * Any thread.
 *
 * <p>A stream's <i>end</i> is the summary of its archive that the previous owner has stored in Redis ({@link EndText}).
 * An interim owner serves from these.
 */
public final class EndTable implements YoungStreams {

    /** The unparsed ends of the idle streams, by name. */
    private final NavigableMap<String, String> idle = new ConcurrentSkipListMap<>();

    /** The ends of the streams that aren't idle, as far as they have one. */
    private final Map<StreamId, EndText> ends = new ConcurrentHashMap<>();

    private final List<StreamRecord> awake = new ArrayList<>();
    private final List<StreamRecord> tombstones;

    /**
     * @param texts the stored ends, by name
     * @param known the registry's records, and the tombstones
     * @throws IllegalArgumentException if the end of a stream that is awake can't be read
     */
    public EndTable(Map<String, String> texts, Collection<StreamRecord> known) {
        tombstones = known.stream().filter(StreamRecord::deleted).toList();
        // First the streams that the registry or a tombstone names. `others` keeps the ends that belong to none of
        // them.
        Map<String, String> others = new HashMap<>(texts);
        for (StreamRecord record : known) {
            String name = record.id().name().value();
            EndText end = texts.containsKey(name) ? EndText.parse(name, texts.get(name)) : null;
            // Ends are stored by name, so this one may belong to another generation. A registered stream outdates such
            // an end. A tombstone doesn't, because the end may be that of a newer stream.
            boolean isItsOwn = end != null && end.record().id().equals(record.id());
            if (isItsOwn || !record.deleted()) {
                others.remove(name);
            }
            if (end != null && isItsOwn && !record.deleted()) {
                // Both the end and the registry have a record. Take the newer one.
                add(end, end.record().revision() > record.revision() ? end.record() : record);
            } else if (!record.deleted()) {
                awake.add(record);
            }
        }
        others.forEach((name, text) -> {
            if (EndText.isIdle(text)) {
                idle.put(name, text);
            } else {
                // Redis has lost this stream from its registry.
                EndText end = EndText.parse(name, text);
                add(end, end.record());
            }
        });
    }

    private void add(EndText end, StreamRecord present) {
        ends.put(present.id(), end);
        awake.add(present);
    }

    /** The deletions that the tier may lack. */
    public List<StreamRecord> tombstones() {
        return tombstones;
    }

    /** The streams that weren't idle. */
    public List<StreamRecord> awake() {
        return Collections.unmodifiableList(awake);
    }

    /** A stream's end; null if it has none. */
    @Nullable
    EndText of(StreamId stream) {
        EndText known = ends.get(stream);
        EndText end = known == null ? idle(stream.name()) : known;
        return end != null && end.record().id().equals(stream) ? end : null;
    }

    private @Nullable EndText idle(StreamName name) {
        String text = idle.get(name.value());
        try {
            return text == null ? null : EndText.parse(name.value(), text);
        } catch (IllegalArgumentException damaged) {
            throw InterimLimits.needsTier(name).causedBy(damaged);
        }
    }

    /** Caches the end of a stream that has woken, so that later look-ups needn't parse it. */
    void woke(EndText end) {
        ends.putIfAbsent(end.record().id(), end);
    }

    void remove(StreamId stream) {
        if (has(stream)) {
            idle.remove(stream.name().value());
        }
    }

    @Override
    public @Nullable Young find(StreamName name) {
        EndText found = idle(name);
        if (found == null) {
            return null;
        }
        StreamEnd end = found.end();
        Position last = end.count().watermark();
        // The stream has lost events, or its archive once reached further than it does now.
        boolean isDoubted = end.count().lost() > 0
                || end.stripes().get(0).archived().newestEver().isAfter(last);
        // The first event and the two times for retention are left out, because an interim owner removes nothing.
        return new Young(
                found.record(),
                Position.ZERO,
                last,
                end.finish(),
                isDoubted,
                end.metrics().bytes(),
                Long.MAX_VALUE,
                Long.MAX_VALUE);
    }

    @Override
    public boolean has(StreamId stream) {
        // The text ends with the record, which has the generation in quotes. That spares parsing it.
        return idle.getOrDefault(stream.name().value(), "")
                .contains('"' + stream.generation().toString() + '"');
    }

    @Override
    public int count() {
        return idle.size();
    }

    @Override
    public Iterator<String> namesFrom(String first) {
        return idle.tailMap(first).keySet().iterator();
    }

    /** Does nothing: the next owner wakes the streams that are due. */
    @Override
    public void dueAt(StreamName name, long atMs) {}

    @Override
    public @Nullable StreamName takeDue(long nowMs) {
        return null;
    }
}
