package dev.tidemark.archive.queue;

import dev.tidemark.archive.format.RollFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the damage that a read or a check has found inside a roll file, so that health names the file after a
 * restart too. A note is a text file beside the roll file, with the suffix {@code .fault}. Notes are only for
 * operators, so no call fails. The calls block.
 */
public final class DamageNotes {
    private static final Logger LOG = LoggerFactory.getLogger(DamageNotes.class);
    private static final String SUFFIX = ".fault";

    private final ArchiveFolder folder;

    public DamageNotes(ArchiveFolder folder) {
        this.folder = folder;
    }

    private Path noteOf(String file) {
        return folder.path().resolve(file + SUFFIX);
    }

    /** Writes a note, unless the file has one. */
    public void add(String file, String what) {
        // The lock keeps the note out of a folder that is being deleted.
        if (folder.removals().enter()) {
            try {
                if (!Files.exists(noteOf(file)) && Files.exists(folder.path().resolve(file))) {
                    Files.writeString(noteOf(file), what + "\n");
                }
            } catch (IOException e) {
                LOG.debug("{} can't be written", noteOf(file), e);
            } finally {
                folder.removals().leave();
            }
        }
    }

    public void remove(String file) {
        try {
            Files.deleteIfExists(noteOf(file));
        } catch (IOException e) {
            LOG.debug("{} can't be removed", noteOf(file), e);
        }
    }

    /** The notes, by the names of their roll files. Removes those whose files are gone. */
    public Map<String, String> all() {
        Map<String, String> notes = new TreeMap<>();
        for (String name : folder.names()) {
            if (name.endsWith(RollFiles.SUFFIX + SUFFIX)) {
                String file = name.substring(0, name.length() - SUFFIX.length());
                if (Files.exists(folder.path().resolve(file))) {
                    read(file, notes);
                } else {
                    remove(file);
                }
            }
        }
        return notes;
    }

    private void read(String file, Map<String, String> notes) {
        try {
            String what = new String(Files.readAllBytes(noteOf(file)), StandardCharsets.UTF_8).strip();
            notes.put(file, what.isEmpty() ? "is damaged" : what);
        } catch (IOException e) {
            LOG.debug("{} can't be read", noteOf(file), e);
        }
    }
}
