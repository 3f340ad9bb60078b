package dev.tidemark.http.follow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Seed;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LongMessagesTest {
    private static final int BYTES_MAX = 300;

    private static void frame(ByteBuf to, int first, int length) {
        int at = to.writerIndex();
        WebSocketFrames.writeTextHead(to, length);
        to.setByte(at, first).setByte(at + 1, to.getByte(at + 1) | 0x80).writeZero(4 + length);
    }

    @Test
    void exactlyTheFramesOfLongMessagesAreSkippedHoweverTheBytesArrive() {
        Random random = new Random(Seed.value());
        ByteBuf wire = Unpooled.buffer();
        Map<Integer, Integer> ends = new HashMap<>();
        AtomicInteger unreported = new AtomicInteger();
        for (int message = 0; message < 500; message++) {
            boolean isLong = random.nextBoolean();
            unreported.addAndGet(isLong ? 1 : 0);
            for (int part = 0, parts = 1 + random.nextInt(3); part < parts; part++) {
                int at = wire.writerIndex();
                frame(
                        wire,
                        (part == parts - 1 ? 0x80 : 0) | (part == 0 ? 1 : 0),
                        isLong && part == 0 ? BYTES_MAX + 1 + random.nextInt(80_000) : random.nextInt(BYTES_MAX + 1));
                if (!isLong) {
                    ends.put(at, wire.writerIndex());
                }
                int ping = wire.writerIndex();
                frame(wire, 0x89, 3);
                ends.put(ping, wire.writerIndex());
            }
        }
        int all = wire.writerIndex();
        LongMessages messages = new LongMessages(BYTES_MAX);
        for (wire.writerIndex(0); wire.readerIndex() < all; ) {
            wire.writerIndex(Math.min(all, wire.writerIndex() + 1 + random.nextInt(random.nextBoolean() ? 3 : 900)));
            if (messages.passes(wire, unreported::decrementAndGet)) {
                int end = ends.remove(wire.readerIndex());
                wire.setIndex(end, end);
            }
        }
        assertEquals(Map.of(), ends);
        assertEquals(0, unreported.get());
    }
}
