package dev.tidemark.console;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Signing in and out. Nothing of a user stays in the page, and nothing is written under another name. */
@Timeout(Waiting.TEST_DEADLINE_S)
class ConsoleUsersIT {
    private static final String STREAM = "alice/secret-stream";
    private static final String PLACE = "#stream=alice%2Fsecret-stream";

    /** Notes each request that isn't a GET with its token. While {@code gate} is a promise, responses wait for it. */
    private static final String WITNESS = """
            const real = fetch;
            window.writes = [];
            window.fetch = async (to, how) => {
              if (how.method && !to.includes('/tails')) writes.push(how.headers.Authorization);
              const gate = window.gate;
              const response = await real(to, gate ? { ...how, signal: null } : how);
              window.gated = (window.gated ?? 0) + Boolean(gate);
              await gate;
              return response;
            };""";

    @TempDir
    static Path dir;

    private static TokensFile tokens;
    private static String admin;
    private static String bob;
    private static String event;
    private static ServerProcess server;
    private static BrowserPage page;
    private static int users;

    @BeforeAll
    static void aStreamWithADeadLetter() throws Exception {
        Path file = dir.resolve("tokens.yaml");
        tokens = new TokensFile(file);
        admin = tokens.create("admin", new Rights(List.of(), List.of(), true, false), Long.MAX_VALUE);
        bob = tokens.create("bob", manages("bob/"), Long.MAX_VALUE);
        server = ServerProcess.start(dir.resolve("data"), Map.of("TIDEMARK_AUTH_TOKENS_FILE", file.toString()));
        String stream = Api.stream(STREAM);
        event = ask("POST", stream + "/events", "{\"text\":\"secret-payload\"}").getString("last");
        ask("POST", Api.stream("bob/own") + "/events", "1");
        ask("PUT", Api.stream("shared/box"), "{}");
        String group = stream + "/groups/secret-group";
        ask("PUT", group, "{}");
        ask("POST", group + "/take", "{\"consumer\":\"secret-worker\",\"wait\":\"10s\"}");
        ask(
                "POST",
                group + "/reject",
                "{\"consumer\":\"secret-worker\",\"reason\":\"secret-reason\",\"ids\":[\"" + event + "\"]}");
        page = new BrowserPage(WITNESS);
    }

    @AfterAll
    static void stop() throws IOException {
        if (page != null) {
            page.close();
        }
        server.close();
    }

    @BeforeEach
    void nobodyIsSignedIn() {
        page.open(server.url() + "/health/live");
        page.awaits("location.pathname === '/health/live'");
        page.value("sessionStorage.clear()");
        page.open(server.url() + "/");
        page.troubles.clear();
    }

    @AfterEach
    void noScriptHasFailed() {
        assertEquals(List.of(), page.troubles);
    }

    private static Rights manages(String prefix) {
        return new Rights(List.of(), List.of(), List.of(), List.of(prefix, "shared/"), false, prefix.equals("alice/"));
    }

    private static Api.Answer send(String token, String method, String path, String body) {
        return server.api()
                .send(server.api()
                        .request(path)
                        .header("Authorization", "Bearer " + token)
                        .header("Content-Type", "application/json")
                        .method(method, HttpRequest.BodyPublishers.ofString(body)));
    }

    private static JsonObject ask(String method, String path, String body) {
        Api.Answer answer = send(admin, method, path, body);
        assertTrue(answer.status() < 300, answer::text);
        return answer.json();
    }

    /** A token that the server already knows. */
    private static String create(String name, Rights rights) {
        String token = tokens.create(name, rights, Long.MAX_VALUE);
        await().until(() -> send(token, "GET", "/v1/streams", "").status() == 200);
        return token;
    }

    private static void signIn(String token) {
        page.awaits("document.activeElement.name === 'token'");
        page.type(token);
        page.press("Enter");
    }

    /** Returns the name of her token. */
    private static String signInAsAlice() {
        String name = "alice" + users++;
        signIn(create(name, manages("alice/")));
        page.awaitText("alice/");
        return name;
    }

    private static void assertNothingOfAlice(String when) {
        assertEquals("", page.value("""
                [document.title, document.documentElement.outerHTML, ...[...document.querySelectorAll('input, textarea')].map(field => field.value)]
                  .join().match(/.{0,80}(secret|alice|Free disk|in trouble).{0,80}/g)?.join('\\n') ?? ''"""), when);
    }

    private static void awaitBob() {
        page.awaitText("Signed in as token:bob");
        page.awaits("document.querySelector('[title=\"bob/\"]')");
        page.awaitText("All is well");
    }

    private static void changeUserAt(String place, String text, boolean revokes) {
        String name = signInAsAlice();
        page.open(server.url() + "/" + place);
        page.awaitText(text);
        page.awaitText("1 group in trouble");
        page.value("document.querySelectorAll('input, textarea').forEach(field => (field.value = 'secret-draft'))");
        if (revokes) {
            assertTrue(tokens.revoke(name));
        } else {
            page.click(".caller button");
        }
        page.awaits("document.activeElement.name === 'token'");
        assertNothingOfAlice("before the next token, at " + place);
        signIn(bob);
        awaitBob();
        assertNothingOfAlice("with the next token, at " + place);
        assertEquals("", page.value("location.hash"));
        assertEquals(0, page.value("writes.length"));
    }

    @Test
    void aRevokedTokenTakesItsStreamAlong() {
        changeUserAt(PLACE + "&group=secret-group&event=" + event, "secret-reason", true);
    }

