package dev.tidemark.http;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.http.exchange.Accept;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.read.BackupState;
import dev.tidemark.read.StreamCopy;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import java.util.List;

/**
 * Routes for backups. {@code GET …/record} returns the record of a stream, and {@code GET …/segment?after=EVT…} returns the archived events after an id, packed
 * as a segment. The command {@code tidemark backup} checks and stores both, so the server needs no access to the backup.
 *
 * <p>Hidden streams have no name that a path could hold, so parameters select them. {@code journal=true} selects the journal of the stream's groups, and {@code
 * checkpoints=true} the checkpoints of a collection or of one of its members.
 */
final class BackupRoutes {
    static final String JOURNAL = "journal";
    static final String CHECKPOINTS = "checkpoints";

    private final Backend backend;

    BackupRoutes(Backend backend) {
        this.backend = backend;
    }

    /** Returns the stream that the query selects: the stream itself, its journal, or its checkpoints. */
    static StreamName meant(StreamName stream, Parameters parameters) {
        boolean meansCheckpoints = parameters.flag(CHECKPOINTS, false);
        if (!parameters.flag(JOURNAL, false)) {
            return meansCheckpoints ? stream.checkpoints() : stream;
        }
        if (meansCheckpoints) {
            throw Problem.badParameter(CHECKPOINTS, "allowed is either checkpoints or journal");
        }
        if (parameters.text(MemberRoutes.MEMBER) != null) {
            throw Problem.badParameter(
                    MemberRoutes.MEMBER, "a journal belongs to the whole stream; allowed is either member or journal");
        }
        return stream.journal();
    }

    static void write(BackupState state, JsonOut json) {
        json.ascii("{\"record\":").string(state.record());
        Position end = state.end();
        if (end != null) {
            json.ascii(",\"end\":").id(state.generation(), end);
        }
        BackupState journal = state.journal();
        if (journal != null) {
            write(journal, json.ascii(",\"journal\":"));
        }
        json.ascii("}");
    }

    void record(Exchange exchange, StreamName name, Backend part) {
        exchange.on(
                part.reads().copy(name, Position.ZERO).compose(StreamCopy::record),
                record -> exchange.respondWith(200, ContentType.JSON, Buffer.buffer(record)));
    }

    void segment(Exchange exchange, StreamName stream) {
        Parameters parameters =
                Parameters.of(exchange.target.query(), List.of("after", "member", "format", JOURNAL, CHECKPOINTS));
        StreamName name = meant(stream, parameters);
        long format = parameters.number("format", 1, 1, 1_000_000);
        if (format < StoredFormat.newest()) {
            throw new Problem(
                    Problem.Kind.CONFLICT,
                    "segments have format " + StoredFormat.newest() + ", and this request reads formats up to " + format
                            + "; use the backup command of the server's version");
        }
        String after = parameters.text("after");
        Position from = after == null ? Position.ZERO : position(after);
        exchange.on(
                MemberRoutes.backendFor(backend, stream, parameters).reads().copy(name, from),
                copy -> exchange.on(next(exchange, copy), first -> {
                    if (first.length == 0) {
                        exchange.empty(204);
                    } else if (exchange.begin(Accept.JSON, -1)) {
                        exchange.response.headers().set(HttpHeaders.CONTENT_TYPE, "application/octet-stream");
                        write(exchange, copy, first);
                    }
                }));
    }

    /** Parses an event id, in Tidemark's form or in Redis's form for an adopted stream. */
    private static Position position(String id) {
        Position ofRedis = Position.parseOrNull(id);
        return ofRedis == null ? EventId.parse(id).position() : ofRedis;
    }

    /** Writes a piece, and reads the next one when the client is ready for more. */
    private static void write(Exchange exchange, StreamCopy copy, byte[] piece) {
        if (piece.length == 0) {
            exchange.last(Accept.JSON, new JsonOut(0));
        } else {
            JsonOut bytes = new JsonOut(piece.length).raw(piece, 0, piece.length);
            exchange.piece(
                    Accept.JSON, bytes, () -> exchange.on(next(exchange, copy), next -> write(exchange, copy, next)));
        }
    }

    private static Future<byte[]> next(Exchange exchange, StreamCopy copy) {
        return exchange.page(exchange.pieceBytes(), 1, copy::next);
    }
}
