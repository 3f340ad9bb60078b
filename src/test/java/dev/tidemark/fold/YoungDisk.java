package dev.tidemark.fold;

import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.MemoryArchive;
import dev.tidemark.archive.MemoryFolders;
import dev.tidemark.archive.format.ExcerptCodec;
import dev.tidemark.archive.queue.BytesReader;
import dev.tidemark.archive.queue.ExcerptReader;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Event;
import dev.tidemark.event.chunk.Chunk;
import dev.tidemark.event.chunk.ChunkBuilder;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.StreamSettings;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The disk of a {@link YoungSimulation}: the two archives of the shared queue, and the folders of streams that have moved. */
final class YoungDisk extends MemoryFolders {
    static final Generation QUEUE = new Generation(1);

    private final Random random;
    final MemoryArchive entries;
    MemoryArchive index = new MemoryArchive(QUEUE, StreamSettings.Roll.HOURLY);
    /** True if the process dies within the next move. */
    boolean killsMove;

    private boolean killed;
    int moves;

    YoungDisk(Random random) {
        this(random, new MemoryArchive(QUEUE, StreamSettings.Roll.HOURLY));
    }

    YoungDisk(Random random, MemoryArchive entries) {
        this.entries = entries;
        this.random = random;
    }

    boolean isDead() {
        return killed || entries.isDead() || index.isDead();
    }

    void live() {
        if (isDead()) {
            entries.kill();
            index.kill();
            throw new ArchiveException(ArchiveException.Kind.CLOSED, "the process is dead");
        }
    }

    /** Of what wasn't forced, some is left. */
    void crash() {
        killed = false;
        Stream.concat(Stream.of(entries, index), folders.values().stream())
                .forEach(archive -> archive.crash(random.nextInt(archive.unforced() + 1)));
    }

    @Override
    public ArchiveAppender write(StreamRecord record, String note, byte[] excerpts) {
        live();
        moves++;
        MemoryArchive folder = new MemoryArchive(record.id().generation());
        records.put(record.id(), record);
        folders.put(record.id(), folder);
        Position[] last = {Position.ZERO};
        ExcerptReader reader = new BytesReader(excerpts, ends(excerpts));
        for (int i = 0; reader.read(0, i) == ExcerptReader.Found.EXCERPT; i++) {
            reader.excerpt().eachPart(part -> {
                if (part.hasEvents()) {
                    ChunkBuilder event = new ChunkBuilder(record.id().generation(), 0);
                    part.addTo(event);
                    folder.append(List.of(event.seal().slice()));
                    last[0] = part.key();
                } else if (part.isMissing()) {
                    folder.appendMissing(0, part.ordinals(), part.isLost(), part.missingAfter(), part.missingThrough());
                }
            });
        }
        killed = killsMove;
        killsMove = false;
        live();
        folder.force();
        folder.publish(last[0]);
        return folder;
    }

    private static int[] ends(byte[] excerpts) {
        IntStream.Builder ends = IntStream.builder();
        for (int at = 0; at < excerpts.length; ) {
            at += ExcerptCodec.intAt(excerpts, at + ExcerptCodec.LENGTH_AT);
            ends.add(at);
        }
        return ends.build().toArray();
    }

    /** The readable entries of the queue. */
    List<Event> entries() {
        Chunk all = ArchiveContract.readAll(entries).events();
        return IntStream.range(0, all.count()).mapToObj(all::event).toList();
    }
}
