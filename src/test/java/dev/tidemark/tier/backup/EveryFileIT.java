package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.support.Command;
import dev.tidemark.support.Seed;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.build.Nightly;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Spoils each file and folder of a server's data directory, tier and backup in turn. Then reads, backs up, verifies,
 * restores, and starts from the tier. Each event must be there or in a gap, or a command must fail and name the file.
 *
 * <p>By default, a sample of the cases runs. {@code -Dtidemark.files=REGEX} runs all cases whose names match, such as
 * {@code .*} or {@code CUT tier/.*}. With {@code -Dtidemark.release.jar}, that release writes the data, and today's
 * build meets it.
 */
@Nightly
class EveryFileIT {
    private static final int SAMPLE_OF_EACH_COPY = 2;

    /** A flipped or cut sparse file must lose a byte that it uses. All these lie at its beginning. */
    private static final int USED_BYTES_MAX = 1 << 20;

    private enum Fault {
        REMOVE,
        EMPTY,
        CUT,
        FLIP
    }

    /** @param path below the folder with the three copies */
    private record Case(Fault fault, Path path) {
        String copy() {
            return path.getName(0).toString();
        }

        /** True if the path holds events or records of a stream, or of its groups. */
        boolean concerns(String stream) {
            String name = path.getNameCount() > 2 ? path.getName(2).toString() : "";
            boolean isOfOne = name.matches("long|moved|gone|jobs|young|tiny|mixed|.1fgroups.2fjobs");
            return !isOfOne || name.endsWith(stream.equals("mail") ? "jobs" : stream);
        }

        @Override
        public String toString() {
            return fault + " " + path;
        }
    }

    @TempDir
    Path dir;

    private SpoiledServer server;

    @TestFactory
    Stream<DynamicTest> eachEventIsThereOrReported() throws IOException {
        Path original = Files.createDirectory(dir.resolve("original"));
        server = SpoiledServer.build(
                new CopyScene(original), System.getProperty("tidemark.release.jar", ServerProcess.jar()));
        String wanted = System.getProperty("tidemark.files");
        List<Case> chosen = new ArrayList<>();
        for (String copy : List.of("data", "tier", "backup")) {
            List<Case> all = cases(original, copy);
            if (wanted == null) {
                // Only the streams' files, whose order is the same in each run.
                all.removeIf(one -> !one.path.toString().matches("\\w+/(archive|s)/(long|jobs)/.*\\.(cq4|seg|json)"));
                Collections.shuffle(all, new Random(Seed.value()));
                chosen.addAll(all.subList(0, SAMPLE_OF_EACH_COPY));
            } else {
                all.stream().filter(one -> one.toString().matches(wanted)).forEach(chosen::add);
            }
        }
        return chosen.stream()
                .map(one -> DynamicTest.dynamicTest(
                        one.toString(), () -> assertDoesNotThrow(() -> run(one), one.toString())));
    }

    private static List<Case> cases(Path original, String copy) throws IOException {
        List<Case> cases = new ArrayList<>();
        try (Stream<Path> all = Files.walk(original.resolve(copy))) {
            for (Path path : all.sorted().toList()) {
                boolean hasBytes = Files.isRegularFile(path) && Files.size(path) > 0;
                Stream.of(Fault.values())
                        .filter(fault ->
                                hasBytes || fault == Fault.REMOVE || (fault == Fault.EMPTY && Files.isDirectory(path)))
                        .forEach(fault -> cases.add(new Case(fault, original.relativize(path))));
            }
        }
        return cases;
    }

    private static void spoil(Path path, Fault fault) throws IOException {
        if (fault == Fault.REMOVE || Files.isDirectory(path)) {
            Disk.deleteTree(path);
            if (fault == Fault.EMPTY) {
                Files.createDirectory(path);
            }
            return;
        }
        byte[] bytes;
        try (InputStream in = Files.newInputStream(path)) {
            bytes = in.readNBytes(USED_BYTES_MAX);
        }
        int[] used =
                IntStream.range(0, bytes.length).filter(at -> bytes[at] != 0).toArray();
        int at = used.length == 0 ? 0 : used[new Random(Seed.value() + fault.ordinal()).nextInt(used.length)];
        switch (fault) {
            case FLIP -> CopyScene.flip(path, at);
            default -> CopyScene.cut(path, fault == Fault.CUT ? at : 0);
        }
    }

    private void run(Case one) throws Exception {
        CopyScene scene = server.copyTo(dir.resolve("spoiled"));
        spoil(scene.dir().resolve(one.path), one.fault);
        switch (one.copy()) {
            case "data" -> {
                serveAndBackUp(scene, one);
                // Whatever the server has done meanwhile, the tier must still have every event.
                assertEquals(Set.of(), startFromTier(scene));
            }
            case "tier" -> {
                if (!isUnlistedEnd(one)) {
                    verifyAndRestore(scene, scene.tier(), one, true);
                    Disk.deleteTree(scene.data());
                    serveAndBackUp(scene, one);
                }
                if (one.concerns("moved") || isUnlistedEnd(one)) {
                    serveOldDirectory(one);
                }
            }
            default -> {
                if (!isUnlistedEnd(one)) {
                    verifyAndRestore(scene, scene.backup(), one, true);
                }
                // The next run repairs the backup, or it still fails.
                try (ServerProcess running = scene.start(SpoiledServer.settings(scene))) {
                    var unused = scene.backUp(running);
                }
                verifyAndRestore(scene, scene.backup(), one, true);
            }
        }
    }

