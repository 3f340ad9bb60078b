package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.redis.DefaultUser.Rules;
import java.util.List;
import org.junit.jupiter.api.Test;

class DefaultUserTest {
    private static List<String> denied(String commands, String keys) {
        return DefaultUser.denied(List.of(new Rules(commands, keys)), "tidemark", 0);
    }

    @Test
    void theLastRuleForACommandDecides() {
        assertEquals(List.of(), denied("+@all -@dangerous -eval", "~*"));
        assertEquals(List.of(), denied("-@all +@write", "~*"));
        assertEquals(List.of("XADD"), denied("+@all -xadd", "~*"));
        assertEquals(List.of("HDEL"), denied("+@all -@hash +hset", "~*"));
        assertEquals(List.of("XGROUP"), denied("+@all -xgroup|create", "~*"));
        assertTrue(denied("-@all +@read", "~*").contains("XADD"));
    }

    @Test
    void aPatternMustAllowWritesToAllKeysOfThePrefix() {
        for (String keys : List.of("~*", "~tidemark:*", "~other:* ~tide*")) {
            assertEquals(List.of(), denied("+@all", keys), keys);
        }
        for (String keys : List.of("", "%R~*", "~other:*", "~tidemark:owner", "~tidemark:{a*", "~*:live")) {
            assertTrue(denied("+@all", keys).contains("XADD"), keys);
        }
    }

    @Test
    void aSelectorMayAllowAWriteAndAnotherDatabaseNeedsSelect() {
        List<Rules> user = List.of(new Rules("-@all", "~*"), new Rules("-@all +@write", "~{tidemark*"));
        assertEquals(List.of(), DefaultUser.denied(user, "{tidemark}", 0));
        assertEquals(List.of("SELECT"), DefaultUser.denied(user, "{tidemark}", 2));
        assertTrue(DefaultUser.denied(user, "tidemark", 0).contains("XADD"));
    }
}
