package dev.tidemark.archive;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.runtime.YieldPoints;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/**
 * Renames a stream with its history, and creates a new, empty stream under the old name. Nothing is copied. The steps
 * have this order:
 *
 * <pre>
 *   1 mark    the file {@code renamed} in the stream's folder gets both new records; fsynced. This commits the renaming
 *   2 create  the new stream's folder and record
 *   3 record  the history's record gets the new name
 *   4 move    the history's folder
 *   5 forget  the file {@code renamed} is removed
 * </pre>
 *
 * <p>If the process is killed after step 1, the next start finishes the rest. The calls block; one thread.
 */
final class Renaming {
    static final String MARKER = "renamed";

    /** Index of the first step after the move, in {@link #steps}. */
    private static final int MOVED = 4;

    /** One step. Repeating it does no harm. */
    interface Step {
        void run() throws IOException;
    }

    private final Path root;
    private final StreamRecord history;
    private final StreamRecord next;
    private final Path from;
    private final Path to;

    /**
     * @param history the record that the old stream gets
     * @param next the record of the new stream, which has the old name
     */
    Renaming(Path root, StreamRecord history, StreamRecord next) {
        this.root = root;
        this.history = history;
        this.next = next;
        from = Archive.folderOf(
                root, new StreamId(next.id().name(), history.id().generation()));
        to = Archive.folderOf(root, history.id());
    }

    static boolean isMarkedIn(Path folder) {
        return Files.exists(folder.resolve(MARKER));
    }

    /** Finishes the renaming that a folder's marker file describes. */
    static void finish(Path root, Path folder) throws IOException {
        Renaming marked;
        try {
            JsonObject marker = new JsonObject(Files.readString(folder.resolve(MARKER)));
            marked = new Renaming(root, record(marker, "history"), record(marker, "next"));
        } catch (DecodeException | ClassCastException e) {
            throw new IOException("its file " + MARKER + " can't be understood: " + e.getMessage(), e);
        }
        List<Step> steps = marked.steps();
        // The marker is written, so skip step 1. If the folder has moved already, only the last step is left.
        for (Step step : steps.subList(folder.equals(marked.to) ? MOVED : 1, steps.size())) {
            step.run();
        }
    }

    private static StreamRecord record(JsonObject marker, String which) throws IOException {
        // The record's checksum covers its layout too.
        return RecordText.parse(marker.getJsonObject(which, new JsonObject()).encodePrettily());
    }

    List<Step> steps() {
        return List.of(this::writeMarker, this::create, this::record, this::move, this::forget);
    }

    private void writeMarker() throws IOException {
        JsonObject marker = new JsonObject()
                .put("history", new JsonObject(RecordText.file(history)))
                .put("next", new JsonObject(RecordText.file(next)));
        Disk.replace(from.resolve(MARKER), marker.encodePrettily() + "\n", true);
    }

    private void create() throws IOException {
        Path folder = Archive.folderOf(root, next.id());
        if (!Files.exists(folder.resolve(StreamRecords.FILE))) {
            Disk.createDirectories(folder);
            Disk.replace(folder.resolve(StreamRecords.FILE), RecordText.file(next), true);
        }
    }

    private void record() throws IOException {
        Disk.replace(from.resolve(StreamRecords.FILE), RecordText.file(history), true);
    }

    private void move() throws IOException {
        Disk.createDirectories(Disk.directoryOf(to));
        YieldPoints.pass();
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        Disk.REAL.forceDirectory(Disk.directoryOf(to));
        Disk.REAL.forceDirectory(Disk.directoryOf(from));
    }

    private void forget() throws IOException {
        Files.deleteIfExists(to.resolve(MARKER));
        Disk.REAL.forceDirectory(to);
    }
}
