package dev.tidemark.cluster.init;

import dev.tidemark.archive.ArchiveCount;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.cluster.init.InitMarker.State;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.remote.Shards;
import dev.tidemark.shard.CopiedQueue;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.ObjectStore.Stored;
import dev.tidemark.tier.ParallelRequests;
import dev.tidemark.tier.StopMark;
import dev.tidemark.tier.TierContents;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code tidemark cluster init}, which copies a single server's tier, the <i>source</i>, into a new
 * cluster's tier, the <i>target</i>. The source is only read. Blocking I/O. A run has these steps:
 *
 * <ol>
 *   <li>List the source, and check that a cluster can have its streams.
 *   <li>Write an {@link InitMarker} to the target, which keeps nodes from starting on an unfinished copy.
 *   <li>Copy each stream's objects into the folder of its shard. They keep their names there, so a comparison of the
 *       two listings shows what an earlier run has left to do.
 *   <li>Write a first claim for each shard.
 *   <li>Rewrite the {@code InitMarker}, so that nodes may start.
 * </ol>
 *
 * <p>The last two steps need a server that has stopped cleanly, or {@code --accept-loss}. So an operator can copy most
 * objects while the server still runs, then stop the server, and finish with a short second run.
 *
 * <p>A <i>claim</i> is a numbered object by which a server becomes a tier's owner, and the names of its uploads have
 * that number. Each shard's first claim gets the name of the source's last one, so the shard's owners continue with
 * higher numbers. A clean stop writes a claim too, whose content is a {@link StopMark}. That marker has the server's id
 * reservation, and a digest of where all archives end.
 *
 * <p>So there are two markers. In the code, {@code mark} is the source's {@code StopMark}, and {@code marker} is the
 * target's {@code InitMarker}.
 */
public final class ClusterInit {
    /** Maximum number of attempts to list a source, whose server may remove objects meanwhile. */
    private static final int LISTINGS_MAX = 5;

    private final ObjectStore source;
    private final ObjectStore target;
    private final Options options;
    private final TierMirror mirror;

    /**
     * A summary of the young streams in the source's shared queue. They are copied with the queue, and the listing
     * doesn't show them.
     */
    private CopiedQueue young = CopiedQueue.NONE;

    /**
     * The options of the command.
     *
     * @param source URL of the source, by which nodes and later runs recognize it
     * @param acceptsLoss true to finish even if the server didn't stop cleanly
     * @param trustsStop true if the first node may start without checking at the source that the server has stayed
     *     stopped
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
     * Prepares a run.
     *
     * @param scratch a directory for temporary files
     * @param progress receives messages about the progress of a long copy
     */
    public ClusterInit(
            ObjectStore source, ObjectStore target, Options options, Path scratch, Consumer<String> progress) {
        this.source = source;
        this.target = target;
        this.options = options;
        mirror = new TierMirror(source, target, options, scratch, progress);
    }

    /** @throws IOException if a store fails, or as {@link Refused}; another run continues from there */
    public Outcome run() throws IOException {
        InitMarker before = mirror.readMarker();
        TierContents contents = listSource();
        checkSource(contents);
        checkTarget(before, contents);
        mirror.warnOfCollections(contents.streams().stream().map(TierContents.StoredStream::record));
        Map<StreamId, ArchiveCount> ends = new HashMap<>();
        StopMark mark = verifiedStopMarker(contents, ends);
        // The state in which this run leaves the copy. WHOLE follows a clean stop: no event is missing. WITH_GAP
        // follows --accept-loss: the copy is finished too, but readers get a gap, because the server's last events may
        // be missing. With COPYING, the run only copies ahead while the server still runs, and a later run finishes.
        State goal = mark != null ? State.WHOLE : options.acceptsLoss() ? State.WITH_GAP : State.COPYING;

        InitMarker marker = new InitMarker(
                options.source(),
                contents.claim(),
                options.cluster(),
                options.shards(),
                State.COPYING,
                options.trustsStop(),
                UUID.randomUUID().toString());
        mirror.write(marker);
        Map<String, Stored> wanted = wanted(contents);
        boolean hasAll = mirror.run(wanted, marker);
        if (goal != State.COPYING) {
            // Finish only if the source has stood still: no object has vanished, and its newest claim is the same. The
            // TierContents is built only to get the name of that claim.
            if (!hasAll
                    || !new TierContents(TierContents.claims(source), List.of())
                            .claim()
                            .equals(marker.claim())) {
                throw new Refused("a server has worked on " + options.source()
                        + " during this run; stop that server, and run this command again");
            }
            mirror.checkCopy(wanted);
            claimShards(contents.claim(), mark, ends);
            mirror.markFormat();
            // Refuse to finish if the target no longer has this run's InitMarker, as when another run has begun.
            mirror.checkStill(marker);
            mirror.write(marker.in(goal));
        }
        long streams = young.streams()
                + contents.streams().stream()
                        .filter(stream -> !stream.record().id().name().isHidden())
                        .count();
        return mirror.outcome(goal, (int) streams);
    }

    // ---- before anything is written

