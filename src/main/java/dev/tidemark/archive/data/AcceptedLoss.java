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
 * The marker file by which {@code restore --accept-loss} asks the first start not to record a gap where the backup
 * ends. The marker expires with the first reservation of ids, so it never hides a later loss. Older versions ignore it,
 * and record the gap. Calls block.
 *
 * @param except the streams whose end the backup has lost, and that get the gap anyway. Each is a line of the file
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
        try {
            Files.deleteIfExists(file(data));
        } catch (IOException e) {
            throw Disk.failed(file(data) + " can't be removed", e);
        }
    }

    private static Path file(DataDirectory data) {
        return data.path().resolve(FILE);
    }
}