    /**
     * True if a copy of a release without lists loses a stream's newest segment or record. Only the server can show that,
     * as failures.md says.
     */
    private boolean isUnlistedEnd(Case one) throws IOException {
        Path copy = server.original().dir().resolve(one.copy());
        Path spoiled = server.original().dir().resolve(one.path);
        if (Files.exists(copy.resolve("contents")) || (one.fault != Fault.REMOVE && !Files.isDirectory(spoiled))) {
            return false;
        }
        // By stream, generation and kind of object. Names rise.
        Map<Path, Path> newest = new HashMap<>();
        CopyScene.files(copy.resolve("s"), "")
                .forEach(file -> newest.put(copy.relativize(file).subpath(0, 4), file));
        return newest.values().stream().anyMatch(file -> file.startsWith(spoiled));
    }

    /** The old directory needs the tier for its moved files. Its server must keep the segments that are left of these. */
    private void serveOldDirectory(Case one) throws Exception {
        CopyScene scene = server.copyTo(dir.resolve("spoiled"));
        spoil(scene.dir().resolve(one.path), one.fault);
        Path folder = scene.tier().resolve("s/moved");
        List<Path> segments = Files.exists(folder) ? CopyScene.files(folder, ".seg") : List.of();
        serveAndBackUp(scene, one);
        // The newest segment may be replaced by a longer one.
        segments.stream()
                .limit(Math.max(0, segments.size() - 1))
                .forEach(segment -> assertTrue(Files.exists(segment), segment + " is gone"));
    }

    /** Starts a server, reads, and makes a new backup. A start that fails must name the cause. */
    private void serveAndBackUp(CopyScene scene, Case one) throws IOException {
        Disk.deleteTree(scene.backup());
        try (ServerProcess running = launch(scene, one)) {
            if (running == null) {
                return;
            }
            if (isEmptyTier(one)) {
                return;
            }
            assertOthersAreWhole(one, server.check(running, stream -> false));
            assertTrue(scene.backUp(running).exit() <= 1);
            running.terminate();
        }
        verifyAndRestore(scene, scene.backup(), one, false);
    }

    /** An empty tier is a new one. Nothing shows a new server that it was used before. */
    private static boolean isEmptyTier(Case one) {
        return one.path.toString().equals("tier");
    }

    private Set<String> startFromTier(CopyScene scene) throws IOException {
        Disk.deleteTree(scene.data());
        try (ServerProcess running = scene.start(SpoiledServer.settings(scene))) {
            return server.check(running, stream -> false);
        }
    }

    /** Null if the start is refused. */
    private static ServerProcess launch(CopyScene scene, Case one) throws IOException {
        ServerProcess running =
                ServerProcess.launch(scene.data(), CopyScene.settings(SpoiledServer.settings(scene)), List.of());
        try {
            running.awaitReady();
            return running;
        } catch (IllegalStateException refused) {
            running.close();
            assertNames(one, String.join("\n", running.log()));
            return null;
        }
    }

    /** @param isSpoiled true if the copy itself has the fault, so that a failing command must name the file */
    private void verifyAndRestore(CopyScene scene, Path copy, Case one, boolean isSpoiled) throws IOException {
        Command verify = CopyScene.verify(copy);
        Command restore = scene.restore(copy);
        String said = restore.text() + restore.err();
        assertTrue(verify.exit() != 0 || restore.exit() == 0, said);
        for (Command command : List.of(verify, restore)) {
            assertTrue(command.exit() <= 1, command::err);
            if (command.exit() != 0 && isSpoiled) {
                assertNames(one, command.text() + command.err());
            }
        }
        if (!restore.text().contains(" restored")) {
            assertTrue(one.concerns("long") && one.concerns("jobs"), said);
            return;
        }
        try (ServerProcess restored = ServerProcess.start(scene.restored())) {
            // Only the spoiled file had these records.
            if (restore.exit() != 0 && isSpoiled && said.contains("repeat their last erasures and deletions")) {
                server.repeatRemovalsOfYoungStreams(restored);
            }
            Set<String> lacking = server.check(restored, stream -> restore.exit() != 0 && one.concerns(stream));
            assertOthersAreWhole(one, lacking);
            assertTrue(
                    !isSpoiled || restore.exit() != 0 || lacking.isEmpty(), () -> lacking + " aren't whole: " + said);
        }
    }

    private static void assertOthersAreWhole(Case one, Set<String> lacking) {
        lacking.forEach(stream -> assertTrue(one.concerns(stream), stream + " isn't whole"));
    }

    /** A message names the file, a file in the folder, or the folder of a file whose name it can't know. */
    private static void assertNames(Case one, String message) {
        String name = one.path.getFileName().toString();
        boolean isWholeCopy = one.path.getNameCount() == 1;
        assertTrue(
                isWholeCopy
                        || message.contains(name)
                        || (one.fault == Fault.REMOVE
                                && message.contains(one.path.getParent().getFileName() + "/")),
                () -> name + " isn't in: " + message);
    }
}
