package dev.tidemark.archive;

import static dev.tidemark.archive.ArchiveContract.assertSame;
import static dev.tidemark.archive.ArchiveContract.fold;
import static dev.tidemark.archive.ArchiveContract.ids;
import static dev.tidemark.archive.ArchiveContract.readAll;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.check.ArchiveCheck;
import dev.tidemark.archive.queue.ArchiveFolder;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.archive.store.StreamArchiveIT;
import dev.tidemark.block.Block;
import dev.tidemark.block.BlockWriter;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finding;
import dev.tidemark.event.Limits;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.filter.Sieve;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.OrdinalRange;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Seed;
import dev.tidemark.support.build.Nightly;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocks in real files: they answer as single excerpts do, and damage takes exactly its block. {@code -Dtidemark.seeds} tries more. */
class BlocksIT {
    private static final int EACH = 500;

    @TempDir
    Path root;

    private final ArchiveFiles files = new ArchiveFiles();
    private final ArchiveFiles plain = new ArchiveFiles();

    @BeforeEach
    void useBlocks() {
        files.blocks = true;
    }

    @AfterEach
    void close() {
        files.close();
        plain.close();
    }

    private static Block block(List<Event> events) {
        try (BlockWriter writer = BlockWriter.borrow()) {
            events.forEach(event -> writer.add(0, event));
            return writer.finish();
        }
    }

    /** Chunks of random sizes, which keep blocks as a keeper's do. */
    private static List<Slice> withBlocks(List<Event> events, Random random) {
        List<Slice> slices = new ArrayList<>();
        ChunkBuilder chunk = new ChunkBuilder(Sample.GENERATION, 0);
        int free = 0;
        for (int i = 0; i < events.size(); i++) {
            chunk.add(events.get(i));
            if (i >= free && random.nextInt(8) == 0) {
                free = Math.min(events.size(), i + 1 + random.nextInt(40));
                chunk.keep(block(events.subList(i, free)).bytes());
            }
            if (random.nextInt(25) == 0 || i == events.size() - 1) {
                slices.add(chunk.seal().slice());
                chunk = new ChunkBuilder(Sample.GENERATION, 0);
            }
        }
        return slices;
    }

    private static void assertPage(ArchivePage expected, ArchivePage actual, String what) {
        assertEquals(ids(expected), ids(actual), what);
        assertSame(
                IntStream.range(0, expected.events().count())
                        .mapToObj(expected.events()::event)
                        .toList(),
                actual.events());
        assertEquals(expected.gaps(), actual.gaps(), what);
        assertEquals(expected.more(), actual.more(), what);
    }

    @Test
    @Nightly
    void blocksMixedWithSingleExcerptsAnswerAsSingleExcerptsAlone() throws IOException {
        long first = Seed.value();
        for (long seed = first; seed < first + Long.getLong("tidemark.seeds", 6); seed++) {
            compare(root.resolve("seed"), new Random(seed), "seed " + seed);
            close();
            Trees.delete(root.resolve("seed"));
        }
    }

