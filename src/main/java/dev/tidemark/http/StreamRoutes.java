package dev.tidemark.http;

import dev.tidemark.access.Caller;
import dev.tidemark.access.Right;
import dev.tidemark.backend.Backend;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.chunk.ByteScan;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.Problem.Kind;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.group.GroupInfo;
import dev.tidemark.http.exchange.Exchange;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.http.group.GroupJson;
import dev.tidemark.http.json.JsonOut;
import dev.tidemark.ingest.Ingest;
import dev.tidemark.ingest.StreamInfo;
import dev.tidemark.read.BackupState;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.runtime.Clock;
import dev.tidemark.spread.Spread;
import dev.tidemark.stream.Collected;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Routes for streams themselves: list, show, create, delete, seam, audit, fold. */
final class StreamRoutes {
    private static final int SETTINGS_BYTES_MAX = 64 << 10;
    /** The settings of an adoption, whose values needn't be strings or numbers. */
    private static final Set<String> ADOPTION = Set.of("adopt", "hold", "ignore_groups");

    private final Backend backend;
    private final Ingest ingest;
    private final Reads reads;
    private final MemberRoutes members;
    private final Clock clock;

    StreamRoutes(Backend backend, MemberRoutes members, Clock clock) {
        this.clock = clock;
        this.backend = backend;
        this.members = members;
        ingest = backend.ingest();
        reads = backend.reads();
    }

    // ---- list

    void list(Exchange exchange) {
        ListQuery query = ListQuery.of(exchange.target.query());
        Caller caller = exchange.caller();
        caller.requireKnown();
        if (query.forBackup()) {
            caller.require(Right.ADMIN);
        }
        ListPage page = ListPage.find(ingest, caller.readable(), query);
        List<Future<Seam>> seams = page.streams().stream()
                .map(stream -> reads.seam(stream.id().name()))
                .toList();
        List<Future<@Nullable BackupState>> states = page.streams().stream()
                .map(stream -> query.forBackup()
                        ? BackupState.of(reads, stream.id(), stream.settings())
                        : Future.<BackupState>succeededFuture())
                .toList();
        Future<?> known = Future.join(Future.join(seams), Future.join(states));
        if (exchange.pageWithinMs > 0 && !known.isComplete()) {
            known = known.timeout(exchange.pageWithinMs, TimeUnit.MILLISECONDS);
        }
        if (caller.isAdmin()) {
            hintAtUnnamed(exchange, backend.health().unnamedFolders());
        }
        exchange.onResult(known, all -> exchange.guard(() -> exchange.json(200, list(page, seams, states, query))));
    }

    /** Names only one folder, because proxies limit the size of headers. */
    private static void hintAtUnnamed(Exchange exchange, List<String> folders) {
        if (!folders.isEmpty()) {
            String hint = "the list lacks the stream in " + folders.get(0)
                    + (folders.size() > 1 ? " and " + (folders.size() - 1) + " more" : "")
                    + ", because its stream.json is missing or damaged: docs/on-call.md#put-back-a-streams-record";
            exchange.response.headers().set(CopiesHint.HEADER, CopiesHint.encoded(hint));
        }
    }

    private static JsonOut list(
            ListPage page, List<Future<Seam>> seams, List<Future<@Nullable BackupState>> states, ListQuery query) {
        List<StreamInfo> shown = page.streams();
        JsonOut json = new JsonOut(256 + 400 * shown.size()).ascii("{\"streams\":[");
        for (int i = 0; i < shown.size(); i++) {
            summary(shown.get(i), seams.get(i), query.withSeam(), json.ascii(i == 0 ? "{" : ",{"));
            BackupState state = states.get(i).result();
            if (state != null) {
                BackupRoutes.write(state, json.ascii(",\"backup\":"));
            }
            json.ascii("}");
        }
        json.ascii("]");
        if (query.range().withFolders()) {
            json.ascii(",\"prefixes\":").value(page.folders());
        }
        return json.ascii(",\"next\":").value(page.next()).ascii("}");
    }

