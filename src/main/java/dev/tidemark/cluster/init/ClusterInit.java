package dev.tidemark.cluster.init;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.cluster.LocalShards;
import dev.tidemark.cluster.init.InitNote.State;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.remote.Shards;
import dev.tidemark.shard.CopiedQueue;
import dev.tidemark.tier.FormatMark;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ObjectStore.Stored;
import dev.tidemark.tier.SideBySide;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.TierContents;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run that makes a cluster's tier equal to that of a single server. The source is only read.
 *
 * <p>Objects keep their names below the folder of their shard, so the two listings tell what is left to do, wherever an earlier run ended.
 * Each shard also gets the source's last claim, so the epochs of its owners lie above those in the names. After a clean stop that claim is a
 * {@link StopMark} of the shard's streams, with the server's reservation of ids. The {@link InitNote} is written first and last, and keeps
 * nodes away in between. Blocks.
 */
public final class ClusterInit {
    /** Number of looks at a source whose server removes objects meanwhile. */
    private static final int LOOKS_MAX = 5;

    private static final long LARGE_BYTES = 1 << 20;
    private static final int NAMES_MAX = 100;
    private static final long PROGRESS_BYTES = 1L << 30;
    private static final int PROGRESS_OBJECTS = 5_000;

    private final ObjectStore source;
    private final ObjectStore target;
    private final Options options;
    private final Path scratch;
    private final Consumer<String> progress;

    private CopiedQueue young = CopiedQueue.NONE;
    private int copied;
    private long copiedBytes;
    private int removed;

    /**
     * The wishes of the operator.
     *
     * @param source URL of the source, by which nodes and later runs know it
     * @param acceptsLoss true to finish without a clean stop
     * @param trustsStop true if nodes needn't reach the source
     */
    public record Options(String source, String cluster, int shards, boolean acceptsLoss, boolean trustsStop) {}

    /** The result of a run. The numbers of objects and bytes are those of this run. */
    public record Outcome(State state, int streams, int copied, long copiedBytes, int removed) {}

    /** The run can't do what was asked. The message says why, and what to do. */
    public static final class Refused extends IOException {
        private static final long serialVersionUID = 1L;

        public Refused(String why) {
            super(why);
        }
    }

    /**
     * @param scratch a directory for files on their way
     * @param progress is told now and then how far a long copy is, in words
     */
    public ClusterInit(
            ObjectStore source, ObjectStore target, Options options, Path scratch, Consumer<String> progress) {
        this.source = source;
        this.target = target;
        this.options = options;
        this.scratch = scratch;
        this.progress = progress;
    }

    /** @throws IOException if a store fails, or as {@link Refused}; another run goes on from there */
    public Outcome run() throws IOException {
        InitNote before = noteOfTarget();
        TierContents contents = look();
        checkSource(contents);
        checkTarget(before, contents);
        Map<StreamId, ArchiveCount> ends = new HashMap<>();
        StopMark mark = trueMark(contents, ends);
        State goal = mark != null ? State.WHOLE : options.acceptsLoss() ? State.WITH_GAP : State.COPYING;

        InitNote note = new InitNote(
                options.source(),
                contents.claim(),
                options.cluster(),
                options.shards(),
                State.COPYING,
                options.trustsStop(),
                UUID.randomUUID().toString());
        write(note);
        Map<String, Stored> wanted = wanted(contents);
        boolean hasAll = mirror(wanted, note);
        if (goal != State.COPYING) {
            if (!hasAll
                    || !new TierContents(TierContents.claims(source), List.of())
                            .claim()
                            .equals(note.claim())) {
                throw new Refused("a server has worked on " + options.source()
                        + " during this run; stop that server, and run this command again");
            }
            checkCopy(wanted);
            claimShards(contents.claim(), mark, ends);
            markFormat();
            checkStill(note);
            write(note.in(goal));
        }
        long streams = young.streams()
                + contents.streams().stream()
                        .filter(stream -> !stream.record().id().name().isHidden())
                        .count();
        return new Outcome(goal, (int) streams, copied, copiedBytes, removed);
    }

    // ---- before anything is written

    /** The note of earlier runs; null if there is none. */
    private @Nullable InitNote noteOfTarget() throws IOException {
        List<Stored> claims = withoutMarks("cluster/");
        if (claims.stream().anyMatch(claim -> !claim.name().equals(InitNote.NAME))) {
            throw new Refused("tier.url: a cluster has used this tier already, and nothing can be added to it;"
                    + " copy to an empty tier.url, for a cluster with an empty Redis");
        }
        return claims.isEmpty() ? null : InitNote.read(target, claims.get(0));
    }

