package dev.tidemark.spread.merge;

import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Pinned;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.read.ReadLimits;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.TailAnswer;
import dev.tidemark.read.View;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.runtime.MemoryUse;
import dev.tidemark.spread.MemberCalls;
import dev.tidemark.spread.MemberStates;
import dev.tidemark.spread.Spread;
import dev.tidemark.spread.SpreadPorts;
import dev.tidemark.spread.SpreadStream;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads the newest N events of a spread stream in two phases. First, every member returns the ids of its newest N
 * events. Then the members return the payloads of the overall newest N, and no others.
 *
 * <p>A member that doesn't respond is left out, and the response names it. A member that has lost some of its listed
 * events between the phases is left out too, because a cursor can't cover a member's newer events without the older
 * ones.
 */
public final class SpreadTail {
    /** Time for a later phase, if the first one has used up the timeout. */
    private static final long LATE_MS = 400;

    /** Bytes that the mark of a provisional event takes, rounded up. */
    private static final int MARK_BYTES = 20;

    private final SpreadStream stream;
    private final Spread spread;
    private final int n;
    private final View view;
    private final long bytesMax;
    private final long timeoutMs;
    /** Start of the timeout. A wait for memory moves the start, because that time must not count against a member. */
    private long beganNs;

    private boolean hasBusyMember;

    /** @param timeoutMs longest time that a member may take, for all phases together */
    public SpreadTail(SpreadStream stream, int n, View view, long bytesMax, long timeoutMs) {
        this.stream = stream;
        this.n = n;
        this.view = view;
        this.bytesMax = bytesMax;
        this.timeoutMs = timeoutMs;
        spread = stream.spread;
        beganNs = stream.ports.clock().monotonicNs();
    }

    /** An event of the tail. */
    record Key(int member, Position id, int bytes) {}

    /**
     * The result of the first phase.
     *
     * @param keys the chosen events, rising
     * @param responses by member; empty for one that is missing
     * @param frontier the position up to which order is final
     */
    record Choice(
            List<Key> keys,
            List<Optional<MemberCalls.Keys>> responses,
            MemberStates states,
            Position frontier,
            boolean complete) {
        Choice incomplete() {
            return new Choice(keys, responses, states, frontier, false);
        }
    }

    public Future<TailAnswer> read() {
        return choose().compose(choice -> {
                    refuseIfBusy(choice.states.missing());
                    // The members' pages, and their copy with the cursors of the whole stream.
                    long bytes = 2 * choice.keys.stream().mapToLong(Key::bytes).sum();
                    long askedNs = stream.ports.clock().monotonicNs();
                    return stream.ports
                            .memory()
                            .with(
                                    new ClientMemory.Demand(
                                            MemoryUse.TAILS, bytes <= TailAnswer.SMALL_BYTES_MAX ? 0 : bytes),
                                    room -> {
                                        beganNs += stream.ports.clock().monotonicNs() - askedNs;
                                        return fetch(choice);
                                    });
                })
                .map(tail -> {
                    refuseIfBusy(Objects.requireNonNull(tail.seam()).missingMembers());
                    return tail;
                });
    }

    /** Refuses the tail if a missing member may only be waiting for memory. Such a member must not be left out. */
    private void refuseIfBusy(List<Integer> missing) {
        ClientMemory memory = stream.ports.memory();
        if (!missing.isEmpty() && (hasBusyMember || memory.waiting() > 0)) {
            throw memory.refusal(MemoryUse.TAILS);
        }
    }

    private long leftMs() {
        return Math.max(LATE_MS, stream.ports.leftMs(beganNs, timeoutMs));
    }

    // ---- phase one

