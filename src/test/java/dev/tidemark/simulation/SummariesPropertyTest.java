package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Backend;
import dev.tidemark.event.Event;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.filter.Measure;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.read.ReadRequest;
import dev.tidemark.read.View;
import dev.tidemark.search.Buckets;
import dev.tidemark.search.KeyIndexes;
import dev.tidemark.search.ScanCount;
import dev.tidemark.search.Stats;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Slow;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares {@code newest_by} and counts with a plain computation over the same read, while the stream changes in many ways. */
class SummariesPropertyTest {
    private static final String STREAM = "s";
    private static final String FILTER = "@.v > 0";
    private static final int STEPS = Integer.getInteger("tidemark.steps", 14);

    private ShardScene scene;
    private Summaries summaries;
    private Random random;
    private final List<Position> appended = new ArrayList<>();

    @Test
    void bothAreRightWithStripes() throws Exception {
        bothEqualAPlainComputation(Plan.Kind.SERVER, "stripes", "3");
    }

    @Test
    void bothAreRightWithPruning() throws Exception {
        bothEqualAPlainComputation(Plan.Kind.SERVER, "archive_max_age", "2h");
    }

    @Slow
    @ParameterizedTest
    @CsvSource({
        "SERVER, stripes, 1",
        "SERVER, stripes, 3",
        "SERVER, acceptance_window, 2s",
        "SERVER, archive_max_age, 2h",
        "SERVER_WITH_TIER, stripes, 1"
    })
    void bothEqualAPlainComputation(Plan.Kind kind, String setting, String value) throws Exception {
        random = new Random(Seed.value() * 31 + (kind + setting + value).hashCode());
        ShardScene.play(kind, random.nextBoolean() ? ShardScene.FOLDERS : ShardScene.YOUNG, s -> {
            scene = s;
            summaries = new Summaries(s, STREAM);
            s.create(
                    STREAM,
                    Map.of(
                            setting,
                            setting.equals("stripes") ? Integer.valueOf(value) : value,
                            "roll",
                            "hourly",
                            "live_max_events",
                            100));
            for (int step = 0; step < STEPS; step++) {
                append(1 + random.nextInt(random.nextInt(4) == 0 ? 900 : 30));
                change(kind, setting);
                s.run(3_000);
                checkNewest();
                checkCounts();
            }
            checkPagesBesideWrites();
        });
    }

    private void append(int count) {
        scene.connection = "writer " + random.nextInt(5);
        int keys = 1 + random.nextInt(random.nextBoolean() ? 10 : 400);
        appended.addAll(scene.appendAll(
                STREAM, Stream.generate(() -> payload(keys)).limit(count).toList(), ProducerHeaders.NONE));
    }

    private String payload(int keys) {
        int key = random.nextInt(keys);
        String member = switch (random.nextInt(40)) {
            case 0 -> "\"other\":1";
            case 1 -> "\"k\":null";
            case 2 -> "\"k\":[" + key + "]";
            case 3, 4 -> "\"k\":\"" + key + "\"";
            case 5, 6, 7 -> "\"k\":\"a key of more than fifteen bytes: \\u00e9" + key + "\"";
            case 8 -> "\"k\":\"a key of more than fifteen bytes: é" + key + "\"";
            default -> "\"k\":" + key;
        };
        String value = random.nextInt(20) == 0
                ? "\"text\""
                : BigDecimal.valueOf(random.nextInt(2_000) - 500, random.nextInt(3))
                        .toPlainString();
        return "{" + member + ",\"v\":" + value + ",\"pad\":\"" + "x".repeat(random.nextInt(200)) + "\"}";
    }

