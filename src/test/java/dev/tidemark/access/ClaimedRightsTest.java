package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.vertx.core.json.JsonArray;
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

    @Test
    void appendIsARightOfItsOwnInEachForm() {
        Rights page = new Rights(List.of("a:1/"), List.of("a:1/"), List.of(), List.of(), List.of(), false, false);
        for (Object claim : List.of(
                "read+append:a:1/",
                JsonArray.of("read:a:1/", "append:a:1/"),
                JsonObject.of("read", JsonArray.of("a:1/"), "append", JsonArray.of("a:1/")))) {
            assertEquals(page, ClaimedRights.of(JsonObject.of("s", claim), "s", "", false));
        }
    }
}