    @Nightly
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void noScreenKeepsAnythingOfAnEarlierUser(boolean revokes) {
        for (List<String> screen : List.of(
                List.of("#prefix=alice/&create=stream", "secret-payload"),
                List.of("#filter=secret", "secret-payload"),
                List.of("#screen=groups&prefix=alice/", "secret-group"),
                List.of("#screen=server", "Free disk"),
                List.of(PLACE + "&search=secret-payload&event=" + event, "Copy as curl"),
                List.of(PLACE + "&group=secret-group", "secret-worker"),
                List.of(PLACE + "&panel=append", "secret-payload"),
                List.of(PLACE + "&panel=settings", "Delete this stream"))) {
            changeUserAt(screen.get(0), screen.get(1), revokes);
            page.click(".caller button");
        }
    }

    @Nightly
    @Test
    void neitherALateResponseNorTheBackButtonBringsAUserBack() {
        signInAsAlice();
        page.open(server.url() + "/" + PLACE + "&search=secret");
        page.awaitText("secret-payload");
        page.value("window.gate = new Promise(resolve => (window.release = resolve)); 0");
        page.open(server.url() + "/#screen=groups");
        page.awaits("gated >= 1");
        page.value("window.gate = null");
        page.click(".caller button");
        signIn(bob);
        awaitBob();
        page.value("release()");
        page.value(
                "new Promise(resolve => { addEventListener('hashchange', resolve); history.back(); }).then(() => 0)");
        awaitBob();
        assertNothingOfAlice("after Back");
        assertEquals("", page.value("location.hash"));
    }

    @Test
    void afterASignOutTheBackButtonShowsNoAddressOfTheUser() {
        signInAsAlice();
        page.open(server.url() + "/" + PLACE + "&search=secret");
        page.awaitText("secret-payload");
        page.open(server.url() + "/#screen=groups");
        page.awaits("document.title.startsWith('Groups')");
        page.click(".caller button");
        page.value(
                "new Promise(resolve => { addEventListener('hashchange', resolve); history.back(); }).then(() => 0)");
        assertEquals("", page.value("location.hash + (history.state?.user ?? '')"));
    }

    @Nightly
    @Test
    void theDialogHoldsTheFocusAndNoWriteGetsAnotherToken() {
        String name = signInAsAlice();
        page.open(server.url() + "/#stream=shared/box&panel=append");
        page.awaitText("Live.");
        page.value("document.querySelector('textarea').select(), document.querySelector('textarea').focus()");
        page.type("\"secret-draft\"");
        // The page hears of the revocation only from its write.
        page.value("window.gate = new Promise(() => {}); 0");
        page.awaits("gated >= 5");
        assertTrue(tokens.revoke(name));
        String token = (String) page.value("sessionStorage.getItem('tidemark.token')");
        await().until(() -> send(token, "GET", "/v1/streams", "").status() == 401);
        page.value("window.gate = null; document.querySelector('form .main')?.click()");

        page.awaits("document.activeElement.name === 'token'");
        for (String key : List.of("Tab", "Tab", "Tab", "Escape", "Escape", "Tab")) {
            page.press(key);
            page.awaits("document.querySelector('dialog:modal')");
            assertEquals(false, page.value("Boolean(document.activeElement.closest('main, header'))"));
        }
        page.value("document.querySelector('[name=token]').focus()");
        signIn(bob);
        awaitBob();
        page.open(server.url() + "/#stream=shared/box&panel=append");
        page.awaitText("Live.");
        assertNothingOfAlice("in the same form");
        assertEquals(false, page.value("writes.includes('Bearer " + bob + "')"));
        assertEquals(
                0,
                ask("GET", Api.stream("shared/box") + "/events", "")
                        .getJsonArray("events")
                        .size());
    }

    @Nightly
    @Test
    void aRefusalHasItsReasonAndALinkOutlastsItsUsersTokens() {
        String expired = tokens.create("expired", manages("bob/"), 1);
        String first = create("carol", manages("bob/"));
        page.open(server.url() + "/#stream=bob/own");
        page.awaitText("This server asks for a token");
        for (String token : List.of("wrong", expired)) {
            signIn(token);
            awaitReason(token);
        }
        signIn(first);
        page.awaitText("Live.");
        assertTrue(tokens.revoke("carol"));
        page.awaitText("The server has refused your token");
        awaitReason(first);
        signIn(create("carol", manages("bob/")));
        page.awaitText("Live.");
    }

    private static void awaitReason(String token) {
        String reason = send(token, "GET", "/v1/streams", "").json().getString("detail");
        page.awaits("document.querySelector('.veil [role=alert]')?.textContent === " + Json.encode(reason));
    }

    @Nightly
    @Test
    void anEmptyListNamesTheRightsOfTheToken() {
        signIn(create("device", new Rights(List.of(), List.of("bob/"), false, false)));
        page.awaitText("Signed in as token:device");
        for (String place : List.of("#", "#screen=groups", "#filter=own", "#stream=bob/own")) {
            page.open(server.url() + "/" + place);
            page.value("new Promise(resolve => requestAnimationFrame(() => requestAnimationFrame(resolve)))");
            page.awaitText("Your token may be the cause: it may read no stream.");
        }
        page.click(".caller button");
        page.awaitText("This server asks for a token");
        assertEquals(true, page.value("sessionStorage.getItem('tidemark.token') === null"));
        signIn(create("narrow", new Rights(List.of("none/"), List.of(), false, false)));
        page.awaitText("it may read only “none/”.");
    }
}
