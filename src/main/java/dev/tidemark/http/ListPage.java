package dev.tidemark.http;

import dev.tidemark.ingest.Ingest;
import dev.tidemark.ingest.StreamInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A page of the list of this server's streams. A folder costs one look-up, however many streams it has.
 *
 * @param next the last name or folder; null if no page follows
 */
record ListPage(
        List<StreamInfo> streams,
        List<String> folders,
        @Nullable String next) {

    /**
     * Builds the page for a query.
     *
     * @param readable prefixes of the streams that the caller may see
     */
    static ListPage find(Ingest ingest, List<String> readable, ListQuery query) {
        NameRange range = query.range();
        List<StreamInfo> found = entries(ingest, range.within(readable), query, query.limit() + 1);
        List<StreamInfo> streams = new ArrayList<>();
        List<String> folders = new ArrayList<>();
        String last = null;
        for (StreamInfo stream : found.subList(0, Math.min(query.limit(), found.size()))) {
            String folder = range.folderOf(nameOf(stream));
            if (folder == null) {
                streams.add(stream);
            } else {
                folders.add(folder);
            }
            last = Objects.requireNonNullElse(folder, nameOf(stream));
        }
        return new ListPage(streams, folders, found.size() > query.limit() ? last : null);
    }

    /** Lists the first streams that match the query, with only one stream of each folder. */
    private static List<StreamInfo> entries(Ingest ingest, List<String> prefixes, ListQuery query, int limit) {
        NameRange range = query.range();
        if (!query.part().isEmpty()) {
            String wanted = query.part().toLowerCase(Locale.ROOT);
            return ingest.streams(
                    prefixes,
                    range.after(),
                    name -> name.toLowerCase(Locale.ROOT).contains(wanted),
                    limit);
        }
        if (!range.withFolders()) {
            return ingest.streams(prefixes, range.after(), limit);
        }
        List<StreamInfo> found = new ArrayList<>();
        String last = range.after();
        while (found.size() < limit && found.addAll(ingest.streams(prefixes, range.past(last), 1))) {
            last = nameOf(found.get(found.size() - 1));
        }
        return found;
    }

    private static String nameOf(StreamInfo stream) {
        return stream.id().name().value();
    }
}
