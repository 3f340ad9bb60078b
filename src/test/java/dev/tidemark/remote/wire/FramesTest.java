package dev.tidemark.remote.wire;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.EventExtras;
import dev.tidemark.event.Producer;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Seeded values go through the codec: whole, cut, and with wrong bytes. */
class FramesTest {
    private static final int SEEDS = 300;
    private static final Generation GENERATION = new Generation(77);
    private static final Operations OPERATIONS = new Operations(List.of(Calls.class));

    record Sample(
            boolean flag,
            int small,
            long large,
            double part,
            String text,
            @Nullable Long maybe,
            List<Gap> gaps,
            Map<String, @Nullable Object> fields,
            @Nullable Cursor cursor) {}

    record Older(String text, Position at) {}

    record Newer(
            long added,
            Position at,
            List<Gap> gaps,
            String text,
            @Nullable String note,
            String name) {}

    interface Calls {
        Future<Sample> sample(Sample sample, byte[] bytes);

        Future<List<Slice>> slices();

        Future<Older> older(int one);

        Future<Newer> newer(int one, List<String> two);

        Future<Void> nothing();
    }

    interface WithSet {
        Future<Set<String>> names();
    }

    interface WithoutFuture {
        String name();
    }

    private static Operation operation(String name) {
        return Objects.requireNonNull(OPERATIONS.named("Calls." + name));
    }

    private static byte[] arrived(WireOut frame) {
        return Arrays.copyOfRange(frame.array(), Integer.BYTES, frame.length());
    }

    private static byte[] result(String name, @Nullable Object value) {
        return arrived(Frames.result(7, operation(name), value));
    }

    private static @Nullable Object read(String name, byte[] frame) {
        return Frames.readResult(new WireIn(frame), operation(name));
    }

    private static Position position(Random random) {
        return new Position(EventId.EPOCH_MS + random.nextInt(1_000_000), random.nextInt(1 << 22));
    }

    private static Sample sample(Random random) {
        List<Gap> gaps = IntStream.range(0, random.nextInt(3))
                .mapToObj(i -> new Gap(
                        position(random),
                        Position.MAX,
                        List.of(Gap.Reason.values()).get(random.nextInt(5)),
                        i,
                        i - 1))
                .toList();
        return new Sample(
                random.nextBoolean(),
                random.nextInt() >> random.nextInt(32),
                random.nextInt(8) == 0 ? Long.MIN_VALUE : random.nextLong() >> random.nextInt(64),
                random.nextGaussian(),
                "grüß 🌊".repeat(random.nextInt(40)),
                random.nextBoolean() ? null : Long.valueOf(random.nextLong()),
                gaps,
                Map.of("list", List.of(1, 2L, 0.5, "three", true), "map", Map.of("n", random.nextInt())),
                random.nextBoolean() ? null : new Cursor(GENERATION, position(random), List.of(position(random))));
    }

    private static Event event(Random random) {
        String type = List.of(ContentType.JSON, "text/plain", "application/octet-stream")
                .get(random.nextInt(3));
        byte[] payload = ("{\"n\":" + (random.nextBoolean() ? "\n" : "") + random.nextInt() + "}")
                .getBytes(StandardCharsets.UTF_8);
        if (!ContentType.isJson(type)) {
            payload = Arrays.copyOf(payload, random.nextInt(3) * 9);
        }
        Position id = position(random);
        EventExtras extras = new EventExtras(new Producer("writer", 1, 2), List.of(new OrdinalRange(3, 4)));
        return new Event(
                id,
                random.nextBoolean() ? id : id.next(),
                random.nextLong(1, Long.MAX_VALUE),
                random.nextBoolean() ? Event.NO_TIME : id.ms() - 5,
                random.nextBoolean(),
                type,
                random.nextInt(4) == 0 ? extras : null,
                payload);
    }

