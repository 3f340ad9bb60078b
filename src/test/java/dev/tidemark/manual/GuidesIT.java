package dev.tidemark.manual;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.Chromium;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.NpmModules;
import dev.tidemark.support.build.Program;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands of the README, the tutorial and the guides print what the pages show. {@link Walkthrough} has the rules for pages. */
@Timeout(Waiting.TEST_DEADLINE_S)
class GuidesIT {
    /** Reloads the feed after its first message, and from then on logs the feed's text at each change. */
    private static final String RELOAD_ONCE = """
            <script>
              const reloaded = sessionStorage.length > 0;
              const watched = document.getElementById('feed');
              new MutationObserver(() => reloaded ? console.log(watched.textContent) : location.reload())
                .observe(watched, { childList: true });
            </script>
            """;

    @TempDir
    Path folder;

    private final Chromium browser = new Chromium();
    private Walkthrough reader;

    @BeforeEach
    void openTerminals() throws IOException {
        reader = new Walkthrough(folder, URI.create(browser.origin()).getPort());
    }

    @AfterEach
    void closeTerminals() throws IOException {
        try (browser) {
            reader.close();
        }
    }

    private static void need(Program... programs) {
        var unused = Stream.of(programs).map(Program::path).toList();
    }

    private void follow(String... pages) throws IOException {
        for (String page : pages) {
            reader.follow(Page.of(page).text());
        }
    }

    @Test
    void theTutorialAndThePagesThatUseItsServer() throws IOException {
        need(Program.CURL, Program.JQ);
        follow("docs/tutorial.md", "README.md", "docs/http.md", "docs/shared-requests.md", "docs/groups.md");
        follow("docs/workers.md", "docs/logs.md", "docs/counts.md", "docs/retention.md");
    }

    @Test
    @Nightly
    void theRecipesWithHeaders() throws Exception {
        need(Program.CURL, Program.NODE, Program.OPENSSL);
        Files.createSymbolicLink(
                folder.resolve("node_modules"),
                NpmModules.install("headers").resolve("node_modules").toAbsolutePath());
        Terminals shell = reader.terminals();
        shell.serve("tidemark serve");
        follow("docs/headers.md");

        // One payment of each order is out at a time.
        assertEquals("\"order\":\"a\"\n\"order\":\"b\"\n", shell.run("""
                group=$TIDEMARK_URL/v1/streams/shop/groups/again
                curl -fo /dev/null -X PUT $group --json '{"filter":"header(\\"type\\") == \\"paid\\"","order_key":"header(\\"order\\")"}'
                curl -f $group/take --json '{"consumer":"c","max":9,"wait":"30s"}' | grep -o '"order":"."'
                """));

        Files.writeString(folder.resolve("count.mjs"), """
                import { subscribe } from 'node:diagnostics_channel';
                let appends = 0;
                subscribe('undici:request:create', ({ request }) => (appends += /events($|.ids)/.test(request.path)));
                process.on('exit', () => console.log(`${appends} requests`));
                """);
        assertEquals("50 traces continued\n2 requests\n", shell.run("""
                curl -fo /dev/null -X DELETE $TIDEMARK_URL/v1/streams/jobs
                node --import ./count.mjs traces.mjs
                """));
    }

    @Test
    @Nightly
    void backupAndRestore() throws IOException {
        Terminals shell = reader.terminals();
        shell.installPython();
        String guide = Page.of("docs/backup.md").text();
        int accepted = guide.indexOf("## Accept the loss");
        shell.serve("tidemark serve");

        reader.follow(guide.substring(0, accepted));
        Matcher logged = Pattern.compile("These gaps end at (EVT\\w+)").matcher(shell.log());
        assertTrue(logged.find(), shell::log);
        assertEquals("1\n2\n3\n", shell.run("python3 load.py " + logged.group(1)));
        String other = shell.run("python3 load.py EVT0TFa8beP37f");
        assertTrue(other.contains("events are missing") && other.contains("exit code 1"), other);

        reader.follow(guide.substring(accepted));
        assertTrue(shell.log().contains("restored with --accept-loss"), shell::log);
        assertFalse(shell.log().contains("may be lost"), shell::log);
    }

    @Test
    @Nightly
    void recipes() throws IOException {
        need(Program.CURL, Program.NODE);
        String recipes = Page.of("docs/recipes.md").text();
        reader.terminals().serve("tidemark serve");
        reader.follow(recipes.substring(0, recipes.indexOf(RecipesIT.DUCK_DB)));
    }

    @Test
    @Nightly
    void aStreamedAnswer() throws IOException {
        need(Program.CURL, Program.NODE);
        String guide = Page.of("docs/streamed-answer.md").text();
        reader.terminals().serve("tidemark serve");
        reader.follow(guide.substring(guide.indexOf(AnswerGuideIT.OWN_CLIENT)));
        follow("docs/durable-streams.md");
    }

    @Test
    @Nightly
    void theHistoryOfARedisStream() throws IOException {
        need(Program.REDIS_SERVER, Program.REDIS_CLI);
        follow("docs/redis-history.md");
    }

    @Test
    @Nightly
    void goingToProduction() throws IOException {
        need(Program.CURL, Program.JQ);
        follow("docs/operations.md");
    }

    @Test
    @Nightly
    void tokensThatABackendSigns() throws IOException {
        need(Program.OPENSSL, Program.NODE);
        follow("docs/security.md");
    }

    @Test
    @Nightly
    void aLiveFeedResumesAfterAReloadAndTakesAToken() throws IOException {
        need(Program.CHROMIUM);
        String guide = Page.of("docs/live-feed.md").text();
        int tokens = guide.indexOf("## Give the browser a token");

        reader.follow(guide.substring(0, tokens));
        String page = Files.readString(folder.resolve("site/index.html"));
        browser.open(page + RELOAD_ONCE);
        awaitFeed("Hello\n");
        var unused = reader.terminals().run("echo '{\"text\":\"Again\"}' | tidemark append rooms/7/chat");
        awaitFeed("Hello\nAgain\n");

        reader.follow(guide.substring(tokens));
        String token = reader.terminals().run("echo \"$reader\"").strip();
        browser.open(page.replace("wait: true,", "wait: true, token: '" + token + "',") + RELOAD_ONCE);
        awaitFeed("Hello\nAgain\nMembers only\n");
    }

    @Test
    @Nightly
    void aLiveTableResumesAfterAReload() throws IOException {
        need(Program.CHROMIUM);
        follow("docs/state.md");
        browser.open(Files.readString(folder.resolve("site/index.html")) + RELOAD_ONCE.replace("'feed'", "'orders'"));
        awaitFeed("1paid2open");
        var unused = reader.terminals().run("echo '{\"id\":2,\"status\":\"sent\"}' | tidemark append sales");
        awaitFeed("1paid2sent");
    }

    private void awaitFeed(String text) {
        await().untilAsserted(() -> {
            List<String> texts = browser.logged("log").stream()
                    .map(call -> call.getString(0))
                    .toList();
            assertEquals(text, texts.isEmpty() ? "" : texts.get(texts.size() - 1));
        });
    }
}
