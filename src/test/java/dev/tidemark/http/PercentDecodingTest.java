package dev.tidemark.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Problem;
import dev.tidemark.http.exchange.RequestTarget;
import dev.tidemark.support.Seed;
import java.net.URLEncoder;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PercentDecodingTest {
    @Test
    void anyTextComesBackAndABrokenEscapeIsRefused() {
        Random random = new Random(Seed.value());
        for (int round = 0; round < 2_000; round++) {
            int[] points = random.ints(random.nextInt(12), 0, random.nextBoolean() ? 0x80 : 0xd000)
                    .toArray();
            String text = new String(points, 0, points.length);
            String encoded = URLEncoder.encode(text, UTF_8);
            assertEquals(text, RequestTarget.decode(encoded, "text", true));
            assertEquals(text.replace(' ', '+'), RequestTarget.decode(encoded, "text", false));
            for (String broken : List.of("%", "%4", "%4g", "%-1", "%c3", "\u0141")) {
                assertThrows(Problem.class, () -> RequestTarget.decode(encoded + broken, "text", true));
            }
        }
    }
}