    /** Lists the source, and reads its shared queue if it has one. Retries after a failure, but not after a refusal. */
    private TierContents listSource() throws IOException {
        for (int checks = 1; ; checks++) {
            try {
                if (TierContents.isOfCluster(source)) {
                    throw new Refused("--from: " + options.source()
                            + " belongs to a cluster; allowed is the tier.url of a single server");
                }
                TierContents contents = TierContents.of(source);
                if (contents.streams().stream()
                        .anyMatch(held -> held.record().id().name().isShared())) {
                    young = CopiedQueue.of(source, mirror.file());
                }
                return contents;
            } catch (Refused | ObjectStore.Refused e) {
                throw e;
            } catch (IOException e) {
                if (checks == LISTINGS_MAX) {
                    throw e;
                }
            }
        }
    }

    /** Refuses a source that no server has owned, or that has streams which can't be copied to a cluster. */
    private void checkSource(TierContents contents) throws Refused {
        if (contents.claims().isEmpty()) {
            throw new Refused("--from: " + options.source()
                    + (contents.streams().isEmpty()
                            ? " has no tier; allowed is the tier.url of a single server that has run with it"
                            : " is a backup, which doesn't tell where its streams end. Use the server's tier.url, or"
                                    + " restore the backup with `tidemark cluster restore`"));
        }
        // The shared queue is listed like a stream, and may be copied. Check the other streams, and the adopted ones
        // among the queue's young streams.
        List<StreamRecord> records = Stream.concat(
                        contents.streams().stream().map(TierContents.StoredStream::record), young.adopted().stream())
                .filter(record -> !record.id().name().isShared())
                .toList();
        TierMirror.refuse(
                records,
                record -> record.id().generation().isAdopted(),
                "a cluster has no adopted streams; export and delete these first: ");
        TierMirror.refuse(
                records,
                record -> record.settings().containsKey(Setting.SPREAD),
                "streams of a newer format can't be copied: ");
    }

    /** @param before the marker of an earlier run; null if this run is the first */
    private void checkTarget(@Nullable InitMarker before, TierContents contents) throws IOException {
        mirror.checkTarget(before);
        if (before != null && !continuesHistoryOf(before.claim(), contents.claims())) {
            throw new Refused("tier.url has a copy of another tier, which was at " + before.source()
                    + " before; copy to an empty tier.url");
        }
    }

    /**
     * True if the source is still the tier that an earlier run has copied, and not another one at the same URL.
     *
     * @param claim the source's newest claim at the time of that run
     * @param claims the source's claims now, oldest first
     */
    private static boolean continuesHistoryOf(String claim, List<Stored> claims) {
        // A claim's name begins with its number, and a tier keeps only its newest claims. Suppose that the earlier run
        // saw claim 7. If exactly that claim is still there, the tier is the same. If the oldest claim is now 9, claim
        // 7 was removed for its age. But a claim 7 with another name belongs to another history.
        String epoch = claim.substring(0, claim.indexOf('_') + 1);
        String oldest = claims.get(0).name();
        return claims.stream().anyMatch(one -> one.name().equals(claim))
                || (oldest.compareTo(claim) > 0 && !oldest.startsWith(epoch));
    }

    /**
     * Returns the marker of the server's clean stop, after checking that the source's archives end where the marker
     * says. Returns null if there is no marker. A marker that doesn't match is refused, or ignored with
     * {@code --accept-loss}.
     *
     * @param ends receives the end of each stream's archive: its watermark, and its number of lost events
     */
    private @Nullable StopMark verifiedStopMarker(TierContents contents, Map<StreamId, ArchiveCount> ends)
            throws IOException {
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

    /** Lists the source's objects that the target needs, by their names in the target. */
    private Map<String, Stored> wanted(TierContents contents) {
        Map<String, Stored> wanted = new TreeMap<>();
        for (TierContents.StoredStream stream : contents.streams()) {
            shardsOf(stream.record().id())
                    .forEach(shard -> stream.objects()
                            .forEach(object -> wanted.put(TierMirror.folder(shard) + object.name(), object)));
        }
        return wanted;
    }

    /**
     * Returns the shards that get a stream's objects. That is one shard, except for the shared queue, which is stored
     * like a stream. Each shard gets the whole queue, and its first owner drops the young streams of other shards.
     */
    private IntStream shardsOf(StreamId stream) {
        return stream.name().isShared()
                ? IntStream.range(0, options.shards())
                : IntStream.of(Shards.home(stream.name(), options.shards()));
    }

    // ---- the end

    /**
     * Writes each shard's first claim. After a clean stop, its content is a {@link StopMark} for that shard's streams.
     * Otherwise it is empty, and the shard's first owner reports a possible loss.
     *
     * @param claim the name of the source's newest claim
     */
    private void claimShards(String claim, @Nullable StopMark mark, Map<StreamId, ArchiveCount> ends)
            throws IOException {
        ParallelRequests.run(
                target,
                IntStream.range(0, options.shards()).boxed().toList(),
                shard -> {
                    Map<StreamId, ArchiveCount> own = new HashMap<>(ends);
                    own.keySet().removeIf(stream -> shardsOf(stream).noneMatch(one -> one == shard));
                    String text = mark == null
                            ? "{}\n"
                            : StopMark.of(own, mark.reservation()).format();
                    target.putText(TierMirror.folder(shard) + claim, text, mirror.file());
                    return shard;
                },
                shard -> {});
    }
}
