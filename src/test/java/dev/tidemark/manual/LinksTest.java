package dev.tidemark.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.backend.Runbook;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Links between pages lead somewhere, and the index of the manual leads to every page. */
class LinksTest {
    private static final Pattern LINK = Pattern.compile("]\\((?!https?:)([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");

    @Test
    void everyLinkLeadsToAFileAndAHeading() throws IOException {
        assertNoDeadLink(Page.all());
    }

    @Test
    void thePackagedManualHasAllThatItLinksTo(@TempDir Path folder) throws Exception {
        assertEquals(
                0,
                new ProcessBuilder("packaging/manual", folder.toString())
                        .start()
                        .waitFor());
        assertTrue(Files.exists(folder.resolve("README.md")));
        try (Stream<Path> files = Files.walk(folder)) {
            assertNoDeadLink(files.map(Path::toString)
                    .filter(name -> name.endsWith(".md"))
                    .map(Page::of)
                    .toList());
        }
    }

    private static void assertNoDeadLink(List<Page> pages) {
        List<String> broken = new ArrayList<>();
        for (Page page : pages) {
            links(page).stream()
                    .filter(link -> !leadsSomewhere(page, link))
                    .forEach(link -> broken.add(page.file() + ": " + link));
        }
        assertEquals(List.of(), broken);
    }

    @Test
    void theReadmeLinksTheIndexAndTheIndexLinksEveryPage() throws IOException {
        Page index = Page.of("docs/README.md");
        assertTrue(links(Page.of("README.md")).contains(index.file().toString()));
        List<Path> linked =
                links(index).stream().map(index.file()::resolveSibling).toList();
        List<Path> missing = Page.all().stream()
                .map(Page::file)
                .filter(file -> file.startsWith("docs") && !file.equals(index.file()) && !linked.contains(file))
                .toList();
        assertEquals(List.of(), missing);
    }

    @Test
    void theSettingsNameOnlyPagesThatExist() {
        List<Path> named = Pattern.compile("docs/[a-z-]+\\.md")
                .matcher(Page.of("conf/tidemark.yaml").text())
                .results()
                .map(found -> Path.of(found.group()))
                .toList();
        assertTrue(!named.isEmpty() && named.stream().allMatch(Files::exists), named::toString);
    }

    @Test
    void healthChecksAndAlertsNameSectionsThatExist() {
        List<String> ofChecks = Page.of("docs/monitoring.md").names("check", 0).stream()
                .map(Runbook::of)
                .toList();
        List<String> ofAlerts = Pattern.compile("on_call: \"(.*)\"")
                .matcher(Page.of("docs/monitoring/alerts.yaml").text())
                .results()
                .map(found -> found.group(1))
                .toList();
        assertTrue(ofAlerts.contains(Runbook.REFUSED), ofAlerts::toString);
        Page top = Page.of("README.md");
        assertEquals(
                List.of(),
                Stream.of(ofChecks, ofAlerts, List.of(Runbook.CLOCK))
                        .flatMap(List::stream)
                        .filter(link -> !leadsSomewhere(top, link))
                        .toList());
    }

    private static List<String> links(Page page) {
        return LINK.matcher(page.prose()).results().map(found -> found.group(1)).toList();
    }

    private static boolean leadsSomewhere(Page from, String link) {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? from.file() : from.file().resolveSibling(parts[0]);
        return Files.exists(target)
                && (parts.length == 1 || anchors(Page.of(target.toString())).contains(parts[1]));
    }

    /** The anchors that GitHub and its like make of headings. */
    private static List<String> anchors(Page page) {
        return HEADING.matcher(page.prose())
                .results()
                .map(found -> anchor(found.group(1)))
                .toList();
    }

    static String anchor(String heading) {
        return heading.toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
    }
}
