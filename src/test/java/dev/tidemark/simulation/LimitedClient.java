package dev.tidemark.simulation;

import static dev.tidemark.event.settings.FileBounds.DAY_MS;

import dev.tidemark.archive.format.DiskUse;
import dev.tidemark.archive.format.RollFileHeader;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.Reads;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.Dice;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A client that imports weeks of history into a stream of its own, and limits its size early or late. Wherever the stream
 * moves, it must keep what the limit promises: the newest days that fit nine tenths of the limit. The promise is computed
 * from the bytes that were sent, with the most that storage may add.
 */
final class LimitedClient {
    static final StreamName NAME = new StreamName("bounded");

    private static final String IMPORT = "application/vnd.tidemark.events+ndjson";
    private static final List<Long> LIMITS = List.of(300L << 10, 200L << 10, 120L << 10);
    private static final int PAST_DAYS = 40;
    private static final int EVENTS_A_DAY = 4;
    private static final int EVENT_BYTES = 4 << 10;

    // The most that a day's file, and the folder with one more file, add to the payloads.
    private static final long DAY_OVERHEAD = DiskUse.ofFiles(RollFileHeader.FIRST_EXCERPT_AT + 512L, 1);
    private static final long STREAM_OVERHEAD = DiskUse.ofFolder(RollFileHeader.FIRST_EXCERPT_AT + 512L, 1);

    private final World world;
    private final Site site;
    private final Model model;
    private final Dice dice;
    private final ScriptedClient client;

    /** The bytes that were sent, by the latest day that they may have got. */
    private final NavigableMap<Long, Long> sentBytes = new TreeMap<>();

    private final NavigableSet<Position> acknowledged = new TreeSet<>();

    /** Null until an append has succeeded. */
    private Generation generation;

    /** The lowest limit that was asked for. A loss may undo a change, so limits only fall. */
    private long limit = Long.MAX_VALUE;

    private long nextDay;
    private boolean exists;

    LimitedClient(World world, Site site, Model model) {
        this.world = world;
        this.site = site;
        this.model = model;
        dice = world.dice("size limits");
        client = new ScriptedClient(world, site);
        nextDay = world.time.wallMs() / DAY_MS - PAST_DAYS;
    }

    void use() {
        int what = dice.nextInt(10);
        if (!exists) {
            limitTo(dice.oneIn(2) ? limit : dice.oneOf(LIMITS));
            addDays(1 + dice.nextInt(PAST_DAYS / 2));
        } else if (what < 6) {
            addDays(dice.oneIn(3) ? 1 + dice.nextInt(PAST_DAYS / 3) : 1);
        } else if (what < 8) {
            limitTo(dice.oneOf(LIMITS));
        } else {
            var unused = read();
        }
    }

    /** Creates the stream if needed. A limit above the present one changes nothing. */
    void limitTo(long bytes) {
        world.count(
                bytes >= limit
                        ? "unchanged size limits"
                        : acknowledged.isEmpty() ? "early size limits" : "late size limits");
        limit = Math.min(limit, bytes);
        Map<String, Object> settings = Map.of(
                "live_max_age",
                "2s",
                "tail_capacity",
                1,
                "archive_max_bytes",
                limit == Long.MAX_VALUE ? "none" : limit + "B");
        exists |= site.owner.await(
                "a limit",
                site.send(NAME, "limit " + NAME, backend -> backend.ingest().put(NAME, settings)));
    }

    /** Imports the next days. Appends to the present day if none is left, or if a restart has used up their ids. */
    void addDays(int count) {
        long today = world.time.wallMs() / DAY_MS;
        long endDay = Math.min(today, nextDay + count);
        StringBuilder lines = new StringBuilder();
        for (; nextDay < endDay; nextDay++) {
            for (int i = 0; i < EVENTS_A_DAY; i++) {
                EventId id = EventId.of(new Position(nextDay * DAY_MS + i * DAY_MS / EVENTS_A_DAY, 0));
                lines.append("{\"id\":\"%s\",\"data\":%s}\n".formatted(id, payload(nextDay)));
            }
        }
        if (!lines.isEmpty() && send(IMPORT, lines.toString())) {
            world.count("imports");
        } else {
            var unused = send("application/json", payload(world.time.latestWallMs() / DAY_MS));
        }
        site.owner.await(
                "a fold",
                site.send(NAME, "fold " + NAME, backend -> backend.folds().foldNow(NAME)));
    }

