package dev.tidemark.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.AppendRequest;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.Seam;
import dev.tidemark.read.StreamAudit;
import dev.tidemark.read.SubscribeRequest;
import dev.tidemark.read.Subscriber;
import dev.tidemark.read.Subscription;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A client that appends to a stream of its own, and erases there: single events, and those before an id or a cursor. Readers run beside the
 * erasures. No later read has an erased payload, and no other event changes.
 */
final class ErasingClient {
    static final String BLANK = "{erased:true}";
    static final StreamName NAME = new StreamName("oblivious");
    /** Most reads of one reader beside an erasure. */
    private static final int READS_MAX = 12;

    /** Looks, 5 s apart, until a node has removed the directory of a shard that it has lost. */
    private static final int OUSTED_LOOKS = 8;

    private final World world;
    private final Site site;
    private final Model model;
    private final StreamKind kind;
    private final ScriptedClient client;
    private final Map<String, Object> settings;

    private final NavigableMap<Position, String> events = new TreeMap<>();
    /** The cursors of the appends. */
    private final List<Cursor> cursors = new ArrayList<>();
    /** The erasures that were asked for, and those that were confirmed. */
    private final Set<Position> tried = new HashSet<>();

    private final Set<Position> erased = new HashSet<>();
    private Position triedThrough = Position.ZERO;
    private Position erasedThrough = Position.ZERO;
    private boolean exists;
    private int sent;
    private int erasedMember;

