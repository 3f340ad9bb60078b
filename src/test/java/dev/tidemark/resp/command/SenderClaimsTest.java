package dev.tidemark.resp.command;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
}
