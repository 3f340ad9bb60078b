package dev.tidemark.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.CommandTree;
import dev.tidemark.event.Limits;
import dev.tidemark.event.filter.KeyPath;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.group.GroupLimits;
import dev.tidemark.group.GroupSettings;
import dev.tidemark.http.HttpOptions;
import dev.tidemark.http.exchange.HttpProblem;
import dev.tidemark.http.exchange.ProblemJson;
import dev.tidemark.search.Tally;
import dev.tidemark.server.config.ConfigurationKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The reference pages have every name that the code has, and no other. {@code ConfigurationFileTest} checks the settings. */
class ReferenceTest {
    /** Options that the page explains once for all commands. */
    private static final Set<String> COMMON =
            Set.of("--help", "--version", "--url", "--token", "--token-file", "--no-direct");

    private static void assertSame(Collection<String> inCode, Collection<String> onPage) {
        Set<String> missing = new TreeSet<>(inCode);
        missing.removeAll(onPage);
        Set<String> stale = new TreeSet<>(onPage);
        stale.removeAll(inCode);
        assertTrue(missing.isEmpty() && stale.isEmpty(), "the page lacks " + missing + "; the code lacks " + stale);
    }

    /** Each name of one column, behind the first cell of its row. */
    private static List<String> pairs(Page page, String heading, int column) {
        return page.table(heading).stream()
                .flatMap(row -> Page.code(row.get(column)).stream()
                        .map(name -> row.get(0).replace("`", "") + " " + name))
                .toList();
    }

    @Test
    void commandsOptionsAndExitCodes() {
        Page page = Page.of("docs/commands.md");
        List<String> onPage = new ArrayList<>(page.names("command", 0));
        onPage.addAll(pairs(page, "command", 2));
        CommandSpec root = CommandTree.all();
        assertSame(below(root), onPage);
        assertSame(
                root.usageMessage().exitCodeList().keySet(),
                page.table("exit code").stream().map(row -> row.get(0)).toList());
    }

    private static List<String> below(CommandSpec parent) {
        List<String> names = new ArrayList<>();
        parent.subcommands().values().forEach(line -> {
            CommandSpec command = line.getCommandSpec();
            String name = command.qualifiedName().substring("tidemark ".length());
            names.add(name);
            command.options().stream()
                    .flatMap(ReferenceTest::spellings)
                    .filter(option -> !COMMON.contains(option))
                    .forEach(option -> names.add(name + " " + option));
            names.addAll(below(command));
        });
        return names;
    }

    /** The long names of an option, or its short one if it has none. */
    private static Stream<String> spellings(OptionSpec option) {
        return Stream.of(option.names()).filter(name -> name.startsWith("--") || name.equals(option.longestName()));
    }

    @Test
    void errorsWithTheirStatus() {
        List<String> inCode = Stream.concat(
                        Stream.of(Problem.Kind.values()).map(kind -> ProblemJson.of(new Problem(kind, ""))),
                        Stream.of(HttpProblem.values()).map(kind -> ProblemJson.of(kind, "")))
                .map(problem -> problem.status() + " " + problem.type().replace("urn:tidemark:problem:", ""))
                .toList();
        assertSame(inCode, pairs(Page.of("docs/errors.md"), "status", 1));
    }

    @Test
    void reasonsOfGaps() {
        assertSame(
                Stream.of(Gap.Reason.values())
                        .map(reason -> reason.name().toLowerCase(Locale.ROOT))
                        .toList(),
                Page.of("docs/guarantees.md").names("reason", 0));
    }

    @Test
    void routesAndMessages() {
        List<String> routes = new ArrayList<>();
        part("openapi.yaml", "paths")
                .forEach((path, item) -> item.keySet().stream()
                        .filter(Set.of("get", "put", "post", "delete")::contains)
                        .forEach(method -> routes.add(
                                method.toUpperCase(Locale.ROOT) + " " + path.replace("/v1/streams/{stream}", "…"))));
        Page page = Page.of("docs/http.md");
        Page groups = Page.of("docs/groups.md");
        List<String> onPages = new ArrayList<>(page.names("route", 0));
        onPages.addAll(groups.names("route", 0));
        assertSame(routes, onPages);
        assertSame(messagesOf("subscribe"), page.names("message", 0));
        assertSame(messagesOf("consume"), groups.names("message", 0));
    }

