package dev.tidemark.http;

import dev.tidemark.event.id.Problem;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The query of a list of streams.
 *
 * @param part text that the names must contain, ignoring case
 * @param limit greatest number of streams
 * @param withSeam true if each stream is shown with its seam
 * @param forBackup true if each stream is shown with the state that a backup compares
 */
public record ListQuery(NameRange range, String part, int limit, boolean withSeam, boolean forBackup) {
    static final int LIMIT_MAX = 1_000;
    private static final int LIMIT_DEFAULT = 100;

    /** @throws Problem bad request, naming the parameter that is wrong */
    public static ListQuery of(@Nullable String query) {
        Parameters parameters =
                Parameters.of(query, List.of("after", "contains", "limit", "seam", "backup", "prefix", "delimiter"));
        NameRange range = NameRange.of(parameters);
        if (range.withFolders() && parameters.text("contains") != null) {
            throw Problem.badParameter("delimiter", "parameters 'delimiter' and 'contains' exclude each other");
        }
        return new ListQuery(
                range,
                Objects.requireNonNullElse(parameters.text("contains"), ""),
                (int) parameters.number("limit", LIMIT_DEFAULT, 1, LIMIT_MAX),
                parameters.flag("seam", false),
                parameters.flag("backup", false));
    }
}
