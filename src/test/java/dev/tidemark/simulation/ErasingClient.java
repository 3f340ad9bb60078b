package dev.tidemark.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.Start;
import dev.tidemark.group.Take;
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
import dev.tidemark.simulation.Remains.Mark;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A client that appends to a stream of its own, and erases there: single events, and those before an id or a cursor. Readers run beside the
 * erasures. No later read has an erased payload, and no other event changes. The client of a collection erases the copies of another's
 * events instead, and expects that the other's erasures cover them too. {@link ErasedPayloads} checks the sweeps.
 */
final class ErasingClient {
    static final String BLANK = "{erased:true}";
    /** Most reads of one reader beside an erasure. */
    private static final int READS_MAX = 12;

    private static final Pattern ORIGINAL = Pattern.compile("generation:(\\w+),id:(\\w+),");

    private static final long AGE_MS_MAX = 3_600_000;

    /** The features that an erasure may meet in its stream. */
    enum Habit {
        /** Appends little, so that the stream stays young, becomes idle, and moves at times. */
        QUIET(Map.of("live_max_age", "2s")),
        /** A group takes events, and never acknowledges them. */
        CONSUMES(Map.of()),
        /** The server erases old events by itself. */
        AGES(Map.of("event_max_age", AGE_MS_MAX + "ms")),
        /** Has a lifetime, which no run reaches. */
        EXPIRES(Map.of("expire_after", "365d")),
        FINISHES(Map.of("finish_after_idle", "35s"));

        private final Map<String, Object> settings;

        Habit(Map<String, Object> settings) {
            this.settings = settings;
        }
    }

    final StreamName name;

    private final World world;
    private final Site site;
    private final Model model;
    private final StreamKind kind;
    private final ScriptedClient client;
    private final Map<String, Object> settings;
    private final Set<Habit> habits;
    /** The client whose events this one's collection copies; null for an ordinary stream. */
    private ErasingClient source;

    private final NavigableMap<Position, String> events = new TreeMap<>();
    /** The cursors of the appends. */
    private final List<Cursor> cursors = new ArrayList<>();
    /** The erasures that were asked for, and those that were confirmed. */
    private final Set<Position> tried = new HashSet<>();

    private final Set<Position> erased = new HashSet<>();
    /** The erasures that no loss may undo any more. */
    private final Set<Position> erasedForGood = new HashSet<>();

    private Position triedThrough = Position.ZERO;
    private Position erasedThrough = Position.ZERO;
    /** {@link Model#losses} when the confirmed erasures were sent. */
    private long losses;

    /** The generation in which the last erasure was confirmed. A loss may have replaced the stream. */
    private Generation erasedIn;

    private boolean exists;
    private int sent;
    private int erasedMember;

    ErasingClient(World world, Site site, Model model, String name, StreamKind kind, Set<Habit> habits) {
        this.world = world;
        this.site = site;
        this.model = model;
        this.name = new StreamName(name);
        this.kind = kind;
        this.habits = habits;
        client = new ScriptedClient(world, site);
        settings = new TreeMap<>(kind.settings);
        habits.forEach(habit -> settings.putAll(habit.settings));
        if (kind == StreamKind.WINDOWED && world.planDice.oneIn(2)) {
            settings.put("stripes", 2);
        }
        if (!world.planDice.oneIn(3)) {
            settings.put("tail_capacity", 1);
        }
    }

