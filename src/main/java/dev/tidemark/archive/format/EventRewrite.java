package dev.tidemark.archive.format;

import dev.tidemark.block.BlockWriter;
import dev.tidemark.event.Event;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;

/** Reads and changes the events in concatenated excerpts of an archive with one stripe. Throws if an excerpt is damaged. */
public final class EventRewrite {
    private EventRewrite() {}

    public static List<Event> events(byte[] excerpts) {
        List<Event> all = new ArrayList<>();
        Excerpt excerpt = new Excerpt();
        for (int at = 0; at < excerpts.length; ) {
            at = excerpt.load(excerpts, at);
            all.addAll(events(excerpt));
        }
        return all;
    }

    private static List<Event> events(Excerpt excerpt) {
        List<Event> all = new ArrayList<>();
        if (excerpt.hasEvents()) {
            excerpt.eachPart(part -> all.add(part.event()));
        }
        return all;
    }

    /** The excerpts with other payloads. As in {@link Blanking}, each excerpt stays one excerpt with the same events. */
    public static byte[] withPayloads(byte[] excerpts, UnaryOperator<byte[]> change) {
        ByteArrayOutputStream all = new ByteArrayOutputStream(excerpts.length);
        ExcerptCodec codec = new ExcerptCodec();
        Excerpt excerpt = new Excerpt();
        for (int at = 0; at < excerpts.length; ) {
            at = excerpt.load(excerpts, at);
            List<Event> changed = new ArrayList<>();
            boolean differs = false;
            for (Event old : events(excerpt)) {
                byte[] payload = change.apply(old.payload());
                differs |= !Arrays.equals(payload, old.payload());
                changed.add(new Event(
                        old.id(),
                        old.entry(),
                        old.ordinal(),
                        old.time(),
                        old.late(),
                        old.type(),
                        old.extras(),
                        payload));
            }
            if (differs) {
                encode(changed, excerpt.block() != null, codec);
                all.write(codec.bytes(), 0, codec.length());
            } else {
                all.write(excerpt.bytes(), 0, excerpt.length());
            }
        }
        return all.toByteArray();
    }

    private static void encode(List<Event> events, boolean asBlock, ExcerptCodec codec) {
        if (!asBlock) {
            codec.event(0, events.get(0));
            return;
        }
        try (BlockWriter writer = BlockWriter.borrow()) {
            events.forEach(event -> writer.add(0, event));
            codec.block(writer.finish());
        }
    }
}
