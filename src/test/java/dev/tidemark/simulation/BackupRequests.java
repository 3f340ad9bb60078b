package dev.tidemark.simulation;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.StreamInfo;
import dev.tidemark.read.BackupState;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamCopy;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.tier.backup.Backup;
import dev.tidemark.tier.backup.BackupSource;
import io.vertx.core.AsyncResult;
import io.vertx.core.CompositeFuture;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Plays the HTTP of one run of a backup. Each call blocks the backup alone: time passes, and other clients act before and during the request.
 * Fault model: a process dies during a request, and a segment arrives cut short or with a changed byte.
 */
final class BackupRequests implements BackupSource {
    /** The moments at which others may act. Each names the stream or journal that is being copied. */
    interface Meanwhile {
        /** Before each request, and once more while it is under way. */
        default void beside(StreamName copied) throws IOException {}

        default void beforeFold(StreamName copied) throws IOException {}

        /**
         * @param number counts the pieces of one segment from 0
         * @param read begins the server's read of that piece; must be called once
         */
        default void aroundPiece(StreamName copied, int number, Supplier<Future<?>> read) throws IOException {
            var unused = read.get();
        }
    }

    static final Meanwhile NOTHING = new Meanwhile() {};

    /** Attempts of a request that gets no response, or a refusal that may pass. */
    private static final int ATTEMPTS = 3;

    /** Time after which a response counts as broken off. */
    private static final long SILENCE_MS = 10_000;

    private final World world;
    private final Site site;
    private final Dice dice;
    private final Meanwhile meanwhile;

    /** The last segment that has arrived. The backup asks twice, so a repeated one is never spoiled. */
    private Asked last;

    /** True if the next segment may be spoiled on its way. */
    private boolean maySpoil = true;

    private record Asked(Part part, Position after) {}

    BackupRequests(World world, Site site, Dice dice, Meanwhile meanwhile) {
        this.world = world;
        this.site = site;
        this.dice = dice;
        this.meanwhile = meanwhile;
    }

    /** @throws IOException if a shard gives no list */
    List<Listed> streams() throws IOException {
        List<Listed> all = new ArrayList<>();
        for (int number = 0; number < site.plan.shards(); number++) {
            int shard = number;
            all.addAll(ask(shard, "list shard " + shard, () -> {}, backend -> list(backend, shard)));
        }
        all.sort(Comparator.comparing(stream -> stream.id().name()));
        return all;
    }

    @Override
    public List<Listed> streams(String after, int limit) throws IOException {
        world.count("second lists of a backup");
        return streams().stream()
                .filter(stream -> stream.id().name().value().compareTo(after) > 0)
                .limit(limit)
                .toList();
    }

    private static Future<Listed> listed(Backend backend, StreamInfo stream) {
        return BackupState.of(backend.reads(), stream.id(), stream.settings())
                .map(state -> new Listed(
                        stream.id(),
                        stream.settings().spread(),
                        stream.settings().isCollection(),
                        sent(state)));
    }

    private static State sent(BackupState state) {
        return state == null ? null : new State(state.end(), state.record(), sent(state.journal()));
    }

    private static Future<List<Listed>> list(Backend backend, int shard) {
        Backend part = backend.spreading() == null
                ? backend
                : backend.spreading().served().get(shard);
        return part == null
                ? Future.failedFuture(Problem.unavailable(Problem.Stored.NO, "the shard isn't here"))
                : Future.all(part.ingest().streams(List.of(""), "", 1_000).stream()
                                .map(stream -> listed(backend, stream))
                                .toList())
                        .map(CompositeFuture::list);
    }

    @Override
    public Position fold(Part part) throws IOException {
        StreamName name = part.id().name();
        act(() -> meanwhile.beforeFold(name));
        return ask(
                name,
                part.member(),
                "fold",
                backend -> backend.folds()
                        .foldNow(name)
                        .map(watermark ->
                                backend.ingest().stream(name).id().equals(part.id()) ? watermark : Position.ZERO));
    }

    @Override
    public End end(Part part) throws IOException {
        StreamName name = part.id().name();
        Seam seam = ask(name, part.member(), "seam", backend -> backend.reads().seam(name));
        return seam.generation().equals(part.id().generation())
                ? new End(
                        seam.frontier(),
                        seam.losses().stream()
                                .map(loss -> new Gap(loss.from(), loss.to(), Gap.Reason.LOST))
                                .toList())
                : new End(Position.ZERO, List.of());
    }

    @Override
    public String record(Part part) throws IOException {
        return record(part.id().name(), part.member());
    }