    private String payload(long day) {
        byte[] noise = new byte[EVENT_BYTES * 3 / 4];
        dice.nextBytes(noise);
        sentBytes.merge(day, EVENT_BYTES + 100L, Long::sum);
        return '"' + Base64.getEncoder().encodeToString(noise) + '"';
    }

    private boolean send(String type, String body) {
        var request = client.appending(NAME.value(), type, body, ProducerHeaders.NONE);
        return site.owner.await(
                "an append", site.send(NAME, "append to " + NAME, request).onSuccess(stored -> {
                    if (!stored.cursor().generation().equals(generation)) {
                        world.check(generation == null || model.hasLostData(), "%s is new", NAME);
                        generation = stored.cursor().generation();
                        acknowledged.clear();
                    }
                    stored.ids().forEach(id -> acknowledged.add(id.position()));
                }));
    }

    /** The acknowledged events that no limit so far may remove. */
    private NavigableSet<Position> promised() {
        long bytes = STREAM_OVERHEAD;
        for (Map.Entry<Long, Long> day : sentBytes.descendingMap().entrySet()) {
            bytes += day.getValue() + DAY_OVERHEAD;
            if (bytes > limit / 10 * 9) {
                long firstDay = Math.min(day.getKey() + 1, acknowledged.last().ms() / DAY_MS);
                return acknowledged.tailSet(new Position(firstDay * DAY_MS, 0), true);
            }
        }
        return acknowledged;
    }

    /** Reads from before the first event, so that pruned events show as a gap. Gives the number of events; -1 if unknown. */
    private Future<Integer> read() {
        if (acknowledged.isEmpty()) {
            return Future.succeededFuture(0);
        }
        NavigableSet<Position> due = new TreeSet<>(acknowledged);
        String after = new Cursor(generation, due.first().previous()).toString();
        ReadRequest all = new ReadRequest(after, null, null, null, Long.MAX_VALUE, false, View.LIVE, true);
        NavigableSet<Position> got = new TreeSet<>();
        List<Gap> gaps = new ArrayList<>();
        return site.send(
                        NAME,
                        "read " + NAME,
                        backend -> backend.reads().scan(NAME, all).compose(scan -> pull(scan, got, gaps)))
                .map(isComplete -> {
                    if (isComplete && !acknowledged.isEmpty()) {
                        due.retainAll(promised());
                        due.removeAll(got);
                        check(due, gaps);
                    }
                    return isComplete ? got.size() : -1;
                });
    }

    private static Future<Boolean> pull(Reads.Scan scan, NavigableSet<Position> got, List<Gap> gaps) {
        return scan.next(1_000, 1 << 16).compose(page -> {
            page.events()
                    .forEach(slice -> IntStream.range(slice.from(), slice.to())
                            .forEach(i -> got.add(slice.chunk().position(i))));
            gaps.addAll(page.gaps());
            return page.end() || !page.complete() ? Future.succeededFuture(page.complete()) : pull(scan, got, gaps);
        });
    }

    /** Only a fault may take a promised event, and then it hasn't expired. */
    private void check(NavigableSet<Position> missing, List<Gap> gaps) {
        List<Gap> expired =
                gaps.stream().filter(gap -> gap.reason() == Gap.Reason.EXPIRED).toList();
        world.count(expired.isEmpty() ? "reads within a size limit" : "reads of a stream that its size has pruned");
        missing.removeIf(id -> model.hasLostData() && !History.liesIn(expired, id));
        world.check(
                missing.isEmpty(),
                "%s lacks %d events within its limit of %d bytes; the gaps are %s",
                NAME,
                missing.size(),
                limit,
                gaps);
    }

    /** Checks the promise while nothing fails, and gives the number of events. */
    int checkKept() {
        Future<Integer> read = read();
        boolean isRead = site.owner.await("a read", read) && read.result() >= 0;
        world.check(isRead || model.hasLostData(), "%s can't be read", NAME);
        return isRead ? read.result() : 0;
    }

    /** Gives the stream a limit that it exceeds. Afterwards it exists. */
    void outgrow() {
        if (exists && dice.oneIn(2)) {
            // Only a new stream takes a long import without a limit, which gives the tier a large segment.
            var unused = checkKept();
            delete();
            sentBytes.clear();
            acknowledged.clear();
            generation = null;
            limit = Long.MAX_VALUE;
            nextDay = world.time.wallMs() / DAY_MS - PAST_DAYS;
            exists = false;
        }
        if (!exists) {
            limitTo(limit);
        }
        addDays(PAST_DAYS);
        limitTo(dice.oneOf(LIMITS));
        addDays(1);
    }

    void delete() {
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
}
