package dev.tidemark.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.NpmModules;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The chat page of the guide for a model's answer, in Chromium. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class AnswerGuideIT {
    static final String OWN_CLIENT = "## Without the AI SDK";

    private static final String WORDS = "(document.getElementById('answer').textContent.match(/\\S+/g) ?? [])";

    @Test
    void eachWordComesOnceAcrossAReloadAndAKill(@TempDir Path folder) throws Exception {
        var unused = Stream.of(Program.CHROMIUM, Program.CURL, Program.OPENSSL)
                .map(Program::path)
                .toList();
        Files.createSymbolicLink(
                folder.resolve("node_modules"),
                NpmModules.install("durable").resolve("node_modules").toAbsolutePath());
        String guide = Page.of("docs/streamed-answer.md").text();
        int port = TestJvms.freePort();
        try (Walkthrough reader = new Walkthrough(folder, port);
                BrowserPage page = new BrowserPage("")) {
            reader.follow(guide.substring(0, guide.indexOf(OWN_CLIENT)));
            page.open("http://127.0.0.1:" + port + "/?user=ada");
            page.click("button");
            page.awaits(WORDS + ".length > 10");

            page.value("window.before = true; location.reload()");
            page.awaits("!window.before && " + WORDS + ".length > 20");
            reader.terminals().killServer();
            int shown = (Integer) page.value(WORDS + ".length");
            assertTrue(shown < 300, "the kill comes within the answer");
            reader.terminals().serve("TIDEMARK_AUTH_JWT_KEY=public.pem tidemark serve");

            page.awaits(WORDS + ".includes('word300')");
            assertEquals(
                    IntStream.rangeClosed(1, 300).mapToObj(n -> "word" + n).collect(Collectors.joining(" ")),
                    page.value(WORDS + ".join(' ')"));

            String status = "fetch('/v1/stream/answers/ada/" + page.value("location.hash.slice(1)")
                    + "').then(response => response.status)";
            assertEquals(200, page.value(status));
            page.open("http://127.0.0.1:" + port + "/?user=bob");
            page.awaits("document.cookie === 'user=bob'");
            assertEquals(404, page.value(status));
        }
    }
}