    private void compare(Path dir, Random random, String what) throws IOException {
        StreamArchive expected = plain.open(dir.resolve("plain"));
        StreamArchive actual = files.open(dir.resolve("blocks"));
        List<Position> places = new ArrayList<>(List.of(Position.ZERO));
        long ms = 0;
        long ordinal = 1;
        for (int folds = 2 + random.nextInt(12); folds > 0; folds--) {
            files.blocks = random.nextInt(5) > 0;
            ms = random.nextInt(6) == 0 ? (ms / Sample.DAY_MS + 1) * Sample.DAY_MS : ms;
            if (random.nextInt(5) == 0 && places.size() > 1) {
                OrdinalRange missing = new OrdinalRange(ordinal, ++ordinal);
                ordinal++;
                boolean lost = random.nextBoolean();
                for (StreamArchive archive : List.of(expected, actual)) {
                    archive.appendMissing(0, missing, lost, expected.watermark(), Sample.at(ms, 9));
                }
            }
            boolean simple = random.nextBoolean();
            List<Event> events = new ArrayList<>();
            for (int left = 1 + random.nextInt(random.nextBoolean() ? 4 : 400); left > 0; left--) {
                Position id = Sample.at(ms += 1 + random.nextInt(3), 0);
                events.add(
                        random.nextInt(900) == 0
                                ? Sample.event(id, ordinal++, new byte[300_000])
                                : simple ? Sample.event(id, ordinal++) : Sample.random(id, ordinal++, random));
                places.addAll(List.of(id, id.previous(), id.next()));
            }
            fold(expected, events);
            // A fold may end inside a kept block.
            List<Slice> slices = withBlocks(events, random);
            Position cut = events.get(random.nextInt(events.size())).id();
            actual.append(Slice.through(slices, cut));
            actual.append(Slice.after(slices, cut));
            actual.force();
            actual.publish(expected.watermark());
            if (random.nextInt(4) == 0) {
                actual = files.open(dir.resolve("blocks"));
            }
        }
        actual.open();
        actual.close();
        Path table = actual.path().resolve(ArchiveFolder.METADATA);
        Files.deleteIfExists(table);
        actual = files.open(dir.resolve("blocks"));
        assertEquals(expected.end(), actual.end(), what);
        assertEquals(expected.producers(), actual.producers(), what);
        for (int count = 1; count < 1_000; count += 1 + count) {
            assertFalse(Files.exists(table), "a closed archive is read without the library, " + what);
            ArchivePage tail = expected.readReverse(Position.MAX, Position.ZERO, count, Integer.MAX_VALUE);
            assertPage(tail, actual.readReverse(Position.MAX, Position.ZERO, count, Integer.MAX_VALUE), what);
            if (!tail.gaps().isEmpty()) {
                break;
            }
        }
        assertEquals(expected.earliest(), actual.earliest(), what);
        assertEquals(
                findings(expected).stream().map(Finding::kind).toList(),
                findings(actual).stream().map(Finding::kind).toList(),
                what);
        CopiedPages copy =
                new CopiedPages(copied(actual, Position.ZERO, random), Sample.GENERATION, 0, actual.watermark());
        for (int i = 0; i < 60; i++) {
            Position low = places.get(random.nextInt(places.size()));
            Position high = random.nextBoolean() ? Position.MAX : places.get(random.nextInt(places.size()));
            int count = 1 + random.nextInt(200);
            int bytes = random.nextBoolean() ? Integer.MAX_VALUE : 1 + random.nextInt(20_000);
            String where = what + ", " + low + " to " + high + ", " + count + " events, " + bytes + " bytes";
            ArchivePage page = expected.read(low, high, count, bytes);
            assertPage(page, actual.read(low, high, count, bytes), where);
            Position next = page.events().count() == 0 ? low : page.events().last();
            assertPage(expected.read(next, high, count, bytes), actual.read(next, high, count, bytes), where);
            ArchivePage reverse = expected.readReverse(high, low, count, bytes);
            assertPage(reverse, actual.readReverse(high, low, count, bytes), where);
            Filter filter = Filter.parse("contains(text(@), '" + random.nextInt(30) + "')");
            StreamArchive blocks = actual;
            ArchivePage unlimited = expected.read(low, high, Integer.MAX_VALUE, Integer.MAX_VALUE);
            assertThinned(
                    unlimited,
                    filter,
                    sieve -> blocks.read(low, high, Integer.MAX_VALUE, Integer.MAX_VALUE, sieve),
                    where);
            ArchivePage part = blocks.read(low, high, count, bytes, new Sieve(filter));
            Position reached = part.more() ? part.events().last() : high;
            assertEquals(
                    matchesAndEnds(expected.read(low, reached, Integer.MAX_VALUE, Integer.MAX_VALUE), filter),
                    matchesAndEnds(part, filter),
                    where);
            StreamArchive plain = expected;
            IntFunction<ArchivePage> wider = events -> plain.readReverse(high, low, events, Integer.MAX_VALUE);
            assertThinnedReverse(
                    reverse, wider, filter, sieve -> blocks.readReverse(high, low, count, bytes, sieve), where);
            if (high.isAfter(low) && actual.watermark().isAfter(low)) {
                assertPage(page, copy.read(low, high, count, bytes, null), where);
                assertPage(reverse, copy.readReverse(high, low, count, bytes, null), where);
                assertThinned(
                        unlimited,
                        filter,
                        sieve -> copy.read(low, high, Integer.MAX_VALUE, Integer.MAX_VALUE, sieve),
                        where);
                assertThinnedReverse(
                        reverse, wider, filter, sieve -> copy.readReverse(high, low, count, bytes, sieve), where);
            }
            assertEquals(expected.ordinalsAbove(low), actual.ordinalsAbove(low), where);
            long wanted = 1 + random.nextLong(ordinal);
            assertEquals(expected.entryOf(0, wanted, low), actual.entryOf(0, wanted, low), where);
        }
        Position from = places.get(random.nextInt(places.size()));
        StreamArchive wanted = rebuilt(expected, from, dir.resolve("plain again"), random);
        StreamArchive again = rebuilt(actual, from, dir.resolve("blocks again"), random);
        assertPage(readAll(wanted), readAll(again), what + ", rebuilt from " + from);
        assertEquals(wanted.end(), again.end(), what);
        assertEquals(again.events() == 0 ? again.end() : actual.end(), again.end(), what);
    }

