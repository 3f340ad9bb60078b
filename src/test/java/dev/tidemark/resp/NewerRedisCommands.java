package dev.tidemark.resp;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.UUID;

/** Checks of the commands of Redis 8 and of expiries, which hold on a server and on each node. A reply has | for each line break. */
record NewerRedisCommands(RespSocket client, String key) {
    /** Sends a command in which K stands for the key. */
    String ask(String words) throws IOException {
        return client.line(words.replaceAll("\\bK\\b", key)).replace("\r\n", "|");
    }

    List<String> ids(String words) throws IOException {
        return RespSocket.ids(ask(words));
    }

    /** @param pattern a regular expression for the whole reply, in which | is no alternative */
    void expect(String words, String pattern) throws IOException {
        String reply = ask(words);
        assertTrue(reply.matches(pattern.replace("|", "\\|")), () -> words + " gave " + reply + ", not " + pattern);
    }

    void checkIdempotence() throws IOException {
        String producer = UUID.randomUUID().toString();
        List<String> first = ids("XADD K KEEPREF IDMP " + producer + " 1 * a 1");
        assertEquals(1, first.size());
        assertEquals(first, ids("XADD K IDMP " + producer + " 1 MAXLEN 5 ACKED * a changed"));
        assertNotEquals(first, ids("XADD K IDMP other" + producer + " 1 * a 1"));
        List<String> byContent = ids("XADD K IDMPAUTO " + producer + " * a 1 b 2");
        assertEquals(byContent, ids("XADD K IDMPAUTO " + producer + " * b 2 a 1"));
        assertNotEquals(byContent, ids("XADD K IDMPAUTO " + producer + " * a 2 b 1"));
    }

    void checkClaimsAndReleases() throws IOException {
        expect("XGROUP CREATE K newer $ MKSTREAM", ".OK|");
        String one = ids("XADD K * n 1").get(0);
        String two = ids("XADD K * n 2").get(0);
        assertEquals(List.of(two), ids("XREAD COUNT 5 STREAMS K absent + +"));
        expect("XINFO GROUPS K", ".*lag|:2|");
        expect("XREADGROUP GROUP newer a COUNT 1 CLAIM 0 STREAMS K >", ".*" + one + ".*|1|:0|:0|");
        expect("XREADGROUP GROUP newer b CLAIM 0 STREAMS K >", ".*" + one + ".*|1|:\\d+|:1|.*" + two + ".*|2|:0|:0|");
        expect("XREADGROUP GROUP newer a CLAIM 600000 STREAMS K >", ".-1|");
        expect("XINFO GROUPS K", ".*lag|:0|");

        expect("XNACK K newer SILENT IDS 2 " + one + " 1-1", ":1|");
        expect("XNACK K newer FATAL IDS 1 " + two, ":1|");
        expect("XGROUP DELCONSUMER K newer b", ":0|");
        expect("XPENDING K newer - + 9", ".*" + one + "|.0||:-1|:1|.*" + two + "|.0||:-1|:" + Long.MAX_VALUE + "|");
        expect("XINFO GROUPS K", ".*consumers|:1|.*");
        assertEquals(List.of(one), ids("XREADGROUP GROUP newer a STREAMS K >"));
        assertEquals(List.of(two), ids("XREADGROUP GROUP newer a CLAIM 600000 STREAMS K >"));
        expect("XACK K newer " + one + " " + two, ":2|");
        expect("XNACK K newer FAIL IDS 2 1-1 " + one + " FORCE RETRYCOUNT 7", ":1|");
        expect("XREADGROUP GROUP newer a CLAIM 600000 STREAMS K >", ".*" + one + ".*|:7|");
        expect("XREADGROUP GROUP newer c BLOCK 0 CLAIM 150 STREAMS K >", ".*" + one + ".*|:8|");
        expect("XREADGROUP GROUP newer a BLOCK 0 CLAIM 150 STREAMS K K > >", ".*" + one + ".*|:9|.*");
        expect("XGROUP DESTROY K newer", ":1|");
    }

    /** For a stream without a lifetime, which has none afterwards. */
    void checkExpiries() throws IOException {
        expect("TTL K", ":-1|");
        expect("PERSIST K", ":0|");
        expect("EXPIRE K 1500 XX", ":0|");
        expect("EXPIRE K 1500 GT", ":0|");
        expect("EXPIRE K 1500 NX", ":1|");
        expect("TTL K", ":1\\d{3}|");
        expect("EXPIRE K 0 NX", ":0|");
        expect("EXPIRE K 2500 LT", ":0|");
        expect("PEXPIRE K 2500000 XX GT", ":1|");
        expect("EXPIRETIME K", ":\\d{10}|");
        expect("PEXPIRETIME K", ":\\d{13}|");
        expect("PTTL K", ":2\\d{6}|");
        expect("PERSIST K", ":1|");
        expect("EXPIRETIME K", ":-1|");
        expect("PTTL K", ":-1|");
        expect("EXPIRE absent 5", ":0|");
        expect("TTL absent", ":-2|");
    }
}
