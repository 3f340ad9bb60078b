package dev.tidemark.tier.backup;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ParallelRequests;
import dev.tidemark.tier.backup.BackupSource.Listed;
import dev.tidemark.tier.backup.BackupSource.Part;
import dev.tidemark.tier.backup.BackupSource.State;
import dev.tidemark.tier.backup.KnownSource.Known;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Collects the responses for a page of streams with few requests. The list has them for the streams without new events. Small segments of
 * the others are fetched side by side, and then one list has all their records. A stream that fails here is left to its own requests. Blocks.
 */
final class PageFetch {

    static final int STREAMS = 500;

    /** Largest segment that waits in memory. */
    private static final int SEGMENT_BYTES_MAX = 64 << 10;

    /** A list of so many streams takes about as long as the requests that it saves for one. */
    private static final int LISTED_FOR_ONE = 25;

    private final BackupSource source;
    private final ObjectStore store;

    /** True once a request got no response. The streams before that one are still copied, and its own request ends the run. */
    private volatile boolean isUnreachable;

    PageFetch(BackupSource source, ObjectStore store) {
        this.source = source;
        this.store = store;
    }

    /**
     * @param page streams in the order of their names
     * @param before the name before the first one; empty for none
     * @param through the last event that the backup has of a stream
     */
    Map<StreamId, Known> run(List<Listed> page, String before, Function<StreamId, Position> through)
            throws IOException {
        Map<StreamId, Known> known = new HashMap<>();
        List<Known> changed = new ArrayList<>();
        for (Listed stream : page) {
            State state = stream.state();
            if (state != null) {
                Known listed = new Known(stream.id(), state, through.apply(stream.id()), null);
                if (state.end() == null || state.end().isAfter(listed.after())) {
                    changed.add(listed);
                } else {
                    known.put(stream.id(), listed);
                }
            }
        }
        if (changed.size() > 1 && changed.size() * LISTED_FOR_ONE >= page.size()) {
            Map<StreamId, Known> fetched = new HashMap<>();
            ParallelRequests.run(
                    store,
                    changed,
                    stream -> true,
                    this::fetch,
                    one -> one.ifPresent(whole -> fetched.put(whole.id(), whole)));
            for (Listed again : listed(before, page.size())) {
                Known segment = fetched.get(again.id());
                State now = again.state();
                if (segment != null && now != null) {
                    State state = new State(segment.state().end(), now.record(), now.journal());
                    known.put(again.id(), new Known(again.id(), state, segment.after(), segment.segment()));
                }
            }
        }
        return known;
    }

    /** The streams of a page as they are now; none if the server refuses the list. */
    List<Listed> listed(String before, int count) {
        try {
            return source.streams(before, count);
        } catch (IOException refused) {
            return List.of();
        }
    }

    /** Any thread. */
    private Optional<Known> fetch(Known stream) {
        if (isUnreachable) {
            return Optional.empty();
        }
        Part part = new Part(stream.id(), BackupSource.WHOLE);
        try {
            Position end = stream.state().end() == null
                    ? source.fold(part)
                    : stream.state().end();
            State folded = new State(end, stream.state().record(), null);
            if (!end.isAfter(stream.after())) {
                return Optional.of(new Known(stream.id(), folded, stream.after(), null));
            }
            try (InputStream response = source.segment(part, stream.after())) {
                byte[] segment = response.readNBytes(SEGMENT_BYTES_MAX + 1);
                return segment.length > SEGMENT_BYTES_MAX
                        ? Optional.empty()
                        : Optional.of(new Known(stream.id(), folded, stream.after(), segment));
            }
        } catch (IOException refused) {
            return Optional.empty();
        } catch (BackupSource.Unreachable e) {
            isUnreachable = true;
            return Optional.empty();
        }
    }
}