    private static List<byte[]> parts(StreamArchive archive, Position after, Random random) {
        ArchiveCopy copy = archive.copy(after);
        return Stream.generate(() -> copy.next(1 + random.nextInt(30_000)))
                .takeWhile(part -> part.count() > 0)
                .map(ArchiveCopy.Part::excerpts)
                .toList();
    }

    private static CopiedBlocks copied(StreamArchive archive, Position after, Random random) {
        ArchiveCopy copy = archive.copy(after);
        List<ArchiveCopy.Part> parts = Stream.generate(() -> copy.next(1 + random.nextInt(30_000)))
                .takeWhile(part -> part.count() > 0)
                .toList();
        return new CopiedBlocks() {
            private @Nullable Address at(int part) {
                return part < 0 || part >= parts.size() ? null : new Address(0, part);
            }

            @Override
            public @Nullable Address addressAfter(Position position) {
                return at((int) parts.stream()
                        .filter(part -> !part.last().isAfter(position))
                        .count());
            }

            @Override
            public @Nullable Address next(Address place) {
                return at(place.block() + 1);
            }

            @Override
            public @Nullable Address previous(Address place) {
                return at(place.block() - 1);
            }

            @Override
            public byte[] read(Address place) {
                return parts.get(place.block()).excerpts();
            }
        };
    }

    private StreamArchive rebuilt(StreamArchive archive, Position after, Path to, Random random) {
        new StreamRecords(to).create(StreamArchiveIT.RECORD);
        try (Archive archives = new Archive(to, Limits.DEFAULT);
                ArchiveRebuild rebuild =
                        new ArchiveRebuild(archives, StreamArchiveIT.RECORD, Position.ZERO, ms -> {})) {
            parts(archive, after, random).forEach(rebuild::take);
            rebuild.publish();
        }
        return plain.open(to);
    }

    private static List<Finding> findings(StreamArchive archive) {
        return findings(archive.check());
    }

    private static List<Finding> findings(ArchiveCheck check) {
        List<Finding> findings = new ArrayList<>();
        try (check) {
            for (boolean end = false; !end; ) {
                CheckProgress progress = check.next();
                findings.addAll(progress.findings());
                end = progress.end();
            }
        }
        return findings.stream().filter(Finding::isDamage).toList();
    }

    // ---- damage

    /** Folds a block at a time. */
    private static List<Event> folded(StreamArchive archive, int blocks) {
        List<Event> events = Sample.run(0, 1, blocks * EACH);
        for (int i = 0; i < blocks; i++) {
            fold(archive, ofBlock(events, i));
        }
        return events;
    }

    private static List<Event> ofBlock(List<Event> events, int block) {
        return events.subList(block * EACH, (block + 1) * EACH);
    }

    /** The place of a block in the file. */
    private int placeOf(List<Event> events) {
        String bytes =
                new String(ArchiveFiles.read(ArchiveFiles.file(root, 0), 0, 1 << 20), StandardCharsets.ISO_8859_1);
        int at = bytes.indexOf(new String(block(events).bytes(), StandardCharsets.ISO_8859_1));
        assertTrue(at > 0);
        return at;
    }