    private void change(Plan.Kind kind, String setting) throws IOException {
        StreamName name = new StreamName(STREAM);
        String any =
                ErasingClient.text(appended.get(appended.size() - 1 - random.nextInt(Math.min(appended.size(), 60))));
        switch (random.nextInt(9)) {
            case 0, 1 -> erase(backend -> backend.erasures().event(name, any));
            case 2 ->
                erase(backend -> backend.erasures()
                        .before(name, ErasingClient.text(appended.get(random.nextInt(1 + appended.size() / 3)))));
            case 3 -> scene.killAndStart();
            case 4 -> {
                if (kind == Plan.Kind.SERVER) {
                    scene.loseRedisWithTheOwner();
                } else {
                    scene.fold(STREAM);
                    scene.stop();
                    scene.startFromTier();
                }
            }
            case 5 -> {
                if (setting.equals("archive_max_age")) {
                    scene.fold(STREAM);
                    scene.stop();
                    scene.world.time.run(7_000_000);
                    scene.start();
                }
            }
            default -> scene.fold(STREAM);
        }
    }

    private <T> void erase(Function<Backend, Future<T>> request) throws IOException {
        scene.run(3_000);
        Future<T> erased = scene.site.owner.send(request);
        // The event may be lost or pruned.
        assertTrue(
                scene.site.owner.await("an erasure", erased)
                        || Problem.isNotFound(erased.cause())
                        || ((Problem) erased.cause()).kind() == Problem.Kind.EXPIRED,
                erased::toString);
    }

    // ---- the plain computation

    private static JsonObject json(Event event) {
        return ReservedType.is(event.type()) ? new JsonObject() : new JsonObject(Buffer.buffer(event.payload()));
    }

    private static String keyOf(Event event) {
        Object key = json(event).getValue("k");
        return key instanceof String || key instanceof Number ? key.toString() : null;
    }

    private static BigDecimal valueOf(Event event) {
        return json(event).getValue("v") instanceof Number number ? new BigDecimal(number.toString()) : null;
    }

    private static boolean matches(Event event) {
        return valueOf(event) != null && valueOf(event).signum() > 0;
    }

    private static Map<String, Position> stateOf(List<Event> events) {
        Map<String, Position> state = new HashMap<>();
        events.stream()
                .filter(event -> keyOf(event) != null)
                .forEach(event -> state.merge(keyOf(event), event.id(), Position::max));
        return state;
    }

    private ReadRequest anyRange() {
        Position one = appended.get(random.nextInt(appended.size()));
        Position other = appended.get(random.nextInt(appended.size()));
        Position low = Position.min(one, other);
        Position high = Position.max(one, other);
        ReadRequest all = ReadRequest.inOrder(
                random.nextInt(3) == 0, Long.MAX_VALUE, random.nextBoolean() ? View.LIVE : View.SEALED);
        return switch (random.nextInt(7)) {
            case 0 -> all.startingAfter(ErasingClient.text(low));
            case 1 -> all.endingBefore(ErasingClient.text(high));
            case 2 -> all.between(low.ms(), high.ms() + 1);
            case 3 -> all.between(null, high.ms() + 1);
            default -> all;
        };
    }

    private void checkNewest() {
        for (int round = 0; round < 3; round++) {
            ReadRequest range = anyRange();
            Summaries.Pages plain = summaries.plain(range);
            Map<String, Position> state = stateOf(plain.events());
            List<Event> newest = plain.events().stream()
                    .filter(event ->
                            keyOf(event) == null || state.get(keyOf(event)).equals(event.id()))
                    .toList();
            List<Position> expected = newest.stream().map(Event::id).toList();
            Summaries.Pages warm = summaries.newest("@.k", null, range);
            assertEquals(expected, warm.ids(), range::toString);
            assertEquals(ends(plain.gaps()), ends(warm.gaps()), range::toString);
            assertEquals(
                    newest.stream()
                            .filter(SummariesPropertyTest::matches)
                            .map(Event::id)
                            .toList(),
                    summaries.newest("@.k", FILTER, range).ids(),
                    range::toString);
            KeyIndexes kept = scene.site.owner.keyIndexes;
            summaries.forgetIndexes();
            assertEquals(
                    expected,
                    summaries
                            .inRequests("@.k", range, 20 + random.nextInt(300), () -> {})
                            .ids(),
                    range::toString);
            scene.site.owner.keyIndexes = kept;
        }
    }

    /** Pages may report a gap in parts. */
    private static List<List<Object>> ends(List<Gap> gaps) {
        return Gap.joined(gaps).stream()
                .map(gap -> List.<Object>of(gap.from(), gap.to(), gap.reason()))
                .toList();
    }

