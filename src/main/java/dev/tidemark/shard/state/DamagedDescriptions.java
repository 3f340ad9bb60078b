package dev.tidemark.shard.state;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The streams whose descriptions in Redis a take-over can't read. Usually the tier has their records. Otherwise Redis
 * may still have their events, so they must not pass for unused names. One thread at a time.
 */
final class DamagedDescriptions {
    private static final Logger LOG = LoggerFactory.getLogger(DamagedDescriptions.class);
    private static final Pattern GENERATION = Pattern.compile("\"generation\":\"(\\w+)\"");

    /** Takes the place of a generation that is damaged too. */
    private static final Generation UNKNOWN = new Generation(1);

    private final List<StreamId> streams = new ArrayList<>();

    void add(String name, String description) {
        LOG.error("Redis has a damaged record of the stream {}, so only the tier's record counts", name);
        Matcher field = GENERATION.matcher(description);
        Generation generation = field.find() ? Generation.parseOrNull(field.group(1)) : null;
        try {
            streams.add(new StreamId(new StreamName(name), generation == null ? UNKNOWN : generation));
        } catch (Problem | IllegalArgumentException noName) {
            // No request can name this entry.
        }
    }

    boolean isEmpty() {
        return streams.isEmpty();
    }

    /**
     * Gives each stream that has no other record a folder with an unreadable one, so that the shard refuses the stream.
     * Blocking I/O.
     *
     * @param root {@code <data>/archive}
     * @param known the records and tombstones of Redis and of the tier's folders
     * @param isYoung true if the shared queue has a stream of that name
     */
    void reserve(Path root, Collection<StreamRecord> known, Predicate<StreamName> isYoung) throws IOException {
        for (StreamId stream : streams) {
            boolean isKnown = known.stream()
                    .anyMatch(record -> record.deleted()
                            ? record.id().equals(stream)
                            : record.id().name().equals(stream.name()));
            if (!isKnown && !stream.name().isShared() && !isYoung.test(stream.name())) {
                StreamRecords.reserve(Archive.folderOf(root, stream), "Redis, the record is damaged");
            }
        }
    }
}
