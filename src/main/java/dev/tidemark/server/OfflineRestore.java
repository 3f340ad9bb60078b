package dev.tidemark.server;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.FileRule;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.AcceptedLoss;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.data.RestoredLastRun;
import dev.tidemark.archive.shared.RestoredQueue;
import dev.tidemark.archive.shared.SharedFiles;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.event.settings.Units;
import dev.tidemark.runtime.Clock;
import dev.tidemark.server.config.ConfigurationException;
import dev.tidemark.shard.RealMachine;
import dev.tidemark.tier.DeletedNames;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.NameList;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.backup.LastRunFile;
import dev.tidemark.tier.backup.Restore;
import dev.tidemark.tier.backup.RestoredLimits;
import dev.tidemark.tier.backup.UnfinishedRunFile;
import dev.tidemark.tier.backup.YoungRestore;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongBiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the data directory of a new server from a backup. The archives are moved into place in one step at the end, so
 * a server never finds half of them. The start of the server sees that the archive is newer than the rest, and reports
 * a gap for the events that may have been lost since the backup, unless the operator has accepted that loss.
 */
public final class OfflineRestore {

    /** Limits that every stored event keeps, whatever the server had. */
    private static final Limits LIMITS = new Limits(Limits.EVENT_BYTES_CEILING, 256 << 20, 100_000, 1 << 30);

    private OfflineRestore() {}

    /**
     * The operator's choices.
     *
     * @param acceptsLoss true if the server is to mark no gap where the backup ends
     * @param dropsAgeLimits true if the streams lose their age limits, and get back the events that these have erased
     * @param dropsSizeLimits true if the streams lose {@code archive_max_bytes}
     * @param fleet null gives each stream a folder
     */
    public record Options(
            boolean acceptsLoss,
            boolean dropsAgeLimits,
            boolean dropsSizeLimits,
            @Nullable Fleet fleet) {}

    /**
     * The rule for a backup of many streams, whose small ones are restored into a shared queue.
     *
     * @param streamsMin number of streams from which it applies
     * @param queue the generation of that queue
     * @param defaults the settings of the new server for streams without their own
     */
    public record Fleet(int streamsMin, Generation queue, StreamSettings defaults) {

        /** The rule of {@code archive.young_bytes: auto}. */
        public static Fleet of(StreamSettings defaults) {
            return new Fleet(RealMachine.FLEET_STREAMS, Generation.random(new SecureRandom()), defaults);
        }
    }

    /**
     * The faults that belong to no restored stream.
     *
     * @param leftOut a message for each member of a spread stream that was left out
     * @param findings a message for each stream without a usable record, and for other damage
     */
    public record Outcome(List<String> leftOut, List<String> findings) {}

    /** Writes everything that the backup has into a directory, which must be empty or missing. Blocking I/O. */
    public static Outcome run(
            ObjectStore backup,
            Path directory,
            Options options,
            Consumer<Restore.Restored> report,
            Consumer<String> notes)
            throws IOException {
        mustBeEmpty(directory);
        try (DataDirectory data = DataDirectory.open(directory)) {
            FormatMark.check(backup);
            DeletedNames.in(backup).ifPresent(notes);
            Restore restore = new Restore(backup, report, Clock.system(), notes);
            restore.writeLongFiles();
            Fleet fleet = options.fleet;
            if (fleet != null) {
                // Only in a folder can a size limit be checked, or a lifetime be renewed.
                restore.writeYoungStreams(new YoungRestore(
                        fleet.streamsMin,
                        root -> new RestoredQueue(data, root, LIMITS, fleet.queue),
                        record -> fleet.defaults.givingWayTo(record.settings()).archiveMaxBytes() == Units.NONE
                                && !(options.acceptsLoss && lifetimeMs(record) != Units.NONE)));
            }
            if (options.dropsAgeLimits) {
                restore.dropAgeLimits(Clock.system().wallMs());
            }
            if (options.dropsSizeLimits) {
                restore.dropSizeLimits();
            }
            data.fillArchive(root -> {
                restore.run(root);
                if (restore.lacksQueueEntries() && !options.acceptsLoss) {
                    throw new IOException("the shared queue is damaged or incomplete, and the missing part may have"
                            + " erasures and deletions of young streams; nothing is restored. Put its files back, or"
                            + " add --accept-loss, and then repeat the last erasures and deletions");
                }
            });
            RestoredLastRun.write(data, LastRunFile.read(backup));
            if (options.acceptsLoss && restore.lacksList()) {
                notes.accept("--accept-loss removes no gap, because any stream may lack its end");
            } else if (options.acceptsLoss && restore.lacksQueueEntries()) {
                notes.accept(
                        "--accept-loss removes no gap, because the shared queue is damaged, and may have held the end of any stream");
            } else if (options.acceptsLoss) {
                // The last run may have missed events that were appended before it.
                Set<Generation> unfinished = UnfinishedRunFile.read(backup)
                        .map(UnfinishedRunFile.Unfinished::generations)
                        .orElse(Set.of());
                Set<StreamId> withoutEnd = new HashSet<>(restore.withoutEnd());
                restore.records().stream()
                        .map(StreamRecord::id)
                        .filter(stream -> unfinished.contains(stream.generation()))
                        .forEach(withoutEnd::add);
                notes.accept(acceptLoss(data, withoutEnd));
            }
            return new Outcome(restore.leftOut(), restore.findings());
        } catch (DataDirectory.Refused e) {
            throw new ConfigurationException(String.valueOf(e.getMessage()));
        }
    }

