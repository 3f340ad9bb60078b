package dev.tidemark.archive.data;

import dev.tidemark.event.id.Generation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The marker file that {@code restore --accept-loss} leaves in a data directory. Calls block.
 *
 * <p>A backup lacks the events that came after it. So the first start after a restore normally records a gap at the end
 * of each stream. This marker asks that start to record none. The marker is ignored once a server has written its
 * reservation of ids, so it never hides a later loss. Older versions always ignore it, and record the gap.
 *
 * @param except the streams that get the gap anyway, because the backup itself has lost their end. Each is a line of
 *     the file
 */
public record AcceptedLoss(Set<Generation> except) {
    private static final String FILE = "accepted-loss";

    public void write(DataDirectory data) throws IOException {
        Disk.replace(
                file(data),
                except.stream().map(stream -> stream + "\n").sorted().collect(Collectors.joining()),
                true);
    }

    /** Reads the marker. Null if there is none, or if a server has already run in this directory. */
    public static @Nullable AcceptedLoss in(DataDirectory data) {
        try {
            Set<Generation> except = Files.readAllLines(file(data)).stream()
                    .map(Generation::parseOrNull)
                    .filter(Objects::nonNull)
                    .collect(Collectors.toSet());
            return data.reservation().read() == null ? new AcceptedLoss(except) : null;
        } catch (NoSuchFileException e) {
            return null;
        } catch (IOException e) {
            throw Disk.failed(file(data) + " can't be read", e);
        }
    }

    public static void remove(DataDirectory data) {
        Disk.delete(file(data));
    }

    private static Path file(DataDirectory data) {
        return data.path().resolve(FILE);
    }
}
