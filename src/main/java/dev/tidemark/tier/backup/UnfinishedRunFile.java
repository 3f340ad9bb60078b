package dev.tidemark.tier.backup;

import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The marker file that lists the streams which a backup's last run hasn't completed. A run writes the file before it
 * copies, and removes it when all streams are complete. Each line has a stream's folder, a tab, and the stream's name.
 * Calls block.
 */
public final class UnfinishedRunFile {
    private static final String FILE = "unfinished-run.txt";
    private static final int NAMED_MAX = 100;

    private UnfinishedRunFile() {}

    public static boolean isIn(ObjectStore backup) throws IOException {
        return !backup.list(FILE).isEmpty();
    }

    /** Replaces the list of incomplete streams; an empty list removes the file. */
    public static void write(ObjectStore backup, Collection<StreamId> streams) throws IOException {
        if (streams.isEmpty()) {
            backup.delete(FILE);
            return;
        }
        String lines = streams.stream()
                .map(stream ->
                        StreamObjects.of(stream).folder() + "\t" + stream.name().value() + "\n")
                .collect(Collectors.joining());
        backup.putText(FILE, lines, Files.createTempFile("tidemark", ".txt"));
    }

    /**
     * The streams that the last run hasn't completed.
     *
     * @param missing the names of those that the backup lacks altogether
     * @param older the names of the others
     * @param generations the generations of the others
     */
    public record Unfinished(List<String> missing, List<String> older, Set<Generation> generations) {
        public String warning() {
            return "warning: the last run of this backup was interrupted or incomplete"
                    + named("missing streams", missing) + named("streams that may lack events or groups", older);
        }
    }

    /** Reads the file; empty if the last run was complete. */
    public static Optional<Unfinished> read(ObjectStore backup) throws IOException {
        List<ObjectStore.Stored> listed = backup.list(FILE);
        if (listed.isEmpty()) {
            return Optional.empty();
        }
        Set<StreamObjects> recorded = backup.list(StreamObjects.ROOT).stream()
                .map(ObjectStore.Stored::name)
                .filter(StreamObjects::isRecord)
                .map(StreamObjects::owning)
                .collect(Collectors.toSet());
        Unfinished streams = new Unfinished(new ArrayList<>(), new ArrayList<>(), new HashSet<>());
        StreamObjects.text(backup, listed.get(0))
                .lines()
                .map(line -> line.split("\t", 2))
                .forEach(parts -> {
                    StreamObjects folder = new StreamObjects(parts[0]);
                    boolean isThere = recorded.contains(folder);
                    (isThere ? streams.older : streams.missing).add(Problem.visible(parts[parts.length - 1]));
                    if (isThere) {
                        Optional.ofNullable(folder.generation()).ifPresent(streams.generations::add);
                    }
                });
        return Optional.of(streams);
    }

    private static String named(String what, List<String> names) {
        String more = names.size() > NAMED_MAX ? " and " + (names.size() - NAMED_MAX) + " more in " + FILE : "";
        return names.isEmpty()
                ? ""
                : "; " + what + ": " + String.join(", ", names.subList(0, Math.min(NAMED_MAX, names.size()))) + more;
    }
}