    /** A client for a collection of this client's stream. */
    ErasingClient ofCollection(String collection) {
        ErasingClient copies = new ErasingClient(world, site, model, collection, StreamKind.PLAIN, Set.of());
        copies.source = this;
        copies.settings.put("collect", name.value());
        return copies;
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
        } else if (habits.contains(Habit.CONSUMES) && dice == 8) {
            take();
        } else {
            read();
        }
    }

    void look() {
        ErasedPlace.count(world, site, name);
    }

    /** Gives the stream more events, which are enough for a folder of its own unless it is quiet. */
    void grow() {
        if (!exists) {
            create();
        }
        for (int left = exists ? 3 : 0; left > 0; left--) {
            append(batchSize());
        }
        site.owner.await("a fold", fold());
    }

    private int batchSize() {
        return habits.contains(Habit.QUIET) ? 1 : 40;
    }

    /** Makes a young stream move to its folder, or leave the shared queue. */
    Future<?> outgrow() {
        if (!exists || !habits.contains(Habit.QUIET)) {
            return appendAndFold();
        }
        if (world.oneIn(3)) {
            append(40);
        }
        for (int left = 5; left > 0; left--) {
            world.time.runUntil(appendAndFold()::isComplete, 200);
        }
        return appendAndFold();
    }

    /** Lets the newest file of the member with the last erasure grow. */
    Future<?> appendAndFold() {
        if (exists) {
            append(texts(batchSize()), erasedMember);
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
        return site.send(name, "fold " + name, backend -> backend.folds().foldNow(name));
    }

    private void create() {
        exists = site.owner.await(
                "a creation",
                site.send(name, "create " + name, backend -> backend.ingest().put(name, settings)));
    }

    private void append() {
        append(world.oneIn(2) ? 1 : batchSize());
    }

    private void append(int count) {
        append(texts(count), world.random.nextInt(kind.members()));
    }

    private List<String> texts(int count) {
        // Few events of a quiet stream fill its place in the shared queue.
        int numbers = habits.contains(Habit.QUIET) ? 6 : 0;
        return Stream.generate(() -> "<<" + name + sent++ + (numbers == 0 ? "" : "-")
                        + world.random
                                .longs(numbers)
                                .mapToObj(Long::toHexString)
                                .collect(Collectors.joining()) + ">>")
                .limit(count)
                .toList();
    }

    private void append(List<String> batch, int member) {
        if (source != null) {
            source.append(batch.size() == 1 ? 1 : source.batchSize());
            learnCopies();
            return;
        }
        client.connection = "c" + sent;
        client.eventTimeMs = kind.hasWindow() ? world.time.wallMs() - world.random.nextInt(900) : 0;
        var request = client.appending(
                name.value(),
                "application/x-ndjson",
                '"' + String.join("\"\n\"", batch) + '"',
                ProducerHeaders.NONE,
                kind.members() == 1 ? AppendRequest.WHOLE : member);
        site.owner.await(
                "an append",
                site.send(
                                site.shardOf(name, member),
                                "append to " + name,
                                backend -> request.apply(kind.members() == 1 ? backend : backend.of(name, member)))
                        .onSuccess(stored -> {
                            cursors.add(stored.cursor());
                            IntStream.range(0, batch.size())
                                    .forEach(i -> stored(
                                            stored.cursor(), stored.ids().get(i).position(), batch.get(i)));
                        }));
    }

    private void stored(Cursor in, Position id, String text) {
        Mark mark = Mark.in(text, source != null);
        if (mark != null) {
            events.put(id, text);
            model.payloads.stored(new StreamId(name, in.generation()), id, mark);
        }
    }

    private void learnCopies() {
        var tail = site.send("tail " + name, backend -> backend.reads().tail(name, 100, View.LIVE, 1 << 20));
        if (site.owner.await("a tail", tail) && tail.result().complete()) {
            cursors.add(tail.result().cursor());
            byId(tail.result().events())
                    .forEach((id, text) -> stored(tail.result().cursor(), id, text));
        }
    }

    /** Takes new events, and those whose time has run out. The group may have them in memory from before their erasure. */
    private void take() {
        Predicate<Position> isErased = hiddenNow();
        GroupId group = new GroupId(name, "forgetful");
        Take some = new Take("worker", 30, 1 << 20, 0, List.of(), Take.Mode.PLAIN, world.random.nextLong() | 1);
        var unused = site.send(
                        "take " + group,
                        backend -> backend.groups()
                                .put(
                                        group,
                                        Start.EARLIEST,
                                        Map.of("on_gap", "continue", "ack_wait", "1s"),
                                        Groups.Existing.KEEP)
                                .compose(there -> backend.groups().take(group, some)))
                .onSuccess(taken -> {
                    world.count("takes beside erasures");
                    checkSome(taken.events(), isErased);
                });
    }

    private void checkSome(List<Slice> slices, Predicate<Position> isErased) {
        Map<Position, String> got = byId(slices);
        check(got.keySet().stream().filter(events::containsKey).toList(), got, false, isErased);
    }

    private void eraseOne() {
        eraseOne(world.oneOf(List.copyOf(events.keySet())));
    }

    @CanIgnoreReturnValue
    private Future<?> eraseOne(Position id) {
        tried.add(id);
        long lossesThen = forgetAfterLoss();
        erasedMember = kind.members() == 1 ? 0 : EventId.of(id).node();
        return site.send(name, "erase " + id, backend -> backend.erasures().event(name, text(id)))
                .onSuccess(done -> {
                    world.note("erasures");
                    erasedIn = done.generation();
                    look();
                    if (isUnharmedSince(lossesThen)) {
                        erased.add(id);
                    }
                    if (habits.contains(Habit.CONSUMES)) {
                        take();
                    }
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
        long lossesThen = forgetAfterLoss();
        Future<?> erasing = site.send(
                        name,
                        "erase before " + bound,
                        backend -> backend.erasures().before(name, bound))
                .onSuccess(done -> {
                    world.note(cursor == null ? "erasures before an id" : "erasures before a cursor");
                    erasedIn = done.generation();
                    look();
                    // A window may still sort later appends before the bound. The erasure doesn't concern those.
                    if (passed != null && isUnharmedSince(lossesThen)) {
                        erasedThrough = Position.max(erasedThrough, passed);
                    }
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
        site.send("read " + name, backend -> backend.reads().scan(name, all).compose(scan -> pull(scan, got)))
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
        Subscriber subscriber = new EventsOnly(slices -> checkSome(slices, isErased));
        SubscribeRequest request =
                new SubscribeRequest("earliest", -1, View.LIVE, false, SubscribeRequest.Slow.ARCHIVE);
        var unused = site.send("follow " + name, backend -> {
            Subscription subscription = backend.reads().subscribe(name, request, subscriber);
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
            boolean mayBeOld = !id.isAfter(triedThrough)
                    || (habits.contains(Habit.AGES) && id.ms() <= world.time.latestWallMs() - AGE_MS_MAX);
            world.check(
                    text == null
                            ? mayBeOld || !complete || model.hasLostData()
                            : text.equals(BLANK)
                                    ? mayBeOld || tried.contains(id)
                                    : source != null && text.endsWith(",erased:true}")
                                            ? isBlankOfTriedEvent(id, text)
                                            : text.equals(events.get(id)) && !isErased.test(id),
                    "%s has %s as %s; complete: %s",
                    name,
                    id,
                    text,
                    complete);
        }
    }

    /** retention.md: a node that has lost its shard can show erased events until it notices that. */
    private Predicate<Position> hiddenNow() {
        return site.hasOustedOwner() ? id -> false : erasedNow();
    }

    /** True if a copy's blank has kept its head, and somebody has asked to erase the original. */
    private boolean isBlankOfTriedEvent(Position copy, String blank) {
        world.count("copies that their source has erased");
        Position original = originalOf(copy).position();
        return events.get(copy).startsWith(blank.replace("erased:true}", ""))
                && (source.tried.contains(original) || !original.isAfter(source.triedThrough));
    }

    private Cursor originalOf(Position copy) {
        Matcher head = ORIGINAL.matcher(events.get(copy));
        world.check(head.find(), "%s has no head", copy);
        Generation generation = Generation.parseOrNull(head.group(1));
        return new Cursor(generation, generation.idOrNull(head.group(2)));
    }

    /** The copies whose originals are erased, as far as that is confirmed now. */
    private Predicate<Position> erasedInSource() {
        if (source == null) {
            return copy -> false;
        }
        Predicate<Position> isErased = source.erasedNow();
        Generation generation = source.erasedIn;
        return copy -> originalOf(copy).generation().equals(generation)
                && isErased.test(originalOf(copy).position());
    }

    private boolean isUnharmedSince(long lossesThen) {
        return !model.hasLostData() || lossesThen == model.losses();
    }

    /** A loss may have undone the erasures so far. Gives the present number of losses. */
    private long forgetAfterLoss() {
        if (!isUnharmedSince(losses)) {
            erased.clear();
            erasedThrough = Position.ZERO;
        }
        losses = model.losses();
        return losses;
    }

    private Predicate<Position> erasedNow() {
        long lossesThen = forgetAfterLoss();
        Set<Position> singles = Set.copyOf(erased);
        Position horizon = erasedThrough;
        Predicate<Position> inSource = erasedInSource();
        return id -> erasedForGood.contains(id)
                || inSource.test(id)
                || (isUnharmedSince(lossesThen) && (singles.contains(id) || !id.isAfter(horizon)));
    }

    @CanIgnoreReturnValue
    private Future<?> read() {
        Predicate<Position> isErased = hiddenNow();
        List<Position> due = List.copyOf(events.keySet());
        return site.send("tail " + name, backend -> backend.reads().tail(name, 5_000, View.LIVE, 1 << 20))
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
        model.payloads.awaitGone(marksOf(erasedNow()), "an ousted owner's time");
        world.count("checked sweeps");
        readAll();
    }

    private Set<Mark> marksOf(Predicate<Position> wanted) {
        return events.keySet().stream()
                .filter(wanted)
                .filter(id -> !model.payloads.copies.isReplaced(id, markOf(id)))
                .map(this::markOf)
                .collect(Collectors.toSet());
    }

    private Mark markOf(Position id) {
        return Mark.in(events.get(id), source != null);
    }

    /** Erases the newest event, and an old one that earlier backups may have. Nothing follows, so no later fold helps the sweep. */
    void eraseLast() {
        create();
        if (!events.isEmpty()) {
            site.owner.await("an erasure", eraseOne(world.oneOf(List.copyOf(events.keySet()))));
            site.owner.await("an erasure", eraseOne(events.lastKey()));
        }
    }

    /**
     * Gives the marks of all confirmed erasures, which must hold from now on, whatever is lost.
     *
     * @param oneMore true to add an erasure that won't be swept yet
     */
    Set<Mark> eraseForGood(boolean oneMore) {
        if (oneMore) {
            site.owner.await("an erasure", eraseAny());
        }
        events.keySet().stream().filter(erasedNow()).forEach(erasedForGood::add);
        return marksOf(erasedForGood::contains);
    }

    void checkRead() throws IOException {
        Future<?> read = read();
        if (!site.owner.await("a read", read)
                && read.cause() instanceof Problem problem
                && problem.kind() == Problem.Kind.UNAVAILABLE) {
            // The nodes of a restored cluster hand shards over, and a client retries then.
            site.run(5_000);
            read = read();
        }
        world.check(site.owner.await("a read", read), "%s can't be read: %s", name, read.cause());
    }

    /** Checks the sweep, a read and the audit while nothing fails. */
    void checkSettled() throws IOException {
        checkSweep();
        checkRead();
        var audit = audit();
        if (audit.succeeded() && audit.result().mismatches() > 0 && model.hasLostData()) {
            // A loss is a mismatch until an event of the same member follows it into the archive.
            IntStream.range(0, kind.members()).forEach(member -> append(texts(1), member));
            site.owner.await("a fold", fold());
            audit = audit();
        }
        world.check(audit.succeeded() && audit.result().mismatches() == 0, "the audit of %s finds %s", name, audit);
    }

    void delete() {
        world.check(
                site.owner.await(
                        "a deletion",
                        site.send(
                                name,
                                "delete " + name,
                                backend -> backend.ingest().delete(name))),
                "%s stays",
                name);
    }

    private Future<StreamAudit> audit() {
        return site.call("audit " + name, backend -> backend.reads().audit(name));
    }

    /** Also true if that can't be told now. */
    private boolean isSweeping() {
        Future<Seam> seam = site.call("seam " + name, backend -> backend.reads().seam(name));
        if (seam.cause() instanceof Problem problem && problem.kind() == Problem.Kind.NOT_FOUND) {
            world.check(model.hasLostData(), "%s is gone", name);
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
