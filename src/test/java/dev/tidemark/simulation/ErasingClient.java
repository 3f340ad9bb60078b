package dev.tidemark.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A client that appends to a stream of its own, and erases there. No later read has an erased payload, and no other event changes. */
final class ErasingClient {
    static final String BLANK = "{erased:true}";
    private static final StreamName NAME = new StreamName("oblivious");
    private final World world;
    private final Site site;
    private final Model model;
    private final StreamKind kind;
    private final ScriptedClient client;

    private final NavigableMap<Position, String> events = new TreeMap<>();
    /** The erasures that were asked for, and those that were confirmed. */
    private final Set<Position> tried = new HashSet<>();

    private final Set<Position> erased = new HashSet<>();
    private Position triedThrough = Position.ZERO;
    private Position erasedThrough = Position.ZERO;
    private boolean exists;
    private int sent;

    ErasingClient(World world, Site site, Model model, StreamKind kind) {
        this.world = world;
        this.site = site;
        this.model = model;
        this.kind = kind;
        client = new ScriptedClient(world, site);
    }

    static String text(Position id) {
        return EventId.of(id).toString();
    }

    void use() {
        int dice = world.random.nextInt(10);
        if (!exists) {
            create();
        } else if (dice < 4 || events.isEmpty()) {
            append();
        } else if (dice < 7) {
            erase(dice == 6);
        } else {
            read();
        }
    }

    private void create() {
        exists = site.owner.await(
                "a creation",
                site.send(NAME, "create " + NAME, backend -> backend.ingest().put(NAME, kind.settings)));
    }

    private void append() {
        List<String> batch = Stream.generate(() -> "<<e" + sent++ + ">>")
                .limit(world.oneIn(2) ? 1 : 40)
                .toList();
        append(batch, world.random.nextInt(kind.members()));
    }

    private void append(List<String> batch, int member) {
        client.connection = "c" + sent;
        var request = client.appending(
                NAME.value(),
                "application/x-ndjson",
                '"' + String.join("\"\n\"", batch) + '"',
                ProducerHeaders.NONE,
                kind.members() == 1 ? AppendRequest.WHOLE : member);
        site.owner.await(
                "an append",
                site.send(
                                site.shardOf(NAME, member),
                                "append to " + NAME,
                                backend -> request.apply(kind.members() == 1 ? backend : backend.of(NAME, member)))
                        .onSuccess(stored -> IntStream.range(0, batch.size())
                                .forEach(i -> events.put(stored.ids().get(i).position(), batch.get(i)))));
    }

    private void erase(boolean areOld) {
        Position id = world.oneOf(List.copyOf(events.keySet()));
        if (areOld) {
            triedThrough = Position.max(triedThrough, id.previous());
        } else {
            tried.add(id);
        }
        site.send(
                        NAME,
                        "erase " + (areOld ? "before " : "") + id,
                        backend -> areOld
                                ? backend.erasures().before(NAME, text(id))
                                : backend.erasures().event(NAME, text(id)))
                .onSuccess(done -> {
                    world.note("erasures");
                    if (areOld) {
                        erasedThrough = Position.max(erasedThrough, id.previous());
                    } else {
                        erased.add(id);
                    }
                });
    }

    private Predicate<Position> erasedNow() {
        Set<Position> singles = Set.copyOf(erased);
        Position horizon = erasedThrough;
        return id -> !model.hasLostData() && (singles.contains(id) || !id.isAfter(horizon));
    }

    @CanIgnoreReturnValue
    private Future<?> read() {
        Predicate<Position> isErased = erasedNow();
        List<Position> due = List.copyOf(events.keySet());
        return site.send("tail " + NAME, backend -> backend.reads().tail(NAME, 5_000, View.LIVE, 1 << 20))
                .onSuccess(tail -> {
                    Map<Position, String> got = new TreeMap<>();
                    tail.events()
                            .forEach(slice -> IntStream.range(slice.from(), slice.to())
                                    .forEach(i -> got.put(
                                            slice.chunk().position(i),
                                            ScriptedClient.texts(List.of(new Slice(slice.chunk(), i, i + 1)))
                                                    .get(0))));
                    for (Position id : due) {
                        String text = got.get(id);
                        boolean mayBeOld = !id.isAfter(triedThrough);
                        world.check(
                                text == null
                                        ? mayBeOld || !tail.complete() || model.hasLostData()
                                        : text.equals(BLANK)
                                                ? mayBeOld || tried.contains(id)
                                                : text.equals(events.get(id)) && !isErased.test(id),
                                "%s has %s as %s; complete: %s",
                                NAME,
                                id,
                                text,
                                tail.complete());
                    }
                });
    }

    /** Waits for the sweep while nothing fails, searches all places, and deletes the stream. */
    void end() throws IOException {
        create();
        for (int looks = 0; isSweeping(); looks++) {
            String trouble = site.shards()
                    .map(shard -> shard.figures().sweeper().warning())
                    .collect(Collectors.joining());
            if (trouble.contains(ArchiveFolder.DAMAGED)) {
                break;
            }
            world.check(looks < 60, "the sweep doesn't end: %s", trouble);
            site.run(5_000);
        }
        if (!isSweeping()) {
            // The files of an ousted owner stay a little longer than the calm has lasted.
            site.run(site.processes.size() > 1 ? 5_000 : 0);
            Map<String, String> left = Remains.in(world, site);
            Predicate<Position> isErased = erasedNow();
            events.forEach((id, text) -> world.check(
                    !isErased.test(id) || !left.containsKey(text), "%s is still in %s", id, left.get(text)));
        }
        world.check(site.owner.await("a read", read()), "%s can't be read", NAME);
        var audit = audit();
        if (audit.succeeded() && audit.result().mismatches() > 0 && model.hasLostData()) {
            // A loss is a mismatch until an event of the same member follows it into the archive.
            IntStream.range(0, kind.members()).forEach(member -> append(List.of("<<e" + sent++ + ">>"), member));
            site.owner.await(
                    "a fold",
                    site.send(NAME, "fold " + NAME, backend -> backend.folds().foldNow(NAME)));
            audit = audit();
        }
        world.check(audit.succeeded() && audit.result().mismatches() == 0, "the audit finds %s", audit);
        world.check(
                site.owner.await(
                        "a deletion",
                        site.send(
                                NAME,
                                "delete " + NAME,
                                backend -> backend.ingest().delete(NAME))),
                "%s stays",
                NAME);
    }

    private Future<StreamAudit> audit() {
        return site.call("audit " + NAME, backend -> backend.reads().audit(NAME));
    }

    private boolean isSweeping() {
        Seam.Erased state = site.call("seam " + NAME, backend -> backend.reads().seam(NAME))
                .result()
                .erased();
        return state != null && state.isSweeping();
    }
}
