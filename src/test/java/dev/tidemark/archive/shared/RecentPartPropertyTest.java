package dev.tidemark.archive.shared;

import static dev.tidemark.archive.shared.QueueOnDisk.ID;
import static dev.tidemark.archive.shared.QueueOnDisk.RECORD;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveCopy;
import dev.tidemark.archive.ArchivePage;
import dev.tidemark.archive.ArchiveReader;
import dev.tidemark.archive.ArchiveRebuild;
import dev.tidemark.archive.ArchivedOrdinals;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.event.BodyHash;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Limits;
import dev.tidemark.event.Producer;
import dev.tidemark.event.RequestIds;
import dev.tidemark.event.RequestMark;
import dev.tidemark.event.StoredRequest;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A folder with a recent part reads like a plain folder that got the same folds, wherever the events lie. Fault model: the tier lags, and the
 * process ends between two steps. {@code -Dtidemark.seeds=200 -Dtidemark.steps=100} runs longer.
 */
class RecentPartPropertyTest {
    private static final int STEPS = Integer.getInteger("tidemark.steps", 25);
    private static final int YOUNG_BYTES = 1_500;
    private static final int ALL = Integer.MAX_VALUE;

    private enum Step {
        FOLD(14),
        LARGE_FOLD(1),
        JOIN(2),
        MOVE(4),
        COPY_TO_TIER(3),
        LEAVE(1),
        REST(2),
        REOPEN(1);

        final int weight;

        Step(int weight) {
            this.weight = weight;
        }
    }

    @TempDir
    Path dir;

