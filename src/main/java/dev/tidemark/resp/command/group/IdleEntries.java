package dev.tidemark.resp.command.group;

import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.Position;
import dev.tidemark.group.Claim;
import dev.tidemark.group.Claimed;
import dev.tidemark.group.GroupId;
import dev.tidemark.group.Groups;
import dev.tidemark.group.PendingPage;
import dev.tidemark.group.PendingQuery;
import dev.tidemark.group.Release;
import dev.tidemark.group.Taken;
import dev.tidemark.resp.command.EventFields;
import dev.tidemark.resp.protocol.ReplyWriter;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The option {@code CLAIM} of {@code XREADGROUP}, for one key: claims idle entries, and keeps the idle time and delivery count of each entry of the reply. */
final class IdleEntries {
    /** Least number of idle entries that are listed, to choose the longest-waiting ones from. */
    private static final int CHOICE_MIN = 1_000;

    private static final long POLL_MS_MIN = 100;
    private static final long POLL_MS_MAX = 1_000;

    private static final Comparator<PendingPage.Event> LONGEST_FIRST =
            Comparator.comparingLong(event -> event.consumer().equals(Release.NOBODY) ? 0 : event.givenMs());

    private final Groups groups;
    private final GroupKey.Reader reader;
    private final Map<Position, Past> pasts = new HashMap<>();

    private record Past(long idleMs, long deliveries) {}

    IdleEntries(Groups groups, GroupKey.Reader reader) {
        this.groups = groups;
        this.reader = reader;
    }

    /** Cuts a wait short, because nothing wakes a read when an entry becomes idle. */
    long waitMs(long wantedMs) {
        return Math.min(wantedMs, Math.max(POLL_MS_MIN, Math.min(reader.claimMs() / 4, POLL_MS_MAX)));
    }

    /** Claims the entries that have been idle longest. The claim checks the idle time again, so only one of two readers gets an entry. */
    Future<List<Slice>> claim(GroupId group, long bytesMax) {
        pasts.clear();
        PendingQuery idle = new PendingQuery(
                false, Position.ZERO, Position.MAX, null, reader.claimMs(), Math.max(CHOICE_MIN, reader.max()));
        return groups.pending(group, idle).compose(page -> {
            List<Position> ids = new ArrayList<>();
            for (PendingPage.Event event : page.events().stream()
                    .sorted(LONGEST_FIRST)
                    .limit(reader.max())
                    .toList()) {
                ids.add(event.id());
                pasts.put(event.id(), new Past(event.idleMs(), event.deliveries()));
            }
            Claim claim = new Claim(
                    Claim.Kind.LISTED,
                    reader.consumer(),
                    ids,
                    Position.ZERO,
                    0,
                    bytesMax,
                    reader.claimMs(),
                    /* counts= */ true,
                    /* deliveries= */ null,
                    /* givenMs= */ null,
                    /* position= */ null);
            return ids.isEmpty()
                    ? Future.succeededFuture(List.of())
                    : groups.claim(group, claim).map(Claimed::events);
        });
    }

    /** Records the entries of the take that follows the claim. */
    void add(Taken taken) {
        Iterator<Integer> deliveries = taken.deliveries().iterator();
        for (Slice slice : taken.events()) {
            for (int i = slice.from(); i < slice.to(); i++) {
                pasts.put(slice.chunk().position(i), new Past(0, deliveries.next() - 1L));
            }
        }
    }

    /** Writes an entry with its idle time, and the number of its earlier deliveries. */
    void write(Chunk chunk, int i, ReplyWriter out) {
        Past past = Objects.requireNonNull(pasts.get(chunk.position(i)));
        EventFields.writeParts(chunk, i, out.array(4));
        out.number(past.idleMs).number(past.deliveries);
    }
}
