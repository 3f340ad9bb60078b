package dev.tidemark.collect;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.Slice;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Gap;
import dev.tidemark.read.ReadPage;
import dev.tidemark.read.Reads;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The gaps that readers get for a collection's notices, so that they needn't inspect payloads. Such a gap ends with the
 * notice, and covers no other event.
 */
record NoticeGaps(Reads.Scan scan, boolean descending) implements Reads.Scan {
    /** The gap for a notice. A deleted source's uncopied events count as lost. */
    static Gap of(Chunk chunk, int notice) {
        String text = new JsonObject(Buffer.buffer(chunk.payload(notice)))
                .getJsonObject("gap")
                .getString("reason");
        Gap.Reason reason = Stream.of(Gap.Reason.EXPIRED, Gap.Reason.DAMAGED)
                .filter(known -> known.text().equals(text))
                .findAny()
                .orElse(Gap.Reason.LOST);
        return new Gap(EventId.lastBelow(chunk.position(notice)), chunk.position(notice), reason);
    }

    @Override
    public Future<ReadPage> next(int eventsMax, long bytesMax) {
        return scan.next(eventsMax, bytesMax).map(this::withGaps);
    }

    private ReadPage withGaps(ReadPage page) {
        if (!Slice.hasNotice(page.events())) {
            return page;
        }
        List<Gap> gaps = new ArrayList<>(page.gaps());
        for (Slice slice : page.events()) {
            for (int i = slice.from(); i < slice.to(); i++) {
                if (ReservedType.isNotice(slice.chunk().type(i))) {
                    gaps.add(of(slice.chunk(), i));
                }
            }
        }
        Comparator<Gap> rising = Comparator.comparing(Gap::from);
        gaps.sort(descending ? rising.reversed() : rising);
        return new ReadPage(
                page.events(), gaps, page.cursor(), page.end(), page.bounded(), page.complete(), page.skipped());
    }

    @Override
    public int members() {
        return scan.members();
    }

    @Override
    public long keptBytes() {
        return scan.keptBytes();
    }
}
