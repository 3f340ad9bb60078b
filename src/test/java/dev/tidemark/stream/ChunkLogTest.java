package dev.tidemark.stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.event.settings.StreamSettings;
import dev.tidemark.support.Seed;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ChunkLogTest {
    private static final long DURATION_MS = 1_000;

    private long nowMs;
    private long ordinal;

    private final ChunkLog log = new ChunkLog(
            new StripeId(new StreamId(new StreamName("s"), new Generation(7)), 0),
            SliceMerge.Order.ID,
            Position.ZERO,
            0,
            new SealClock() {
                @Override
                public long monotonicNs() {
                    return nowMs * 1_000_000;
                }

                @Override
                public long sealsInMs(long firstMs, long sinceNs, long durationMsMax) {
                    return Math.max(0, DURATION_MS - (nowMs - sinceNs / 1_000_000));
                }
            });

    private Position add(int bytes) {
        Position id = new Position(EventId.EPOCH_MS + nowMs, ++ordinal);
        byte[] payload = ("\"" + "x".repeat(bytes) + "\"").getBytes(StandardCharsets.UTF_8);
        log.sealIfDue();
        log.add(
                new Event(id, id, ordinal, Event.NO_TIME, false, ContentType.JSON, null, payload),
                StreamSettings.DEFAULT);
        return id;
    }

    private static List<Position> ids(ChunkView view) {
        return view.after(Position.ZERO, Integer.MAX_VALUE, Long.MAX_VALUE).stream()
                .flatMap(slice -> IntStream.range(slice.from(), slice.to()).mapToObj(slice.chunk()::position))
                .toList();
    }

    @Test
    void aSlowStreamsEventsShareAChunkAndAreSealedByTheClock() {
        Position last = Position.ZERO;
        for (int i = 0; i <= ChunkLog.SLOW_EVENTS; i++) {
            nowMs += 5_000;
            last = add(200);
        }
        ChunkView view = log.view();

        assertEquals(2, view.size(), "the stream's first event has a chunk of its own");
        assertEquals(last.previous(), view.sealedThrough());
        nowMs += DURATION_MS;
        assertEquals(Position.MAX, view.sealedThrough());
    }

    @Test
    void viewsKeepTheirEventsAndNoEventIsSealedLateOrUnsealed() {
        Random random = new Random(Seed.value());
        List<Position> all = new ArrayList<>();
        Map<ChunkView, List<Position>> views = new LinkedHashMap<>();
        Position sealed = Position.ZERO;
        for (int step = 0; step < 3_000; step++) {
            nowMs += random.nextInt(new int[] {2, 400, 6_000}[step / 50 % 3]);
            switch (random.nextInt(12)) {
                case 0 -> log.seal();
                case 1 -> log.closeIfSealed();
                case 2 -> {
                    log.release((oldest, freed) -> true);
                    all.removeIf(id -> !id.isAfter(log.floor()));
                }
                default -> all.add(add(random.nextInt(random.nextInt(20) == 0 ? 20_000 : 300)));
            }
            ChunkView view = log.view();
            views.put(view, List.copyOf(all));
            Position through = view.sealedThrough();
            assertFalse(through.isBefore(sealed), "seed " + Seed.value());
            for (Position id : all) {
                assertTrue(!id.isAfter(through) || EventId.EPOCH_MS + nowMs - id.ms() < DURATION_MS);
                sealed = id.isAfter(through) ? sealed : id;
            }
            assertEquals(all.size(), log.count());
        }
        views.forEach((view, events) -> assertEquals(events, ids(view)));
    }

    @Test
    void aSmallEventAfterABurstTakesLittleMemory() {
        IntStream.range(0, 40).forEach(i -> add(2_000));
        nowMs += 11_000;
        log.sealIfDue();
        long ofBurst = log.bytes();
        add(100);
        assertTrue(log.bytes() - ofBurst < 1_000, () -> log.bytes() - ofBurst + " bytes");
    }

    @Test
    void aSteadyLoadGetsItsRoomAtOnce() {
        for (int i = 0; i < 100; i++, nowMs += 10) {
            add(200);
        }
        log.sealIfDue();
        long ofFirstSecond = log.bytes();
        add(200);
        assertTrue(log.bytes() > 2 * ofFirstSecond);
    }
}
