package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.compare.report.Report;
import dev.tidemark.loadtest.compare.streams.StreamCell;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A section of RESULTS.md: a sentence, a table, a note and a command. All their figures come from one {@link Report}.
 *
 * @param template from {@code sections.txt}. {@code {row > column}} stands for a {@linkplain Report#cell cell} without its brackets,
 *     {@code {row > column > brackets}} for their content, and {@code {/pattern}} for a {@linkplain Report#match match}.
 */
public record Section(String template) {
    private static final Pattern FIGURE = Pattern.compile("\\{([^}]+)}");

    /** Empty if the page has no section for this part. */
    public static Optional<Section> of(String part) throws IOException {
        try (InputStream in = Objects.requireNonNull(Section.class.getResourceAsStream("/sections.txt"))) {
            return Pattern.compile("(?s)<!-- " + Pattern.quote(part) + " -->(.*?)(<!--|$)")
                    .matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .results()
                    .findFirst()
                    .map(found -> new Section(found.group(1).strip()));
        }
    }

    /** The figures of the first sentence that a report lacks. */
    List<String> lacking(Report report) {
        return FIGURE.matcher(template.split("\n\\|", 2)[0])
                .results()
                .map(found -> found.group(1))
                .filter(name -> figure(report, name).isEmpty())
                .toList();
    }

    /**
     * Gives the page with this section in the place of its part. The section names its machine only if the page's head names another.
     *
     * @param release of the measured jar
     */
    public String into(String page, String part, Report report, String release, String machine) {
        String text = FIGURE.matcher(template)
                .replaceAll(found ->
                        Matcher.quoteReplacement(figure(report, found.group(1)).orElse("(not measured)")));
        String marks = text.contains("†") || text.contains("‡") ? " " + StreamCell.MARKS : "";
        String elsewhere = elsewhere(page.split("<!--", 2)[0], machine);
        String command = report.match("(```\n.*\n```)").orElseThrow();
        return ResultsFile.with(
                page, part, text + marks + " Measured with Tidemark " + release + elsewhere + ":\n\n" + command);
    }

    /** Empty for the head's first machine. The head gives each further one a name, as {@code *NAME*: MACHINE}. */
    private static String elsewhere(String head, String machine) {
        Matcher named =
                Pattern.compile("\\*([^*]+)\\*: " + Pattern.quote(machine)).matcher(head);
        if (named.find()) {
            return " on " + named.group(1);
        }
        return head.contains(machine) ? "" : " on " + machine;
    }

    private static Optional<String> figure(Report report, String name) {
        if (name.startsWith("/")) {
            return report.match(name.substring(1));
        }
        String[] path = name.split(" > ", -1);
        return report.cell(path[0], path[1])
                .map(cell -> cell.replaceFirst("(.*) \\((.*)\\)", path.length > 2 ? "$2" : "$1"));
    }
}
