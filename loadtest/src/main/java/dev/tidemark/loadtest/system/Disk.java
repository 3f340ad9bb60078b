package dev.tidemark.loadtest.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Space that files take. */
public final class Disk {
    private static final int TRIES_MAX = 3;

    private Disk() {}

    /** Bytes of the blocks that a directory has on disk, so holes of sparse files don't count. 0 if it isn't there. */
    public static long usedBytes(Path directory) throws IOException, InterruptedException {
        for (int tries = 1; Files.isDirectory(directory); tries++) {
            try {
                String output = Programs.output(List.of("du", "-sk", directory.toString()));
                return 1024 * Long.parseLong(output.split("\\s", 2)[0]);
            } catch (IOException aFileWentAway) {
                if (tries == TRIES_MAX) {
                    throw aFileWentAway;
                }
            }
        }
        return 0;
    }

    /** A directory, and all files and directories below it. Nothing may change them meanwhile. */
    public static List<Path> inodes(Path directory) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            return all.toList();
        }
    }
}
