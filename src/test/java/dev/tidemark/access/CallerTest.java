package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.NamePrefix;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The table of rights in docs/security.md, and the life of a caller's grant. */
class CallerTest {

    private static final Issuer ISSUER = Issuer.of("key", "EC", 256);
    private static final Vertx VERTX = Vertx.vertx();
    private static final StreamName ROOM = StreamName.ofUser("rooms/1");

    private final FakeClock clock = FakeClock.atStart();
    private Path tokens;
    private AccessControl access;

    @BeforeEach
    void start(@TempDir Path dir) throws IOException {
        tokens = Files.createFile(dir.resolve("tokens.yaml"));
        URI keys = Files.writeString(dir.resolve("keys.json"), Issuer.set(ISSUER.jwk()))
                .toUri();
        access = new AccessControl(tokens, new JwtOptions(keys, "any", "any", 30, "scope", "", true), VERTX, clock);
    }

    @AfterAll
    static void close() {
        VERTX.close().await();
    }

    private Caller ofJwt(JsonObject claims) {
        JsonObject expiring = JsonObject.of("exp", Issuer.LATE).mergeIn(claims);
        return access.caller(assertDoesNotThrow(() -> ISSUER.token("ES256", expiring)));
    }

    private Caller ofFile(String name, String scopes, long expiresMs) throws IOException {
        Rights rights = ClaimedRights.of(JsonObject.of("scope", scopes), "scope", "", true);
        String token = new TokensFile(tokens).create(name, rights, expiresMs);
        access.reload();
        return access.caller(token);
    }