    /** Accepts only the loss since the backup, not damage inside it. Returns the result in words. */
    private static String acceptLoss(DataDirectory data, Set<StreamId> withoutEnd) throws IOException {
        new AcceptedLoss(withoutEnd.stream().map(StreamId::generation).collect(Collectors.toSet())).write(data);
        NameList damaged = new NameList();
        withoutEnd.stream().map(StreamId::name).sorted().forEach(name -> damaged.add(name.toString()));
        return "the loss is accepted: readers get no gap where the backup ends"
                + (damaged.isEmpty() ? "" : ", except in these damaged or incomplete streams: " + damaged)
                + ". Stop the old server before you start the new one";
    }

    /**
     * Lets {@code expire_after} begin anew for the streams that aren't finished, after an accepted loss. Without that option, the gap at the
     * backup's end has this effect. The shared queue of a tier stays as it is. Blocking I/O.
     */
    public static void renewLifetimes(Path directory, long nowMs) throws IOException {
        visit(directory, (records, streams) -> {
            streams.filter(stream -> stream.isDirect
                            && stream.record.adoption() == null
                            && lifetimeMs(stream.record) != Units.NONE
                            && RestoredLimits.endedMs(stream.record, stream::lastEvent, false) == Long.MAX_VALUE)
                    .map(StreamOnDisk::record)
                    .forEach(record -> records.update(record.with(record.lifeAfter(nowMs, 0, record.keyGoneMs()))));
            return 0;
        });
    }

    private static long lifetimeMs(StreamRecord record) {
        return record.settings().get(Setting.EXPIRE_AFTER) instanceof Long ms ? ms : Units.NONE;
    }

    /**
     * Counts the restored streams that a server will delete at its start, because their {@code expire_at} or
     * {@code expire_after} is over. A stream that isn't finished counts only with an accepted loss. Otherwise it may
     * have had appends since the backup, so its time begins anew. Blocking I/O.
     */
    public static long expired(Path directory, long nowMs) throws IOException {
        return count(directory, stream -> stream.hasExpired(nowMs));
    }

    /**
     * Warnings that name the restored streams whose limits or lifetimes remove events at the first start, by their
     * files on disk. Blocking I/O.
     *
     * @param defaults the settings of the new server for streams without their own
     */
    public static List<String> pruned(Path directory, StreamSettings defaults, long nowMs) throws IOException {
        List<String> warnings = new ArrayList<>();
        try (DataDirectory data = DataDirectory.open(directory)) {
            warnings.addAll(RestoredLimits.warnings(data.archive(), defaults, nowMs));
        }
        NameList young = new NameList();
        NameList expired = new NameList();
        visit(directory, (records, streams) -> {
            streams.forEach(stream -> {
                String name = stream.record.id().name().toString();
                if (!stream.isDirect && stream.hasExpired(nowMs)) {
                    expired.add(name);
                } else if (stream.isYoung && isOverAge(stream, defaults, nowMs)) {
                    young.add(name);
                }
            });
            return 0;
        });
        if (!expired.isEmpty()) {
            warnings.add("at the first start, a lifetime deletes " + expired
                    + ". These are streams of the shared queue, which keep their lifetimes with any option");
        }
        if (!young.isEmpty()) {
            warnings.add("at the first start, an age limit prunes the oldest events of " + young
                    + ". These are young streams, which keep their limits with any option");
        }
        return warnings;
    }

