package dev.tidemark.simulation.machine;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The work that a job does at a point, by the classes on its stack. The first kind that fits counts. */
public enum JobKind {
    SWEEP("archive.store.FolderSweep", "tier.owner.TierSweep"),
    BACKUP("read.StreamCopy"),
    COMPACTION("archive.shared.Compaction"),
    MOVE("archive.shared.Moves"),
    PRUNING("archive.store.Pruning"),
    /** The part of an upload that reads the archive. */
    COPY("archive.ArchiveCopy"),
    UPLOAD("tier.owner.TierUpload", "tier.owner.StreamUpload", "tier.owner.TierObjects"),
    FOLD("fold.FoldCycle", "archive.shared.SharedWriter"),
    READ(
            "read.merge.MergeRead",
            "archive.store.ArchiveRead",
            "tier.owner.TieredArchive",
            "archive.shared.ArchiveParts"),
    /** The search for missing files. */
    LOOK("archive.check.QuickCheck"),
    /** The search for a shard's unused directories, and their removal. */
    REMOVAL("cluster.ShardDirectories"),
    OTHER_JOB;

    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private final List<Class<?>> classes;

    /** Most of these classes aren't public. A wrong name fails each run. */
    JobKind(String... names) {
        classes = Stream.of(names).<Class<?>>map(JobKind::load).toList();
    }

    private static Class<?> load(String name) {
        try {
            return Class.forName("dev.tidemark." + name, false, JobKind.class.getClassLoader());
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    static JobKind ofThisThread() {
        List<Class<?>> stack = STACK.walk(frames -> frames.<Class<?>>map(
                        frame -> frame.getDeclaringClass().getNestHost())
                .toList());
        return Stream.of(values())
                .filter(kind -> kind.classes.stream().anyMatch(stack::contains))
                .findFirst()
                .orElse(OTHER_JOB);
    }

    @Override
    public String toString() {
        return this == COPY ? "uploads' reads" : name().toLowerCase(Locale.ROOT).replace('_', ' ') + "s";
    }
}