    private TierContents look() throws IOException {
        for (int looks = 1; ; looks++) {
            try {
                if (TierContents.isOfCluster(source)) {
                    throw new Refused("--from: " + options.source()
                            + " belongs to a cluster; allowed is the tier.url of a single server");
                }
                TierContents contents = TierContents.of(source);
                if (contents.streams().stream()
                        .anyMatch(held -> held.record().id().name().isShared())) {
                    young = CopiedQueue.of(source, file());
                }
                return contents;
            } catch (Refused | ObjectStore.Refused e) {
                throw e;
            } catch (IOException e) {
                if (looks == LOOKS_MAX) {
                    throw e;
                }
            }
        }
    }

    private void checkSource(TierContents contents) throws Refused {
        if (contents.claims().isEmpty()) {
            throw new Refused("--from: " + options.source()
                    + (contents.streams().isEmpty()
                            ? " has no tier; allowed is the tier.url of a single server that has run with it"
                            : " is a backup, which doesn't tell where its streams end. Use the server's tier.url, or"
                                    + " restore the backup and run a server with a tier.url on it"));
        }
        List<StreamRecord> records = Stream.concat(
                        contents.streams().stream().map(TierContents.Held::record), young.adopted().stream())
                .filter(record -> !record.id().name().isShared())
                .toList();
        refuse(
                records,
                record -> record.id().generation().isAdopted(),
                "a cluster has no adopted streams; export and delete these first: ");
        refuse(
                records,
                record -> record.settings().containsKey(Setting.SPREAD)
                        || record.id().name().isShared(),
                "streams of a newer format can't be copied: ");
    }

    private static void refuse(List<StreamRecord> records, Predicate<StreamRecord> unfit, String why) throws Refused {
        List<String> names = records.stream()
                .filter(unfit)
                .map(record -> record.id().name().value())
                .distinct()
                .toList();
        if (!names.isEmpty()) {
            int shown = Math.min(NAMES_MAX, names.size());
            throw new Refused(why
                    + String.join(", ", names.subList(0, shown))
                    + (shown == names.size() ? "" : ", and " + (names.size() - shown) + " more"));
        }
    }

    private void checkTarget(@Nullable InitNote before, TierContents contents) throws IOException {
        if (before == null) {
            for (String used : List.of("owner/", "s/", "shard-")) {
                List<Stored> found = target.list(used);
                if (!found.isEmpty()) {
                    throw new Refused("tier.url isn't empty: it has "
                            + found.get(0).name() + "; the cluster needs a tier.url of its own");
                }
            }
        } else if (!before.source().equals(options.source())) {
            throw new Refused("tier.url has a copy of " + before.source()
                    + "; go on with that --from, or copy to an empty tier.url");
        } else if (!goesOnFrom(before.claim(), contents.claims())) {
            throw new Refused("tier.url has a copy of another tier, which was at " + before.source()
                    + " before; copy to an empty tier.url");
        } else if (!before.cluster().equals(options.cluster()) || before.shards() != options.shards()) {
            throw new Refused("tier.url has a copy for the cluster '" + before.cluster() + "' with " + before.shards()
                    + " shards; use that cluster.name and cluster.shards, or an empty tier.url");
        }
    }

    /** True if a tier still has a claim, or has removed it as one of its oldest. */
    private static boolean goesOnFrom(String claim, List<Stored> claims) {
        String epoch = claim.substring(0, claim.indexOf('_') + 1);
        String oldest = claims.get(0).name();
        return claims.stream().anyMatch(one -> one.name().equals(claim))
                || (oldest.compareTo(claim) > 0 && !oldest.startsWith(epoch));
    }

    /** The mark of a clean stop, if the source has all that it promises; otherwise null. Adds the ends of the streams. */
    private @Nullable StopMark trueMark(TierContents contents, Map<StreamId, ArchiveCount> ends) throws IOException {
        StopMark mark = contents.mark(source);
        if (mark == null) {
            return null;
        }
        ends.putAll(contents.ends(source));
        if (mark.isOf(ends)) {
            return mark;
        }
        if (options.acceptsLoss()) {
            return null;
        }
        throw new Refused(options.source() + " doesn't have what the server left there at its stop. Start the server,"
                + " which uploads what is missing, and stop it again. If it is gone for good, add --accept-loss");
    }

    // ---- the copy

    /** The source's objects that count, by their names in the target. */
    private Map<String, Stored> wanted(TierContents contents) {
        Map<String, Stored> wanted = new TreeMap<>();
        for (TierContents.Held stream : contents.streams()) {
            shardsOf(stream.record().id())
                    .forEach(shard ->
                            stream.objects().forEach(object -> wanted.put(folder(shard) + object.name(), object)));
        }
        return wanted;
    }

