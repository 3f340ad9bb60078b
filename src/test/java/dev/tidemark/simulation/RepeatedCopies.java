package dev.tidemark.simulation;

import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.keeper.KeeperStream;
import dev.tidemark.simulation.Remains.Mark;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * collections.md: a collection that loses its newest events copies them again. The second copy is another event with the same payload, so an
 * erasure that later passes the lost id must leave that payload. A copy that is repeated after its erasure, or without a loss, gets no such
 * allowance.
 */
final class RepeatedCopies {
    private static final String COPY_BEGINS = "{\"stream\":";

    private record Payload(StreamId collection, Mark mark) {}

    private record Copy(Position id, Mark mark) {}

    private final Site site;
    private final Model model;
    private final Map<Payload, Position> newest = new HashMap<>();
    private final Set<Copy> replaced = new HashSet<>();

    RepeatedCopies(Site site, Model model) {
        this.site = site;
        this.model = model;
    }

    /** Notes the copies in an append to Redis. A client may never read the second copy. */
    void appended(StripeId stripe, List<Event> events) {
        for (Event event : events) {
            String payload = new String(event.payload(), StandardCharsets.ISO_8859_1);
            Mark mark = payload.startsWith(COPY_BEGINS) ? Mark.in(payload, true) : null;
            Position earlier = mark == null ? null : newest.put(new Payload(stripe.stream(), mark), event.id());
            if (earlier != null
                    && !earlier.equals(event.id())
                    && model.hasLostData()
                    && !isErased(stripe.stream(), earlier)) {
                replaced.add(new Copy(earlier, mark));
            }
        }
    }

    private boolean isErased(StreamId collection, Position id) {
        return IntStream.range(0, site.plan.shards())
                .filter(shard -> site.ownerOf(shard) != null && site.shard(shard) != null)
                .anyMatch(shard -> site.shard(shard).streams().find(collection.name()) instanceof KeeperStream member
                        && member.erasure().covers(id));
    }

    /** True if a later copy has taken the place of this one. */
    boolean isReplaced(Position id, Mark mark) {
        return replaced.contains(new Copy(id, mark));
    }
}
