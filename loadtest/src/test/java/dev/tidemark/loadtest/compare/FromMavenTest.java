package dev.tidemark.loadtest.compare;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.compare.measure.Job;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The properties of {@code mvn verify} as options of the comparison. */
class FromMavenTest {
    @Test
    void everyPropertyReachesTheComparison(@TempDir Path folder) throws IOException {
        Path jar = Files.createFile(folder.resolve("other.jar"));
        Properties properties = new Properties();
        properties.setProperty("jar", jar.toString());
        properties.setProperty("data", folder.toString());
        properties.setProperty("rounds", "2");
        properties.setProperty("seconds", "7");
        properties.setProperty("jobs", "append, tail");
        properties.setProperty("serverArgs", "--config  everysec.yaml");

        CompareOptions options =
                CommandLine.parse(FromMaven.arguments(properties).toArray(String[]::new));

        assertEquals(Set.of(Job.APPEND_BATCHES, Job.TAIL, Job.TAIL_LATENCY), options.jobs());
        assertEquals(List.of("tidemark", "redis"), options.peers());
        assertEquals(2, options.rounds());
        assertEquals(7, options.times().seconds());
        assertEquals(jar, options.server().jar());
        assertEquals(folder, options.server().parent());
        assertEquals(List.of("--config", "everysec.yaml"), options.server().arguments());
    }
}