    private void damage(List<Event> events) {
        ArchiveFiles.flip(ArchiveFiles.file(root, 0), placeOf(events) + 100);
    }

    private static void assertLacks(StreamArchive archive, List<Event> events, int from, int to) {
        List<Event> left = new ArrayList<>(events);
        left.subList(from * EACH, to * EACH).clear();
        List<Gap> gap = List.of(new Gap(
                events.get(from * EACH - 1).id(), events.get(to * EACH).id().previous(), Gap.Reason.DAMAGED));
        for (ArchivePage page :
                List.of(readAll(archive), archive.readReverse(Position.MAX, Position.ZERO, 1 << 20, 1 << 30))) {
            assertEquals(gap, page.gaps());
            assertSame(left, page.events());
        }
    }

    @Test
    void aKeptBlockIsArchivedByteForByte() {
        List<Event> events = Sample.run(0, 1, 9_000);
        ChunkBuilder chunk = new ChunkBuilder(Sample.GENERATION, 0);
        for (Event event : events) {
            chunk.add(event);
            if (event.ordinal() == 1_235) {
                chunk.keep(block(events.subList(1_234, 5_678)).bytes());
            }
        }
        StreamArchive archive = files.open(root);
        archive.append(List.of(chunk.seal().slice()));
        archive.force();
        assertTrue(placeOf(events.subList(1_234, 5_678)) > placeOf(events.subList(0, 1_234)));
    }

    @Test
    @Tag("failure-18")
    void aDamagedBlockIsAGapWithItsExactBoundsAlsoAfterAKill() {
        StreamArchive archive = files.open(root);
        List<Event> events = folded(archive, 100);
        damage(ofBlock(events, 30));
        assertLacks(archive, events, 30, 31);
        List<Finding> found = findings(ArchiveCheck.of(root, StreamArchiveIT.RECORD));
        assertEquals(
                List.of(Finding.Kind.DAMAGED), found.stream().map(Finding::kind).toList(), found::toString);
        StreamArchive next = files.open(root);
        assertLacks(next, events, 30, 31);
        assertEquals(archive.end(), next.end());
    }

    @Test
    void aBrokenChainHidesBlocksOnlyUpToTheNextPlaceOfTheIndex() {
        StreamArchive archive = files.open(root);
        List<Event> events = folded(archive, 100);
        ArchiveFiles.zero(ArchiveFiles.file(root, 0), placeOf(ofBlock(events, 10)) - 36, 80);
        // The first excerpt is a waypoint.
        assertLacks(archive, events, 10, 15);
        assertEquals(1, findings(archive).size(), () -> findings(archive).toString());
        assertTrue(archive.repairHoles(Sample.slices(events)));
        assertSame(events, readAll(archive).events());
    }

    /** The events of a page are the first or last ones that are left, and each missing one before its end lies in a gap. */
    private static void assertTellsAll(ArchivePage page, List<Position> all, boolean reverse, int count, String what) {
        Set<Position> given = new HashSet<>(ids(page));
        assertTrue(given.size() <= count, what);
        for (Position id : all) {
            boolean isBeyond = page.more()
                    && !given.isEmpty()
                    && (reverse
                            ? id.isBefore(page.events().first())
                            : id.isAfter(page.events().last()));
            boolean isTold = page.gaps().stream().anyMatch(gap -> id.isAfter(gap.from()) && !id.isAfter(gap.to()));
            // With an acceptance window, a recorded loss may have events within.
            boolean mayBeBoth = given.contains(id)
                    && !page.events().entry(0).equals(page.events().first())
                    && page.gaps().stream().anyMatch(gap -> gap.reason() == Gap.Reason.LOST);
            assertTrue(
                    isBeyond || mayBeBoth || given.contains(id) != isTold,
                    () -> what + ": " + id + " with " + page.gaps());
        }
    }

    @Test
    void aDamagedBlockAtAPlaceOfTheIndexHidesNoLaterOneBehindAHole() {
        StreamArchive archive = files.open(root);
        List<Event> events = folded(archive, 40);
        int hole = placeOf(ofBlock(events, 8));
        damage(ofBlock(events, 14));
        damage(ofBlock(events, 15));
        ArchiveFiles.zero(ArchiveFiles.file(root, 0), hole - 36, 4);
        assertLacks(archive, events, 8, 16);
    }

