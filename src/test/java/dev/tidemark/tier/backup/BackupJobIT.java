package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.ArchiveContract;
import dev.tidemark.archive.ArchiveFiles;
import dev.tidemark.archive.Sample;
import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.store.StreamArchive;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Aged;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.MemoryStore;
import dev.tidemark.tier.SentSegments;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A run that reports no failure has all events. Three streams have 30 events each, and the backup has the first ten. */
class BackupJobIT implements BackupSource, BackupJob.Listener {
    private static final List<String> NAMES = List.of("a", "b", "c");

    private final ArchiveFiles files = new ArchiveFiles();
    private final Map<String, StreamArchive> archives = new TreeMap<>();
    private final MemoryStore store = new MemoryStore();
    private final List<String> notes = new ArrayList<>();
    /** The requests of the last run, such as {@code fold a}. */
    private final List<String> requests = new ArrayList<>();

    private Predicate<String> refuses = request -> false;

    // These two hold for all streams.
    private Erasure erasure = Erasure.NONE;
    private Position pruned = Position.ZERO;

    @BeforeEach
    void backUpTheFirstEvents(@TempDir Path dir) throws IOException {
        for (String name : NAMES) {
            StreamId id = new StreamId(new StreamName(name), new Generation(archives.size() + 1));
            archives.put(
                    name, files.open(dir.resolve(name), Disk.REAL, new StreamRecord(id, Map.of(), Sample.DAY, false)));
        }
        archive(0, 10);
        assertEquals(0, failuresOfARun());
        archive(10, 20);
    }

    @AfterEach
    void close() {
        files.close();
    }

    private void archive(int before, int count) {
        for (StreamArchive archive : archives.values()) {
            ArchiveContract.fold(archive, archive.id().generation(), Sample.run(before, before + 1, count));
        }
    }

    @Override
    public List<Listed> streams(String after, int limit) {
        return List.of();
    }

    private int failuresOfARun() throws IOException {
        notes.clear();
        requests.clear();
        BackupJob job = new BackupJob(this, store, this);
        job.run(archives.values().stream()
                .map(archive -> new Listed(archive.id(), 1, false))
                .toList());
        return job.failures();
    }

    /** The number of each stream's events in the backup. */
    private List<Long> copied() throws IOException {
        List<Long> events = new ArrayList<>();
        assertEquals(3, new BackupCheck(store).run(null, stream -> events.add(stream.events())));
        return events;
    }

    private List<String> unfinished() throws IOException {
        return UnfinishedRunFile.read(store)
                .map(UnfinishedRunFile.Unfinished::older)
                .orElse(List.of());
    }

    /** Without a fold, the newest events may be missing. The archived ones are still copied. */
    @ParameterizedTest
    @CsvSource({
        "fold, a, 30",
        "fold, b, 30",
        "fold, c, 30",
        "fold|segment, b, 10",
        "segment, a, 10",
        "segment, c, 10",
        "record, b, 10",
        "journal, b, 30",
        ".*, b, 10"
    })
    void aRefusedRequestLeavesOnlyItsStreamIncomplete(String refused, String stream, long events) throws IOException {
        refuses = request -> request.matches("(" + refused + ") " + stream);

        assertEquals(1, failuresOfARun());

        assertEquals(1, notes.size(), notes::toString);
        assertTrue(notes.get(0).contains(" isn't complete: no "), notes::toString);
        assertEquals(List.of(stream), unfinished());
        assertEquals(
                NAMES.stream().map(name -> name.equals(stream) ? events : 30).toList(), copied());

        refuses = request -> false;
        assertEquals(0, failuresOfARun());
        assertEquals(List.of(), unfinished());
        assertEquals(List.of(30L, 30L, 30L), copied());
    }

    @Test
    void aSingleRefusalIsRetriedOrReported() throws IOException {
        Map<String, byte[]> before = new TreeMap<>(store.objects);
        assertEquals(0, failuresOfARun());
        List<String> all = List.copyOf(requests);
        for (int i = 0; i < all.size(); i++) {
            store.objects.clear();
            store.objects.putAll(before);
            int number = i + 1;
            refuses = request -> requests.size() == number;
            boolean isRetried = all.get(i).matches("(segment|record) .*");

            assertEquals(isRetried ? 0 : 1, failuresOfARun(), all.get(i));

            assertEquals(isRetried ? 0 : 1, unfinished().size(), all.get(i));
            assertEquals(List.of(30L, 30L, 30L), copied(), all.get(i));
        }
    }

    /** A restore would have brought back the events that only {@code archive_max_age} has erased. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # cause | events that are erased | events that are pruned | each stream's finding
            REQUEST         | 20 | 20 |
            EVENT_MAX_AGE   | 20 | 20 |
            ARCHIVE_MAX_AGE | 20 | 20 | the server no longer has the events
            REQUEST         | 19 | 20 | the server no longer has the events
            EVENT_MAX_AGE   | 19 | 20 | the server no longer has the events
            ARCHIVE_MAX_AGE | 10 | 10 |
            REQUEST         | 30 | 30 |
            ARCHIVE_MAX_AGE | 30 | 30 | for which the backup has a gap
            """)
    void eventsThatNoRunHasCopiedFailTheRunUnlessTheyMustStayErased(
            Aged.Cause cause, int erased, int prunedEvents, String finding) throws IOException {
        erasure = Erasure.NONE.raised(Sample.at(erased - 1, 0), erased, Position.ZERO, Sample.DAY, cause);
        pruned = Sample.at(prunedEvents - 1, 0);

        assertEquals(finding == null ? 0 : 3, failuresOfARun(), notes::toString);

        assertTrue(finding == null ? notes.isEmpty() : notes.get(0).contains(finding), notes::toString);
    }

    // ---- the server

    private StreamArchive request(String kind, StreamName stream) throws IOException {
        String request = kind + " " + stream;
        requests.add(request);
        if (refuses.test(request)) {
            throw new IOException("no " + request);
        }
        return archives.get(stream.value());
    }

    @Override
    public Position fold(Part part) throws IOException {
        return request("fold", part.id().name()).watermark();
    }

    @Override
    public End end(Part part) {
        throw new AssertionError("no stream is spread");
    }

    @Override
    public String record(Part part) throws IOException {
        return RecordText.file(request("record", part.id().name()).record().with(erasure));
    }

    @Override
    public String journalRecord(StreamName journal, int member) throws IOException {
        var unused = request("journal", journal.owner());
        return null;
    }

    @Override
    public InputStream segment(Part part, Position after) throws IOException {
        return SentSegments.sent(request("segment", part.id().name()), Position.max(after, pruned));
    }

    @Override
    public Generation generation(StreamName stream) throws IOException {
        return request("generation", stream).id().generation();
    }

    // ---- the operator

    @Override
    public void copying(StreamName name, long bytes) {}

    @Override
    public void copied(StreamId stream, Position through, long bytes) {}

    @Override
    public void note(String text) {
        notes.add(text);
    }

    @Override
    public void warn(String text) {
        notes.add(text);
    }
}
