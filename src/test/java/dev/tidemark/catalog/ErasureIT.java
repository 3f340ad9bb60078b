package dev.tidemark.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.PayloadSearch;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Searches all files of a server for a deleted stream. */
class ErasureIT {
    private static final Set<String> EVERYWHERE = Set.of("data/archive", "data/redis", "tier");
    private static final Set<String> ARCHIVES = Set.of("data/archive", "tier");

    @TempDir
    Path dir;

    private static String secret(int seed) {
        byte[] bytes = new byte[4_000];
        new Random(seed).nextBytes(bytes);
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    /** A batch that compresses well, so that no file has a line of it as it is. */
    private static List<String> batch(String person) {
        return Collections.nCopies(20, '"' + (person + " lives at 7 Harbour Street. ").repeat(8) + '"');
    }

    /** The top folders with a file that has a part of the text. */
    private Set<String> places(String secret) throws IOException {
        return PayloadSearch.filesWith(dir, secret.substring(100, 200)).stream()
                .map(file -> file.toString().replaceFirst("(data/[^/]*|[^/]*).*", "$1"))
                .collect(Collectors.toSet());
    }

    private void awaitPlaces(String secret, Predicate<Set<String>> expected) {
        Waiting.await().ignoreExceptions().until(() -> places(secret), expected);
    }

    private ServerProcess start(String youngBytes) {
        return ServerProcess.start(
                dir.resolve("data"),
                Map.of(
                        "TIDEMARK_ARCHIVE_YOUNG_BYTES",
                        youngBytes,
                        "TIDEMARK_ERASE_WITHIN",
                        "4s",
                        "TIDEMARK_TIER_URL",
                        dir.resolve("tier").toUri().toString(),
                        "TIDEMARK_TIER_MAX_LAG",
                        "1s"));
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> all = Files.walk(dir)) {
            return all.filter(Files::isRegularFile).toList();
        }
    }

    @Test
    void noFileKeepsADeletedStream() throws IOException {
        Path tier = dir.resolve("tier");
        try (ServerProcess server = start("none")) {
            for (int i = 0; i < 2; i++) {
                server.api()
                        .append(
                                "person-" + i,
                                "application/octet-stream",
                                secret(i).getBytes(StandardCharsets.ISO_8859_1));
                server.api().fold("person-" + i);
            }
            awaitPlaces(secret(0), EVERYWHERE::equals);
            Path segment = files().stream()
                    .filter(file -> file.startsWith(tier.resolve("s/person-0"))
                            && file.toString().endsWith(".seg"))
                    .findFirst()
                    .orElseThrow();
            Files.copy(segment, segment.resolveSibling("cut-short.seg.part"));

            assertEquals(204, server.api().delete("person-0").status());
            awaitPlaces(secret(0), Set::isEmpty);
            Waiting.await().until(() -> Files.notExists(tier.resolve("s/person-0")));
            awaitPlaces(secret(1), places -> places.containsAll(ARCHIVES));
            server.assertCleanLog();
        }
    }

    @Test
    void noCompressedBlockKeepsAYoungStreamThatWasDeletedOrHasExpired() {
        try (ServerProcess server = start("64KiB")) {
            Api api = server.api();
            for (String person : List.of("deleted", "expires", "stays")) {
                assertEquals(201, api.append(person, batch(person)).status());
                assertEquals(200, api.fold(person).status());
                awaitPlaces(batch(person).get(0), EVERYWHERE::equals);
            }
            assertEquals(204, api.delete("deleted").status());
            assertEquals(200, api.put("expires", "{\"expire_after\":\"1s\"}").status());

            awaitPlaces(batch("deleted").get(0), Set::isEmpty);
            awaitPlaces(batch("expires").get(0), Set::isEmpty);
            awaitPlaces(batch("stays").get(0), places -> places.containsAll(ARCHIVES));
            server.assertCleanLog();
        }
    }
}