    Future<Choice> choose() {
        if (view == View.LIVE) {
            return choose(Position.MAX, member -> true);
        }
        return stream.memberStates(timeoutMs)
                .compose(before -> stream.reach(before, before.newest(), leftMs() / 2)
                        .compose(after -> choose(after.frontier(), after::has)
                                // Without a window, each acknowledged event belongs into the sealed view.
                                .map(choice -> spread.windowed()
                                                || (before.unsure().isEmpty()
                                                        && !after.frontier().isBefore(before.newest()))
                                        ? choice
                                        : choice.incomplete())));
    }

    private Future<Choice> choose(Position top, IntPredicate asked) {
        return stream.askAll(
                        leftMs(),
                        member -> asked.test(member)
                                ? stream.call(
                                        member,
                                        (calls, id) -> calls.keys(id, n, top, bytesMax)
                                                .andThen(keys -> hasBusyMember |= keys.failed()
                                                        && SpreadPorts.is(Problem.Kind.OVERLOADED, keys.cause())))
                                : null)
                .map(replies -> choose(replies, top));
    }

    private Choice choose(List<Optional<MemberCalls.Keys>> replies, Position top) {
        MemberStates states = new MemberStates(
                spread,
                replies.stream()
                        .map(response -> response.map(MemberCalls.Keys::before))
                        .toList());
        Position frontier = top.equals(Position.MAX) ? states.frontier() : top;
        Position expired = states.expired();
        Position unsure = Position.ZERO;
        List<Key> all = new ArrayList<>();
        for (int member = 0; member < replies.size(); member++) {
            MemberCalls.Keys keys = replies.get(member).orElse(null);
            for (int i = 0; keys != null && i < keys.ids().size(); i++) {
                if (keys.ids().get(i).isAfter(expired)) {
                    all.add(new Key(member, keys.ids().get(i), keys.bytes().get(i)));
                }
            }
            unsure = Position.max(unsure, keys == null ? Position.MAX : keys.unsureThrough());
        }
        all.sort(Comparator.comparing(Key::id));
        List<Key> newest = all.subList(Math.max(0, all.size() - n), all.size());
        List<Key> fitting = fitting(newest, frontier);
        Position wantedAbove = newest.size() < n
                ? expired
                : n == 0 ? Position.MAX.previous() : newest.get(0).id().previous();
        return new Choice(
                fitting, replies, states, frontier, fitting.size() == newest.size() && !unsure.isAfter(wantedAbove));
    }

    /** The newest of the events that fit into a response. */
    private List<Key> fitting(List<Key> keys, Position frontier) {
        long room = bytesMax;
        int floorBytes = (spread.windowed() ? 2 : 1) * spread.members() * Cursor.FLOOR_LENGTH + MARK_BYTES;
        for (int i = keys.size() - 1; i >= 0; i--) {
            room -= keys.get(i).bytes() + (keys.get(i).id().isAfter(frontier) ? floorBytes : 0);
            if (room < 0) {
                return keys.subList(i + 1, keys.size());
            }
        }
        return keys;
    }

    // ---- phase two

    Future<TailAnswer> fetch(Choice choice) {
        Map<Integer, List<Key>> byMember = choice.keys.stream().collect(Collectors.groupingBy(Key::member));
        return stream.askAll(leftMs(), member -> {
                    List<Key> keys = byMember.get(member);
                    return keys == null
                            ? null
                            : between(
                                    stream,
                                    keys.get(0).id(),
                                    keys.get(keys.size() - 1).id(),
                                    bytesMax);
                })
                .map(found -> buildResponse(choice, found));
    }

    /**
     * Reads the events of one member from one id to another, both included, rising. They are found also after a
     * take-over or a trim.
     *
     * @param bytesMax older events than fit in about so many bytes of JSON are left out
     */
    public static Future<List<Slice>> between(SpreadStream stream, Position first, Position last, long bytesMax) {
        return between(stream, EventId.of(first).node(), first, last, bytesMax);
    }

