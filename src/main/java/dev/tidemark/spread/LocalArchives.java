package dev.tidemark.spread;

import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.read.StreamReads;
import dev.tidemark.read.Verification;
import dev.tidemark.stream.ArchiveCut;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/** Serves the calls about the archives of the members in one shard of this node. Any event loop. */
public final class LocalArchives implements ArchiveCalls {
    /** Time without a call after which a check is ended, because a check keeps files open. */
    private static final long IDLE_MS = 60_000;

    private static final int CHECKS_MAX = 64;

    /** Measures an archive of the shard; see {@link ArchiveCalls#sizes}. */
    public interface ArchiveMeasurer {
        Future<Sizes> of(StreamId stream, long fileBytes, long segmentBytes);
    }

    private final StreamDirectory streams;
    private final StreamReads reads;
    private final RetainedLength lengths;
    private final ArchiveMeasurer measurer;
    private final SpreadPorts ports;
    private final BooleanSupplier stopping;

    /** The checks under way, each with its last step. Guarded by this. */
    private final Map<Long, Check> checks = new HashMap<>();

    private record Check(Future<Verification> begun, int step, Future<Verification.Step> response) {}

    /** @param stopping true once the shard leaves this node */
    public LocalArchives(
            StreamDirectory streams,
            StreamReads reads,
            ArchiveMeasurer measurer,
            SpreadPorts ports,
            BooleanSupplier stopping) {
        this.streams = streams;
        this.reads = reads;
        lengths = new RetainedLength(reads, ports.callers());
        this.measurer = measurer;
        this.ports = ports;
        this.stopping = stopping;
    }

    private <T> Future<T> of(StreamId id, Function<KeeperStream, Future<T>> call) {
        KeeperStream member = streams.find(id.name());
        return member == null || !member.id().equals(id) || member.membership() == null
                ? Future.failedFuture(Problem.noStream(id.name()))
                : call.apply(member);
    }

    @Override
    public Future<Sizes> sizes(StreamId id, long fileBytes, long segmentBytes) {
        return of(id, member -> measurer.of(id, fileBytes, segmentBytes));
    }

    @Override
    public Future<Void> prune(StreamId id, ArchiveCut cut) {
        return of(id, member -> {
            Objects.requireNonNull(member.memberProgress).pruneTo(cut);
            return Future.succeededFuture();
        });
    }

    @Override
    public Future<List<Gap>> losses(StreamId id, Position after, Position through) {
        return of(id, member -> reads.losses(id.name(), after, through));
    }

    @Override
    public Future<Long> lengthAbove(StreamId id, Position begin) {
        return of(id, member -> lengths.above(member, begin));
    }

    @Override
    public Future<Verification.Step> verify(StreamId id, long check, int step) {
        return of(id, member -> ports.callers().here(step(id, check, step)))
                .compose(found ->
                        stopping.getAsBoolean() ? Future.failedFuture(ended()) : Future.succeededFuture(found));
    }

    private synchronized Future<Verification.Step> step(StreamId id, long check, int step) {
        Check last = checks.get(check);
        if (last != null && last.step == step) {
            return last.response;
        }
        if (step != (last == null ? 0 : last.step + 1)) {
            return Future.failedFuture(ended());
        }
        if (last == null && checks.size() >= CHECKS_MAX) {
            return Future.failedFuture(
                    new Problem(Problem.Kind.CONFLICT, "its shard runs " + CHECKS_MAX + " checks, and allows no more"));
        }
        Future<Verification> begun = last == null ? reads.verify(id.name()) : last.begun;
        Check next = new Check(begun, step, ports.callers().here(begun).compose(Verification::next));
        checks.put(check, next);
        next.response.onComplete(responded -> {
            if (responded.failed() || responded.result().end()) {
                stop(check, step);
            } else {
                ports.loops().loop().schedule(IDLE_MS, () -> stop(check, step));
            }
        });
        return next.response;
    }

    private static Problem ended() {
        return new Problem(
                Problem.Kind.CONFLICT,
                "it has moved to another node meanwhile, or its check has rested for " + IDLE_MS / 1_000 + " s");
    }

    /** Ends a check, unless the check has advanced beyond {@code step}. */
    private synchronized void stop(long check, int step) {
        Check last = checks.get(check);
        if (last != null && last.step <= step) {
            checks.remove(check);
            last.response.onComplete(responded -> last.begun.onSuccess(Verification::stop));
        }
    }

    @Override
    public Future<Void> stopCheck(StreamId id, long check) {
        stop(check, Integer.MAX_VALUE);
        return Future.succeededFuture();
    }
}
