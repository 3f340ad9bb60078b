package dev.tidemark.manual;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The chat of the manual in Chromium. Each test has its own users and rooms. */
@Timeout(Waiting.TEST_DEADLINE_S)
class ChatIT {
    /** Answers the browser's questions, and notes them. Leaving a page is always confirmed. */
    private static final String ANSWERS = """
            window.confirm = question => (window.asked = question) && Boolean(window.agrees);
            addEventListener('beforeunload', event => event.isTrusted && event.stopImmediatePropagation(), true);
            """;

    private static final String LIST = "document.querySelector('#messages')";
    private static final String IS_LIVE = "document.querySelector('#online').textContent.startsWith('Online')";

    @TempDir
    static Path folder;

    private static RunningExample example;
    private static BrowserPage page;
    private static String site;

    @BeforeAll
    static void start() throws Exception {
        example = new RunningExample(folder);
        site = example.start("chat", Program.CHROMIUM, Program.NODE, Program.OPENSSL, Program.CURL)
                .split("/\\?")[0];
        page = new BrowserPage(ANSWERS);
    }

    @AfterAll
    static void end() throws IOException {
        try (RunningExample ended = example;
                BrowserPage closed = page) {
            assertEquals(List.of(), closed == null ? List.of() : closed.troubles);
        }
    }

    @Test
    void nothingOfAUserOutlastsTheSignOut() throws Exception {
        post("ann", 1, "secret-message");
        post("secret_friend", 2, "@ann");
        open("ann", 1);
        page.awaitText("secret-message");
        page.awaitText("secret_friend mentioned you");
        example.signal("STOP");
        send("secret-waiting");
        page.awaits("document.querySelector('.waiting')");
        page.type("secret-draft");
        assertEquals(
                false,
                page.value("dispatchEvent(new Event('beforeunload', { cancelable: true }))"),
                "leaving asks first");

        page.click("#sign-out");
        page.awaitText("Any name will do");
        assertNoSecret();
        signIn("visitor");
        assertNoSecret();
        example.signal("CONT");
        for (int room : List.of(9, 7)) {
            enter(room);
            page.awaitText("Online: visitor");
            assertNoSecret();
        }
        page.press("Enter");
        send("   ");
        send("Hello");

        awaitLines("host: Welcome to room 7", "visitor: Hello");
        assertEquals(2, page.value("document.querySelectorAll('nav button').length"));
        assertEquals("", example.shell.run("""
                curl -H "Authorization: Bearer $(curl %s/token)" "$TIDEMARK_URL/v1/tails?prefix=chat/" | grep -oP 'jwt:visitor[^]]*secret|secret-draft' || true
                """.formatted(site)));
    }

    private static void assertNoSecret() {
        String all = (String)
                page.value(
                        "document.body.outerHTML + [...document.querySelectorAll('input')].map(input => input.value) + document.title");
        assertFalse(all.contains("secret"), all);
    }

    @Test
    @Nightly
    void eachMentionStaysWithItsRoomUntilItIsRead() throws Exception {
        post("carl", 11, "@dora @erin lunch? (@dora)", "x@dora.com, é@dora, a.b/@dora, @doraé or @erin");
        post("fay", 12, "@dora");
        open("dora", 0);
        awaitMentions("carl mentioned you in Room 11", "fay mentioned you in Room 12");
        open("erin", 0);
        awaitMentions("carl mentioned you in Room 11", "carl mentioned you in Room 11");

        open("dora", 0);
        awaitMentions("carl mentioned you in Room 11", "fay mentioned you in Room 12");
        page.value(
                "[...document.querySelectorAll('#mentions button')].find(one => one.textContent.endsWith('12')).click()");
        awaitLines("fay: @dora");
        open("dora", 0);
        post("gus", 13, "@dora");
        awaitMentions("carl mentioned you in Room 11", "gus mentioned you in Room 13");
    }

    private static void awaitMentions(String... texts) {
        await().untilAsserted(
                        () -> assertEquals(
                                String.join("|", texts),
                                page.value(
                                        "[...document.querySelectorAll('#mentions button')].map(one => one.textContent).sort().join('|')")));
    }