    private static List<String> messagesOf(String channel) {
        Map<?, ?> messages =
                (Map<?, ?>) part("asyncapi.yaml", "channels").get(channel).get("messages");
        return messages.keySet().stream().map(String::valueOf).toList();
    }

    private static Map<String, Map<String, Object>> part(String description, String name) {
        Map<String, Map<String, Map<String, Object>>> all =
                new Yaml().load(Page.of("src/main/resources/" + description).text());
        return all.get(name);
    }

    /** Sources tell also of the metrics that only a node or a tier has. {@code RecipesIT} checks the suffixes on a server. */
    @Test
    void metricsAndHealthChecks() throws IOException {
        Page page = Page.of("docs/monitoring.md");
        assertSame(
                inSources("\"tidemark[._]([a-z._]+)\"").stream()
                        .map(name -> name.replace('.', '_'))
                        .toList(),
                page.names("topic", 1).stream()
                        .map(name -> name.replaceFirst("_(total|info)$", ""))
                        .toList());
        assertSame(inSources("(?:warned|[cC]heck)\\(\\s*\"([a-z]+)\","), page.names("check", 0));
    }

    private static List<String> inSources(String pattern) throws IOException {
        try (Stream<Path> health = Files.list(Path.of("src/main/java/dev/tidemark/server/health"))) {
            return Stream.concat(
                            health.map(Path::toString), Stream.of("src/main/java/dev/tidemark/cluster/NodeHealth.java"))
                    .flatMap(file -> Pattern.compile(pattern)
                            .matcher(Page.of(file).text())
                            .results())
                    .map(found -> found.group(1))
                    .toList();
        }
    }

    @Test
    void limitsThatCanBeSetHaveTheirDefaults() {
        Page page = Page.of("docs/limits.md");
        List<String> named = page.names("limit on", 2);
        assertSame(
                ConfigurationKey.all().stream()
                        .filter(key -> key.name().startsWith("limits.") || named.contains(key.name()))
                        .map(key -> "`" + key.name() + "` " + key.defaultText())
                        .toList(),
                page.table("limit on").stream()
                        .map(row -> row.get(2) + " " + row.get(1).replace(",", ""))
                        .toList());
    }

    @Test
    void fixedLimitsHaveTheirValues() {
        Map<String, Integer> onPage = new TreeMap<>();
        Page.of("docs/limits.md")
                .table("fixed limit on")
                .forEach(row -> onPage.put(
                        row.get(0).replaceFirst(",.*", ""),
                        Integer.valueOf(row.get(1).replace(",", ""))));
        assertEquals(
                new TreeMap<>(Map.ofEntries(
                        Map.entry("nesting of JSON", Limits.JSON_DEPTH_MAX),
                        Map.entry("keys of a count", Tally.KEYS_MAX),
                        Map.entry("groups of a count", Tally.GROUPS_MAX),
                        Map.entry("bytes of a count's key", Tally.KEY_BYTES_MAX),
                        Map.entry("headers of an event", Limits.HEADERS_MAX),
                        Map.entry("bytes of an event's headers", Limits.HEADERS_BYTES_MAX),
                        Map.entry("bytes of a stream's name", Limits.STREAM_NAME_BYTES_MAX),
                        Map.entry("bytes of a content type", Limits.CONTENT_TYPE_BYTES_MAX),
                        Map.entry("bytes of the request line", HttpOptions.REQUEST_LINE_BYTES_MAX),
                        Map.entry("events in a tail", Limits.TAIL_MAX),
                        Map.entry("bytes of a filter", Limits.FILTER_BYTES_MAX),
                        Map.entry("conditions of a filter", Limits.FILTER_CONDITIONS_MAX),
                        Map.entry("levels of a filter's brackets or paths", Limits.FILTER_DEPTH_MAX),
                        Map.entry("events in a JSON page", Limits.READ_JSON_MAX),
                        Map.entry("stripes", Math.toIntExact(Setting.STRIPES_MAX)),
                        Map.entry("streams in a [request for many](http.md#appends-to-many-streams)", Limits.PARTS_MAX),
                        Map.entry("bytes of one stream's lines in that request", Limits.PART_BYTES_MAX),
                        Map.entry("events for one stream in that request", Limits.PART_EVENTS_MAX))),
                onPage);
    }