    @Test
    void everyEventIsGivenOrInAGapAfterAnyDamageAlsoInCopiesAndAfterACut() {
        // In seed 130, a stream with a window loses the block before a waypoint.
        long first = Seed.or(130);
        for (long seed = first; seed < first + Long.getLong("tidemark.seeds", 6); seed++) {
            Random random = new Random(seed);
            StreamArchive archive = files.open(root);
            List<Event> events = new ArrayList<>();
            boolean windowed = random.nextInt(3) == 0;
            for (Event event : Sample.run(0, 1, 90 * EACH)) {
                Position entry = windowed ? new Position(event.id().ms() + 9, 0) : event.id();
                events.add(new Event(
                        event.id(), entry, event.ordinal(), Event.NO_TIME, false, event.type(), null, event.payload()));
            }
            for (int i = 0; i < 90; i++) {
                fold(archive, ofBlock(events, i));
            }
            List<Integer> hit = random.ints(0, 25)
                    .distinct()
                    .limit(1 + random.nextInt(3))
                    .boxed()
                    .toList();
            for (int at :
                    hit.stream().map(block -> placeOf(ofBlock(events, block))).toList()) {
                if (random.nextBoolean()) {
                    ArchiveFiles.flip(ArchiveFiles.file(root, 0), at + 100);
                } else {
                    ArchiveFiles.zero(ArchiveFiles.file(root, 0), at - 36, 4);
                }
            }
            // A kill, and the start cuts the file before its last block.
            damage(ofBlock(events, 89));
            List<StreamArchive> archives = new ArrayList<>();
            CopiedPages copy =
                    new CopiedPages(copied(archive, Position.ZERO, random), Sample.GENERATION, 0, archive.watermark());
            archives.add(rebuilt(archive, Position.ZERO, root.resolve("again"), random));
            List<Position> all = ids(events.subList(0, 89 * EACH));
            for (int round = 0; round < 2; round++) {
                archives.add(round == 0 ? archive : files.open(root));
                for (int i = 0; i < 20; i++) {
                    int low = Math.max(
                            0,
                            (hit.get(random.nextInt(hit.size())) + random.nextInt(-1, 3)) * EACH
                                    + random.nextInt(EACH));
                    int high = low + 1 + random.nextInt(20 * EACH);
                    int count = 1 + random.nextInt(random.nextBoolean() ? 100 : 10_000);
                    Position from = all.get(low);
                    Position before = all.get(high);
                    String what = "seed " + seed + ", round " + round + ", " + low + " to " + high + ", " + count;
                    List<Position> range = all.subList(low, high);
                    for (StreamArchive one : archives) {
                        assertTellsAll(
                                one.read(from.previous(), before.previous(), count, 1 << 30),
                                range,
                                false,
                                count,
                                what);
                        assertTellsAll(
                                one.readReverse(before, from, count, 1 << 30), range, true, count, what + " down");
                    }
                    assertTellsAll(
                            copy.read(from.previous(), before.previous(), count, 1 << 30, null),
                            range,
                            false,
                            count,
                            what);
                    assertTellsAll(
                            copy.readReverse(before, from, count, 1 << 30, null), range, true, count, what + " down");
                }
                assertTrue(
                        archives.get(archives.size() - 1).watermark().compareTo(all.get(all.size() - 1)) >= 0,
                        "seed " + seed);
                archives.clear();
            }
            close();
            Trees.delete(root.resolve("again"));
            Trees.delete(ArchiveFiles.folder(root));
        }
    }

