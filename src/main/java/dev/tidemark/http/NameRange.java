package dev.tidemark.http;

import dev.tidemark.event.Limits;
import dev.tidemark.event.id.Problem;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The names of streams that a list covers.
 *
 * @param prefix beginning of the names; may be empty
 * @param after name or folder after which the page begins; empty to begin with the first
 * @param withFolders true if names with a '/' after the prefix are listed once, as a folder: their beginning through that '/'
 */
public record NameRange(String prefix, String after, boolean withFolders) {
    /** A suffix that sorts after the rest of any name. Its character takes three bytes in UTF-8. */
    private static final String HIGHEST =
            String.valueOf(Character.MAX_VALUE).repeat(Limits.STREAM_NAME_BYTES_MAX / 3 + 1);

    /** @throws Problem bad request, naming the parameter that is wrong */
    public static NameRange of(Parameters parameters) {
        String prefix = Objects.requireNonNullElse(parameters.text("prefix"), "");
        int bytes = prefix.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > Limits.STREAM_NAME_BYTES_MAX) {
            throw Problem.badParameter(
                    "prefix",
                    "parameter 'prefix' has " + bytes + " bytes; allowed are " + Limits.STREAM_NAME_BYTES_MAX);
        }
        return new NameRange(
                prefix,
                Objects.requireNonNullElse(parameters.text("after"), ""),
                !parameters.choice("delimiter", "", "/").isEmpty());
    }

    /** The prefixes of the names that are in this range and that a caller may read. */
    public List<String> within(List<String> readable) {
        return readable.stream()
                .map(allowed -> prefix.startsWith(allowed) ? prefix : allowed)
                .filter(narrowed -> narrowed.startsWith(prefix))
                .toList();
    }

    /** The folder that stands for a name; null if the name is listed itself. */
    public @Nullable String folderOf(String name) {
        int slash = withFolders && name.startsWith(prefix) ? name.indexOf('/', prefix.length()) : -1;
        return slash < 0 ? null : name.substring(0, slash + 1);
    }

    /** The {@code after} of a flat list that skips a name, with the rest of its folder. */
    public String past(String name) {
        String folder = folderOf(name);
        return folder == null ? name : folder + HIGHEST;
    }
}
