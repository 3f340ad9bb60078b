package dev.tidemark.fold;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.archive.shared.QueueSuccession;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.fold.YoungSimulation.Mutant;
import dev.tidemark.shard.interim.Voucher;
import dev.tidemark.tier.owner.ShardRecords;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The things that outlast an owner in a {@link YoungSimulation} of a cluster's shard: the tier, and the tombstones and ends in Redis. */
final class YoungCluster {
    private final YoungSimulation world;

    private MemoryArchive entries = new MemoryArchive(YoungDisk.QUEUE, StreamSettings.Roll.HOURLY);
    private final Map<StreamId, StreamRecord> records = new LinkedHashMap<>();
    private final Map<StreamId, MemoryArchive> folders = new LinkedHashMap<>();
    final Set<StreamId> tombstonesInTier = new HashSet<>();
    Map<StreamId, StreamRecord> tombstonesInRedis = new LinkedHashMap<>();

    /** Deleted streams whose tombstones the tier is to get. */
    final Set<StreamId> unpurged = new LinkedHashSet<>();

    final SimulatedEnds ends;
    long epoch = 1;

    YoungCluster(YoungSimulation world) {
        this.world = world;
        ends = new SimulatedEnds(world);
    }

    /** Begins the next epoch. True if its owner could serve from Redis alone. */
    boolean succeed() {
        ends.answersAtOnce = true;
        epoch++;
        boolean isVouched = new Voucher(ends, epoch).inherit(epoch - 1).result();
        ends.answersAtOnce = false;
        return isVouched;
    }

    Position queueCopied() {
        return entries.readableThrough();
    }

    Position folderCopied(StreamId stream) {
        return folders.containsKey(stream) ? folders.get(stream).readableThrough() : Position.ZERO;
    }

    /** Uploads some of what the tier lacks. */
    void upload(YoungDisk disk) {
        if (world.tierIsBehind || disk.isDead()) {
            return;
        }
        boolean purges = !unpurged.isEmpty() && world.random.nextBoolean();
        if (world.random.nextBoolean() || (purges && world.mutant != Mutant.PURGES_BEFORE_THE_COPY)) {
            entries = disk.entries.restored();
            world.trace("the tier has the queue up to " + queueCopied());
        }
        disk.records.forEach((id, record) -> {
            if (world.random.nextBoolean()) {
                records.put(id, record);
                folders.put(id, disk.folders.get(id).restored());
            }
        });
        for (StreamId id : purges ? List.copyOf(unpurged) : List.<StreamId>of()) {
            tombstonesInTier.add(id);
            records.remove(id);
            folders.remove(id);
            if (!world.away
                    && !world.redis
                            .registry()
                            .getOrDefault(id.name(), "")
                            .contains(id.generation().toString())) {
                ends.forget(id);
                tombstonesInRedis.remove(id);
                unpurged.remove(id);
            }
        }
    }

    ShardRecords inRedis() {
        Map<StreamId, StreamRecord> known = new LinkedHashMap<>();
        world.redis.registry().forEach((name, description) -> {
            StreamRecord record = RecordText.described(name.value(), description);
            known.put(record.id(), record);
        });
        known.putAll(tombstonesInRedis);
        return new ShardRecords(known);
    }

    /** The disk of the next owner. */
    YoungDisk restore() {
        unpurged.clear();
        YoungDisk disk = new YoungDisk(world.random, entries.restored());
        ShardRecords known = inRedis();
        records.forEach((id, record) -> {
            StreamRecord present = known.present(record);
            if (!present.deleted()) {
                disk.records.put(id, present);
                disk.folders.put(id, folders.get(id).restored());
            }
        });
        return disk;
    }

    /** Writes what only Redis knows. Gives the deleted streams that have no entry in the queue. */
    List<StreamId> catchUp(SharedQueue shared, YoungDisk disk) {
        QueueSuccession queue = new QueueSuccession(shared);
        List<StreamRecord> rest = inRedis().all().stream()
                .sorted(Comparator.comparing(record -> record.id().toString()))
                .filter(record -> queue.knows(record.id())
                        ? record.deleted() || world.mutant != Mutant.KEEPS_THE_RECORD_OF_THE_COPY
                        : !disk.records.containsKey(record.id()))
                .map(record -> tombstonesInTier.contains(record.id()) && !queue.knows(record.id())
                        ? record.tombstone()
                        : record)
                .toList();
        List<StreamRecord> others = queue.catchUp(rest, StreamSettings.DEFAULT);
        assertEquals(
                List.of(), others.stream().filter(record -> !record.deleted()).toList());
        entries = disk.entries.restored();
        return others.stream().map(StreamRecord::id).toList();
    }
}
