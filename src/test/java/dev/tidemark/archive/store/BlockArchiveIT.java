package dev.tidemark.archive.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.archive.Sample;
import dev.tidemark.archive.store.PayloadRead.Payload;
import dev.tidemark.event.Event;
import dev.tidemark.event.id.Position;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The archive keeps the contract with blocks, too. */
class BlockArchiveIT extends StreamArchiveIT {
    @Override
    protected boolean writesBlocks() {
        return true;
    }

    @Test
    void payloadsAreReadFromInsideABlockAndFromSingleEvents() {
        StreamArchive archive = (StreamArchive) create();
        List<Event> events = Sample.run(0, 1, 21);
        List.of(events.subList(0, 10), events.subList(10, 11), events.subList(11, 21))
                .forEach(some -> {
                    archive.append(Sample.slices(some));
                    archive.force();
                    archive.publish(some.get(some.size() - 1).id());
                });
        List<Payload> all = events.stream()
                .map(event -> new Payload(event.id(), ByteBuffer.wrap(event.payload())))
                .toList();
        assertEquals(all.subList(4, 21), payloads(archive, events.get(3).id(), Position.MAX));
        assertEquals(
                all.subList(0, 11),
                payloads(archive, Position.ZERO, events.get(15).id()));
    }

    private static List<Payload> payloads(StreamArchive archive, Position after, Position through) {
        return archive.read(List::of, lease -> PayloadRead.of(lease, after, through, 100, 1 << 20));
    }
}
