package dev.tidemark.tier.backup;

import dev.tidemark.tier.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

/**
 * The time up to which the server of a backup trusted its clock. A restored server measures {@code retention_max_pause} from there. A backup
 * has the file only while the server reports that time, because its clock or its ids are far ahead. Calls block.
 */
public final class LastRunFile {
    private static final String FILE = "last-run.txt";
    private static final int BYTES_MAX = 32;

    private LastRunFile() {}

    /** @param lastRunMs 0 removes the file */
    public static void write(ObjectStore backup, long lastRunMs) throws IOException {
        if (lastRunMs == 0) {
            backup.delete(FILE);
        } else {
            backup.putText(FILE, lastRunMs + "\n", Files.createTempFile("tidemark", ".txt"));
        }
    }

    /** The file's content; empty if there is none. */
    public static byte[] read(ObjectStore backup) throws IOException {
        List<ObjectStore.Stored> listed = backup.list(FILE);
        return listed.isEmpty()
                ? new byte[0]
                : backup.get(listed.get(0).name(), 0, (int)
                        Math.min(BYTES_MAX, listed.get(0).bytes()));
    }
}