    private static String outcome(Runnable check) {
        try {
            check.run();
            return "ok";
        } catch (Problem refused) {
            return Map.of(
                            Problem.Kind.UNAUTHORIZED,
                            "401",
                            Problem.Kind.FORBIDDEN,
                            "403",
                            Problem.Kind.NOT_FOUND,
                            "404")
                    .get(refused.kind());
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # scopes                    | read append write consume manage admin metrics | is also
            read:rooms/                 | ok  403 403 403 403 403 403 | reader
            append:rooms/               | 403 ok  403 403 403 403 403 | appender only-appender
            read+append:rooms/          | ok  ok  403 403 403 403 403 | reader appender only-appender
            write:rooms/                | 404 ok  ok  403 403 403 403 | appender writer
            append:rooms/ write:rooms/1 | 404 ok  ok  403 403 403 403 | appender writer
            append:rooms/ write:rooms/2 | 403 ok  403 403 403 403 403 | appender only-appender writer
            append:other/               | 404 403 403 403 403 403 403 | appender
            consume:rooms/              | ok  403 403 ok  403 403 403 | reader
            consume:other/              | 404 403 403 403 403 403 403 | ''
            manage:rooms/               | ok  ok  ok  ok  ok  403 403 | reader appender writer manager
            manage:rooms/10             | 404 403 403 403 403 403 403 | appender writer
            read:a read:rooms/1 read:z  | ok  403 403 403 403 403 403 | reader
            read:ooms/ read:Rooms/      | 404 403 403 403 403 403 403 | ''
            metrics                     | 404 403 403 403 403 403 ok  | ''
            admin                       | ok  ok  ok  ok  ok  ok  ok  | reader appender writer manager admin
            admin append:rooms/         | ok  ok  ok  ok  ok  ok  ok  | reader appender writer manager admin
            """)
    void eachRightAllowsItsOperationsAndNoOthers(String scopes, String outcomes, String roles) throws IOException {
        for (Caller caller :
                List.of(ofJwt(JsonObject.of("sub", "ada", "scope", scopes)), ofFile("ada", scopes, Tokens.NEVER))) {
            assertEquals(
                    List.of(outcomes.split(" +")),
                    Stream.of(
                                    Right.READ,
                                    Right.APPEND,
                                    Right.WRITE,
                                    Right.CONSUME,
                                    Right.MANAGE,
                                    Right.ADMIN,
                                    Right.METRICS)
                            .map(right -> outcome(() -> caller.require(right, ROOM)))
                            .toList());
            String found = (caller.mayRead(ROOM) ? "reader " : "")
                    + (caller.isAppender() ? "appender " : "")
                    + (caller.onlyAppends().test(ROOM) ? "only-appender " : "")
                    + (caller.isWriter() ? "writer " : "")
                    + (caller.mayManage(ROOM) ? "manager " : "")
                    + (caller.isAdmin() ? "admin" : "");
            assertEquals(roles, found.strip());
            assertEquals(
                    caller.mayRead(ROOM),
                    caller.readable().stream().anyMatch(prefix -> NamePrefix.selects(prefix, ROOM.value())));
        }
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = {"", "tdm_unknown", "a.b.c"})
    void aCallerWithoutAValidTokenHasNoRight(String token) {
        Caller caller = access.caller(token);
        assertFalse(access.isOpen() || caller.isKnown() || caller.isAppender());
        assertNull(caller.sender());
        for (Right right : Right.values()) {
            assertEquals("401", outcome(() -> caller.require(right, ROOM)));
            assertEquals("401", outcome(() -> caller.require(right)));
        }
        String message = assertThrows(Problem.class, caller::requireKnown).getMessage();
        assertEquals(token == null, message.contains("a token is needed"), message);
        assertEquals(TimeUnit.SECONDS.toNanos(1), caller.validNs());
    }

    @Test
    void anOpenServerAllowsEverythingAndNamesNoSender() {
        AccessControl open = new AccessControl(null, null, VERTX, clock);
        assertTrue(open.isOpen() && open.caller("any").isAdmin());
        assertNull(open.caller("any").sender());
        assertEquals(Long.MAX_VALUE, open.caller(null).validNs());
    }

    @Test
    void theSenderIsTheTokensNameOrSubject() throws IOException {
        Caller device = ofFile("device", "append:*", Tokens.NEVER);
        assertEquals(List.of("device", "token:device"), List.of(device.name(), device.sender()));
        assertEquals(
                "jwt:token:device",
                ofJwt(JsonObject.of("sub", "token:device", "scope", "append:*")).sender());
        assertEquals(
                "jwt:7", ofJwt(JsonObject.of("sub", 7, "scope", "append:*")).sender());
        for (Object subject : Arrays.asList(null, "", true, JsonArray.of("ada"))) {
            Caller unnamed = ofJwt(JsonObject.of("sub", subject, "scope", "append:*"));
            assertNull(unnamed.sender());
            assertNotEquals("ok", outcome(() -> unnamed.require(Right.APPEND, ROOM)));
        }
    }

    @Test
    void rightsEndInTheMillisecondOfTheExpiry() throws IOException {
        Caller caller = ofFile("brief", "read:*", clock.wallMs() + 5_000);
        clock.advanceMs(4_999);
        assertTrue(caller.isKnown());
        assertEquals(1_000_000, caller.validNs());
        clock.advanceMs(1);
        assertEquals("401", outcome(() -> caller.mayRead(ROOM)));
    }

    @Test
    void aJsonWebTokenLastsForItsLeeway() {
        long expiresS = 4_000_000_000L;
        Caller caller = ofJwt(JsonObject.of("exp", expiresS, "scope", "read:*"));
        assertEquals(TimeUnit.MILLISECONDS.toNanos((expiresS + 30) * 1_000 - clock.wallMs()), caller.validNs());
    }

    @Test
    void aRevocationReachesACallerThatIsConnected() throws IOException {
        Caller caller = ofFile("gone", "admin", Tokens.NEVER);
        assertTrue(caller.isAdmin());
        Files.writeString(tokens, "# none\n");
        access.reload();
        assertFalse(caller.isAdmin() || caller.isKnown());
    }

    @Test
    void aFlagThatIsNoBooleanLeavesItsTokenOut() throws IOException {
        Files.writeString(tokens, "odd: {sha256: \"%s\", admin: \"true\"}\n".formatted(Tokens.hash("odd")));
        access.reload();
        assertFalse(access.caller("odd").isKnown());
        assertTrue(access.warnings().get(0).contains("admin must be true or false"), access.warnings()::toString);
    }
}