    private static Future<List<Slice>> between(
            SpreadStream stream, int member, Position first, Position last, long bytesMax) {
        Cursor after = new Cursor(stream.spread.generation(), first.previous());
        PageSize size = new PageSize(Limits.TAIL_MAX, Math.min(bytesMax, ReadLimits.DEFAULT.pageBytes()));
        return stream.page(member, after, last, size, true, View.LIVE).compose(found -> {
            ReadPage page = found.page();
            Position rest = page.cursor().position().previous();
            long room = bytesMax - Slice.jsonBytes(page.events());
            boolean hasFirst =
                    !page.events().isEmpty() && page.events().get(0).first().equals(first);
            List<Slice> newer = Pinned.compact(page.events());
            if (page.end() || hasFirst || room <= 0 || !rest.isBefore(last) || rest.isBefore(first)) {
                return Future.succeededFuture(newer);
            }
            return between(stream, member, first, rest, room)
                    .map(older -> Stream.concat(older.stream(), newer.stream()).toList());
        });
    }

    private TailAnswer buildResponse(Choice choice, List<Optional<List<Slice>>> found) {
        Map<Position, Slice> payloads = new HashMap<>();
        for (List<Slice> slices : found.stream().flatMap(Optional::stream).toList()) {
            for (EventRun run = EventRun.rising(slices); !run.isEmpty(); run.advance()) {
                payloads.put(run.id(), run.alone());
            }
        }
        Set<Integer> failed = choice.keys.stream()
                .filter(key -> !payloads.containsKey(key.id()))
                .map(Key::member)
                .collect(Collectors.toSet());
        List<Slice> events = choice.keys.stream()
                .filter(key -> !failed.contains(key.member()))
                .map(key -> Objects.requireNonNull(payloads.get(key.id())))
                .toList();
        MemberStates states = choice.states.without(failed::contains);
        // A reader that continues from this tail must get the events that are left out.
        boolean hasAll = states.missing().isEmpty();
        Position position = hasAll || choice.keys.isEmpty()
                ? choice.frontier
                : Position.min(choice.frontier, choice.keys.get(0).id().previous());
        SpreadPosition readerPosition = new SpreadPosition(spread, position);
        for (int member = 0; member < spread.members(); member++) {
            readerPosition.advance(
                    member,
                    choice.responses.get(member).map(MemberCalls.Keys::cursor).orElse(readerPosition.in(member)));
        }
        choice.keys.stream()
                .filter(key -> failed.contains(key.member()))
                .forEach(key -> readerPosition.rewindBefore(key.member(), key.id(), key.id()));
        Cursor end = readerPosition.cursor();
        return new TailAnswer(
                spread.id(),
                withCursors(events, readerPosition, choice.frontier),
                choice.complete && hasAll,
                0,
                end,
                states.seam());
    }

    /**
     * Copies the events, each with its cursor. The cursors are computed backwards from the position after the last
     * event.
     */
    private List<Slice> withCursors(List<Slice> events, SpreadPosition readerPosition, Position frontier) {
        if (events.isEmpty()) {
            return List.of();
        }
        Cursor[] cursors = new Cursor[events.size()];
        for (int i = events.size() - 1; i >= 0; i--) {
            Slice event = events.get(i);
            readerPosition.endAt(event.first());
            cursors[i] = event.first().isAfter(readerPosition.position())
                    ? readerPosition.cursor()
                    : new Cursor(spread.generation(), event.first());
            readerPosition.rewindBefore(
                    EventId.of(event.first()).node(),
                    event.first(),
                    event.chunk().entry(event.from()));
        }
        ChunkBuilder given = ChunkBuilder.inGivenOrder(
                spread.generation(),
                events.size(),
                (int) Slice.jsonBytes(events)
                        + 512
                        + events.size() * (MARK_BYTES + 2 * spread.members() * Cursor.FLOOR_LENGTH));
        for (int i = 0; i < cursors.length; i++) {
            Slice event = events.get(i);
            given.addForReader(
                    event.chunk(),
                    event.from(),
                    cursors[i].bytes(),
                    event.first().isAfter(frontier));
        }
        return List.of(given.view().slice());
    }
}