    private void checkPagesBesideWrites() throws IOException {
        int[] writes = {8};
        Summaries.Pages pages = summaries.inRequests("@.k", ReadRequest.all(View.SEALED), 15, () -> {
            if (writes[0]-- > 0) {
                append(1 + random.nextInt(40));
                assertDoesNotThrow(() -> scene.run(3_000));
            }
        });
        assertEquals(stateOf(summaries.plain(ReadRequest.all(View.SEALED)).events()), stateOf(pages.events()));
        assertEquals(pages.ids().stream().sorted().distinct().toList(), pages.ids());

        // The pages of a descending read have the state at the time of the first.
        ReadRequest falling = ReadRequest.newest(Long.MAX_VALUE, View.SEALED);
        List<Position> before = summaries.newest("@.k", null, falling).ids();
        assertEquals(
                before,
                summaries.inRequests("@.k", falling, 40, () -> append(5)).ids());
    }

    private void checkCounts() {
        ReadRequest range = anyRange();
        boolean filters = random.nextBoolean();
        ScanCount.Counted counted = summaries.count(new ScanCount.Request(
                new Measure(filters ? FILTER : null, "@.v", "@.k"),
                range.fromMs(),
                range.toMs(),
                1 + random.nextInt(8),
                null));
        Summaries.Pages plain = summaries.plain(ReadRequest.all(View.LIVE).between(range.fromMs(), range.toMs()));
        List<Event> events = plain.events().stream()
                .filter(event -> !filters || matches(event))
                .toList();
        List<Buckets.Bucket> buckets = counted.buckets().all();
        long stepMs = counted.buckets().stepMs();
        assertNull(counted.next());
        assertEquals(
                events.size(),
                IntStream.range(0, buckets.size())
                        .mapToLong(i -> counted.tally().of(i).events())
                        .sum());
        for (int i = 0; i < buckets.size(); i++) {
            long fromMs = buckets.get(i).fromMs();
            List<Event> within = events.stream()
                    .filter(event -> event.id().ms() >= fromMs && event.id().ms() < fromMs + stepMs)
                    .toList();
            assertEquals(stats(within), stats(counted.tally().of(i)));
            Map<Optional<String>, List<Object>> groups = within.stream()
                    .collect(Collectors.groupingBy(
                            event -> Optional.ofNullable(keyOf(event)),
                            Collectors.collectingAndThen(Collectors.toList(), SummariesPropertyTest::stats)));
            assertEquals(
                    groups,
                    counted.tally().groups(i).stream()
                            .collect(Collectors.toMap(
                                    group -> Optional.ofNullable(group.key()), group -> stats(group.stats()))));
            long endMs = Math.min(fromMs + stepMs, counted.buckets().toMs());
            boolean hasGap = plain.gaps().stream()
                    .anyMatch(gap -> gap.from().next().ms() < endMs && gap.to().ms() >= fromMs);
            assertFalse(hasGap && buckets.get(i).complete(), plain.gaps()::toString);
            assertTrue(buckets.get(i).complete() || !plain.gaps().isEmpty());
        }
        assertEquals(
                plain.events().stream()
                        .filter(event -> json(event).getValue("v") instanceof String)
                        .count(),
                counted.tally().incomparable());
    }

    private static List<Object> stats(List<Event> events) {
        List<BigDecimal> values = events.stream()
                .map(SummariesPropertyTest::valueOf)
                .filter(Objects::nonNull)
                .sorted()
                .toList();
        return stats(
                events.size(),
                values.size(),
                values.stream().reduce(BigDecimal.ZERO, BigDecimal::add),
                values.isEmpty() ? null : values.get(0),
                values.isEmpty() ? null : values.get(values.size() - 1));
    }

    private static List<Object> stats(Stats stats) {
        return stats(stats.events(), stats.count(), stats.sum(), stats.min(), stats.max());
    }

    private static List<Object> stats(long events, long count, BigDecimal... numbers) {
        return List.of(
                events,
                count,
                Stream.of(numbers)
                        .map(number -> number == null
                                ? ""
                                : number.stripTrailingZeros().toPlainString())
                        .toList());
    }
}