    @Test
    void aRebuiltGapEndsAtTheWaypointThoughEntryIdsLieAbove() {
        StreamArchive archive = files.open(root);
        List<Event> events = new ArrayList<>();
        for (Event event : Sample.run(0, 1, 3 * EACH)) {
            // The first event arrived behind those of the second block.
            long place = event.ordinal();
            long ordinal = place == 1 ? 2 * EACH : place <= 2 * EACH ? place - 1 : place;
            Position entry = Sample.at(EACH + ordinal, 0);
            events.add(
                    new Event(event.id(), entry, ordinal, Event.NO_TIME, false, event.type(), null, event.payload()));
        }
        IntStream.range(0, 3).forEach(block -> fold(archive, ofBlock(events, block)));
        ArchiveCopy copy = archive.copy(Position.ZERO);
        List<ArchiveCopy.Part> parts =
                Stream.generate(() -> copy.next(1)).limit(3).toList();
        Path to = root.resolve("again");
        new StreamRecords(to).create(StreamArchiveIT.RECORD);
        try (Archive archives = new Archive(to, Limits.DEFAULT);
                ArchiveRebuild rebuild =
                        new ArchiveRebuild(archives, StreamArchiveIT.RECORD, Position.ZERO, ms -> {})) {
            rebuild.take(parts.get(0).excerpts());
            rebuild.skip();
            rebuild.take(parts.get(2).excerpts());
            rebuild.publish();
        }
        assertEquals(
                List.of(new Gap(
                        events.get(EACH - 1).id(), events.get(2 * EACH - 1).id(), Gap.Reason.LOST)),
                readAll(plain.open(to)).gaps());
    }

    @Test
    void damagedBlocksAreMendedOnlyWithAllTheirEvents() {
        StreamArchive archive = files.open(root);
        List<Event> events = folded(archive, 60);
        for (int block : List.of(0, 20, 59)) {
            damage(ofBlock(events, block));
        }
        assertEquals(List.of(), archive.takeHoles());
        assertEquals(
                1,
                archive.read(
                                events.get(20 * EACH + 7).id(),
                                events.get(20 * EACH + 9).id(),
                                9,
                                999)
                        .gaps()
                        .size());
        assertEquals(
                List.of(new Gap(
                        events.get(20 * EACH - 1).id(),
                        events.get(21 * EACH).id().previous(),
                        Gap.Reason.DAMAGED)),
                archive.takeHoles());
        assertEquals(3, readAll(archive).gaps().size());
        assertEquals(3, archive.takeHoles().size());
        assertEquals(3, readAll(archive).gaps().size());
        assertEquals(List.of(), archive.takeHoles());

        byte[] before = ArchiveFiles.read(ArchiveFiles.file(root, 0), 0, 1 << 20);
        for (int lacking : List.of(0, 20 * EACH + 250, 60 * EACH - 1)) {
            List<Event> fewer = new ArrayList<>(events);
            fewer.remove(lacking);
            assertFalse(archive.repairHoles(Sample.slices(fewer)));
        }
        assertArrayEquals(before, ArchiveFiles.read(ArchiveFiles.file(root, 0), 0, 1 << 20));

        assertTrue(archive.repairHoles(Sample.slices(events)));
        List<Event> all = Sample.run(0, 1, 61 * EACH);
        fold(archive, ofBlock(all, 60));
        for (StreamArchive whole : List.of(archive, files.open(root))) {
            assertSame(all, readAll(whole).events());
            assertEquals(List.of(), readAll(whole).gaps());
            assertEquals(List.of(), findings(whole));
        }
    }

    @Test
    void aDamagedRecordOfALossIsNeverMendedAway() {
        StreamArchive archive = files.open(root);
        List<Event> events = folded(archive, 1);
        archive.appendMissing(0, new OrdinalRange(EACH + 1, EACH + 5), true, archive.watermark(), Sample.at(900, 0));
        List<Event> later = Sample.run(1_000, EACH + 6, EACH);
        fold(archive, later);
        ArchiveFiles.flip(ArchiveFiles.file(root, 0), placeOf(later) - 50);
        assertFalse(archive.repairHoles(
                Sample.slices(Stream.concat(events.stream(), later.stream()).toList())));
        assertEquals(1, readAll(archive).gaps().size());
    }

