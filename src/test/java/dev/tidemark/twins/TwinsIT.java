package dev.tidemark.twins;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.jvm.FreshJvms;
import io.vertx.core.json.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs each script against earlier builds and a newer one, and lets {@link Comparison} judge what the callers saw. The newer server also
 * meets the earlier builds' clients. Scripts use only public interfaces, and expect nothing themselves.
 *
 * <p>{@code tidemark.twins.old} names the folders of the earlier {@link Build}s, oldest first, with commas between them. {@code tidemark.twins.new} names
 * the newer one, by default this one. The outcomes of each run are kept in {@code target/twins-reports}.
 */
@FreshJvms
@EnabledIfSystemProperty(named = "tidemark.twins.old", matches = ".+")
class TwinsIT {
    private static final Path REPORTS = Path.of("target", "twins-reports");

    private interface Script {
        void run(Site site) throws Exception;
    }

    private final Build newer = Build.in(System.getProperty("tidemark.twins.new", "."));
    private final List<Build> earlier = Stream.of(
                    System.getProperty("tidemark.twins.old", ".").split(","))
            .map(Build::in)
            .toList();

    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void callsAndQuietRooms(int nodes) {
        compare("calm-" + nodes, site -> {
            site.start(nodes, Map.of());
            CallScripts.calls(site);
            RoomScripts.quietRooms(site);
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void deletionAfterTheLastEvent(int nodes) {
        // Under load, older clusters lose this race too, and would hide a newer one's harm.
        compare(
                "deletion-" + nodes,
                site -> RoomScripts.deletionAfterTheLastEvent(site, nodes),
                nodes == 1 ? Site::together : Assertions::assertAll);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void redisGoneAndBack(int nodes) {
        compare("redis-" + nodes, site -> RoomScripts.redisGoneAndBack(site, nodes));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void restarts(int nodes) {
        compare("restarts-" + nodes, site -> RoomScripts.restarts(site, nodes));
    }

    @Test
    void fullHouse() {
        compare("full-house", site -> PressureScripts.fullHouse(site, earlier.get(0)));
    }

    @Test
    void stallingReplica() {
        compare("replica", PressureScripts::stallingReplica);
    }

    @Test
    void statusesOfAProxy() {
        compare("proxy", GatewayScripts::statuses);
    }

    /** Most scripts mainly wait, so all builds run them at once. */
    private void compare(String name, Script script) {
        compare(name, script, Site::together);
    }

    private void compare(String name, Script script, Consumer<List<Executable>> runner) {
        List<Outcome> now = new CopyOnWriteArrayList<>();
        Map<Build, List<Outcome>> old = new ConcurrentHashMap<>();
        List<Executable> runs = new ArrayList<>();
        runs.add(() -> now.addAll(run(name + "-new", script, newer, earlier)));
        for (Build older : earlier) {
            runs.add(() -> old.put(older, run(name + "-" + older.folder().getFileName(), script, older, List.of())));
        }
        runner.accept(runs);

        List<String> failures = new ArrayList<>();
        for (Build older : earlier) {
            List<Outcome> after = now.stream()
                    .filter(one -> one.client() == null || List.of(older, newer).contains(one.client()))
                    .toList();
            for (Comparison.Finding finding : Comparison.of(name, old.get(older), after, Intended.ALL)) {
                String line = older.version() + " -> " + newer.version() + " " + finding;
                System.out.println(line);
                if (finding.verdict().fails()) {
                    failures.add(line);
                }
            }
        }
        assertTrue(failures.isEmpty(), () -> failures.size() + " differences\n" + String.join("\n", failures));
    }

    private List<Outcome> run(String name, Script script, Build build, List<Build> olderClients) throws Exception {
        Site site = new Site(build, olderClients, Files.createTempDirectory(folder, "site"));
        try (site) {
            script.run(site);
        } finally {
            Files.write(
                    Files.createDirectories(REPORTS).resolve(name + ".txt"),
                    Stream.concat(site.outcomes.stream().map(TwinsIT::line), site.logs())
                            .toList());
        }
        assertFalse(site.outcomes.isEmpty(), name + " has no outcomes");
        return site.outcomes;
    }

    private static String line(Outcome outcome) {
        return outcome.caller() + "\t" + outcome.harms() + "\t" + Json.encode(outcome.seen());
    }
}
