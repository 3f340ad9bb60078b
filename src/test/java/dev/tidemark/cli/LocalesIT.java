package dev.tidemark.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Command;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each way in which text reaches a command or the server, or leaves it, in locales without UTF-8. The script {@code
 * bin/tidemark} gives the result of a UTF-8 locale. The jar does too, or its refusal names the locale.
 */
class LocalesIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @TempDir
    Path folder;

    /**
     * {@code serve} starts a server with these options, waits until it is ready or has ended, and sets its URL. It prints
     * the log of one that has ended.
     */
    private static final String PRELUDE = """
            set -e
            serve() {
              : > "$D/log"
              $T serve --port 0 "$@" > "$D/log" 2>&1 & server=$!
              trap 'kill $server 2> /dev/null && wait $server || :' EXIT
              until grep -aq 'ready on' "$D/log"; do
                kill -0 $server 2> /dev/null || { cat "$D/log"; exit 1; }
                sleep 0.1
              done
              export TIDEMARK_URL=$(grep -ao 'ready on [^ ]*' "$D/log" | cut -c10- | tr -dc '[:alnum:]:/.')
            }
            post() { curl -sS -o /dev/null "$TIDEMARK_URL/v1/streams/$1/events" -H 'Content-Type: text/plain' -d "$2"; }
            get() { curl -sS "$@"; }
            mkdir größe
            """;

    /** A script that prints {@code größe} in a UTF-8 locale. */
    private record Way(String name, String script) {}

    private static final List<Way> QUICK = List.of(
            new Way("working directory and file name", """
                    cd größe; echo größe > ü.txt; $T append $S --text ü.txt > /dev/null; $T read $S --output data"""),
            new Way("a handler's arguments, environment and locale", """
                    post $S 1
                    V=grö $T consume $S g --until-done -- sh -c '[ "${LC_ALL-}" = "$1" ] && echo "$V$0"' ße "${LC_ALL-}\""""),
            new Way("a setting in a variable", """
                    TIDEMARK_AUTH_TOKENS_FILE=$D/größe/t $T token create a --admin > /dev/null 2> err || cat err
                    [ -s größe/t ] && echo größe"""),
            new Way("rules in a variable", """
                    export TIDEMARK_STREAMS_RULES='{ prefix: größe/, expire_after: 7h }'
                    serve --data data; post gr%C3%B6%C3%9Fe%2Fa 1
                    get $TIDEMARK_URL/v1/streams/gr%C3%B6%C3%9Fe%2Fa | grep -q '"7h"' && echo größe"""));

    private static final List<Way> OTHERS = List.of(
            new Way("arguments and standard input", """
                    echo größe | $T append $S/ü --text --header k=ü > /dev/null
                    $T read $S/ü --filter 'header("k") == "ü"' --output data"""),
            new Way("an error", "$T größe 2>&1 | grep -o größe"),
            new Way("a prompt", """
                    post $S%2Fgr%C3%B6%C3%9Fe 1
                    echo n | script -qc "$T streams delete $S/größe" /dev/null | grep -a 'y/N' | grep -ao größe"""),
            new Way("the file of a token", """
                    post $S größe; echo abc > größe/t; $T read $S --token-file größe/t --output data"""),
            new Way("a file after --finish", """
                    echo 1 > größe/f; $T append $S --finish größe/f < /dev/null 2> err || :
                    grep -q 'names a file' err && echo größe || cat err"""),
            new Way("a handler's path, and a variable that shells drop", """
                    post $S 1; cp "$(command -v printenv)" größe/printenv
                    env a.b=ü V=größe $T consume $S g --until-done --set max_deliveries=1 --shield -- größe/printenv V"""),
            new Way("a followed link", """
                    echo größe > größe/ü.log; ln -s größe/ü.log log
                    $T append $S --text --follow-file log 2> err & follower=$!
                    until get $TIDEMARK_URL/v1/streams/$S/events | grep -o größe; do
                      kill -0 $follower 2> /dev/null || { cat err; exit 1; }
                      sleep 0.1
                    done
                    kill $follower; wait $follower || :"""),
            new Way("the home directory", """
                    HOME=$D/größe $T token create a --admin --file='~/t' > /dev/null 2> err || cat err
                    [ -s größe/t ] && echo größe"""),
            new Way("a path in the configuration, and the tokens file", """
                    echo 'auth: { tokens_file: größe/t }' > c.yaml
                    $T token create a --read größe/ --config c.yaml > /dev/null 2> err || cat err
                    $T token list --file größe/t | grep -o größe"""),
            new Way("rules, tokens and the log of a server", """
                    printf 'auth: { tokens_file: t }\\nlog: { format: json }\\nmetrics: { streams: [größe] }\\n' > c.yaml
                    token=$($T token create a --write größe --metrics --file t 2> /dev/null)
                    serve --data data --config c.yaml
                    echo 1 | $T append größe --token $token > /dev/null
                    get $TIDEMARK_URL/metrics -H "Authorization: Bearer $token" | grep -o größe | head -n 1"""),
            new Way("the data directory, the bundled Redis, a tier, a backup and a restore", """
                    PATH=$D/größe:$PATH TIDEMARK_TIER_URL=file://$D/gr%C3%B6%C3%9Fe/tier serve --data größe/data
                    post %C3%BC größe; $T backup größe/backup > /dev/null 2> err || cat err
                    $T restore größe/backup --data größe/new > /dev/null 2> err || cat err
                    ls -d größe/data/redis größe/tier größe/new/archive > /dev/null; $T read ü --output data"""),
            new Way("a backup to read", """
                    post $S 1; $T backup b > /dev/null 2>&1; mv b größe
                    $T verify --backup größe/b > /dev/null && echo größe"""),
            new Way("a link to the data directory", """
                    ln -s größe data; serve --data data; post s größe; $T read s --output data"""),
            new Way("the working directory of a server", """
                    cd größe; serve; [ -d data/redis ] && echo größe"""),
            new Way("a folder of the PATH", "PATH=$D/größe:$PATH serve --data data; echo größe"),
            new Way("temporary files", """
                    post $S 1; JAVA_TOOL_OPTIONS=-Djava.io.tmpdir=$D/größe $T backup b > /dev/null 2> err && echo größe || cat err"""));

    @Test
    void theUsualWaysWithoutALocale() throws Exception {
        assertEquals(List.of(), faults("", QUICK));
    }

    @Nightly
    @ParameterizedTest
    @ValueSource(strings = {"", "LANG=xx_XX.UTF-8", "LC_ALL=C", "LC_ALL=POSIX", "LANG=C.UTF-8 LC_TIME=xx_XX.UTF-8"})
    void allWays(String locale) throws Exception {
        assertEquals(
                List.of(),
                faults(locale, Stream.concat(QUICK.stream(), OTHERS.stream()).toList()));
    }

    /** Such a locale decodes every byte, so nothing shows that it has garbled a text. */
    @Nightly
    @Test
    void allWaysInLatin1() throws Exception {
        Process localedef = new ProcessBuilder("localedef", "-i", "C", "-f", "ISO-8859-1", folder + "/latin")
                .inheritIO()
                .start();
        assertEquals(0, localedef.waitFor(), "localedef needs the package locales");
        allWays("LOCPATH=" + folder + " LC_ALL=latin");
    }

    private List<String> faults(String locale, List<Way> ways) throws Exception {
        List<String> faults = new ArrayList<>();
        for (Way way : ways) {
            String ofScript = run(Path.of("bin", "tidemark").toAbsolutePath().toString(), locale, way);
            if (!ofScript.equals("größe\n")) {
                faults.add("bin/tidemark, " + way.name() + ": " + ofScript);
            }
            String ofJar = run(String.join(" ", Command.command(List.of())), locale, way);
            if (!ofJar.equals("größe\n") && !ofJar.contains("this locale lacks; set LC_ALL=C.UTF-8")) {
                faults.add("java -jar, " + way.name() + ": " + ofJar);
            }
        }
        return faults;
    }

    private String run(String command, String locale, Way way) throws Exception {
        Path own = Files.createTempDirectory(folder, "");
        // This JVM may have no UTF-8 either, so all text goes through files, and the shell removes its own.
        Files.writeString(own.resolve("script"), "(\n" + PRELUDE + way.script() + "\n)\nrm -rf gr*e\n");
        ProcessBuilder builder = new ProcessBuilder("sh", "-c", "env " + locale + " sh script")
                .directory(own.toFile())
                .redirectErrorStream(true)
                .redirectOutput(own.resolve("said").toFile());
        builder.environment().keySet().removeIf(name -> name.matches("LANG.*|LC_.*"));
        builder.environment()
                .putAll(Map.of(
                        "T", command,
                        "D", own.toString(),
                        "S", UUID.randomUUID().toString(),
                        "TIDEMARK_URL", SERVER.url(),
                        // No classes are prepared below a file, which would take longer than the tests.
                        "XDG_CACHE_HOME", "/dev/null"));
        Process process = builder.start();
        boolean hasEnded = process.waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS);
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        assertTrue(hasEnded, way.name());
        return new String(Files.readAllBytes(own.resolve("said")), StandardCharsets.UTF_8);
    }
}
