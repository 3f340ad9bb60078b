package dev.tidemark.adopt.sources;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.livelog.redis.RedisAddress;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AdoptedSourcesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                 | match=run*                   | needs a source of adopt.sources; there is none
            shop | source=other;match=run*      | needs a source of adopt.sources; there is shop
            shop | match=run*;expire_after=soon | soon
            """)
    void aBadRuleStopsTheStart(String source, String rule, String reason) {
        AdoptedSources.Options options = new AdoptedSources.Options(
                source == null ? Map.of() : Map.of(source, RedisAddress.parse("redis://127.0.0.1:1")),
                List.of(rule),
                "tidemark:",
                1 << 20);

        String message = assertThrows(
                        IllegalStateException.class, () -> new AdoptedSources(null, options, FakeClock.atStart(), null))
                .getMessage();

        assertTrue(message.startsWith("adopt.rules: ") && message.contains(reason), message);
    }
}
