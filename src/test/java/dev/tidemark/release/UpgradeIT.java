package dev.tidemark.release;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Smoke;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A data directory from before the first release, with the numbers from 1 to 1,000 in each stream. {@code SamplesIT} has the releases. */
@Smoke
class UpgradeIT {
    @TempDir
    Path folder;

    static List<Path> releases() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("src/test/resources/releases"))) {
            return files.filter(file -> file.toString().endsWith(".tar.gz"))
                    .sorted()
                    .toList();
        }
    }

    @ParameterizedTest
    @MethodSource("releases")
    void whatAReleaseHasWrittenStaysReadableAndGoesOn(Path release) throws Exception {
        Process tar = new ProcessBuilder("tar", "-xzf", release.toString(), "-C", folder.toString())
                .inheritIO()
                .start();
        assertEquals(0, tar.waitFor());
        List<String> numbers =
                IntStream.rangeClosed(1, 1_001).mapToObj(String::valueOf).toList();
        try (ServerProcess server = ServerProcess.start(folder.resolve("data"))) {
            Api api = server.api();
            for (String stream : List.of("plain", "striped")) {
                assertEquals(numbers.subList(0, 1_000), api.payloads(Api.stream(stream) + "/events"));
                assertEquals(201, api.append(stream, List.of("1001")).status());
                assertEquals(200, api.fold(stream).status());
                assertEquals(numbers, api.payloads(Api.stream(stream) + "/events"));
            }
            Command verified = Command.against(server.url(), "verify");
            assertEquals(0, verified.exit(), verified::text);
            server.assertCleanLog();
        }
    }
}
