package dev.tidemark.tier.owner;

import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ParallelRequests;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides at a take-over which record of each stream is the present one: that in Redis, or that in the tier. Redis gets
 * each change first, so it is usually right. But Redis may have gone back to an older state, and then has outdated
 * records, and lists deleted streams again. One thread.
 *
 * <p>The restore passes each record that it finds in the tier through {@link #present}. Afterwards {@link #rest}
 * decides about the streams that only Redis lists, by the tier's {@link Tombstones}.
 */
public final class ShardRecords {
    private final Map<StreamId, StreamRecord> known;
    private @Nullable Map<String, Long> buried;

    /** @param inRedis the records and tombstones that Redis has */
    public ShardRecords(Map<StreamId, StreamRecord> inRedis) {
        known = new HashMap<>(inRedis);
    }

    /** The records and tombstones that Redis has, as far as the tier hasn't corrected them. */
    public Collection<StreamRecord> all() {
        return Collections.unmodifiableCollection(known.values());
    }

    /** Adds a deletion that the tier shows. Redis may have lost its tombstone before the removal had ended. */
    public void deleted(StreamRecord tombstone) {
        known.putIfAbsent(tombstone.id(), tombstone);
    }

    /**
     * The present record of a stream that the tier has. Lists the tombstones once if Redis lacks a stream, because a
     * paused owner's record may have arrived after the deletion.
     */
    public StreamRecord present(StreamRecord inTier, ObjectStore store) {
        if (!known.containsKey(inTier.id())
                && !inTier.deleted()
                && !inTier.id().name().isShared()) {
            try {
                buried = buried == null ? Tombstones.all(store) : buried;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            if (buried.getOrDefault(Tombstones.folderOf(inTier.id()), -1L) >= inTier.madeAnewMs()) {
                deleted(inTier.tombstone());
            }
        }
        // A deletion on either side wins. Otherwise the higher revision does, and Redis's record if they are equal.
        StreamRecord present = known.computeIfPresent(inTier.id(), (id, inRedis) -> {
            if (inTier.deleted() || inRedis.deleted()) {
                return tombstone(inRedis);
            }
            return inTier.revision() > inRedis.revision() ? inTier : inRedis;
        });
        return present == null ? inTier : present;
    }

    /**
     * The present records of Redis's streams that weren't restored from the tier. Blocks, for one request a stream.
     *
     * @param isRestored asked after {@link #present} has seen all records of the tier
     */
    public List<StreamRecord> rest(Predicate<StreamId> isRestored, ObjectStore store) throws IOException {
        List<StreamRecord> rest = new ArrayList<>();
        // Redis lists these streams, and the tier has no copy. Either a stream is new, or it was deleted and Redis has
        // gone back since. A tombstone in the tier decides. For a member that replaces a lost one, only the tombstones
        // since its creation count.
        ParallelRequests.run(
                store,
                known.values().stream()
                        .filter(record -> !isRestored.test(record.id()))
                        .toList(),
                record -> record.deleted() || !Tombstones.has(store, record.id(), record.madeAnewMs())
                        ? record
                        : tombstone(record),
                rest::add);
        return rest;
    }

    /** A record's tombstone. It keeps the settings, because the removal from Redis needs the number of stripes. */
    private static StreamRecord tombstone(StreamRecord record) {
        return record.tombstone();
    }
}
