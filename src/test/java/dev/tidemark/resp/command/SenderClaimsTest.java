package dev.tidemark.resp.command;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ContentType;
import dev.tidemark.event.Fields;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.id.Generation;
import dev.tidemark.http.FakeStream;
import dev.tidemark.support.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SenderClaimsTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"tidemark-sender\":\"jwt:boss\"}",
                " { \"a\" : [{}] ,\n\"tidemark-sender\" : 1 } ",
                "{\"tidemark\\u002Dsender\":\"x\"}",
                "{\"Tidemark-ſender\":\"x\"}",
                "\uFEFF{\"tidemark-sender\":\"x\"}",
                "{\"\\ud800\":1,\"tidemark-s\\u0065nder\":\"x\"}",
                "{\"a\":NaN,\"\\u0054idemark\\-sender\":\"x\"}",
                "{/**/'tidemark-sender':'x'}",
                "{\"tidemark-sender\":\"x\"} rest"
            })
    void eachSpellingIsAClaim(String value) {
        assertTrue(SenderClaims.areIn(value.getBytes(UTF_8)));
    }

    @Test
    void soIsAnotherEncoding() {
        assertTrue(SenderClaims.areIn("{\"tidemark-sender\":\"x\"}".getBytes(UTF_16)));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{",
                "{}",
                "7",
                "Accept: */*",
                "no tidemark-sender here",
                "[\"tidemark-sender\"]",
                "{\"note\":\"tidemark-sender\"}",
                "{\"x-tidemark-sender\":\"x\"}",
                "{\"first\":{\"tidemark-sender\":\"x\"}}"
            })
    void otherValuesAreNone(String value) {
        assertFalse(SenderClaims.areIn(value.getBytes(UTF_8)));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
    void eachFieldWithAClaimIsRenamedAlsoInAnAdoptedStream(int claims) {
        List<byte[]> written = new ArrayList<>();
        List<String> expected = new ArrayList<>();
        for (int field = 0; field < 3; field++) {
            boolean isClaim = (claims >> field & 1) == 1;
            String value = isClaim ? "{\"tidemark-sender\":\"jwt:boss\"}" : "{}";
            written.addAll(List.of("headers".getBytes(UTF_8), value.getBytes(UTF_8)));
            expected.addAll(List.of(isClaim ? "unverified-headers" : "headers", value));
        }
        for (Generation generation : List.of(new Generation(1), Generation.adopted(new Random(Seed.value())))) {
            Chunk chunk = new FakeStream("s", generation.number())
                    .add(ContentType.FIELDS, Fields.toJson(written))
                    .chunks
                    .get(0);
            assertEquals(
                    expected,
                    EventFields.of(chunk, 0).stream()
                            .map(word -> new String(word, UTF_8))
                            .toList(),
                    generation.isAdopted() ? "adopted" : "written here");
        }
    }
}