    /** Writes the members of one stream of the list. A stream whose seam is unavailable is listed anyway, with the reason. */
    private static void summary(StreamInfo stream, Future<Seam> asked, boolean withSeam, JsonOut json) {
        identity(stream, json);
        if (!stream.adopted().isEmpty()) {
            json.ascii(",\"adopted\":").value(stream.adopted());
        }
        if (stream.settings().isCollection()) {
            json.ascii(",\"collect\":").value(stream.settings().collect());
        }
        if (stream.settings().spread() > 1) {
            json.ascii(",\"spread\":").number(stream.settings().spread());
        }
        if (asked.succeeded()) {
            Seam seam = asked.result();
            json.missingMembers(seam).finished(seam.finish() != null);
            json.ascii(",\"tail\":").id(seam.generation(), seam.tail());
            json.ascii(",\"watermark\":").id(seam.generation(), seam.watermark());
            if (withSeam) {
                json.ascii(",\"earliest\":").id(seam.generation(), seam.earliest());
                json.ascii(",\"first_live\":").id(seam.generation(), seam.firstLive());
                json.ascii(",\"frontier\":").id(seam.generation(), seam.frontier());
                json.ascii(",\"live_bytes\":").number(seam.liveBytes());
                json.ascii(",\"archive_bytes\":").number(seam.archiveBytes());
                json.losses(seam);
            }
            json.ascii(",\"appended\":").number(seam.appended());
            json.ascii(",\"live_events\":").number(seam.liveEvents());
            json.ascii(",\"archived_events\":").number(seam.archivedEvents());
            json.ascii(",\"fold_lag_ms\":").number(seam.foldLagMs());
        } else {
            json.ascii(",\"unavailable\":")
                    .string(
                            asked.failed()
                                    ? ProblemJson.of(asked.cause()).detail()
                                    : "the stream is being opened or deleted");
        }
    }

    private static void identity(StreamInfo stream, JsonOut json) {
        json.ascii("\"stream\":").string(stream.id().name().value());
        json.ascii(",\"generation\":\"" + stream.id().generation());
        json.ascii("\",\"created\":").number(stream.createdMs());
    }

    // ---- one stream

    void show(Exchange exchange, StreamName name) {
        exchange.on(ingest.describe(name), stream -> respond(exchange, 200, stream));
    }

    private void respond(Exchange exchange, int status, StreamInfo stream) {
        Future<Collected> asked =
                stream.settings().isCollection() ? reads.collected(stream.id().name(), 0) : null;
        if (asked == null) {
            respond(exchange, status, stream, null);
        } else {
            exchange.on(asked, progress -> respond(exchange, status, stream, progress));
        }
    }

    private void respond(Exchange exchange, int status, StreamInfo stream, @Nullable Collected progress) {
        respond(exchange, status, stream, progress, reads.seam(stream.id().name()));
    }

    private void respond(
            Exchange exchange, int status, StreamInfo stream, @Nullable Collected progress, Future<Seam> state) {
        exchange.on(state, seam -> {
            JsonOut json = new JsonOut(1_536);
            identity(stream, json.ascii("{"));
            json.ascii(",\"settings\":").value(stream.settings().written());
            json.ascii(",\"seam\":").seam(seam).finished(seam.finish() != null);
            if (!stream.adopted().isEmpty()) {
                json.ascii(",\"adopted\":").value(stream.adopted());
            }
            EraseRoutes.state(seam, json);
            if (progress != null) {
                json.ascii(",\"collecting\":{\"lag_ms\":")
                        .number(progress.lagMs())
                        .ascii(",\"backfill\":")
                        .bool(progress.isWalking());
                json.ascii(",\"trouble\":")
                        .value(progress.trouble().isEmpty() ? null : progress.trouble())
                        .ascii("}");
            }
            StreamSettings settings = stream.settings();
            if (settings.spread() > 1) {
                members.owners(new Spread(stream.id(), settings.spread(), settings.acceptanceWindowMs() > 0), json);
            }
            if (hasExpired(stream)) {
                json.ascii(",\"warning\":").string("expire_at has passed, so the stream is deleted");
            } else if (seam.newestFileBytes() > stream.settings().archiveMaxBytes()) {
                json.ascii(",\"warning\":").string(tooFewBytes(stream.settings(), seam.newestFileBytes()));
            }
            exchange.json(status, json.ascii("}"));
        });
    }

