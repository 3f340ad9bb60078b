package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.json.JsonObject;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClaimedRightsTest {
    @Test
    void oneScopeGrantsReadAndWrite() {
        JsonObject claims = JsonObject.of("scope", "tm.read+write:a:1/ tm.read:b read+write:c tm.read+write");
        assertEquals(
                new Rights(List.of("a:1/", "b"), List.of("a:1/"), false, false),
                ClaimedRights.of(claims, "scope", "tm.", true));
    }
}
