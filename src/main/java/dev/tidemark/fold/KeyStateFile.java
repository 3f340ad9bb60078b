package dev.tidemark.fold;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.shared.SharedQueue;
import dev.tidemark.event.id.Position;
import dev.tidemark.runtime.YieldPoints;
import dev.tidemark.stream.AdoptedKeyState;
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
 * The {@link AdoptedKeyState} of an adopted stream, in a file beside {@code stream.json}. All calls block.
 *
 * <pre>
 * {"began":47,"owed":"1718000000123-4","uncounted_after":"1718000000100-0","may_go_on":true}
 * </pre>
 *
 * <p>{@code began} is the ordinal before the stream's first entry. {@code owed} is an entry that the key had, and that
 * is lost if neither the archive nor Redis has it. Entries above {@code uncounted_after} may have been deleted without
 * being counted yet. {@code may_go_on} is true if readers may have got entries above {@code owed}.
 */
final class KeyStateFile {
    private static final Logger LOG = LoggerFactory.getLogger(KeyStateFile.class);

    private KeyStateFile() {}

    /** Reads the file in a stream's folder. Null if the file is missing, or torn by a power loss. */
    static @Nullable AdoptedKeyState read(Path folder) throws IOException {
        Path file = folder.resolve(SharedQueue.KEY_STATE_FILE);
        YieldPoints.pass();
        try {
            return parse(Files.readString(file));
        } catch (NoSuchFileException none) {
            return null;
        } catch (DecodeException | CharacterCodingException | ClassCastException | IllegalArgumentException torn) {
            LOG.warn("{} isn't used: {}", file, torn.toString());
            return null;
        }
    }

    static AdoptedKeyState parse(String text) {
        JsonObject json = new JsonObject(text);
        String uncounted = json.getString("uncounted_after");
        return new AdoptedKeyState(
                json.getLong("began", 0L),
                Position.ofEntryId(json.getString("owed", "")),
                uncounted == null ? null : Position.ofEntryId(uncounted),
                false,
                json.getBoolean("may_go_on", false));
    }

    static void write(Path folder, AdoptedKeyState keyState) throws IOException {
        Disk.replace(folder.resolve(SharedQueue.KEY_STATE_FILE), text(keyState), false);
    }

    static String text(AdoptedKeyState keyState) {
        JsonObject json = new JsonObject()
                .put("began", keyState.began())
                .put("owed", keyState.owed().entryId());
        Position uncounted = keyState.uncountedAfter();
        if (uncounted != null) {
            json.put("uncounted_after", uncounted.entryId());
        }
        if (keyState.mayContinue()) {
            json.put("may_go_on", true);
        }
        return json.encode() + "\n";
    }
}