    @Test
    @Nightly
    void aRoomOpensAtItsFirstUnreadMessageAndLoadsOlderOnes() throws Exception {
        post("hal", 21, numbers(120));
        post("hal", 22, numbers(1_001));
        open("ida", 21);
        page.awaits(LIST + ".children.length === 120");
        awaitUnread(22, "999+");

        post("hal", 21, "new");
        page.awaits(LIST + ".children.length === 121");
        awaitUnread(21, "121");
        assertEquals(true, page.value(LIST + ".scrollTop < 50"), "a new message pulls no reader away");
        page.wheel("#messages", 100_000);
        awaitUnread(21, "0");

        open("ida", 21);
        awaitUnread(21, "0");
        page.awaits(LIST + ".children.length === 50");
        for (int lines : List.of(100, 121)) {
            page.value(LIST + ".scrollTop = 0");
            page.awaits(LIST + ".children.length === " + lines + " && " + LIST + ".scrollTop > 500");
        }
        assertEquals(String.join("", numbers(120)) + "new", page.value(LIST + ".textContent"));
    }

    private static String[] numbers(int count) {
        return IntStream.range(0, count).mapToObj(n -> n + ";").toArray(String[]::new);
    }

    private static void awaitUnread(int room, String count) {
        page.awaits("document.querySelectorAll('nav button')[%d].dataset.unread === '%s'".formatted(room, count));
    }

    @Test
    @Nightly
    void theModeratorErasesOnlyAfterAQuestion() throws Exception {
        post("joe", 31, "ham", "spam");
        open("moderator", 31);
        assertEquals("text", page.value("document.activeElement.name"), "the box has the focus");

        page.click("#messages li:first-child button");
        page.awaits("window.asked");
        page.value("window.agrees = true");
        page.click("#messages li:last-child button");

        awaitLines("joe: ham", ": erased");
        open("joe", 31);
        awaitLines("joe: ham", ": erased");
    }

    @Test
    @Nightly
    void aMessageWaitsThroughAnyOutageAndArrivesOnce() throws Exception {
        open("kim", 41);
        for (String signal : List.of("TERM", "KILL", "STOP")) {
            page.awaits(IS_LIVE);
            example.signal(signal);
            send(signal);
            page.awaitText("No connection");
            if (signal.equals("STOP")) {
                // The page has noticed the silence, so the default deadline of an append is over too.
                assertEquals("STOP", page.value("document.querySelector('.waiting').textContent"));
                example.signal("CONT");
            }
            page.awaits(LIST + ".lastChild?.textContent === '" + signal + "' && !document.querySelector('#outbox li')");
        }
        awaitLines("kim: TERM", "kim: KILL", "kim: STOP");

        example.signal("STOP");
        page.open(site + "/?user=lou");
        page.awaitText("Connecting");
        example.signal("KILL");
        enter(41);
        awaitLines("kim: TERM", "kim: KILL", "kim: STOP");
        post("kim", 42, "@lou");
        awaitMentions("kim mentioned you in Room 42");
    }

    private static void open(String user, int room) {
        page.value("window.isEarlier = true");
        page.open(site + "/?user=" + user);
        page.awaits("!window.isEarlier");
        enter(room);
    }

    private static void signIn(String user) {
        page.click("#sign-in input");
        page.type(user);
        page.press("Enter");
        page.awaits("document.querySelector('#me').textContent === '" + user + "'");
    }

    private static void enter(int room) {
        String button =
                "[...document.querySelectorAll('nav button')].find(one => one.textContent === 'Room " + room + "')";
        page.awaits(button);
        page.value(button + ".click()");
    }

    private static void send(String text) {
        page.click("#compose input");
        page.type(text);
        page.press("Enter");
    }

    private static void awaitLines(String... lines) {
        await().untilAsserted(() -> assertEquals(
                String.join("|", lines),
                page.value("[..." + LIST
                        + ".children].map(line => `${line.dataset.author}: ${line.textContent}`).join('|')")));
    }

    private static void post(String user, int room, String... texts) throws IOException {
        assertEquals("", example.shell.run("""
                printf '{"text":"%%s"}\\n' '%s' | curl -f -o /dev/null $TIDEMARK_URL/v1/streams/chat%%2F%d%%2Fmessages/events \
                  -H "Authorization: Bearer $(curl %s/token?user=%s)" -H 'Content-Type: application/x-ndjson' --data-binary @-
                """.formatted(String.join("' '", texts), room, site, user)));
    }
}
