package dev.tidemark.livelog;

import dev.tidemark.block.Block;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StripeId;
import dev.tidemark.livelog.entry.EntryDecoder;
import io.vertx.core.buffer.Buffer;
import io.vertx.redis.client.Response;
import io.vertx.redis.client.impl.types.BulkType;
import io.vertx.redis.client.impl.types.MultiType;
import java.util.ArrayList;
import java.util.List;

/**
 * An entry of a fake live log. The events of a pack are those that the real decoder finds in its bytes.
 *
 * @param counts the fields that Redis's scripts look at
 * @param block empty unless the entry is a pack
 */
public record FakeEntry(PageCollector.Entry read, EntryEnd counts, Buffer block) {
    static FakeEntry foreign(Position id) {
        return new FakeEntry(new PageCollector.Entry(id, List.of(), id.entryId(), 0), EntryEnd.NONE, Buffer.buffer());
    }

    public static FakeEntry plain(Event event, long packedBefore) {
        return new FakeEntry(
                new PageCollector.Entry(event.entry(), List.of(event), "", event.payload().length),
                new EntryEnd(event.ordinal(), 1, packedBefore),
                Buffer.buffer());
    }

    /** The entries that an append leaves in Redis. */
    public static List<FakeEntry> of(NewEntries append) {
        if (append.packs().isEmpty()) {
            return append.events().stream()
                    .map(event -> plain(event, append.packedBefore()))
                    .toList();
        }
        List<FakeEntry> packs = new ArrayList<>();
        long packed = append.packedBefore();
        for (Block block : append.packs()) {
            Event last = append.lastOf(block);
            EntryEnd counts = new EntryEnd(last.ordinal(), block.count(), packed);
            packs.add(pack(last.entry(), counts, Buffer.buffer(block.bytes())));
            packed = counts.packedAfter();
        }
        return packs;
    }

    private static FakeEntry pack(Position id, EntryEnd counts, Buffer block) {
        Response fields = multi(
                text("block"),
                BulkType.create(block, false),
                text("n"),
                text(counts.ordinal()),
                text("c"),
                text(counts.count()),
                text("p"),
                text(counts.packedBefore()));
        PageCollector.Entry read = new EntryDecoder().entry(multi(text(id.entryId()), fields));
        return new FakeEntry(
                new PageCollector.Entry(read.id(), List.copyOf(read.events()), read.name(), read.bytes()),
                counts,
                block);
    }

    private static Response text(Object value) {
        return BulkType.create(Buffer.buffer(value.toString()), false);
    }

    private static Response multi(Response... parts) {
        MultiType multi = MultiType.create(parts.length, false);
        List.of(parts).forEach(multi::add);
        return multi;
    }

    /** This pack with another last byte. */
    FakeEntry damaged() {
        int last = block.length() - 1;
        return pack(id(), counts, block.copy().setByte(last, (byte) (block.getByte(last) + 1)));
    }

    FakeEntry blanked(StripeId stripe, Erasure erasure) {
        if (events().stream().noneMatch(event -> erasure.covers(event.id()))) {
            return this;
        }
        List<Event> blanked = events().stream().map(erasure::apply).toList();
        return blanked.size() == 1
                ? plain(blanked.get(0), counts.packedBefore())
                : pack(
                        id(),
                        counts,
                        Buffer.buffer(
                                NewEntries.onePack(stripe.index(), blanked).bytes()));
    }

    /** This pack as it must not be stored. */
    FakeEntry underFirstId() {
        return new FakeEntry(new PageCollector.Entry(first(), events(), "", read.bytes()), counts, block);
    }

    public Position id() {
        return read.id();
    }

    /** Empty if the entry is foreign or damaged. */
    public List<Event> events() {
        return read.events();
    }

    /** The entry id of the first event; that of the entry itself if there is none. */
    public Position first() {
        return events().isEmpty() ? id() : events().get(0).entry();
    }

    /** The counts as the decoder gives them. */
    EntryEnd end() {
        return events().isEmpty() ? EntryEnd.NONE : counts;
    }
}