    @Test
    void groupsHaveTheirDefaultsAndLimits() {
        Page page = Page.of("docs/groups.md");
        List<String> defaults = new ArrayList<>(
                List.of("after earliest", KeyPath.SETTING + " ", "max_waiting ", "due_at ", "delay ", "paused false"));
        GroupSettings.DEFAULT
                .written()
                .forEach((name, value) -> defaults.add(name + " " + (value == null ? "" : value)));
        assertSame(
                defaults,
                page.table("setting").stream()
                        .map(row -> (row.get(0) + " " + row.get(1)).replace("`", ""))
                        .toList());
        assertEquals(
                List.of(
                        (long) GroupLimits.GROUPS_MAX,
                        (long) GroupLimits.CONSUMERS_MAX,
                        (long) GroupLimits.TRACKED_MAX,
                        (long) GroupLimits.EVENTS_MAX,
                        (long) GroupLimits.NAME_BYTES_MAX,
                        GroupLimits.WAIT_MS_MAX / 1_000,
                        GroupLimits.DELAY_MS_MAX / 86_400_000),
                page.table("limit of groups on").stream()
                        .map(row -> Long.valueOf(row.get(1).replace(",", "")))
                        .toList());
    }

    @Test
    void settingsThatAnyPageNamesExist() throws IOException {
        List<String> keys =
                ConfigurationKey.all().stream().map(ConfigurationKey::name).toList();
        Pattern setting =
                Pattern.compile("`((?:adopt|auth|cluster|http|limits|memory|redis|resp|tier)\\.[a-z_.]+)[`:]");
        // The notes on releases may name a setting that is gone.
        String removed = Files.readString(Path.of("src/test/resources/releases/removed.txt"));
        List<String> unknown = Page.all().stream()
                .filter(page -> !page.file().endsWith("ARCHITECTURE.md"))
                .flatMap(page -> setting.matcher(page.prose())
                        .results()
                        .map(found -> found.group(1))
                        .filter(name -> !(page.file().toString().matches(".*(CHANGELOG|upgrading)[.]md")
                                && removed.contains("\nsetting " + name + " "))))
                .filter(name -> keys.stream().noneMatch(key -> key.equals(name) || key.startsWith(name + ".")))
                .toList();
        assertEquals(List.of(), unknown);
    }

    @Test
    void theGlossaryIsSortedAndHasEachWordOnce() {
        List<String> words = Page.of("docs/glossary.md").table("word").stream()
                .map(row -> row.get(0))
                .toList();
        assertEquals(List.copyOf(new TreeSet<>(words)), words);
    }

    @Test
    void theReadmesFiguresAreInTheSectionThatIsLinkedBeforeThem() {
        String speed = Page.of("README.md").text().split("\n## Speed\n", 2)[1].split("\n## ", 2)[0];
        String[] sections = Page.of("loadtest/RESULTS.md").text().split("\n## ", -1);
        List<String> cited = List.of(speed.split("\\[[^]]*]\\(loadtest/RESULTS.md#", -1));
        List<String> stale = new ArrayList<>(figures(cited.get(0)));
        for (String text : cited.subList(1, cited.size())) {
            String[] anchorAndRest = text.split("\\)", 2);
            List<String> measured = Stream.of(sections)
                    .filter(section ->
                            LinksTest.anchor(section.split("\n", 2)[0]).equals(anchorAndRest[0]))
                    .flatMap(section -> figures(sections[0] + section).stream())
                    .toList();
            figures(anchorAndRest[1]).stream()
                    .filter(figure -> !measured.contains(figure))
                    .forEach(figure -> stale.add(anchorAndRest[0] + ": " + figure));
        }
        assertTrue(figures(speed).size() > 4, speed);
        assertEquals(List.of(), stale);
    }

    private static List<String> figures(String text) {
        return Pattern.compile("\\d+([,.]\\d+)*")
                .matcher(text)
                .results()
                .map(found -> found.group())
                .toList();
    }
}