    private final List<Step> trace = new ArrayList<>();
    private final List<Position> ids = new ArrayList<>();
    private final List<StoredRequest> requests = new ArrayList<>();
    private Random random;
    private QueueOnDisk disk;
    private ArchiveAppender plain;
    private boolean hasProducers;
    private boolean hasLosses;
    private long ms;
    private long ordinal;

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("tidemark.seeds", 4));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void itReadsLikeAPlainFolder(int seed) throws IOException {
        random = new Random(seed * 7_919L);
        hasProducers = seed % 2 == 1;
        hasLosses = seed % 4 >= 2;
        List<Step> steps = Stream.of(Step.values())
                .flatMap(step -> Collections.nCopies(step.weight, step).stream())
                .toList();
        try (QueueOnDisk opened = new QueueOnDisk(dir.resolve("data"), YOUNG_BYTES);
                Archive folders = archives("plain", () -> disk.nowMs)) {
            disk = opened;
            disk.copied = Position.ZERO;
            plain = folders.stream(RECORD);
            plain.open();
            while (trace.size() < STEPS) {
                trace.add(steps.get(random.nextInt(steps.size())));
                take(trace.get(trace.size() - 1));
                assertSameFigures(disk.archive);
                assertSamePages(disk.archive);
                assertEquals(List.of(), QueueOnDisk.findings(disk.archive));
                assertEquals(copy(plain), copy(disk.archive));
                Position base = disk.queue.catalog().base(ID);
                assertTrue(base == null || !base.isAfter(disk.copied), "the base is beyond the tier");
                if (trace.size() % 25 == 0) {
                    assertRebuilds();
                }
            }
        } catch (AssertionError | RuntimeException e) {
            throw new AssertionError("seed " + seed + ": " + e.getMessage() + " after " + trace, e);
        }
    }

    private Archive archives(String name, LongSupplier wallMs) {
        new StreamRecords(dir.resolve(name)).create(RECORD);
        return new Archive(dir.resolve(name), Limits.DEFAULT, wallMs);
    }

    // ---- steps

    private void take(Step step) throws IOException {
        switch (step) {
            case FOLD -> fold(1 + random.nextInt(4), 60);
            case LARGE_FOLD -> fold(70, 100);
            case JOIN -> disk.join();
            case MOVE -> disk.move();
            case COPY_TO_TIER -> {
                disk.copied = plain.watermark();
                disk.tend();
            }
            case LEAVE -> disk.queue.moves().leave(ID);
            case REST -> {
                disk.queue.changes().prepareIdle(ID, Position.ZERO).join();
                disk.queue.changes().becameIdle(ID);
            }
            case REOPEN -> disk.reopen(() -> {});
        }
    }

    private void fold(int count, int payloadBytesMax) {
        Position before = plain.watermark();
        ms = random.nextInt(10) == 0 ? (ms / Sample.DAY_MS + 1) * Sample.DAY_MS : ms + 10;
        Position missingThrough = Sample.at(ms, 0);
        OrdinalRange missing = hasLosses && random.nextInt(4) == 0 ? new OrdinalRange(ordinal + 1, ordinal + 2) : null;
        boolean isLost = random.nextInt(3) > 0;
        ordinal += missing == null ? 0 : 2;
        List<Event> events =
                Stream.generate(() -> next(payloadBytesMax)).limit(count).toList();
        boolean hasCheckpoint = !requests.isEmpty() && random.nextInt(4) == 0;
        disk.nowMs = Sample.DAY + ms;
        for (ArchiveAppender archive : List.of(plain, disk.archive)) {
            assertEquals(before, archive.verifyBeforeFold());
            if (missing != null) {
                archive.appendMissing(0, missing, isLost, before, missingThrough);
            }
            archive.append(Sample.slices(events));
            if (hasCheckpoint) {
                archive.appendProducers(Map.of(0, List.copyOf(requests)));
            }
            archive.force();
            archive.publish(ids.get(ids.size() - 1));
        }
    }

    private Event next(int payloadBytesMax) {
        ms += 1 + random.nextInt(3);
        Position id = Sample.at(ms, 0);
        ids.add(id);
        byte[] payload = new byte[random.nextInt(payloadBytesMax)];
        random.nextBytes(payload);
        ordinal++;
        if (!hasProducers || random.nextInt(3) > 0) {
            return Sample.event(id, ordinal, payload);
        }
        RequestMark mark = new RequestMark(new BodyHash(ordinal, 0), RequestIds.of(List.of(id)));
        EventExtras extras = new EventExtras(new Producer("p" + ordinal, 0, 0), mark, List.of());
        Event event = new Event(id, id, ordinal, Event.NO_TIME, false, "application/octet-stream", extras, payload);
        requests.add(Objects.requireNonNull(StoredRequest.of(event)));
        return event;
    }

    // ---- comparisons

    private void assertSameFigures(ArchiveAppender archive) {
        Position after = somewhere();
        long wanted = 1 + random.nextLong(ordinal + 1);
        Function<ArchiveAppender, List<Object>> figures = one -> List.of(
                one.watermark(),
                one.readableThrough(),
                one.earliest(),
                one.events(),
                one.end(),
                one.removed(),
                one.hasProducers(),
                one.producers(),
                one.entryOf(0, wanted, Position.ZERO),
                one.ordinalsAbove(after).getOrDefault(0, ArchivedOrdinals.NONE).ranges().stream()
                        .flatMap(range -> LongStream.rangeClosed(range.first(), range.last())
                                .boxed())
                        .toList());
        assertIterableEquals(figures.apply(plain), figures.apply(archive), "figures above " + after);
    }

    private Position somewhere() {
        if (ids.isEmpty() || random.nextInt(6) == 0) {
            return Position.ZERO;
        }
        int back = random.nextInt(random.nextBoolean() ? ids.size() : Math.min(12, ids.size()));
        Position id = ids.get(ids.size() - 1 - back);
        return List.of(id, id.next(), id.previous(), new Position(id.ms() + 4, 0))
                .get(random.nextInt(4));
    }

    /** A page may end early where two parts meet, so whole ranges are compared. */
    private void assertSamePages(ArchiveReader archive) {
        for (int i = 0; i < 4; i++) {
            Position one = somewhere();
            Position other = random.nextInt(3) == 0 ? Position.MAX : somewhere();
            Position low = Position.min(one, other);
            Position high = Position.max(one, other);
            int eventsMax = random.nextBoolean() ? ALL : 1 + random.nextInt(30);
            int bytesMax = random.nextBoolean() ? ALL : 1 + random.nextInt(2_000);
            for (boolean isReverse : List.of(false, true)) {
                Range range = new Range(low, high, eventsMax, bytesMax, isReverse);
                Read expected = range.read(plain);
                Read actual = range.read(archive);
                assertEquals(expected.gaps, actual.gaps, range::toString);
                assertEquals(expected.events, actual.events, range::toString);
            }
        }
    }

    private record Read(List<String> events, List<Gap> gaps) {}

    private record Range(Position low, Position high, int eventsMax, int bytesMax, boolean isReverse) {
        Read read(ArchiveReader archive) {
            Read all = new Read(new ArrayList<>(), new ArrayList<>());
            for (Position at = isReverse ? high : low; ; ) {
                ArchivePage page = isReverse
                        ? archive.readReverse(at, low, eventsMax, bytesMax)
                        : archive.read(at, high, eventsMax, bytesMax);
                Chunk events = page.events();
                assertTrue(events.count() <= eventsMax, "the page is too long");
                all.events.addAll(
                        isReverse ? 0 : all.events.size(),
                        IntStream.range(0, events.count())
                                .mapToObj(i -> text(events.event(i)))
                                .toList());
                all.gaps.addAll(isReverse ? 0 : all.gaps.size(), page.gaps());
                if (!page.more()) {
                    return all;
                }
                assertTrue(events.count() > 0, () -> "a page without events doesn't end " + this);
                at = isReverse ? events.first() : events.last();
            }
        }
    }

    private static String text(Event event) {
        return event.id() + " " + event.ordinal() + " " + Arrays.hashCode(event.payload()) + " "
                + (event.extras() == null ? "" : event.extras().producer());
    }

    /** The end of a copy, which the tier stores with its segments. */
    private List<Object> copy(ArchiveReader archive) {
        ArchiveCopy copy = archive.copy(Position.ZERO);
        Position last = Position.ZERO;
        for (ArchiveCopy.Part part = copy.next(4_000); part.count() > 0; part = copy.next(4_000)) {
            last = part.last();
        }
        return List.of(last, ArchiveCopy.events(copy.end()), ArchiveCopy.lost(copy.end()));
    }

    private void assertRebuilds() {
        long[] foldMs = {Sample.DAY};
        try (Archive archives = archives("copy-" + trace.size(), () -> foldMs[0])) {
            ArchiveRebuild rebuild = new ArchiveRebuild(archives, RECORD, Position.ZERO, atMs -> foldMs[0] = atMs);
            ArchiveCopy copy = disk.archive.copy(Position.ZERO);
            int bytes = 1 + random.nextInt(3_000);
            for (ArchiveCopy.Part part = copy.next(bytes); part.count() > 0; part = copy.next(bytes)) {
                rebuild.take(part.excerpts());
            }
            rebuild.take(copy.producers().excerpts());
            rebuild.compareWith(copy.end());
            rebuild.publish();
            ArchiveAppender rebuilt = archives.stream(RECORD);
            rebuilt.open();
            assertSameFigures(rebuilt);
            assertSamePages(rebuilt);
            assertEquals(List.of(), QueueOnDisk.findings(rebuilt));
        }
    }
}
