package dev.tidemark.search;

import dev.tidemark.event.filter.KeyPath;

/**
 * The parameter {@code newest_by} of a read, with the indexes that serve it.
 *
 * @param path a valid {@link KeyPath}, as it was written
 */
public record NewestBy(String path, KeyIndexes indexes) {
    public static final String PARAMETER = "newest_by";

    /** @throws Problem bad request, if the path is wrong */
    public NewestBy {
        var unused = KeyPath.parse(PARAMETER, path);
    }
}
