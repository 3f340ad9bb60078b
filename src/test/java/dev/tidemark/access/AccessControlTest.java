package dev.tidemark.access;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.runtime.Clock;
import dev.tidemark.support.Waiting;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tokens and keys that change, or can't be read, while the server runs. */
class AccessControlTest {
    private static final Issuer OLD = Issuer.of("old", "EC", 256);
    private static final Issuer NEW = Issuer.of("new", "EC", 256);
    private static final JsonObject CLAIMS = JsonObject.of("scope", "read:*", "exp", Issuer.LATE);

    private final Vertx vertx = Vertx.vertx();
    private final AtomicInteger downloads = new AtomicInteger();
    private volatile Consumer<HttpServerResponse> answer = response -> response.end(Issuer.set(OLD.jwk()));
    private volatile long seconds;

    private final Clock clock = new Clock() {
        @Override
        public long wallMs() {
            return TimeUnit.SECONDS.toMillis(seconds);
        }

        @Override
        public long monotonicNs() {
            return TimeUnit.SECONDS.toNanos(seconds);
        }
    };

    @AfterEach
    void close() {
        vertx.close().await();
    }

    private AccessControl withIssuer() {
        HttpServer issuer = vertx.createHttpServer()
                .requestHandler(request -> {
                    Consumer<HttpServerResponse> now = answer;
                    downloads.incrementAndGet();
                    now.accept(request.response());
                })
                .listen(0, "127.0.0.1")
                .await();
        URI url = URI.create("http://127.0.0.1:" + issuer.actualPort() + "/certs?key=hunter2");
        return new AccessControl(null, new JwtOptions(url, "any", "any", 0, "scope", "", false), vertx, clock);
    }

    private void pass(int more) {
        seconds = seconds + more;
    }

    private static void lookUntil(AccessControl access, Callable<Boolean> reached) {
        Waiting.await().pollInterval(Duration.ofMillis(5)).until(() -> {
            access.reload();
            return reached.call();
        });
    }

    @Test
    void anUnknownKeyIsFetchedSoonButNotForEachToken() throws Exception {
        AccessControl access = withIssuer();
        Caller before = access.caller(OLD.token("ES256", CLAIMS));
        assertTrue(before.isKnown());
        answer = response -> response.end(Issuer.set(NEW.jwk()));
        String token = NEW.token("ES256", CLAIMS);
        for (int i = 1; i < KeySetDownload.PAUSE_SECONDS_MIN; i++) {
            pass(1);
            Problem refused = assertThrows(Problem.class, access.caller(token)::requireKnown);
            assertTrue(refused.getMessage().contains("none for its kid"), refused.getMessage());
            access.reload();
        }
        pass(1);
        lookUntil(access, () -> access.caller(token).isKnown());
        assertEquals(2, downloads.get());
        assertFalse(before.isKnown());
        assertEquals(List.of(), access.warnings());
    }

    @Test
    void aWithdrawnKeyEndsWithoutAnybodyAskingForANewOne() throws Exception {
        AccessControl access = withIssuer();
        Caller caller = access.caller(OLD.token("ES256", CLAIMS));
        answer = response -> response.end(Issuer.set());
        pass(KeySetDownload.REFRESH_SECONDS);
        lookUntil(access, () -> !caller.isKnown());
        assertEquals(
                List.of("auth.jwt: there is no usable key, so every JSON Web Token is refused"), access.warnings());
    }

    @Test
    void whileTheIssuerFailsTheOldKeysStayAndHealthSaysSo() throws Exception {
        AccessControl access = withIssuer();
        Caller caller = access.caller(OLD.token("ES256", CLAIMS));
        answer = response -> response.setStatusCode(503).end();
        pass(KeySetDownload.REFRESH_SECONDS);
        lookUntil(
                access,
                () -> access.warnings()
                        .toString()
                        .contains(
                                "/certs can't be used: the answer has status 503; after a day, JSON Web Tokens get 503"));

        answer = response -> response.setChunked(true).write(" ".repeat(2 * KeySetDownload.BYTES_MAX));
        pass(KeySetDownload.PAUSE_SECONDS_MIN);
        lookUntil(access, () -> access.warnings().toString().contains("too large; allowed is 1 MiB"));

        answer = response -> response.setChunked(true).write("{");
        pass(KeySetDownload.PAUSE_SECONDS_MIN);
        lookUntil(access, () -> downloads.get() == 4);
        pass(KeySetDownload.TIMEOUT_SECONDS);
        access.reload();
        assertTrue(access.warnings().toString().contains("no whole answer within 10 s"));
        assertTrue(caller.isKnown());

        answer = response -> response.end(Issuer.set(OLD.jwk()));
        lookUntil(access, () -> access.warnings().isEmpty());
    }

    @Test
    void consumingIncludesReadingAndNothingElse(@TempDir Path dir) {
        Path file = dir.resolve("tokens.yaml");
        String token = new TokensFile(file)
                .create("a", new Rights(List.of("logs"), List.of(), List.of("jobs/"), false, false), Tokens.NEVER);
        Caller caller = new AccessControl(file, null, vertx, clock).caller(token);
        StreamName jobs = new StreamName("jobs/mail");

        caller.require(Right.CONSUME, jobs);
        caller.require(Right.READ, jobs);
        assertEquals(List.of("logs", "jobs/"), caller.readRights());
        assertThrows(Problem.class, () -> caller.require(Right.WRITE, jobs));
        assertThrows(Problem.class, () -> caller.require(Right.ADMIN, jobs));
        assertEquals(
                "this token has no right to consume stream 'logs'",
                assertThrows(Problem.class, () -> caller.require(Right.CONSUME, new StreamName("logs")))
                        .detail());
    }

