package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An append is reported as not stored only if each of its failures proves that. */
class DoubtTest {

    private static final Set<Integer> UNSTORED =
            Set.of(301, 308, 401, 407, 409, 410, 411, 412, 413, 414, 415, 422, 429, 431);

    static TidemarkException ofProxy(int status) {
        return TidemarkException.ofResponse(status, 0, "<html>".getBytes(UTF_8));
    }

    /** @param members further members of the problem, each after a comma */
    static TidemarkException ofServer(int status, String members) {
        return TidemarkException.ofResponse(
                status, 0, ("{\"type\":\"urn:tidemark:problem:some\"" + members + "}").getBytes(UTF_8));
    }

    @Test
    void eachStatusOfAProxyOrTheServer() {
        for (int status = 300; status < 600; status++) {
            Doubt ofProxy = status >= 500 ? Doubt.OPEN : UNSTORED.contains(status) ? Doubt.NONE : Doubt.REFUSED;
            assertEquals(ofProxy, Doubt.of(ofProxy(status)), "status " + status);
            assertEquals(status >= 500 ? Doubt.OPEN : Doubt.NONE, Doubt.of(ofServer(status, "")), "status " + status);
            assertEquals(Doubt.NONE, Doubt.of(ofServer(status, ",\"stored\":\"no\"")));
            assertEquals(Doubt.OPEN, Doubt.of(ofServer(status, ",\"stored\":\"unknown\"")));
        }
        assertEquals(Doubt.NONE, Doubt.of(TidemarkException.ofResponse(400, 0, "{\"line\":2}".getBytes(UTF_8))));
    }

    @ParameterizedTest
    @CsvSource({
        "not_connected, NONE",
        "no_token, NONE",
        "connection_lost, OPEN",
        "interrupted, OPEN",
        "not_understood, OPEN"
    })
    void eachFailureWithoutAResponse(String type, Doubt doubt) {
        assertEquals(doubt, Doubt.of(TidemarkException.of("urn:tidemark:client:" + type, "", true, null)));
    }

    @ParameterizedTest
    @CsvSource({"NONE, NONE, NONE", "REFUSED, REFUSED, NONE", "OPEN, OPEN, OPEN"})
    void aLaterTryDoesNotClearAnEarlierOne(Doubt earlier, Doubt afterUnstored, Doubt afterRefusedContent) {
        assertEquals(earlier, Doubt.of(ofProxy(400).in(earlier, "")));
        assertEquals(afterUnstored, earlier.then(ofServer(503, ",\"stored\":\"no\"")));
        assertEquals(afterUnstored, earlier.then(ofProxy(413)));
        assertEquals(afterRefusedContent, earlier.then(ofServer(400, "")));
        assertEquals(earlier == Doubt.OPEN ? Doubt.OPEN : Doubt.REFUSED, earlier.then(ofProxy(403)));
        assertEquals(Doubt.OPEN, earlier.then(ofProxy(502)));
    }
}
