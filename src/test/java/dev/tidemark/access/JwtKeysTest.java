package dev.tidemark.access;

import static dev.tidemark.access.Issuer.part;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.JwtKeys.Refusal;
import dev.tidemark.support.SelfSigned;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The forms of keys and rights, and the reasons for a refusal. Keys that can't check a signature must never let unsigned tokens in. */
class JwtKeysTest {
    private static final JwtOptions OPTIONS =
            new JwtOptions(URI.create("file:/jwks.json"), "https://i/", "us", 30, "tidemark", "", false);
    private static final Issuer RSA = Issuer.of("r", "RSA", 2048);
    private static final Vertx vertx = Vertx.vertx();

    @AfterAll
    static void close() throws Exception {
        vertx.close().toCompletionStage().toCompletableFuture().get();
    }

    private static JsonObject claims() {
        return JsonObject.of("iss", "https://i/", "aud", "us", "exp", Issuer.LATE, "tidemark", "admin");
    }

    private void assertTaken(String keys, Issuer issuer, String algorithm) throws Exception {
        assertTrue(new JwtKeys(vertx, OPTIONS, keys)
                .find(issuer.token(algorithm, claims()), this)
                .rights()
                .admin());
    }

    private Refusal refusal(JwtKeys keys, String token) {
        return assertThrows(JwtKeys.RefusedException.class, () -> keys.find(token, this)).refusal;
    }

    @Test
    void aTokenThatWouldNeverExpireIsRefused() throws Exception {
        JwtKeys keys = new JwtKeys(vertx, OPTIONS, Issuer.set(RSA.jwk()));
        JsonObject without = claims();
        without.remove("exp");
        for (JsonObject claims : List.of(without, claims().put("exp", Issuer.LATE * 1_000))) {
            assertEquals(Refusal.NO_EXPIRY, refusal(keys, RSA.token("RS256", claims)));
        }
    }

