package dev.tidemark.resp.protocol;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Position;
import dev.tidemark.support.Seed;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReplyWriterTest {
    private static String written(int protocol) {
        ReplyWriter out = new ReplyWriter(protocol);
        out.map(1).text("é").number(-1);
        out.set(1).word("OK");
        out.array(3);
        out.none();
        out.noArray();
        out.lines("a\r\n");
        out.error(ErrorReply.error("what\r\nis it"));
        return out.take().toString(StandardCharsets.UTF_8);
    }

    @Test
    void bothVersionsHaveTheirOwnFormsOfMapsSetsAndNothing() {
        assertEquals(
                "*2|$2|é|:-1|*1|+OK|*3|$-1|*-1|$3|a||-ERR what  is it|",
                written(2).replace("\r\n", "|"));
        assertEquals(
                "%1|$2|é|:-1|~1|+OK|*3|_|_|=7|txt:a||-ERR what  is it|",
                written(3).replace("\r\n", "|"));
    }

    @Test
    void numbersAndIdsAreWrittenAsTheirTexts() {
        long seed = Seed.value();
        Random random = new Random(seed);
        for (int i = 0; i < 5_000; i++) {
            long number = random.nextLong() >> random.nextInt(64);
            Position id = i == 0
                    ? Position.MAX
                    : new Position(random.nextLong() >>> (1 + random.nextInt(63)), number & Long.MAX_VALUE);
            assertEquals(
                    ":" + number + "\r\n$" + id.entryId().length() + "\r\n" + id.entryId() + "\r\n",
                    new ReplyWriter(2).number(number).id(id).take().toString(StandardCharsets.UTF_8),
                    "seed " + seed);
        }
    }
}