    private static boolean isOverAge(StreamOnDisk stream, StreamSettings defaults, long nowMs) {
        StreamSettings settings = defaults.givingWayTo(stream.record.settings());
        FileRule files = new FileRule(settings.roll(), stream.record.id().generation());
        if (!files.idsTellTime() || (!settings.erasesByAge() && settings.archiveMaxAgeMs() == Units.NONE)) {
            return false;
        }
        ArchiveReader archive = stream.archive.get();
        Chunk first = archive.read(stream.record.erasure().through(), Position.MAX, 1, 1)
                .events();
        Chunk last = archive.readReverse(Position.MAX, Position.ZERO, 1, 1).events();
        return first.count() > 0
                && last.count() > 0
                && !RestoredLimits.agesExceeded(settings, files, first.position(0), last.last(), nowMs)
                        .isEmpty();
    }

    /** Counts the restored streams that lie only in the shared queue. Blocking I/O. */
    public static long young(Path directory) throws IOException {
        return count(directory, StreamOnDisk::isYoung);
    }

    private record StreamOnDisk(
            StreamRecord record,
            boolean isDirect,
            boolean isYoung,
            boolean isLossAccepted,
            Supplier<ArchiveReader> archive) {
        Chunk lastEvent() {
            return archive.get().readReverse(Position.MAX, Position.ZERO, 1, 1).events();
        }

        boolean hasExpired(long nowMs) {
            return RestoredLimits.lifetimeOver(record, this::lastEvent, isLossAccepted, nowMs) != null;
        }
    }

    private static long count(Path directory, Predicate<StreamOnDisk> counts) throws IOException {
        return visit(directory, (records, streams) -> streams.filter(counts).count());
    }

    @CanIgnoreReturnValue
    private static long visit(Path directory, ToLongBiFunction<StreamRecords, Stream<StreamOnDisk>> visitor)
            throws IOException {
        try (DataDirectory data = DataDirectory.open(directory);
                Archive archives = new Archive(data.archive(), LIMITS)) {
            StreamRecords records = new StreamRecords(data.archive());
            List<StreamRecord> folders = records.listReadOnly().streams();
            SharedQueue queue = new SharedFiles(data, records, archives).openIfThere(folders);
            Set<StreamId> direct = folders.stream()
                    .map(StreamRecord::id)
                    .filter(stream -> !queue.catalog().hasFolder(stream))
                    .collect(Collectors.toSet());
            AcceptedLoss loss = AcceptedLoss.in(data);
            Predicate<StreamRecord> isAccepted = record ->
                    loss != null && !loss.except().contains(record.id().generation());
            Stream<StreamOnDisk> streams = Stream.concat(
                    folders.stream()
                            .filter(record -> direct.contains(record.id()))
                            .map(record -> new StreamOnDisk(
                                    record, true, false, isAccepted.test(record), () -> archives.stream(record))),
                    queue.catalog().streams(all -> true).stream()
                            .filter(record -> !direct.contains(record.id()))
                            .map(record -> new StreamOnDisk(
                                    record,
                                    false,
                                    !queue.catalog().hasFolder(record.id())
                                            && !record.id().name().isJournal(),
                                    isAccepted.test(record),
                                    () -> Objects.requireNonNull(queue.archive(record.id())))));
            return visitor.applyAsLong(records, streams);
        }
    }

    /**
     * Removes all that a restore has written. Blocking I/O.
     *
     * @param isNew true if the restore has created the directory too
     */
    public static void discard(Path directory, boolean isNew) throws IOException {
        for (Path written : isNew ? List.of(directory) : Disk.entries(directory)) {
            Disk.deleteTree(written);
        }
    }

    /** @throws ConfigurationException if a restore can't use the directory */
    public static void mustBeEmpty(Path directory) throws IOException {
        List<Path> used = DataDirectory.usedEntries(directory);
        if (!used.isEmpty()) {
            throw new ConfigurationException(directory + " isn't empty: it has "
                    + used.get(0).getFileName() + "; a backup is restored into a new directory");
        }
    }
}
