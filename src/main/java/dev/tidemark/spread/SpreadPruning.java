package dev.tidemark.spread;

import dev.tidemark.event.ArchiveSize;
import dev.tidemark.event.RetentionRules;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Units;
import dev.tidemark.spread.ArchiveCalls.Sizes;
import dev.tidemark.stream.ArchiveCut;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the spread streams whose heads lie in one shard within {@code archive_max_bytes}. The oldest files of the whole
 * stream go first, whichever member has them. A member that doesn't respond counts as empty, which can only lower the
 * cut. One event loop.
 */
public final class SpreadPruning {
    /** Interval of {@link #run}. */
    public static final long ROUND_MS = 3_000;

    /** More than a segment has. The head must also know the segment of each member that reaches across the cut. */
    private static final long SEGMENT_BYTES = 64 << 20;

    private static final Logger LOG = LoggerFactory.getLogger(SpreadPruning.class);

    private final SpreadPorts ports;
    private final Set<StreamId> running = new HashSet<>();

    public SpreadPruning(SpreadPorts ports) {
        this.ports = ports;
    }

    /** Measures each spread stream with a limit whose head is among the streams, unless its last round is still under way. */
    public void run(Collection<? extends LiveStream> streams) {
        for (LiveStream stream : streams) {
            Membership member = stream.membership();
            long limit = member != null && member.isHead() && member.isLive()
                    ? stream.settings().archiveMaxBytes()
                    : Units.NONE;
            if (limit != Units.NONE && running.add(stream.id())) {
                prune(new SpreadStream(Spread.of(stream), ports, () -> {}), limit)
                        .onFailure(failure -> LOG.debug("{} isn't pruned now: {}", stream.id(), failure.getMessage()))
                        .onComplete(ended -> running.remove(stream.id()));
            }
        }
    }

    /** Prunes one stream. Requests only the totals first, which cost the members nothing. */
    private Future<Void> prune(SpreadStream stream, long limit) {
        return sizes(stream, 0, 0).compose(totals -> {
            long fileBytes = excess(each(totals, Sizes::files), limit);
            long segmentBytes = excess(each(totals, Sizes::segments), limit);
            if (fileBytes <= 0 && segmentBytes <= 0) {
                return Future.succeededFuture();
            }
            long namedBytes = segmentBytes <= 0 ? 0 : segmentBytes + SEGMENT_BYTES;
            return sizes(stream, fileBytes, namedBytes).compose(sizes -> {
                RetentionRules rules = new RetentionRules(limit, Position.ZERO);
                // Members have a file for each day or hour.
                Position files = rules.cut(each(sizes, Sizes::files), fileBytes, Position.MAX);
                Position segments = rules.cut(each(sizes, Sizes::segments), namedBytes, files);
                return sendCut(stream, new ArchiveCut(limit, Position.max(files, segments), segments));
            });
        });
    }

    private Future<List<Sizes>> sizes(SpreadStream stream, long fileBytes, long segmentBytes) {
        return stream.askAll(
                        ports.holdMs(),
                        member -> stream.call(
                                member, ArchiveCalls.class, (calls, id) -> calls.sizes(id, fileBytes, segmentBytes)))
                .map(responses -> responses.stream().flatMap(Optional::stream).toList());
    }

    private Future<Void> sendCut(SpreadStream stream, ArchiveCut cut) {
        return stream.askAll(
                        ports.holdMs(),
                        member -> stream.call(member, ArchiveCalls.class, (calls, id) -> calls.prune(id, cut))
                                .map(member))
                .mapEmpty();
    }

    private static List<ArchiveSize> each(List<Sizes> members, Function<Sizes, ArchiveSize> part) {
        return members.stream().map(part).toList();
    }

    static long excess(List<ArchiveSize> members, long limit) {
        return members.stream().mapToLong(ArchiveSize::bytes).sum() - limit;
    }
}
