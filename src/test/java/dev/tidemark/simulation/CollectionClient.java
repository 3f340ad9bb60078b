package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** A client that creates a collection and reads it. A complete read has each acknowledged event once and in order, or says what is missing. */
final class CollectionClient {
    private final World world;
    private final Site site;
    private final Model model;
    private final String prefix;
    private final StreamName name;
    /** The streams that have existed together with the collection. */
    private final Set<History> sources = new LinkedHashSet<>();
    /** Null unless the collection is known to exist. */
    private StreamId id;

    CollectionClient(World world, Site site, Model model, String prefix) {
        this.world = world;
        this.site = site;
        this.model = model;
        this.prefix = prefix;
        name = new StreamName("of-" + prefix);
    }

    /** The payloads of one read, and the gaps other than those of notices. */
    static final class Content {
        final List<JsonObject> events = new ArrayList<>();
        final List<Gap> gaps = new ArrayList<>();
        Generation generation;
        boolean isComplete = true;

        static Future<Content> read(Backend backend, StreamName name) {
            return backend.reads()
                    .scan(name, new ReadRequest(null, null, null, null, Long.MAX_VALUE, false, View.LIVE, true))
                    .compose(new Content()::pull);
        }

        private Future<Content> pull(Reads.Scan scan) {
            return scan.next(1_000, 1 << 16).compose(page -> {
                List<Gap> own = new ArrayList<>(page.gaps());
                for (Slice slice : page.events()) {
                    for (int i = slice.from(); i < slice.to(); i++) {
                        events.add(new JsonObject(Buffer.buffer(slice.chunk().payload(i))));
                        if (ReservedType.isNotice(slice.chunk().type(i))) {
                            Position notice = slice.chunk().position(i);
                            assertTrue(own.removeIf(gap -> gap.to().equals(notice)), "a notice has no gap");
                        }
                    }
                }
                gaps.addAll(own);
                generation = page.cursor().generation();
                isComplete = page.complete();
                return page.end() || !isComplete ? Future.succeededFuture(this) : pull(scan);
            });
        }
    }

    void create() {
        var put = site.send(
                name,
                "create " + name,
                backend -> backend.ingest().put(name, Map.of("collect", prefix, "live_max_events", 2)));
        if (site.owner.await("a collection", put) && !put.result().stream().id().equals(id)) {
            id = put.result().stream().id();
            sources.clear();
        }
    }

    void use() {
        if (id == null) {
            create();
        } else {
            var unused = read(false);
        }
    }

    /** Notes the sources that exist now. */
    void look() {
        model.all().stream()
                .filter(stream -> id != null
                        && !stream.isGone
                        && !stream.mayBeGone
                        && stream.kind.stream.value().startsWith(prefix))
                .forEach(sources::add);
    }

    /** Checks the collection while nothing fails, and deletes it. */
    void end() {
        create();
        look();
        Future<Content> read = read(true);
        world.check(
                site.owner.await("a read", read) && read.result().isComplete, "%s isn't complete without a fault", id);
        world.check(
                site.owner.await(
                        "a deletion",
                        site.send(
                                name,
                                "delete " + id,
                                backend -> backend.ingest().delete(name))),
                "%s stays",
                id);
        id = null;
    }

    private Future<Content> read(boolean areAllFinal) {
        StreamId asked = id;
        long losses = model.losses();
        Map<History, List<Position>> due = new LinkedHashMap<>();
        sources.forEach(stream -> due.put(
                stream,
                List.copyOf(stream.events
                        .headMap(areAllFinal || stream.kind.arrivesInOrder() ? Position.MAX : stream.settled, true)
                        .keySet())));
        return site.send("read " + id, backend -> Content.read(backend, name)).onSuccess(content -> {
            world.trace(
                    "< read " + asked + ": " + content.events.size() + " " + content.gaps + " " + content.isComplete);
            if (content.isComplete && content.generation.equals(asked.generation())) {
                world.count("reads of collections");
                world.check(
                        content.gaps.isEmpty() || model.hasLostData(),
                        "%s has gaps without a cause: %s",
                        asked,
                        content.gaps);
                // Copies that are lost during a read are a gap in it, and are made again after its range.
                boolean metLoss = model.losses() != losses && !content.gaps.isEmpty();
                due.forEach((stream, ids) -> check(content, stream, metLoss ? List.of() : ids));
            }
        });
    }

    private void check(Content content, History stream, List<Position> due) {
        Generation generation = stream.id.generation();
        Set<Position> copied = new HashSet<>();
        Map<Integer, Position> lastOfMembers = new HashMap<>();
        List<Gap> notices = new ArrayList<>();
        for (JsonObject event : content.events) {
            if (!generation.toString().equals(event.getString("generation"))) {
                continue;
            }
            JsonObject gap = event.getJsonObject("gap");
            if (event.containsKey("deleted")) {
                world.check(stream.isDeletionSent || stream.kind.members() > 1, "%s reports %s", name, event);
                world.count("deletions in collections");
            } else if (gap == null) {
                Position at = generation.idOrNull(event.getString("id"));
                Position last = lastOfMembers.put(
                        stream.kind.members() > 1 ? EventId.of(at).node() : 0, at);
                copied.add(at);
                world.check(
                        last == null
                                || at.isAfter(last)
                                || stream.mayReturn
                                || model.silentLosses.mayHaveRivals(stream),
                        "%s has %s of %s after %s",
                        name,
                        at,
                        stream.id,
                        last);
                History.Sent sent = stream.events.get(at);
                world.check(
                        sent == null || Objects.equals(sent.storedHeaders(), event.getJsonObject("headers")),
                        "%s has changed the headers of %s",
                        name,
                        at);
                world.check(
                        sent == null
                                || event.containsKey("omitted")
                                || new JsonObject(Buffer.buffer(sent.payload)).equals(event.getJsonObject("data")),
                        "%s has changed %s",
                        name,
                        at);
            } else {
                boolean hasCause = switch (gap.getString("reason")) {
                    case "deleted" -> stream.mayBeGone;
                    case "expired" -> stream.kind == StreamKind.AGING;
                    default -> stream.mayHaveGap;
                };
                world.check(hasCause, "%s has a notice without a cause: %s", name, event);
                world.count("notices: " + gap.getString("reason"));
                notices.add(new Gap(
                        position(generation, gap.getString("from"), Position.ZERO),
                        position(generation, gap.getString("to"), Position.MAX),
                        Gap.Reason.LOST));
            }
        }
        for (Position at : due) {
            boolean mayBeGone = stream.mayLack(at) || stream.mayBeGone || stream.kind == StreamKind.EXPIRING;
            world.check(
                    copied.contains(at)
                            || (mayBeGone && (History.liesIn(notices, at) || !content.gaps.isEmpty()))
                            || stream.maySilentlyLack(at),
                    "%s lacks %s of %s; notices %s, gaps %s",
                    name,
                    at,
                    stream.id,
                    notices,
                    content.gaps);
        }
    }

    private static Position position(Generation generation, String id, Position otherwise) {
        return id == null ? otherwise : generation.idOrNull(id);
    }
}