    private boolean hasExpired(StreamInfo stream) {
        return stream.settings().expireAtMs() <= clock.wallMs();
    }

    private static String tooFewBytes(StreamSettings settings, long bytes) {
        return "archive_max_bytes is " + Setting.ARCHIVE_MAX_BYTES.format(settings.archiveMaxBytes())
                + (settings.spread() > 1
                        ? ", but the newest files of the members alone have " + bytes
                                + " bytes, and these files always stay"
                        : ", but the newest file of the archive alone has " + bytes
                                + " bytes, and that file always stays");
    }

    void put(Exchange exchange, StreamName name) {
        String type = exchange.onlyHeader("Content-Type");
        if (type != null && !ContentType.isJson(type)) {
            throw new Problem(
                    Kind.UNSUPPORTED_TYPE, "settings are sent as application/json, not '" + Problem.quote(type) + "'");
        }
        if (exchange.request.headers().contains("Content-Encoding")) {
            throw new Problem(Kind.UNSUPPORTED_TYPE, "settings are sent without Content-Encoding");
        }
        exchange.body.collect("settings", SETTINGS_BYTES_MAX, (body, share) -> {
            exchange.body.release();
            Map<String, @Nullable Object> settings = settings(body);
            if (ADOPTION.stream().anyMatch(settings::containsKey) || settings.get(Setting.COLLECT.key()) != null) {
                // Whatever this stream's name is, an adoption can read any key of another Redis, and a collection can
                // read other streams.
                exchange.caller().require(Right.ADMIN);
            }
            Setting.refuseDoubtfulTimes(settings, clock.wallMs());
            // A change that deletes the stream has succeeded. Its response has the stream's last state, and no 404.
            Future<Seam> last = settings.get(Setting.EXPIRE_AT.key()) == null
                    ? Future.succeededFuture()
                    : reads.seam(name).otherwiseEmpty();
            exchange.on(last.compose(known -> ingest.put(name, settings)), put -> {
                if (last.result() != null && hasExpired(put.stream())) {
                    respond(exchange, 200, put.stream(), null, last);
                } else {
                    respond(exchange, put.created() ? 201 : 200, put.stream());
                }
            });
        });
    }

    /**
     * Reads settings by name. Values are strings, whole numbers or null. An empty body has no settings.
     *
     * @throws Problem bad body
     */
    private static Map<String, @Nullable Object> settings(Buffer body) {
        if (body.length() == 0) {
            return Map.of();
        }
        byte[] bytes = body.getBytes();
        if (!ByteScan.isUtf8(bytes, 0, bytes.length)) {
            throw new Problem(Kind.BAD_BODY, "the settings aren't valid UTF-8");
        }
        Map<String, @Nullable Object> settings;
        try {
            settings = new JsonObject(body).getMap();
        } catch (DecodeException | ClassCastException e) {
            throw new Problem(Kind.BAD_BODY, "the settings must be one JSON object").causedBy(e);
        }
        settings.forEach((name, value) -> {
            boolean plain = value instanceof String || value instanceof Integer || value instanceof Long;
            if (value != null && !plain && !ADOPTION.contains(name)) {
                throw new Problem(
                        Kind.BAD_BODY,
                        "setting '" + Problem.quote(name)
                                + "' must be a string, a whole number or null (which resets it)");
            }
        });
        return settings;
    }

    void delete(Exchange exchange, StreamName name) {
        List<String> collections = ingest.collectionsOf(name);
        exchange.on(ingest.delete(name), left -> {
            if (!collections.isEmpty()) {
                exchange.response.putHeader(CopiesHint.HEADER, CopiesHint.encoded(collections, exchange.caller()));
            }
            if (left.isEmpty()) {
                exchange.empty(204);
            } else {
                JsonOut json = new JsonOut(512).ascii("{\"stream\":").string(name.value());
                exchange.json(200, json.ascii(",\"warning\":").string(left).ascii("}"));
            }
        });
    }

    void release(Exchange exchange, StreamName name) {
        String id = Parameters.of(exchange.target.query(), List.of("id")).text("id");
        if (id == null) {
            throw Problem.badParameter("id", "parameter 'id' is missing: the id of the entry that may be trimmed");
        }
        exchange.body.discard(() -> exchange.on(ingest.release(name, id), done -> exchange.empty(204)));
    }