    private String record(StreamName name, int member) throws IOException {
        AsyncResult<String> record = ask(
                name,
                member,
                "record",
                backend -> backend.reads()
                        .copy(name, Position.ZERO)
                        .compose(copy -> copy.record().transform(Future::succeededFuture)));
        if (record.cause() instanceof Problem problem && Problem.isNotFound(problem)) {
            throw new NotFound(problem);
        }
        return body(record);
    }

    @Override
    public String journalRecord(StreamName journal, int member) throws IOException {
        try {
            return record(journal, member);
        } catch (IOException refused) {
            if (Problem.isNotFound(refused.getCause())) {
                return null;
            }
            throw refused;
        }
    }

    @Override
    public InputStream segment(Part part, Position after) throws IOException {
        StreamName name = part.id().name();
        Copy copy = ask(
                name,
                part.member(),
                "segment after " + after,
                backend -> backend.reads().copy(name, after).map(begun -> new Copy(begun, Vertx.currentContext())));
        Buffer segment = Buffer.buffer();
        for (int number = 0; ; number++) {
            byte[] piece = piece(name, copy, number);
            if (piece.length == 0) {
                world.trace("< segment of " + name + " in " + number + " pieces");
                Asked asked = new Asked(part, after);
                maySpoil &= !asked.equals(last);
                last = asked;
                return new ByteArrayInputStream(carried(segment.getBytes()));
            }
            segment.appendBytes(piece);
        }
    }

    /** A response that has begun, and the event loop of its connection. */
    private record Copy(StreamCopy pieces, Context loop) {}

    private byte[] piece(StreamName name, Copy copy, int number) throws IOException {
        Promise<byte[]> piece = Promise.promise();
        act(() -> meanwhile.aroundPiece(name, number, () -> {
            copy.loop.runOnContext(there -> copy.pieces.next().onComplete(piece));
            return piece.future();
        }));
        world.time.runUntil(piece.future()::isComplete, SILENCE_MS);
        return body(piece.future().isComplete() ? piece.future() : Future.failedFuture("the process is silent"));
    }

    /** Keeps a failure of the others apart from the refusals that the backup expects. */
    private static void act(Backup.Step step) {
        try {
            step.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A copy may fail in any way once its files have gone with their stream or their shard. */
    private <T> T body(AsyncResult<T> read) throws IOException {
        if (read.failed()) {
            world.comment(read.cause().toString());
            world.note("responses to a backup that break off");
            throw new IOException("the response breaks off", read.cause());
        }
        return read.result();
    }

    private byte[] carried(byte[] segment) {
        boolean spoils = maySpoil && segment.length > 0 && dice.oneIn(12);
        maySpoil = !spoils;
        if (!spoils) {
            return segment;
        }
        world.note("a segment of a backup is spoiled on its way");
        int at = 1 + (int) (dice.nextDouble() * (segment.length - 1));
        segment[at] ^= 0x10;
        return dice.oneIn(3) ? Arrays.copyOf(segment, at) : segment;
    }

    @Override
    public Generation generation(StreamName stream) throws IOException {
        return ask(stream, WHOLE, "seam", backend -> backend.reads().seam(stream))
                .generation();
    }

    private <T> T ask(StreamName name, int member, String what, Function<Backend, Future<T>> request)
            throws IOException {
        StreamName owner = name.owner();
        act(() -> meanwhile.beside(name));
        return ask(
                site.shardOf(owner, Math.max(0, member)),
                what + " of " + name + (member == WHOLE ? "" : " " + member),
                () -> act(() -> meanwhile.beside(name)),
                backend -> request.apply(member == WHOLE ? backend : backend.of(owner, member)));
    }

    private <T> T ask(int shard, String what, Runnable during, Function<Backend, Future<T>> request)
            throws IOException {
        for (int attempt = 1; ; attempt++) {
            Future<T> response = site.send(shard, "backup: " + what, request);
            long kills = site.kills;
            during.run();
            if (site.kills == kills) {
                site.ownerOf(shard).await(what, response);
            }
            if (response.succeeded()) {
                return response.result();
            }
            if (response.cause() instanceof Problem problem
                    && (attempt == ATTEMPTS || !problem.kind().retryable())) {
                throw Problem.isNotFound(problem) ? new NotFound(problem) : new IOException(problem.detail(), problem);
            }
            if (attempt == ATTEMPTS) {
                throw new Unreachable(new IllegalStateException(what + " gets no response"));
            }
            act(() -> site.run(300));
        }
    }
}
