package dev.tidemark.tier.backup;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveMerge;
import dev.tidemark.archive.ArchiveRebuild;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.tier.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.slf4j.LoggerFactory;

/**
 * Restores the k members of a spread stream in a backup as one stream with k stripes. Each member is first restored
 * like any stream, which turns its damage into losses. These archives are then merged and removed. Blocks; one thread,
 * and one stream.
 *
 * <p>The result ends at the <i>cut</i>, the position up to which the backup has all members.
 */
final class SpreadRestore {
    /** The temporary folder for the members' archives. No stream's folder has this name. */
    private static final String SCRATCH = "!members";

    private final ObjectStore store;
    private final Path root;
    private final StreamRecord whole;
    private final UnaryOperator<StreamRecord> limits;
    private final List<Archive> opened = new ArrayList<>();
    private final List<String> damage = new ArrayList<>();
    private long lost;
    private Erasure erasure = Erasure.NONE;

    /**
     * @param root the directory of the new archives
     * @param limits keeps or drops the limits of a member's record
     */
    SpreadRestore(ObjectStore store, Path root, Restore.BackedUpStream whole, UnaryOperator<StreamRecord> limits) {
        this.store = store;
        this.root = root;
        this.whole = whole.record();
        this.limits = limits;
        damage.addAll(whole.findings());
    }

    Restore.Restored run() throws IOException {
        BackupMembers backed = BackupMembers.of(store, whole);
        damage.addAll(backed.damage());
        try {
            List<ArchiveMerge.Member> members = new ArrayList<>();
            for (BackupMembers.Member member : backed.members()) {
                members.add(restore(member, backed.cut().members().get(members.size())));
            }
            return merge(members, backed.cut().through());
        } finally {
            opened.forEach(Archive::close);
            Disk.deleteTree(root.resolve(SCRATCH));
        }
    }

    private ArchiveMerge.Member restore(BackupMembers.Member member, BackupCut.Member atCut) throws IOException {
        Path folder = root.resolve(SCRATCH).resolve(member.store().folder());
        Restore restore = new Restore(member.store(), restored -> {
            lost += restored.lost();
            restored.damage()
                    .forEach(what -> damage.add("member " + member.store().member() + ": " + what));
        });
        int unused = restore.run(folder, member.store().listing(whole.id()), limits, record -> Long.MAX_VALUE);
        StreamRecord backed = restore.records().stream().findAny().orElse(null);
        if (backed == null) {
            // The backup lacks this member. Give it an empty archive, so that its events count as lost below.
            new StreamRecords(folder).create(whole);
        } else {
            erasure = erasure.and(backed.erasure());
        }
        Archive archives = new Archive(folder, Restore.LIMITS, () -> 0);
        opened.add(archives);
        StreamArchive archive = archives.stream(backed == null ? whole : backed);
        archive.open();
        Position last = archive.watermark();
        // Collect the losses at the member's end, which its archive can't show. The first is the part that the cut
        // names and the segments lack. The others were already losses on the server, at the time of the cut.
        List<Gap> losses = new ArrayList<>();
        if (last.isBefore(atCut.last())) {
            losses.add(new Gap(last, atCut.last(), Gap.Reason.LOST));
        }
        // If an event has followed a loss since the cut, the archive has that loss already.
        atCut.losses().stream().filter(loss -> !last.isAfter(loss.to())).forEach(losses::add);
        return new ArchiveMerge.Member(archive, losses);
    }

    private Restore.Restored merge(List<ArchiveMerge.Member> members, Position cut) {
        Map<Setting, Object> settings = new EnumMap<>(Setting.class);
        settings.putAll(whole.settings());
        settings.remove(Setting.SPREAD);
        if (settings.remove(Setting.COLLECT) != null) {
            LoggerFactory.getLogger(SpreadRestore.class)
                    .warn(
                            "stream '{}' is no collection any more, because the number of shards changes",
                            whole.id().name());
        }
        settings.put(Setting.STRIPES, (long) members.size());
        StreamRecord record = new StreamRecord(
                        whole.id(),
                        settings,
                        whole.createdMs(),
                        /* deleted= */ false,
                        /* adoption= */ null,
                        whole.revision(),
                        /* keyEnds= */ null,
                        /* membership= */ null)
                .withSourcesOf(whole)
                .with(erasure);
        StreamRecord.Life life = whole.life();
        record = life == null ? record : record.with(life);
        new StreamRecords(root).create(record);
        AtomicLong foldMs = new AtomicLong();
        try (Archive archives = new Archive(root, Restore.LIMITS, foldMs::get);
                ArchiveRebuild archive = new ArchiveRebuild(archives, record, Position.ZERO, foldMs::set)) {
            ArchiveMerge merge = new ArchiveMerge(whole.id().generation(), members, cut, archive);
            merge.run();
            if (whole.fixed().isCollection()) {
                // A stream with stripes has no finish.
                merge.append(
                        ReservedType.endOfCollection(),
                        Math.max(whole.createdMs(), erasure.highest().ms()));
            }
            return new Restore.Restored(whole.id(), archive.events(), archive.last(), lost, damage);
        }
    }
}
