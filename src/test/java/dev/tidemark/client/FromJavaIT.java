package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.RunningServer;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The program in {@code docs/java.md}, run as it says there: with the client's jar alone. */
class FromJavaIT {
    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    private static final String CLIENT_JAR = "target/tidemark-client.jar";

    @Test
    void theClientsJarNeedsNothingButTheJdk() throws Exception {
        StringWriter out = new StringWriter();
        PrintWriter to = new PrintWriter(out);
        ToolProvider.findFirst("jdeps").orElseThrow().run(to, to, "-verbose:package", CLIENT_JAR);
        List<String> missing = out.toString()
                .lines()
                // Nobody needs annotations at run time.
                .filter(line -> line.startsWith(" ") && line.endsWith("not found") && !line.contains("org.jspecify."))
                .toList();
        assertTrue(out.toString().contains("java.net.http"), out.toString());
        assertEquals(List.of(), missing);
        String pom = Files.readString(Path.of("target/tidemark-client.pom"));
        assertFalse(pom.contains("<dependency>") || pom.contains("<parent>") || pom.contains("@VERSION@"), pom);
    }

    @Test
    @Timeout(Waiting.TEST_DEADLINE_S)
    void whatTheDocumentShowsRunsAndDoesWhatItSays(@TempDir Path folder) throws Exception {
        String document = Files.readString(Path.of("docs/java.md"));
        assertTrue(document.contains("java -cp target/tidemark-client.jar FromJava.java"));
        String program = document.split("```java\n")[1].split("```")[0];
        assertTrue(program.contains("http://127.0.0.1:8440"));
        Path source = folder.resolve("FromJava.java");
        Files.writeString(source, program.replace("http://127.0.0.1:8440", SERVER.url()));
        Process running = new ProcessBuilder(ServerProcess.java(), "-cp", CLIENT_JAR, source.toString())
                .redirectErrorStream(true)
                .start();
        String out = new String(running.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertTrue(running.waitFor(Waiting.DEADLINE_S, TimeUnit.SECONDS), out);
        assertEquals(0, running.exitValue(), out);
        List<String> lines = out.lines().toList();
        assertTrue(lines.get(0).matches("tail EVT\\w{11} 1"), out);
        assertTrue(lines.get(1).matches("tail EVT\\w{11} two"), out);
        assertEquals("all 3", lines.get(2), out);
        assertEquals("after {\"hello\":\"subscriber\"}", lines.get(3), out);
        assertTrue(lines.get(4).matches("resume with \\S+"), out);
        assertEquals(5, lines.size(), out);
    }
}