    /** Parts of chunks in any order of ids, some of them in the form that a reader is given. */
    private static List<Slice> slices(Random random) {
        List<Slice> slices = new ArrayList<>();
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            ChunkBuilder stored = ChunkBuilder.inGivenOrder(GENERATION, 0, 0);
            ChunkBuilder given = ChunkBuilder.inGivenOrder(GENERATION, 0, 0);
            int count = 1 + random.nextInt(6);
            for (int i = 0; i < count; i++) {
                stored.add(random.nextInt(3), event(random));
                Cursor cursor = new Cursor(GENERATION, position(random), List.of(position(random), position(random)));
                given.addForReader(stored.view(), i, cursor.bytes(), random.nextBoolean());
            }
            slices.add(new Slice((random.nextBoolean() ? stored : given).view(), random.nextInt(count), count));
        }
        return slices;
    }

    private static List<List<?>> rows(Slice slice) {
        Chunk chunk = slice.chunk();
        return IntStream.range(slice.from(), slice.to())
                .<List<?>>mapToObj(i -> Arrays.asList(
                        chunk.generation(),
                        chunk.stripe(i),
                        chunk.position(i),
                        chunk.entry(i),
                        chunk.ordinal(i),
                        chunk.time(i),
                        chunk.type(i),
                        chunk.extras(i),
                        chunk.late(i),
                        chunk.provisional(i),
                        chunk.hasLineBreaks(i),
                        HexFormat.of().formatHex(chunk.payload(i)),
                        new String(chunk.slab(), chunk.jsonStart(i), chunk.jsonLength(i), StandardCharsets.ISO_8859_1)))
                .toList();
    }

    @Test
    void argumentsAndResultsArriveAsTheyWere() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            Sample sample = sample(random);
            byte[] bytes = new byte[random.nextInt(600)];
            random.nextBytes(bytes);
            assertEquals(sample, read("sample", result("sample", sample)), "seed " + seed);
            WireOut sent = Frames.call(seed, operation("sample"), new Object[] {sample, bytes});
            Frames.identify(sent, Integer.MAX_VALUE - seed);
            Frames.Call call = Frames.readCall(arrived(sent), OPERATIONS);
            assertEquals(Integer.MAX_VALUE - seed, Frames.id(arrived(sent)));
            assertEquals(seed, call.shard());
            assertArrayEquals(new Object[] {sample, bytes}, call.arguments(), "seed " + seed);
        }
        assertEquals(null, read("nothing", result("nothing", null)));
    }

    @Test
    void eventsArriveWithAllColumnsAndTheirJsonAndAreCounted() {
        for (int seed = 0; seed < SEEDS; seed++) {
            List<Slice> sent = slices(new Random(seed));
            WireIn in = new WireIn(result("slices", sent));
            List<?> got = (List<?>) Objects.requireNonNull(Frames.readResult(in, operation("slices")));
            assertEquals(
                    sent.stream().map(FramesTest::rows).toList(),
                    got.stream().map(slice -> rows((Slice) slice)).toList(),
                    "seed " + seed);
            assertEquals(Slice.count(sent), in.payloads());
        }
    }

    @Test
    void aProblemKeepsItsKindDetailAndFields() {
        Problem sent = Problem.tooLarge("limits.body_bytes", 5, "too much").with("members", List.of(1, 2));
        Problem got = assertThrows(Problem.class, () -> read("nothing", arrived(Frames.failure(1, sent))));
        assertEquals(
                List.of(sent.kind(), sent.detail(), sent.fields()), List.of(got.kind(), got.detail(), got.fields()));
    }

    @Test
    void unknownComponentsAreSkippedAndMissingOnesGetDefaults() {
        Position at = new Position(1, 2);
        Newer newer = new Newer(5, at, List.of(new Gap(at, at, Gap.Reason.LOST)), "text", "note", "name");
        assertEquals(new Older("text", at), read("older", result("newer", newer)));
        assertEquals(
                new Newer(0, at, List.of(), "text", null, ""), read("newer", result("older", new Older("text", at))));
    }

    @Test
    void argumentsMayBeAddedAtTheEnd() {
        byte[] older = arrived(Frames.call(0, operation("older"), new Object[] {4}));
        byte[] newer = arrived(Frames.call(0, operation("newer"), new Object[] {4, List.of("x")}));
        assertArrayEquals(new Object[] {4, List.of()}, renamed(older, "older", "newer"));
        assertArrayEquals(new Object[] {4}, renamed(newer, "newer", "older"));
        assertEquals(
                Problem.Kind.NOT_IMPLEMENTED,
                assertThrows(Problem.class, () -> renamed(older, "older", "other"))
                        .kind());
    }

    private static @Nullable Object[] renamed(byte[] call, String from, String to) {
        String text = new String(call, StandardCharsets.ISO_8859_1).replace(from, to);
        return Frames.readCall(text.getBytes(StandardCharsets.ISO_8859_1), OPERATIONS)
                .arguments();
    }

    @Test
    void aCutFrameIsRefused() {
        for (int seed = 0; seed < SEEDS / 10; seed++) {
            Random random = new Random(seed);
            Map.of("sample", result("sample", sample(random)), "slices", result("slices", slices(random)))
                    .forEach((name, frame) -> IntStream.range(0, frame.length).forEach(length -> {
                        Problem refusal = assertThrows(Problem.class, () -> read(name, Arrays.copyOf(frame, length)));
                        assertTrue(refusal.detail().contains("can't be read"), refusal::detail);
                    }));
        }
    }

    @Test
    void wrongBytesGiveAValueOrAProblemAndNothingElse() {
        int refused = 0;
        for (int seed = 0; seed < 20 * SEEDS; seed++) {
            Random random = new Random(seed);
            String name = seed % 2 == 0 ? "sample" : "slices";
            byte[] frame = seed % 4 == 0
                    ? arrived(Frames.call(1, operation(name), new Object[] {sample(random), new byte[3]}))
                    : result(name, seed % 2 == 0 ? sample(random) : slices(random));
            for (int left = 1 + random.nextInt(8); left > 0; left--) {
                frame[random.nextInt(frame.length)] = (byte) random.nextInt();
            }
            try {
                var unused = seed % 4 == 0 ? Frames.readCall(frame, OPERATIONS) : read(name, frame);
            } catch (Problem expected) {
                refused++;
            } catch (RuntimeException other) {
                throw new AssertionError("seed " + seed, other);
            }
        }
        assertTrue(refused > SEEDS);
    }

    @Test
    void framesAreFoundHoweverTheBytesAreCut() {
        for (int seed = 0; seed < SEEDS; seed++) {
            Random random = new Random(seed);
            List<WireOut> sent =
                    List.of(Frames.ping(), Frames.result(1, operation("sample"), sample(random)), Frames.notHere(2));
            Buffer all = Buffer.buffer();
            sent.forEach(frame -> all.appendBytes(frame.array(), 0, frame.length()));
            List<byte[]> got = new ArrayList<>();
            FrameReader reader = new FrameReader(1 << 20, got::add);
            for (int at = 0; at < all.length(); ) {
                int end = Math.min(all.length(), at + 1 + random.nextInt(1 + seed));
                reader.read(all.slice(at, end));
                at = end;
            }
            assertArrayEquals(sent.stream().map(FramesTest::arrived).toArray(), got.toArray(), "seed " + seed);
        }
    }

    @Test
    void anImpossibleLengthIsRefusedBeforeMemoryIsTaken() {
        for (int length : new int[] {-1, 0, 4, 101}) {
            FrameReader reader = new FrameReader(100, frame -> {});
            assertThrows(
                    IllegalArgumentException.class,
                    () -> reader.read(Buffer.buffer().appendInt(length)));
        }
    }

    @Test
    void anInterfaceThatCannotBeCalledIsRefusedAtOnce() {
        assertThrows(IllegalArgumentException.class, () -> new Operations(List.of(WithSet.class)));
        assertThrows(IllegalArgumentException.class, () -> new Operations(List.of(WithoutFuture.class)));
    }

    /** Nodes of different versions share a cluster, so these bytes stay. */
    @Test
    void theBytesOfFramesStay() {
        HexFormat hex = HexFormat.of();
        assertEquals(
                "00000000" + "43" + "06" + "16" + hex.formatHex("Calls.older".getBytes(StandardCharsets.UTF_8))
                        + "0203",
                hex.formatHex(arrived(Frames.call(3, operation("older"), new Object[] {-2}))));
        assertEquals(
                "00000007" + "52" + "0104" + "0036452d" + "00000003" + "010278" + "00000c33" + "00000004" + "01028001",
                hex.formatHex(result("older", new Older("x", new Position(1, 64)))));
        ChunkBuilder one = ChunkBuilder.inGivenOrder(GENERATION, 0, 0);
        ChunkBuilder.Row row =
                new ChunkBuilder.Row(2, new Position(1, 2), new Position(3, 4), 5, 6, "a", null, true, true, false);
        one.addCopied(row, new byte[] {'p', '{', '}'}, 0, 1, 1, 2);
        assertEquals(
                "00000007" + "52" + "010201" + "9a010206" + "1f" + "0402040a" + "0608" + "0c" + "0261" + "020401707b7d",
                hex.formatHex(result("slices", List.of(one.view().slice()))));
    }
}
