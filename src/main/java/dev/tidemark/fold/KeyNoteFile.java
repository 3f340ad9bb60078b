package dev.tidemark.fold;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.Points;
import dev.tidemark.stream.KeyNote;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link KeyNote} of an adopted stream, in a file beside {@code stream.json}. All calls block.
 *
 * <pre>
 * {"began":47,"owed":"1718000000123-4","uncounted_after":"1718000000100-0","may_go_on":true}
 * </pre>
 */
final class KeyNoteFile {
    private static final Logger LOG = LoggerFactory.getLogger(KeyNoteFile.class);

    private KeyNoteFile() {}

    /** Reads the file in a stream's folder. Null if the file is missing, or torn by a power loss. */
    static @Nullable KeyNote read(Path folder) throws IOException {
        Path file = folder.resolve(SharedQueue.NOTE_FILE);
        Points.pass();
        try {
            return parse(Files.readString(file));
        } catch (NoSuchFileException none) {
            return null;
        } catch (DecodeException | CharacterCodingException | ClassCastException | IllegalArgumentException torn) {
            LOG.warn("{} isn't used: {}", file, torn.toString());
            return null;
        }
    }

    static KeyNote parse(String text) {
        JsonObject json = new JsonObject(text);
        String uncounted = json.getString("uncounted_after");
        return new KeyNote(
                json.getLong("began", 0L),
                Position.ofEntryId(json.getString("owed", "")),
                uncounted == null ? null : Position.ofEntryId(uncounted),
                false,
                json.getBoolean("may_go_on", false));
    }

    static void write(Path folder, KeyNote note) throws IOException {
        Disk.replace(folder.resolve(SharedQueue.NOTE_FILE), text(note), false);
    }

    static String text(KeyNote note) {
        JsonObject json = new JsonObject()
                .put("began", note.began())
                .put("owed", note.owed().entryId());
        Position uncounted = note.uncountedAfter();
        if (uncounted != null) {
            json.put("uncounted_after", uncounted.entryId());
        }
        if (note.mayGoOn()) {
            json.put("may_go_on", true);
        }
        return json.encode() + "\n";
    }
}
