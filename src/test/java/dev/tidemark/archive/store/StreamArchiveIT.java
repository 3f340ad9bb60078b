package dev.tidemark.archive.store;

import dev.tidemark.archive.Archive;
import dev.tidemark.archive.ArchiveAppender;
import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.StreamRecords;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Limits;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** The archive on disk keeps the contract. */
public class StreamArchiveIT extends ArchiveContract {
    @TempDir
    Path root;

    public static final StreamRecord RECORD = new StreamRecord(
            new StreamId(new StreamName("quakes"), Sample.GENERATION),
            Map.of(Setting.STRIPES, 1L, Setting.ROLL, "daily"),
            Sample.DAY,
            false);

    private final List<Archive> archives = new ArrayList<>();

    @AfterEach
    void close() {
        archives.forEach(Archive::close);
    }

    @Override
    protected ArchiveAppender create() {
        new StreamRecords(root).create(RECORD);
        Archive archive = new Archive(root, Limits.DEFAULT) {
            @Override
            public boolean writesBlocks() {
                return StreamArchiveIT.this.writesBlocks();
            }
        };
        archives.add(archive);
        return archive.stream(RECORD);
    }

    protected boolean writesBlocks() {
        return false;
    }

    /** The old one is left as it is: nothing is closed, nothing forced. */
    @Override
    protected ArchiveAppender reopen(ArchiveAppender archive) {
        return create();
    }
}
