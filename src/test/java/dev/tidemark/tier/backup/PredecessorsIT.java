package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.tier.S3Server;
import dev.tidemark.tier.backup.CopyScene.Read;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A tier in which an owner has noted whose segments of the shared queue it continues. The lags are the defaults.
 *
 * <p>With {@code -Dtidemark.release.jar}, that release checks the tier and takes it over, and today's build follows it.
 */
@Nightly
class PredecessorsIT {
    private static final String SUCCESSOR = System.getProperty("tidemark.release.jar", ServerProcess.jar());
    private static final Map<String, String> YOUNG = Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB");

    private final Map<String, List<String>> payloads = new TreeMap<>();
    private CopyScene scene;

    /** Runs a build as the tier's next owner, on an empty disk and an empty Redis. */
    private interface Owners {
        ServerProcess next(String jar) throws IOException;
    }

    @BeforeEach
    void makeScene(@TempDir Path dir) {
        scene = new CopyScene(dir);
    }

    private static ServerProcess start(String jar, Path data, Map<String, String> settings, String... flags) {
        List<String> words = new ArrayList<>(List.of("serve", "--port", "0"));
        words.addAll(List.of(flags));
        ServerProcess server = ServerProcess.launchJar(jar, data, settings, words.toArray(String[]::new));
        server.awaitReady();
        return server;
    }

    /** Appends to a stream that all owners share, and to one of this owner. */
    private void append(ServerProcess server, String owner) {
        for (String stream : List.of("all", "of-" + owner)) {
            String payload = Integer.toString(payloads.size());
            assertEquals(201, server.api().append(stream, List.of(payload)).status());
            payloads.computeIfAbsent(stream, name -> new ArrayList<>()).add(payload);
        }
    }

    private void assertHasAll(ServerProcess server) {
        payloads.forEach((stream, expected) -> {
            Waiting.await().until(() -> Read.of(server, stream).status() != 503);
            assertEquals(expected, List.copyOf(Read.of(server, stream).events().values()), stream);
        });
    }

    /** The second of three owners stores nothing, so the third names the first. */
    private void skipAnOwner(Owners owners, Path objects) throws IOException {
        try (ServerProcess first = owners.next(ServerProcess.jar())) {
            append(first, "first");
            first.terminate();
        }
        try (ServerProcess skipped = owners.next(ServerProcess.jar())) {
            skipped.kill();
        }
        try (ServerProcess third = owners.next(ServerProcess.jar())) {
            assertHasAll(third);
            append(third, "third");
            third.terminate();
        }
        List<Path> files = CopyScene.files(objects, "");
        assertTrue(files.stream().anyMatch(file -> file.getParent().endsWith("follows")), files::toString);
    }

    private void handOver(Owners owners) throws IOException {
        try (ServerProcess successor = owners.next(SUCCESSOR)) {
            assertHasAll(successor);
            append(successor, "successor");
            successor.terminate();
        }
        try (ServerProcess last = owners.next(ServerProcess.jar())) {
            assertHasAll(last);
            last.terminate();
        }
    }

    @Test
    void aServerVerifiesRestoresAndContinuesIt() throws IOException {
        Map<String, String> settings = new HashMap<>(YOUNG);
        settings.put("TIDEMARK_TIER_URL", scene.tierUrl());
        Owners owners = jar -> {
            Disk.deleteTree(scene.data());
            return start(jar, scene.data(), settings);
        };
        skipAnOwner(owners, scene.tier());

        String tier = scene.tier().toString();
        Command.ofJar(SUCCESSOR, List.of("verify", "--backup", tier)).succeeded();
        Command.ofJar(
                        SUCCESSOR,
                        List.of("restore", tier, "--data", scene.restored().toString()))
                .succeeded();
        try (ServerProcess restored = start(SUCCESSOR, scene.restored(), Map.of())) {
            assertHasAll(restored);
        }

        handOver(owners);
        CopyScene.verify(scene.tier()).succeeded();
    }

    @Test
    void aClusterTakesItOverFromABucket() throws IOException {
        try (S3Server s3 = S3Server.start();
                LocalCluster cluster = LocalCluster.of(scene.dir(), 1)
                        .with(YOUNG)
                        .with(S3Server.LOGIN)
                        .with(Map.of("TIDEMARK_TIER_URL", s3.url("owners")))) {
            Owners owners = jar -> {
                Disk.deleteTree(scene.data());
                cluster.replaceRedis();
                return start(jar, scene.data(), cluster.settings("node"), "--take-prefix");
            };
            skipAnOwner(owners, s3.objects());
            handOver(owners);

            ProcessBuilder command =
                    new ProcessBuilder(Command.command(List.of("verify", "--backup", s3.url("owners"))));
            command.environment().putAll(S3Server.LOGIN);
            try (ServerProcess verify = ServerProcess.of(scene.data(), command)) {
                verify.awaitEnd();
                assertEquals(0, verify.process().exitValue(), verify.log()::toString);
            }
        }
    }
}