    @Test
    void keysAreTakenInTheFormsInWhichIssuersPublishThem(@TempDir Path dir) throws Exception {
        String bare = Base64.getEncoder().encodeToString(RSA.pair().getPublic().getEncoded());
        assertTaken(bare, RSA, "RS256");
        assertTaken("-----BEGIN PUBLIC KEY-----\n" + bare + "\n-----END PUBLIC KEY-----\n", RSA, "PS256");
        assertTaken(Issuer.set(RSA.jwk()), RSA, "RS512");
        assertTaken(Issuer.set(RSA.jwk().put("alg", "RSA-OAEP"), RSA.jwk()), RSA, "PS256");
        assertTaken(Issuer.set(RSA.jwk().put("x5c", JsonArray.of("not looked at"))), RSA, "RS256");
        Issuer curve = Issuer.of("c", "EC", 384);
        assertTaken(Issuer.set(curve.jwk()), curve, "ES384");
        Issuer edwards = Issuer.of("e", "EdDSA", 255);
        assertTaken(Issuer.set(edwards.jwk().put("alg", "Ed25519")), edwards, "EdDSA");

        SelfSigned.certificate(dir, "issuer");
        byte[] secret = Base64.getMimeDecoder()
                .decode(Files.readString(dir.resolve("key.pem")).replaceAll("-----.*-----", ""));
        PrivateKey key = KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(secret));
        assertTaken(Files.readString(dir.resolve("cert.pem")), new Issuer("x", new KeyPair(null, key)), "ES256");
    }

    @Test
    void aRefusalHasItsReason() throws Exception {
        JwtKeys keys = new JwtKeys(vertx, OPTIONS, Issuer.set(RSA.jwk().put("alg", "RS256")));
        assertEquals(Refusal.ISSUER, refusal(keys, RSA.token("RS256", claims().put("iss", "https://i"))));
        assertEquals(Refusal.AUDIENCE, refusal(keys, RSA.token("RS256", claims().put("aud", "them"))));
        assertEquals(Refusal.TIME, refusal(keys, RSA.token("RS256", claims().put("exp", 1_000))));
        assertEquals(Refusal.NO_RIGHTS, refusal(keys, RSA.token("RS256", claims().put("tidemark", "openid"))));
        assertEquals(Refusal.UNKNOWN_KEY, refusal(keys, new Issuer("other", RSA.pair()).token("RS256", claims())));
        assertEquals(Refusal.UNKNOWN_KEY, refusal(keys, RSA.token("RS512", claims())));
        assertEquals(
                Refusal.SIGNATURE, refusal(keys, Issuer.of("r", "RSA", 2048).token("RS256", claims())));
        assertEquals(Refusal.MALFORMED, refusal(keys, "a.b.c"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                scope               |     | {"scope": "openid read:a/ write:b metrics"}
                roles               |     | {"roles": ["read:a/", 1, "write:b", "metrics", "administrator"]}
                roles               | tm. | {"roles": ["tm.read:a/", "tm.write:b", "tm.metrics", "admin", "read:"]}
                https://a.org/r     |     | {"https://a.org/r": {"read": ["a/"], "write": ["b"], "metrics": true}}
                access.my.app.roles |     | {"access": {"my": 1, "my.app": {"roles": ["read:a/", "write:b", "metrics"]}}}
                t                   |     | {"t": "{\\"read\\": [\\"a/\\"], \\"write\\": [\\"b\\"], \\"metrics\\": true}"}
                """)
    void rightsAreReadInEachForm(String claim, @Nullable String prefix, String claims) {
        assertEquals(
                new Rights(List.of("a/"), List.of("b"), false, true),
                ClaimedRights.of(new JsonObject(claims), claim, prefix == null ? "" : prefix, false));
    }

    @Test
    void theRightToConsumeIsReadFromScopesAndObjects() {
        Rights jobs = new Rights(List.of(), List.of(), List.of("jobs/"), false, false);
        assertEquals(jobs, ClaimedRights.of(new JsonObject("{\"s\":\"openid consume:jobs/\"}"), "s", "", false));
        assertEquals(jobs, ClaimedRights.of(new JsonObject("{\"s\":{\"consume\":[\"jobs/\"]}}"), "s", "", false));
    }

    @Test
    void aSecretThatIsPublishedChecksNothing() {
        String set = Issuer.set(JsonObject.of("kty", "oct", "k", part("a secret of thirty-two characters")));
        assertEquals(1, IssuerKeys.read(set, false).getJwks().size());
        assertThrows(IllegalArgumentException.class, () -> IssuerKeys.read(set, true));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"keys\":[{\"kty\":\"RSA\",\"use\":\"enc\",\"n\":\"AQAB\",\"e\":\"AQAB\"}]}",
                "{\"keys\":[{\"kty\":\"what\",\"alg\":\"XY1\"}]}",
                "{\"keys\":[{}]}",
                "{\"keys\":[1]}",
                "{}",
                "{",
                "",
                "-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----"
            })
    void keysThatCanCheckNothingAreRefused(String keys) {
        assertThrows(IllegalArgumentException.class, () -> new JwtKeys(vertx, OPTIONS, keys));
    }

    @Test
    void withoutKeysNoTokenIsValid() throws Exception {
        JwtKeys none = new JwtKeys(vertx, OPTIONS, "{\"keys\":[]}");
        assertEquals(Refusal.NO_KEYS, refusal(none, RSA.token("RS256", claims())));
        String claims = part("{\"tidemark\":{\"admin\":true}}");
        for (String token :
                new String[] {part("{}") + "." + claims, part("{\"alg\":\"none\"}") + "." + claims + ".", "", "."}) {
            assertEquals(Refusal.MALFORMED, refusal(none, token));
        }
    }

    @Test
    void theRightToManageCountsOnlyIfTheOperatorSaysSo() {
        for (Object claim : List.of("read:a/ manage:chat/ admin:b/", "{\"read\":[\"a/\"],\"manage\":[\"chat/\"]}")) {
            JsonObject claims = JsonObject.of("s", claim);
            assertEquals(new Rights(List.of("a/"), List.of(), false, false), ClaimedRights.of(claims, "s", "", false));
            assertEquals(
                    new Rights(List.of("a/"), List.of(), List.of(), List.of("chat/"), false, false),
                    ClaimedRights.of(claims, "s", "", true));
        }
    }

    @ParameterizedTest
    @CsvSource({"2000000000, 2000000030000", "2000000000.5, 2000000030000", "3000000000, 3000000030000"})
    void theRightsEndAtEachFormOfAnExpiry(String exp, long untilMs) throws Exception {
        String token = RSA.token("RS256", claims().mergeIn(new JsonObject("{\"exp\":" + exp + "}")));
        assertEquals(
                untilMs,
                new JwtKeys(vertx, OPTIONS, Issuer.set(RSA.jwk()))
                        .find(token, this)
                        .untilMs());
    }
}
