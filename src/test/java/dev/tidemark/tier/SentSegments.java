package dev.tidemark.tier;

import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.event.id.Position;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;

/** Segments as a server sends them to a backup. */
public final class SentSegments {
    private SentSegments() {}

    /** The events that an archive has now after a position. */
    public static InputStream sent(StreamArchive archive, Position after) {
        SegmentPacker packer = new SegmentPacker(archive.copy(after));
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (byte[] piece = packer.next(); piece.length > 0; piece = packer.next()) {
            all.writeBytes(piece);
        }
        return new ByteArrayInputStream(all.toByteArray());
    }
}
