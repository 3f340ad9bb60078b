package dev.tidemark.cluster.init;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.cluster.init.ClusterInit.Options;
import dev.tidemark.cluster.init.ClusterInit.Outcome;
import dev.tidemark.cluster.init.ClusterInit.Refused;
import dev.tidemark.cluster.init.InitMarker.State;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.spread.Spread;
import dev.tidemark.tier.DeletedNames;
import dev.tidemark.tier.MemberStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ObjectStore.Stored;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierContents;
import dev.tidemark.tier.backup.BackupCheck;
import dev.tidemark.tier.backup.UnfinishedRunFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * One run of {@code tidemark cluster restore}, which fills a new cluster's tier from a backup, for any number of
 * shards. The backup is only read. As in {@link ClusterInit}, objects keep their names below the folder of their shard,
 * and a new run continues where the last one ended. Blocking I/O.
 */
public final class ClusterRestore {
    /**
     * Name of each shard's first claim, the object that names an owner of its tier. It has no marker of a clean stop,
     * so the first owner reports the possible loss of the events since the backup.
     */
    private static final String CLAIM = "owner/0000000001_restore";

    /** The number of a record that sorts after all of a backup's. */
    private static final long LAST_RECORD = 9_999_999_999L;

    private final ObjectStore backup;
    private final ObjectStore target;
    private final Options options;
    private final Consumer<String> progress;
    private final TierMirror mirror;

    /** The records that the target gets besides the backup's own, by their names there. */
    private final Map<String, StreamRecord> corrected = new TreeMap<>();

    private UnaryOperator<StreamRecord> change = UnaryOperator.identity();

    /**
     * Prepares a run.
     *
     * @param scratch a directory for temporary files
     * @param progress receives messages about damage, and about the progress of a long copy
     */
    public ClusterRestore(
            ObjectStore backup, ObjectStore target, Options options, Path scratch, Consumer<String> progress) {
        this.backup = backup;
        this.target = target;
        this.options = options;
        this.progress = progress;
        mirror = new TierMirror(backup, target, options, scratch, progress);
    }

    /** Makes the restore change each stream's record, such as by dropping its limits. */
    public void changeRecords(UnaryOperator<StreamRecord> with) {
        change = with;
    }

    /** @throws IOException if a store fails, or as {@link Refused} */
    public Outcome run() throws IOException {
        mirror.checkTarget(mirror.readMarker());
        TierContents contents = TierContents.of(backup, record -> true, change);
        List<StreamRecord> records = contents.streams().stream()
                .map(TierContents.StoredStream::record)
                .toList();
        DeletedNames.in(backup).ifPresent(progress);
        checkSource(contents, records);
        Optional<UnfinishedRunFile.Unfinished> unfinished = UnfinishedRunFile.read(backup);
        unfinished.ifPresent(streams -> progress.accept(streams.warning()));
        mirror.warnOfCollections(records.stream());
        checkDamage(unfinished.filter(streams -> !streams.missing().isEmpty()).isPresent());

        // A backup has no claim (""), and no server that must have stayed stopped (trustsStop = true).
        InitMarker marker = new InitMarker(
                options.source(),
                "",
                options.cluster(),
                options.shards(),
                State.COPYING,
                true,
                UUID.randomUUID().toString());
        mirror.write(marker);
        Map<String, Stored> wanted = wanted(contents);
        if (!mirror.run(wanted, marker)) {
            throw new IOException("objects have left the backup during this run");
        }
        mirror.checkCopy(wanted);
        for (Map.Entry<String, StreamRecord> record : corrected.entrySet()) {
            target.putText(record.getKey(), RecordText.file(record.getValue()), mirror.file());
        }
        for (int shard = 0; shard < options.shards(); shard++) {
            target.putText(TierMirror.folder(shard) + CLAIM, "{}\n", mirror.file());
        }
        mirror.markFormat();
        mirror.checkStill(marker);
        mirror.write(marker.in(State.WITH_GAP));
        return mirror.outcome(State.WITH_GAP, (int) records.stream()
                .filter(record -> !record.id().name().isHidden())
                .count());
    }

    private void checkSource(TierContents contents, List<StreamRecord> records) throws IOException {
        if (TierContents.isOfCluster(backup) || !contents.claims().isEmpty()) {
            throw new Refused(options.source()
                    + " is a tier, not a backup of `tidemark backup`. Copy the tier of a single server with"
                    + " `tidemark cluster init`; start nodes on a copy of a cluster's with --take-prefix");
        }
        if (records.isEmpty()) {
            throw new Refused("there is no backup with a stream in " + options.source());
        }
        TierMirror.refuse(
                records, record -> record.id().generation().isAdopted(), "a cluster has no adopted streams: ");
        TierMirror.refuse(
                records,
                record -> record.fixed().spread() > options.shards(),
                "cluster.shards is " + options.shards()
                        + ", but each member of a spread stream needs a shard of its own: ");
    }

    private void checkDamage(boolean lacksStreams) throws IOException {
        BackupCheck check = new BackupCheck(backup);
        List<String> damage = new ArrayList<>(check.unrecorded());
        int unused = check.run(
                null,
                checked -> checked.damage()
                        .forEach(what -> damage.add(checked.stream().name() + ": " + what)));
        damage.forEach(progress);
        if ((lacksStreams || !damage.isEmpty()) && !options.acceptsLoss()) {
            throw new Refused(
                    "the backup is damaged or incomplete, and nothing was copied; use another one, or add --accept-loss");
        }
    }

    /** Lists the backup's objects that the target needs, by their names in the target. */
    private Map<String, Stored> wanted(TierContents contents) throws IOException {
        Map<String, Stored> wanted = new TreeMap<>();
        Set<StreamId> spread = new HashSet<>();
        Set<StreamName> checkpoints = new HashSet<>();
        int membersMax = 0;
        for (TierContents.StoredStream stream : contents.streams()) {
            int members = stream.record().fixed().spread();
            if (members > 1) {
                spread.add(stream.record().id());
                membersMax = Math.max(membersMax, members);
                // A collection's checkpoints belong to its shards, so they are of use only with the same number of
                // shards.
                if (stream.record().fixed().isCollection() && members == options.shards()) {
                    checkpoints.add(stream.record().id().name().checkpoints());
                }
            } else {
                add(stream, 0, "", wanted);
            }
        }
        // Each member of a spread stream has its own part of the backup, and goes to its own shard.
        for (int member = 0; member < membersMax; member++) {
            MemberStore part = new MemberStore(backup, member);
            // The members of a deleted stream stay in a backup, and seem newer if the clock has gone back since.
            Predicate<StreamRecord> isWanted = record -> spread.contains(record.id())
                    || checkpoints.contains(record.id().name());
            for (TierContents.StoredStream stream :
                    TierContents.of(part, isWanted, change).streams()) {
                add(stream, member, part.folder(), wanted);
            }
        }
        return wanted;
    }

    /** @param folder the part of the backup that has the stream's objects */
    private void add(TierContents.StoredStream stream, int member, String folder, Map<String, Stored> wanted) {
        String shard = TierMirror.folder(Spread.shardOf(stream.record().id().name(), member, options.shards()));
        if (!stream.isRecordStored()) {
            corrected.put(
                    shard + StreamObjects.of(stream.record().id()).record(StreamObjects.EPOCH, LAST_RECORD),
                    stream.record());
        }
        stream.objects()
                .forEach(object ->
                        wanted.put(shard + object.name(), new Stored(folder + object.name(), object.bytes())));
    }
}