    @Test
    void anySubsetOfTheUnforcedPagesLeavesAPrefixOfWholeBlocks() {
        Random random = new Random(Seed.value());
        StreamArchive archive = files.open(root.resolve("live"));
        List<Event> events = new ArrayList<>(folded(archive, 120));
        int forced = events.size();
        byte[] old = ArchiveFiles.read(ArchiveFiles.file(root.resolve("live"), 0), 0, 2 << 20);
        for (int i = 0; i < 38; i++) {
            List<Event> more = new ArrayList<>();
            for (int n = events.size(); more.size() < EACH; n++) {
                byte[] noise = new byte[20];
                random.nextBytes(noise);
                more.add(Sample.event(Sample.at(n, 0), n + 1, noise));
            }
            archive.append(Sample.slices(more));
            events.addAll(more);
        }
        byte[] now = ArchiveFiles.read(ArchiveFiles.file(root.resolve("live"), 0), 0, old.length);
        Set<Integer> outcomes = new HashSet<>();
        for (int round = 0; round < Integer.getInteger("tidemark.seeds", 15); round++) {
            byte[] image = now.clone();
            int rarely = 2 + random.nextInt(60);
            for (int at = 0; at < image.length; at += ArchiveFiles.PAGE) {
                if (random.nextInt(rarely) == 0) {
                    System.arraycopy(old, at, image, at, ArchiveFiles.PAGE);
                }
            }
            Path copy = root.resolve("image");
            Trees.copy(root.resolve("live"), copy);
            ArchiveFiles.write(ArchiveFiles.file(copy, 0), 0, image);
            StreamArchive next = files.open(copy);
            int kept = Math.toIntExact(next.end().lastOrdinal(0));
            assertTrue(kept >= forced && kept % EACH == 0, "round " + round + ": " + kept);
            fold(next, Sample.run(kept, kept + 1, EACH));
            ArchivePage all = readAll(files.open(copy));
            assertEquals(ids(Sample.run(0, 1, kept + EACH)), ids(all), "round " + round);
            assertEquals(List.of(), all.gaps(), "round " + round);
            outcomes.add(kept);
            files.close();
            Trees.delete(copy);
        }
        assertTrue(outcomes.size() > 2, outcomes::toString);
    }

    /** A thinned page has the matches, the ends and the gaps of the whole one, and counts the events that it lacks. */
    private static void assertThinned(
            ArchivePage whole, Filter filter, Function<Sieve, ArchivePage> read, String where) {
        Sieve sieve = new Sieve(filter);
        ArchivePage thinned = read.apply(sieve);
        long unused = sieve.keepPage(thinned.events().count());
        assertEquals(matchesAndEnds(whole, filter), matchesAndEnds(thinned, filter), where);
        assertEquals(whole.gaps(), thinned.gaps(), where);
        assertEquals(whole.more(), thinned.more(), where);
        assertEquals(
                whole.events().count(),
                thinned.events().count() + sieve.takeSkipped().events(),
                where);
    }

    /** A thinned reverse page may cover more events than the whole one. It then equals a whole page of that size. */
    private static void assertThinnedReverse(
            ArchivePage whole,
            IntFunction<ArchivePage> wider,
            Filter filter,
            Function<Sieve, ArchivePage> read,
            String where) {
        Sieve sieve = new Sieve(filter);
        ArchivePage thinned = read.apply(sieve);
        long unused = sieve.keepPage(thinned.events().count());
        int covered = thinned.events().count() + (int) sieve.takeSkipped().events();
        boolean isWider = covered != whole.events().count() || thinned.more() != whole.more();
        assertThinned(isWider ? wider.apply(thinned.more() ? covered : Integer.MAX_VALUE) : whole, filter, read, where);
    }

    private static List<Position> matchesAndEnds(ArchivePage page, Filter filter) {
        Chunk events = page.events();
        List<Position> ids = new ArrayList<>(events.count() == 0 ? List.of() : List.of(events.first(), events.last()));
        for (Slice run : new Sieve(filter).keep(List.of(events.slice()))) {
            IntStream.range(run.from(), run.to()).mapToObj(events::position).forEach(ids::add);
        }
        return ids;
    }

    @Test
    void foldsAfterACleanStopOutliveAKill() {
        List<Event> events = files.days(root, 2, 30);
        List<Event> later = Sample.run(Sample.DAY_MS + 1_000, events.size() + 1, 5);
        fold(files.open(root), later);
        assertSame(
                later,
                files.open(root)
                        .readReverse(Position.MAX, Position.ZERO, 5, Integer.MAX_VALUE)
                        .events());
    }
}
