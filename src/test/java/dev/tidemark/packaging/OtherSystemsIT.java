package dev.tidemark.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.runtime.OperatingSystem;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The jar as on macOS and Windows, whose differences are imitated on Linux. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class OtherSystemsIT {
    private static final String MAC = "-D" + OperatingSystem.IMITATED + "=Mac";
    private static final String WINDOWS = "-D" + OperatingSystem.IMITATED + "=Windows";

    @TempDir
    Path dir;

    @Test
    void theJarHasTheBinariesForBothProcessorsOfMacs() throws IOException {
        try (ZipFile jar = new ZipFile(ServerProcess.jar())) {
            for (String name : List.of(
                    "redis-server-.*-darwin-arm64",
                    "redis-server-.*-darwin-amd64",
                    "darwin/aarch64/libzstd-jni.*",
                    "darwin/x86_64/libzstd-jni.*",
                    "jni/Darwin/libjffi.*",
                    "jnr/constants/platform/darwin/Errno.class")) {
                assertTrue(jar.stream().anyMatch(entry -> entry.getName().matches(name)), name);
            }
        }
    }

    @Test
    void aServerWithoutProcSetsidAndEpoll() throws Exception {
        Path sysctl = Files.writeString(dir.resolve("sysctl"), """
                #!/bin/sh
                [ "$*" = '-n kern.bootsessionuuid' ] && echo 0A1B2C3D-0000-4000-8000-00000000000F
                """);
        assertTrue(sysctl.toFile().setExecutable(true));
        try (ServerProcess killed = onMac("data")) {
            TidemarkClient.at(killed.url()).producer("s").append(NewEvent.json("\"\u009b\""));
            long redis = killed.redis().orElseThrow().pid();
            assertEquals(Long.toString(redis), session(Files.readString(Path.of("/proc/" + redis + "/stat"))));
            killed.kill();
            killed.killRedis();
            try (ServerProcess server = onMac("data")) {
                assertTrue(TidemarkClient.at(server.url()).tail("s", 10).complete(), "a kill is no power loss");
                commandsWorkWith(server.url());
                server.assertCleanLog();
            }
        }
    }

    private ServerProcess onMac(String data) {
        return ServerProcess.startJvm(
                dir.resolve(data),
                Map.of("PATH", dir + ":" + System.getenv("PATH"), "TIDEMARK_REDIS_FSYNC", "no"),
                List.of(MAC, "-Dio.netty.transport.noNative=true", "-Xmx256m"));
    }

    private static String session(String stat) {
        return stat.split(" ", -1)[5];
    }

    private static void commandsWorkWith(String url) throws IOException {
        String tail = " tail s --output data --url " + url;
        assertEquals("\"\u009b\"", run(jar(MAC) + tail));
        assertEquals("\"\\u009b\"", run(jar(MAC + " -Dtidemark.terminals=1") + tail));
        assertEquals(
                "\"\\u009b\"",
                run(Program.SCRIPT.path() + " -qec '" + jar(WINDOWS) + tail + " 2>/dev/null' /dev/null"));

        TidemarkClient.at(url).producer("s").finish("done");
        String stat =
                run(jar(MAC) + " consume s shielded --shield --url " + url + " -- cat /proc/self/stat 2>/dev/null");
        assertTrue(stat.startsWith(session(stat) + " (cat)"), stat);
    }

    @Test
    void onWindowsTheServerNamesWsl() throws IOException {
        String said = run(jar(WINDOWS) + " serve --port 0 --data " + dir);
        assertTrue(said.contains("WSL 2"), said);
    }

    private static String jar(String properties) {
        return String.join(" ", Command.command(List.of())).replace(" -jar ", " " + properties + " -jar ");
    }

    private static String run(String line) throws IOException {
        Process shell = new ProcessBuilder("timeout", "" + Waiting.DEADLINE_S, "sh", "-c", line)
                .redirectErrorStream(true)
                .start();
        String printed = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        assertNotEquals(124, shell.onExit().join().exitValue(), "timed out: " + line);
        return printed;
    }
}