    void importGap(Exchange exchange, StreamName name) {
        Parameters parameters = Parameters.of(exchange.target.query(), List.of("from", "to"));
        Position from = position(parameters, "from");
        Position to = position(parameters, "to");
        if (from != null && to != null && from.isAfter(to)) {
            throw Problem.badParameter("to", "the gap ends before it begins");
        }
        exchange.body.discard(() -> exchange.on(ingest.importGap(name, from, to), done -> exchange.empty(204)));
    }

    private static @Nullable Position position(Parameters parameters, String name) {
        String id = parameters.text(name);
        try {
            return id == null ? null : EventId.parse(id).position();
        } catch (Problem wrong) {
            throw wrong.with("parameter", name);
        }
    }

    // ---- seam, audit, fold

    void seam(Exchange exchange, StreamName name, Backend part) {
        exchange.on(part.reads().seam(name), seam -> exchange.json(200, new JsonOut(768).seam(seam)));
    }

    /**
     * Accounts for every event that was ever appended. In each stripe {@code appended = archived + live + lost + void + pending}; otherwise
     * the stripe has {@code mismatches}. Each group accounts for the events that it has passed. Groups belong to the whole stream, not
     * to a member.
     */
    void audit(Exchange exchange, StreamName name, Backend part) {
        exchange.on(part.reads().audit(name), audit -> {
            Future<List<GroupInfo>> groups =
                    MemberRoutes.namedIn(exchange.target.query()).isEmpty()
                            ? backend.groups().list(name)
                            : Future.succeededFuture(List.of());
            exchange.onResult(groups, listed -> exchange.guard(() -> exchange.json(200, audited(name, audit, listed))));
        });
    }

    private static JsonOut audited(StreamName name, StreamAudit audit, AsyncResult<List<GroupInfo>> listed) {
        List<GroupInfo> groups = listed.succeeded() ? listed.result() : List.of();
        long ofGroups = groups.stream().mapToLong(GroupInfo::mismatches).sum();
        JsonOut json = new JsonOut(256 + 160 * audit.stripes().size());
        json.ascii("{\"stream\":").string(name.value());
        json.ascii(",\"generation\":\"" + audit.generation());
        json.ascii("\",\"checked\":").number(audit.checkedMs());
        json.ascii(",\"mismatches\":").number(audit.mismatches() + ofGroups);
        json.ascii(",\"archive_missing\":").number(audit.archiveMissing());
        if (listed.failed()) {
            json.ascii(",\"groups_unavailable\":")
                    .string(ProblemJson.of(listed.cause()).detail());
        } else if (!groups.isEmpty()) {
            GroupJson.audit(groups, json);
        }
        json.ascii(",\"stripes\":[");
        for (int i = 0; i < audit.stripes().size(); i++) {
            StreamAudit.Stripe stripe = audit.stripes().get(i);
            json.ascii(i == 0 ? "{" : ",{").ascii("\"stripe\":").number(i);
            json.ascii(",\"appended\":").number(stripe.appended());
            json.ascii(",\"archived\":").number(stripe.archived());
            json.ascii(",\"live\":").number(stripe.live());
            json.ascii(",\"lost\":").number(stripe.lost());
            json.ascii(",\"void\":").number(stripe.voided());
            json.ascii(",\"pending\":").number(stripe.pending());
            json.ascii(",\"mismatches\":").number(stripe.mismatches()).ascii("}");
        }
        return json.ascii("]}");
    }

    void fold(Exchange exchange, StreamName name, Backend part) {
        exchange.body.discard(() -> exchange.on(part.folds().foldNow(name), watermark -> {
            JsonOut json =
                    new JsonOut(512).ascii("{\"stream\":").string(name.owner().value());
            long lastRunMs = part.folds().lastRunMs();
            if (lastRunMs != 0) {
                json.ascii(",\"last_run\":").number(lastRunMs);
            }
            exchange.json(
                    200,
                    json.ascii(",\"watermark\":")
                            .id(part.ingest().stream(name).id().generation(), watermark)
                            .ascii("}"));
        }));
    }
}