    ErasingClient(World world, Site site, Model model, StreamKind kind) {
        this.world = world;
        this.site = site;
        this.model = model;
        this.kind = kind;
        client = new ScriptedClient(world, site);
        settings = new TreeMap<>(kind.settings);
        if (kind == StreamKind.WINDOWED && world.planDice.oneIn(2)) {
            settings.put("stripes", 2);
        }
        if (!world.planDice.oneIn(3)) {
            settings.put("tail_capacity", 1);
        }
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
        } else if (dice < 6) {
            eraseOne();
        } else if (dice < 8) {
            eraseOld();
        } else {
            read();
        }
    }

    void look() {
        ErasedPlace.count(world, site, NAME);
    }

    /** Gives the stream enough events for a folder of its own. */
    void grow() {
        if (!exists) {
            create();
        }
        for (int left = exists ? 3 : 0; left > 0; left--) {
            append(40);
        }
        site.owner.await("a fold", fold());
    }

    /** Lets the newest file of the member with the last erasure grow. */
    Future<?> appendAndFold() {
        if (exists) {
            append(texts(40), erasedMember);
            world.time.run(kind.hasWindow() ? 1_100 : 0);
        }
        return fold();
    }

    /** Erases an event, and sometimes all older ones. */
    void erase() {
        if (!events.isEmpty() && world.oneIn(4)) {
            eraseOld();
        } else {
            eraseAny();
        }
    }

    /** Mostly takes one of the newest events, whose file is still written. */
    @CanIgnoreReturnValue
    Future<?> eraseAny() {
        List<Position> left = List.copyOf(events.tailMap(triedThrough, false).keySet());
        int from = world.oneIn(3) ? 0 : Math.max(0, left.size() - 80);
        return left.isEmpty() ? Future.succeededFuture() : eraseOne(world.oneOf(left.subList(from, left.size())));
    }

    void readAll() {
        readBeside(Future.succeededFuture(), world.oneIn(3), 1);
    }

    private Future<?> fold() {
        return site.send(NAME, "fold " + NAME, backend -> backend.folds().foldNow(NAME));
    }

    private void create() {
        exists = site.owner.await(
                "a creation",
                site.send(NAME, "create " + NAME, backend -> backend.ingest().put(NAME, settings)));
    }

    private void append() {
        append(world.oneIn(2) ? 1 : 40);
    }

    private void append(int count) {
        append(texts(count), world.random.nextInt(kind.members()));
    }

    private List<String> texts(int count) {
        return Stream.generate(() -> "<<e" + sent++ + ">>").limit(count).toList();
    }

    private void append(List<String> batch, int member) {
        client.connection = "c" + sent;
        client.eventTimeMs = kind.hasWindow() ? world.time.wallMs() - world.random.nextInt(900) : 0;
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
                        .onSuccess(stored -> {
                            cursors.add(stored.cursor());
                            IntStream.range(0, batch.size())
                                    .forEach(i -> events.put(stored.ids().get(i).position(), batch.get(i)));
                        }));
    }

    private void eraseOne() {
        eraseOne(world.oneOf(List.copyOf(events.keySet())));
    }

    @CanIgnoreReturnValue
    private Future<?> eraseOne(Position id) {
        tried.add(id);
        erasedMember = kind.members() == 1 ? 0 : EventId.of(id).node();
        return site.send(NAME, "erase " + id, backend -> backend.erasures().event(NAME, text(id)))
                .onSuccess(done -> {
                    world.note("erasures");
                    look();
                    erased.add(id);
                });
    }

    /** Mostly erases a single event first, so that the horizon passes a blank. */
    private void eraseOld() {
        Cursor cursor = world.oneIn(2) ? world.oneOf(cursors) : null;
        Position before = cursor == null ? world.oneOf(List.copyOf(events.keySet())) : cursor.position();
        String bound = cursor == null ? text(before) : cursor.toString();
        Position passed = events.lowerKey(before);
        if (passed != null && passed.isAfter(triedThrough) && !world.oneIn(4)) {
            site.owner.await("an erasure", eraseOne(passed));
        }
        triedThrough = Position.max(triedThrough, before.previous());
        Future<?> erasing = site.send(
                        NAME,
                        "erase before " + bound,
                        backend -> backend.erasures().before(NAME, bound))
                .onSuccess(done -> {
                    world.note(cursor == null ? "erasures before an id" : "erasures before a cursor");
                    look();
                    // A window may still sort later appends before the bound. The erasure doesn't concern those.
                    erasedThrough = passed == null ? erasedThrough : Position.max(erasedThrough, passed);
                });
        readBeside(erasing, true, READS_MAX);
        readBeside(erasing, world.oneIn(2), READS_MAX);
        follow();
    }

    /** Reads the whole stream again and again, while an erasure is under way. */
    private void readBeside(Future<?> erasing, boolean descending, int readsLeft) {
        Predicate<Position> isErased = hiddenNow();
        List<Position> due = List.copyOf(events.keySet());
        ReadRequest all = new ReadRequest(null, null, null, null, Long.MAX_VALUE, descending, View.LIVE, true);
        Map<Position, String> got = new TreeMap<>();
        site.send("read " + NAME, backend -> backend.reads().scan(NAME, all).compose(scan -> pull(scan, got)))
                .onSuccess(complete -> {
                    world.count("reads beside an erasure");
                    check(due, got, complete, isErased);
                    if (!erasing.isComplete() && readsLeft > 1) {
                        readBeside(erasing, descending, readsLeft - 1);
                    }
                });
    }

    /** Gives true if the read is complete. */
    private static Future<Boolean> pull(Reads.Scan scan, Map<Position, String> got) {
        return scan.next(1_000, 1 << 16).compose(page -> {
            got.putAll(byId(page.events()));
            return page.end() || !page.complete() ? Future.succeededFuture(page.complete()) : pull(scan, got);
        });
    }

    /** Subscribes from the earliest event for a second. */
    private void follow() {
        Predicate<Position> isErased = hiddenNow();
        Subscriber subscriber = new EventsOnly(slices -> {
            Map<Position, String> got = byId(slices);
            check(got.keySet().stream().filter(events::containsKey).toList(), got, false, isErased);
        });
        SubscribeRequest request =
                new SubscribeRequest("earliest", -1, View.LIVE, false, SubscribeRequest.Slow.ARCHIVE);
        var unused = site.send("follow " + NAME, backend -> {
            Subscription subscription = backend.reads().subscribe(NAME, request, subscriber);
            return Future.succeededFuture(Vertx.currentContext().owner().setTimer(1_000, over -> subscription.close()));
        });
    }

    private static Map<Position, String> byId(List<Slice> slices) {
        Map<Position, String> texts = new TreeMap<>();
        for (Slice slice : slices) {
            List<String> payloads = ScriptedClient.texts(List.of(slice));
            for (int i = slice.from(); i < slice.to(); i++) {
                texts.put(slice.chunk().position(i), payloads.get(i - slice.from()));
            }
        }
        return texts;
    }

    /** @param isErased the erasures that were confirmed before the read began */
    private void check(List<Position> due, Map<Position, String> got, boolean complete, Predicate<Position> isErased) {
        for (Position id : due) {
            String text = got.get(id);
            boolean mayBeOld = !id.isAfter(triedThrough);
            world.check(
                    text == null
                            ? mayBeOld || !complete || model.hasLostData()
                            : text.equals(BLANK)
                                    ? mayBeOld || tried.contains(id)
                                    : text.equals(events.get(id)) && !isErased.test(id),
                    "%s has %s as %s; complete: %s",
                    NAME,
                    id,
                    text,
                    complete);
        }
    }

    /** retention.md: a node that has lost its shard can show erased events until it notices that. */
    private Predicate<Position> hiddenNow() {
        return site.hasOustedOwner() ? id -> false : erasedNow();
    }

    private Predicate<Position> erasedNow() {
        Set<Position> singles = Set.copyOf(erased);
        Position horizon = erasedThrough;
        return id -> !model.hasLostData() && (singles.contains(id) || !id.isAfter(horizon));
    }

    @CanIgnoreReturnValue
    private Future<?> read() {
        Predicate<Position> isErased = hiddenNow();
        List<Position> due = List.copyOf(events.keySet());
        return site.send("tail " + NAME, backend -> backend.reads().tail(NAME, 5_000, View.LIVE, 1 << 20))
                .onSuccess(tail -> check(due, byId(tail.events()), tail.complete(), isErased));
    }

    /** Waits for the sweep, and searches all places. A later erasure could make up for what this sweep has missed. */
    void checkSweep() throws IOException {
        for (int looks = 0; exists && isSweeping(); looks++) {
            String trouble = site.shards()
                    .map(shard -> shard.metrics().sweeper().warning())
                    .collect(Collectors.joining());
            if (trouble.contains(ArchiveFolder.DAMAGED)) {
                return;
            }
            world.check(looks < 60, "the sweep doesn't end: %s", trouble);
            look();
            site.run(5_000);
        }
        // The files of an ousted owner stay for a while.
        for (int looks = site.processes.size() > 1 ? OUSTED_LOOKS : 0;
                looks > 0 && !remains().isEmpty();
                looks--) {
            site.run(5_000);
        }
        Map<Position, String> left = remains();
        world.check(left.isEmpty(), "erased events are still there: %s", left);
        world.count("checked sweeps");
        readAll();
    }

    /** The erased events whose payloads are left, each with a place. */
    private Map<Position, String> remains() throws IOException {
        Map<Position, String> left = new TreeMap<>(events);
        left.keySet().removeIf(erasedNow().negate());
        Map<String, String> places = left.isEmpty() ? Map.of() : Remains.in(world, site);
        left.values().retainAll(places.keySet());
        left.replaceAll((id, text) -> places.get(text));
        return left;
    }

    /** Erases once more while nothing fails, checks the sweep, and deletes the stream. */
    void end() throws IOException {
        create();
        if (!events.isEmpty()) {
            // Nothing follows this event, so no later fold helps its sweep.
            site.owner.await("an erasure", eraseOne(events.lastKey()));
        }
        checkSweep();
        world.check(site.owner.await("a read", read()), "%s can't be read", NAME);
        var audit = audit();
        if (audit.succeeded() && audit.result().mismatches() > 0 && model.hasLostData()) {
            // A loss is a mismatch until an event of the same member follows it into the archive.
            IntStream.range(0, kind.members()).forEach(member -> append(texts(1), member));
            site.owner.await("a fold", fold());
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

    /** Also true if that can't be told now. */
    private boolean isSweeping() {
        Future<Seam> seam = site.call("seam " + NAME, backend -> backend.reads().seam(NAME));
        if (seam.cause() instanceof Problem problem && problem.kind() == Problem.Kind.NOT_FOUND) {
            world.check(model.hasLostData(), "%s is gone", NAME);
            return false;
        }
        return !seam.succeeded()
                || (seam.result().erased() != null && seam.result().erased().isSweeping());
    }

    private record EventsOnly(Consumer<List<Slice>> taker) implements Subscriber {
        @Override
        public void events(List<Slice> events) {
            taker.accept(events);
        }

        @Override
        public boolean writable() {
            return true;
        }

        @Override
        public void hello(StreamId stream, Cursor cursor, Seam seam) {}

        @Override
        public void caughtUp(Cursor cursor) {}

        @Override
        public void sealed(Position through) {}

        @Override
        public void fellBehind(Cursor cursor) {}

        @Override
        public void gap(Gap gap, Position earliest) {}

        @Override
        public void closed(Problem problem, Cursor cursor) {}
    }
}