    @Test
    void tokensThatCannotBeReadAreNamedWithTheReason(@TempDir Path dir) throws Exception {
        Path file = dir.resolve("tokens.yaml");
        String token = new TokensFile(file).create("a", Rights.ALL, Tokens.NEVER);
        AccessControl access = new AccessControl(file, null, vertx, clock);
        Files.write(file, new byte[] {'#', (byte) 0xff});
        access.reload();
        assertTrue(access.caller(token).isKnown());
        assertEquals(
                List.of(
                        "auth.tokens_file: " + file
                                + " can't be used: it isn't valid UTF-8 in line 1; save it as UTF-8; after a minute, its tokens get 503"),
                access.warnings());

        Files.writeString(file, "b: {sha256: &self [[*self]]}\n" + "# left\n".repeat(20_000));
        access.reload();
        assertFalse(access.caller(token).isKnown());
        assertEquals(
                List.of("auth.tokens_file: token 'b' is left out: sha256 must be 64 hexadecimal digits in quotes"),
                access.warnings());

        Files.writeString(file, "---\n# tokens\n{{{ garbage\n\t: :");
        access.reload();
        assertTrue(access.warnings().toString().contains("line 3 is left out"), access.warnings()::toString);
    }

    private static Problem.Kind refusal(Caller caller) {
        return assertThrows(Problem.class, caller::requireKnown).kind();
    }

    @ParameterizedTest
    @CsvSource({"tokens.yaml, true", "tokens.yaml, false", "keys.json, true", "keys.json, false"})
    void aMinuteAfterItsFileIsGoneOrBrokenATokenIsSuspended(String spoiled, boolean isGone, @TempDir Path dir)
            throws Exception {
        Path tokens = dir.resolve("tokens.yaml");
        String ours = new TokensFile(tokens).create("a", Rights.ALL, Tokens.NEVER);
        URI keys = Files.writeString(dir.resolve("keys.json"), Issuer.set(OLD.jwk()))
                .toUri();
        AccessControl access =
                new AccessControl(tokens, new JwtOptions(keys, null, null, 0, "scope", "", false), vertx, clock);
        List<Caller> callers = List.of(access.caller(ours), access.caller(OLD.token("ES256", CLAIMS)));
        Caller hit = callers.get(spoiled.equals("tokens.yaml") ? 0 : 1);
        Path file = dir.resolve(spoiled);
        byte[] whole = Files.readAllBytes(file);

        for (int outage = 0; outage < 2; outage++) {
            Files.delete(file);
            if (!isGone) {
                Files.write(file, new byte[] {'#', (byte) 0xff});
            }
            access.reload();
            pass(59);
            access.reload();
            assertTrue(hit.isKnown());

            Object version = access.version();
            pass(1);
            access.reload();
            assertNotSame(version, access.version());
            assertEquals(Problem.Kind.UNAVAILABLE, refusal(hit));
            assertEquals(1, callers.stream().filter(Caller::isKnown).count());
            assertTrue(access.caller(access.ownToken).isAdmin());
            assertEquals(Problem.Kind.UNAUTHORIZED, refusal(access.caller("unknown")));

            Files.write(file, whole);
            access.reload();
            assertTrue(hit.isKnown());
        }
    }

    @Test
    void theKeysOfAnIssuerThatFailsStayForADay() throws Exception {
        AccessControl access = withIssuer();
        Caller caller = access.caller(OLD.token("ES256", CLAIMS));
        answer = response -> response.setStatusCode(503).end();
        pass(KeySetDownload.REFRESH_SECONDS);
        lookUntil(access, () -> !access.warnings().isEmpty());
        pass(86_399);
        access.reload();
        assertTrue(caller.isKnown());
        pass(1);
        access.reload();
        assertEquals(Problem.Kind.UNAVAILABLE, refusal(caller));

        answer = response -> response.end(Issuer.set(OLD.jwk()));
        lookUntil(access, () -> {
            pass(1);
            return caller.isKnown();
        });
    }

    @ParameterizedTest
    @ValueSource(longs = {Tokens.NEVER, 60_000})
    void aRevokedTokenEndsAtOnceWheneverItWouldExpire(long untilMs, @TempDir Path dir) {
        Path file = dir.resolve("tokens.yaml");
        TokensFile tokens = new TokensFile(file);
        String revoked = tokens.create("revoked", Rights.ALL, untilMs);
        String kept = tokens.create("kept", Rights.ALL, untilMs);
        AccessControl access = new AccessControl(file, null, vertx, clock);
        List<Caller> connected = List.of(access.caller(revoked), access.caller(kept));
        assertEquals(
                List.of(true, true), connected.stream().map(Caller::isKnown).toList());

        assertTrue(tokens.revoke("revoked"));
        access.reload();

        assertEquals(
                List.of(false, true), connected.stream().map(Caller::isKnown).toList());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " \n\n", "# none\n", "{}\n"})
    void aFileWithoutTokensRevokesAll(String text, @TempDir Path dir) throws Exception {
        Path file = dir.resolve("tokens.yaml");
        String token = new TokensFile(file).create("a", Rights.ALL, Tokens.NEVER);
        AccessControl access = new AccessControl(file, null, vertx, clock);
        Caller connected = access.caller(token);
        assertTrue(connected.isKnown());

        Files.writeString(file, text);
        access.reload();

        assertFalse(connected.isKnown());
        assertFalse(access.caller(null).isKnown());
    }
}
