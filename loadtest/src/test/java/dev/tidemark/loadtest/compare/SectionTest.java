package dev.tidemark.loadtest.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.loadtest.compare.report.Figures;
import dev.tidemark.loadtest.compare.report.Measure;
import dev.tidemark.loadtest.compare.report.Report;
import dev.tidemark.loadtest.compare.report.Side;
import dev.tidemark.loadtest.compare.streams.StreamCell;
import dev.tidemark.loadtest.compare.systems.ComparisonText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A section takes all its figures from the report of one run. */
class SectionTest {
    private static final String COMMAND = "```\nloadtest/compare --write\n```\n";
    private static final String HEAD = "# Results\n\nOn a laptop.\n";
    private static final Report REPORT = new Report(COMMAND + """
            It took 30 s.

            | load | side | rate | lag |
            |---|---|---|---|
            | single | older Tidemark | 1 (0–2) | 900 |
            |  | Tidemark | 5 (4–6) | 1,000.5 |
            | batch | Tidemark | 70 † (1.00) | 3 |
            | batch | Kafka | failed |
            """);

    @Test
    void aRunReplacesSentenceTableAndCommand() {
        Section section = new Section("""
                It takes {single; Tidemark > rate}.

                | {single; Tidemark > rate > brackets} | {Kafka > rate} | {highest > lag} | {last > lag} |

                For {/took (.*)}""");
        assertEquals(
                HEAD + """

                <!-- archive -->
                It takes 5.

                | 4–6 | (not measured) | 1,000.5 | 3 |

                For 30 s. Measured with Tidemark 1.2.3:

                """ + COMMAND + "<!-- end of archive -->\n",
                section.into(ResultsFile.with(HEAD, "archive", "It takes 9."), "archive", REPORT, "1.2.3", "a laptop"));
        assertEquals(List.of(), section.lacking(REPORT));
    }

    @Test
    void aFailedFigureOfTheSentenceIsLacking() {
        assertEquals(List.of("Kafka > rate"), new Section("{Tidemark > rate}, {Kafka > rate}").lacking(REPORT));
    }

    @Test
    void aMarkedRateAndAnotherMachineAreExplained() {
        String page = new Section("{batch > rate}.").into(HEAD, "archive", REPORT, "1.2.3", "a server");
        assertTrue(page.contains("70 †. " + StreamCell.MARKS + " Measured with Tidemark 1.2.3 on a server:"), page);
    }

    @Test
    void aMachineThatTheHeadDescribesGetsItsName() {
        String head = HEAD + "Some ran on *the old one*: a server.\n";
        String page = new Section("{single > lag}.").into(head, "archive", REPORT, "1.2.3", "a server");
        assertTrue(page.contains("Measured with Tidemark 1.2.3 on the old one:"), page);
    }

    @Test
    void theComparisonFindsItsFiguresInTablesOfEitherDirection() throws IOException {
        Figures figures = new Figures();
        figures.add(new Figures.Key(Measure.APPEND_BATCHES, Side.TIDEMARK, "always", "quakes"), "", 4_000);
        figures.add(new Figures.Key(Measure.APPEND_SINGLE, Side.TIDEMARK, "always", "quakes"), "", 300);
        figures.add(new Figures.Key(Measure.BATCHES_KEPT, Side.OLDER, "always", "quakes"), "", 999);
        figures.add(new Figures.Key(Measure.BATCHES_KEPT, Side.TIDEMARK, "always", "quakes"), "", 46);
        Report report = new Report(COMMAND + new ComparisonText(figures).tables());
        String page = Section.of("comparison").orElseThrow().into(HEAD, "comparison", report, "1.2.3", "a laptop");
        assertTrue(page.contains("4,000 events/s in batches and 300 singly, and keeps an event in 46.0 B"), page);
        assertFalse(page.contains("999"), page);
        assertEquals(Optional.empty(), Section.of("builds"));
    }

    /** The next run would drop any other text. */
    @Test
    void thePageHasTheTextOfItsTemplates() throws IOException {
        List<MatchResult> parts = Pattern.compile("(?s)<!-- ([^>]+) -->\n(.*?) Measured with .*?<!-- end of \\1 -->")
                .matcher(Files.readString(Path.of("RESULTS.md")).replace(" " + StreamCell.MARKS, ""))
                .results()
                .toList();
        assertFalse(parts.isEmpty());
        for (MatchResult part : parts) {
            String form = Stream.of(
                            Section.of(part.group(1)).orElseThrow().template().split("\\{[^}]+}", -1))
                    .map(Pattern::quote)
                    .collect(Collectors.joining("[^|\n]+"));
            assertTrue(part.group(2).matches(form), part.group(1) + " differs from sections.txt");
        }
    }
}
