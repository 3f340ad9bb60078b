package dev.tidemark.http.exchange;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequestTokenTest {
    private static String basic(String pair) {
        return "Basic " + Base64.getEncoder().encodeToString(pair.getBytes(UTF_8));
    }

    @Test
    void thePasswordIsTheTokenWhateverTheUser() {
        for (String user : List.of("shipper", "", "jürgen@example.org")) {
            assertEquals("a.b:c", RequestToken.of(basic(user + ":a.b:c"), null));
        }
        assertEquals("t", RequestToken.of(basic("u:t\n").replace("Basic", "bASIC "), null));
    }

    @Test
    void otherHeadersShowNoToken() {
        for (String header :
                List.of(basic("token"), basic("token:"), "Basic ???", "Basic", "Digest a=b", "token", "")) {
            assertNull(RequestToken.of(header, null), header);
        }
    }

    @Test
    void aSubprotocolGoesBeforeAPasswordButNotBeforeBearer() {
        assertEquals("page", RequestToken.of(basic("u:proxy"), "tidemark.v1, bearer.page"));
        assertEquals("header", RequestToken.of("Bearer header", "tidemark.v1, bearer.page"));
    }
}
