package dev.tidemark.livelog;

import dev.tidemark.event.id.Position;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of another program's stream, as one atomic query to Redis returns it.
 *
 * @param length number of entries
 * @param last {@code last-generated-id}, cut to what a position holds
 * @param added {@code entries-added}; {@link #UNKNOWN} before Redis 7
 * @param deleted {@code max-deleted-entry-id}; null before Redis 7
 * @param page the entries from the anchor on
 * @param older the entry before the anchor; null if there is none
 * @param groups the consumer groups
 */
public record SourceKey(
        long length,
        Position last,
        long added,
        @Nullable Position deleted,
        Page page,
        @Nullable SourceEntry older,
        List<Group> groups) {
    public static final long UNKNOWN = -1;

    public SourceKey {
        // A page that ends with the newest entry is complete.
        List<SourceEntry> entries = page.entries();
        if (page.full()
                && !entries.isEmpty()
                && entries.get(entries.size() - 1).id().equals(last)) {
            page = new Page(entries, false, "");
        }
    }

    /** True if Redis reports that an entry above a position was deleted individually. */
    public boolean hasDeletedAbove(Position position) {
        return deleted != null && deleted.isAfter(position);
    }

    /** True if Redis counts the entries that were ever added. */
    public boolean counts() {
        return added != UNKNOWN;
    }

    /** True if there is a consumer group of that name. */
    public boolean hasGroup(String name) {
        return groups.stream().anyMatch(group -> group.name().equals(name));
    }

    /**
     * Some entries in the order of their ids.
     *
     * @param full true if there may be more
     * @param unfit id of the next entry if a {@link Position} can't hold it; else empty
     */
    public record Page(List<SourceEntry> entries, boolean full, String unfit) {
        public Page {
            entries = List.copyOf(entries);
        }
    }

    /**
     * A consumer group.
     *
     * @param delivered the last id that was delivered, cut to what a position holds
     */
    public record Group(String name, Position delivered) {}
}
