package dev.tidemark.tier;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.tier.owner.BareSources;
import dev.tidemark.tier.owner.Tier;
import dev.tidemark.tier.owner.TierUpload;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A single server's tier with some small streams, on a clock that the test moves. */
final class TierScene implements AutoCloseable {
    static final int LAG_MS = 60_000;

    final FakeClock clock = new FakeClock(Sample.DAY);
    final Tier tier;

    /** If not null, a beat gets only these streams, once. */
    List<StreamArchive> changed;

    private final Path dir;
    private final ArchiveFiles files = new ArchiveFiles();
    private final List<StreamArchive> archives = new ArrayList<>();

    TierScene(ObjectStore store, Path dir, int uploadsPerMinute) {
        this.dir = dir;
        tier = new Tier(
                store,
                new TierOwner(store, String.valueOf(dir.getFileName()), 0, dir),
                dir,
                1,
                new Tier.Pace(LAG_MS, uploadsPerMinute, false),
                new BareSources() {
                    @Override
                    public List<TierUpload.Source> all() {
                        return sources(archives);
                    }

                    @Override
                    public TierUpload.Visit next() {
                        if (changed == null) {
                            return BareSources.super.next();
                        }
                        List<TierUpload.Source> some = sources(changed);
                        changed = List.of();
                        return new TierUpload.Visit(some, List.of(), List.of(), false);
                    }
                },
                moved -> {},
                clock);
    }

    @CanIgnoreReturnValue
    StreamArchive stream(String name) {
        StreamId id = new StreamId(new StreamName(name), Sample.GENERATION);
        StreamRecord record = new StreamRecord(id, StreamArchiveIT.RECORD.settings(), Sample.DAY, false);
        StreamArchive archive = files.open(dir.resolve("archive"), Disk.REAL, record);
        archives.add(archive);
        return archive;
    }

    private static List<TierUpload.Source> sources(List<StreamArchive> some) {
        return some.stream()
                .map(archive -> new TierUpload.Source(
                        archive.id(),
                        StreamSettings.DEFAULT,
                        () -> archive,
                        0,
                        Position.ZERO,
                        Position.ZERO,
                        Position.MAX,
                        Position.ZERO,
                        TierUpload.Spare.NONE))
                .toList();
    }

    void delete(StreamArchive archive) {
        archives.remove(archive);
    }

    /** Folds one more event of each stream. */
    void foldAll() {
        for (StreamArchive archive : archives) {
            ArchiveContract.fold(archive, Sample.run(1_000 * archive.events(), archive.events() + 1, 1));
        }
    }

    /** A beat that finds new events, and the one at which they are due. */
    void upload() {
        tier.upload.runRound(false);
        clock.advanceMs(LAG_MS + 1);
        tier.upload.runRound(false);
    }

    boolean isCopied(StreamArchive archive) {
        return tier.safe(archive.id()).equals(archive.watermark());
    }

    Map<StreamId, ArchiveCount> ends() {
        return archives.stream().collect(Collectors.toMap(StreamArchive::id, StreamArchive::count));
    }

    @Override
    public void close() {
        files.close();
    }
}
