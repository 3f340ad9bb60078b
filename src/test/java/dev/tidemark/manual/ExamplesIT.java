package dev.tidemark.manual;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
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

/** Each example starts with the README's one command, shows its result, and leaves nothing behind. */
@Timeout(Waiting.TEST_DEADLINE_S)
class ExamplesIT {
    @TempDir
    Path folder;

    private Walkthrough reader;
    private Terminals shell;

    @BeforeEach
    void copyExamples() throws IOException {
        reader = new Walkthrough(folder, TestJvms.freePort());
        reader.copyExamples();
        shell = reader.terminals();
        assertEquals("", shell.run("mkdir tmp; export TMPDIR=$PWD/tmp; touch example.log"));
    }

    @AfterEach
    void endTheExample() throws IOException {
        try (Walkthrough closed = reader) {
            assertEquals("", shell.run("for job in $(jobs -p); do kill $job 2> /dev/null || true; done; wait; ls tmp"));
        }
    }

    @Test
    void theShop() throws IOException {
        shell.installPython();

        String printed = shell.run(command("shop"));

        assertTrue(printed.contains("999\nsomebody else was first\n"), printed);
        assertTrue(printed.contains("cancelled\norders/1 is already paid\n"), printed);
        assertTrue(
                printed.endsWith("report\n" + Page.of("docs/shop.md").blocks("").get(0)), printed);
    }

    @Test
    void anUnknownExampleIsRefused() throws IOException {
        String printed = shell.run("docs/examples/run restart");

        assertTrue(printed.contains("name one example: chart, dashboard, chat or shop\nexit code 2"), printed);
    }

    @Test
    @Nightly
    void theChartGrowsAlsoAfterAKill() throws Exception {
        need(Program.CHROMIUM);
        try (BrowserPage page = new BrowserPage("")) {
            page.open(start("chart"));
            String points = "(document.querySelector('#chart path')?.getAttribute('d').split('L').length ?? 0)";
            page.awaits(points + " > 3");

            assertEquals("", shell.run(awaitPrinted("(kill -9 \\d+)\n")));
            awaitPrinted("(?s)starts again.*(kill -9)");
            page.value("window.before = document.querySelector('#chart path').getAttribute('d')");
            page.awaits("document.querySelector('#chart path').getAttribute('d') !== window.before");
        }
    }

    @Test
    @Nightly
    void theDashboardChangesAndRaisesAlerts() throws Exception {
        need(Program.CHROMIUM, Program.NODE);
        try (BrowserPage page = new BrowserPage("")) {
            page.open(start("dashboard"));
            page.awaits("document.querySelectorAll('#devices li').length === 1000");
            page.value("window.before = document.querySelector('li').textContent");
            page.awaits("document.querySelector('li').textContent !== window.before");
            awaitPrinted("(devices/\\d+) is at 95\n");
            page.awaits("document.querySelector('#alerts li')?.textContent.endsWith(': 95°')");
            assertEquals(List.of(), page.troubles);
        }
    }

    @Test
    @Nightly
    void theChatShowsEachMessageUnderTheUserWhoIsSignedIn() throws Exception {
        need(Program.CHROMIUM, Program.NODE, Program.OPENSSL);
        try (BrowserPage page = new BrowserPage("")) {
            page.open(start("chat"));
            page.awaitText("Welcome to room 0");
            page.awaits("document.querySelector('nav [data-unread=\"1\"]')?.textContent === 'Room 7'");
            say(page, "Hello @bob", "guest");

            page.click("#sign-out");
            page.click("#sign-in input");
            page.type("bob");
            page.press("Enter");
            page.awaitText("guest mentioned you");
            page.awaitText("Online: bob");
            say(page, "Hello again", "bob");
            assertEquals(List.of(), page.troubles);
        }
    }

    private static void say(BrowserPage page, String text, String author) {
        page.click("#compose input");
        page.type(text);
        page.press("Enter");
        page.awaits("document.querySelector('li[data-author=%s]')?.textContent === '%s'".formatted(author, text));
    }

    private static void need(Program... programs) {
        var unused = Stream.of(programs).map(Program::path).toList();
    }

    private static String command(String example) {
        String command = "docs/examples/run " + example;
        assertTrue(Page.of("README.md").text().contains(command), "the README lacks " + command);
        return command;
    }

    /** Returns the address that the example says to open. */
    private String start(String example) throws IOException {
        assertEquals("", shell.run(command(example) + " >> example.log 2>&1 &"));
        return awaitPrinted("Open (http\\S*\\w)\\.?\\s");
    }

    /** Returns the pattern's group. */
    private String awaitPrinted(String pattern) {
        Matcher found = Pattern.compile(pattern).matcher("");
        await().untilAsserted(() -> {
            String printed = Files.readString(folder.resolve("example.log"));
            assertTrue(found.reset(printed).find(), printed);
        });
        return found.group(1);
    }
}