    /** Each shard gets the whole shared queue. Its first owner drops the streams of the others. */
    private IntStream shardsOf(StreamId stream) {
        return stream.name().isShared()
                ? IntStream.range(0, options.shards())
                : IntStream.of(Shards.home(stream.name(), options.shards()));
    }

    private static String folder(int shard) {
        return LocalShards.folder(shard) + "/";
    }

    /** Removes what doesn't count any more, and copies what is missing. False if the server has removed some of that meanwhile. */
    private boolean mirror(Map<String, Stored> wanted, InitNote note) throws IOException {
        List<Stored> there = withoutMarks("shard-");
        checkStill(note);
        List<Stored> needless = there.stream()
                .filter(object -> !wanted.containsKey(object.name()))
                .toList();
        SideBySide.run(
                target,
                needless,
                object -> {
                    target.delete(object.name());
                    return object;
                },
                object -> removed += object.name().contains("/s/") ? 1 : 0);
        List<Map.Entry<String, Stored>> missing = missing(wanted, there);
        SideBySide.run(target, missing, one -> one.getValue().bytes() > LARGE_BYTES, this::copy, bytes -> {
            if (bytes >= 0) {
                boolean passes = (copiedBytes + bytes) / PROGRESS_BYTES > copiedBytes / PROGRESS_BYTES;
                copied++;
                copiedBytes += bytes;
                if (passes || copied % PROGRESS_OBJECTS == 0) {
                    progress.accept(copied + " of " + missing.size() + " objects are copied");
                }
            }
        });
        return copied == missing.size();
    }

    private static List<Map.Entry<String, Stored>> missing(Map<String, Stored> wanted, List<Stored> listing) {
        Set<Stored> there = new HashSet<>(listing);
        return wanted.entrySet().stream()
                .filter(one ->
                        !there.contains(new Stored(one.getKey(), one.getValue().bytes())))
                .toList();
    }

    /** Gives the number of bytes; -1 if the object has left the source. */
    private long copy(Map.Entry<String, Stored> one) throws IOException {
        Stored object = one.getValue();
        try {
            target.copy(source, object, one.getKey(), file());
            return object.bytes();
        } catch (IOException e) {
            if (source.list(object.name()).contains(object)) {
                throw e;
            }
            return -1;
        }
    }

    // ---- the end

    private void checkCopy(Map<String, Stored> wanted) throws IOException {
        List<Stored> there = withoutMarks("shard-");
        if (there.size() != wanted.size() || !missing(wanted, there).isEmpty()) {
            throw new IOException("tier.url doesn't list exactly what was copied there");
        }
    }

    /** A claim without a mark makes the shard's first owner announce a possible loss. */
    private void claimShards(String claim, @Nullable StopMark mark, Map<StreamId, ArchiveCount> ends)
            throws IOException {
        SideBySide.run(
                target,
                IntStream.range(0, options.shards()).boxed().toList(),
                shard -> {
                    Map<StreamId, ArchiveCount> own = new HashMap<>(ends);
                    own.keySet().removeIf(stream -> shardsOf(stream).noneMatch(one -> one == shard));
                    String text = mark == null
                            ? "{}\n"
                            : StopMark.of(own, mark.reservation()).format();
                    target.putText(folder(shard) + claim, text, file());
                    return shard;
                },
                shard -> {});
    }

    /** Keeps out the nodes that can't read what was copied. The mark of the whole tier proves those of the shards. */
    private void markFormat() throws IOException {
        int format = FormatMark.of(source);
        if (format > FormatMark.of(target)) {
            for (int shard = 0; shard < options.shards(); shard++) {
                FormatMark.write(target, folder(shard), format, file());
            }
            FormatMark.write(target, format, file());
        }
    }

    private List<Stored> withoutMarks(String prefix) throws IOException {
        return target.list(prefix).stream()
                .filter(object -> !FormatMark.isMark(object.name()))
                .toList();
    }

    /** Refuses to go on if a node or another run has begun. */
    private void checkStill(InitNote note) throws IOException {
        if (!note.equals(noteOfTarget())) {
            throw new Refused("another `tidemark cluster init` works on tier.url; let it end, and run one more");
        }
    }

    private void write(InitNote note) throws IOException {
        target.putText(InitNote.NAME, note.format(), file());
    }

    private Path file() {
        return scratch.resolve(UUID.randomUUID() + ".part");
    }
}
