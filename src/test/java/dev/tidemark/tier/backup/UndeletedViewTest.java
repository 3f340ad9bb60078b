package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.Sample;
import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.Erasure;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.MemberStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierContents;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The streams and journals of a backup with {@code --with-deleted}, and the check of them. */
class UndeletedViewTest {
    private static final StreamName ROOM = new StreamName("room.1");
    private static final StreamName OTHER = new StreamName("other");
    private static final long NOW_MS = 1_000_000;

    @TempDir
    Path dir;

    private final Random random = new Random(1);
    private final List<String> notes = new ArrayList<>();
    private DirectoryStore store;
    private Backup backup;

    @BeforeEach
    void open() throws IOException {
        store = new DirectoryStore(dir);
        backup = Backup.open(store, notes::add);
        backup.beginList();
    }

    private StreamRecord record(StreamName name, long createdMs, Map<Setting, ?> settings) {
        return new StreamRecord(new StreamId(name, Generation.random(random)), settings, createdMs, false);
    }

    private StreamId add(StreamRecord record) throws IOException {
        backup.record(record.id(), RecordText.file(record));
        return record.id();
    }

    private StreamId add(StreamName name, long createdMs) throws IOException {
        return add(record(name, createdMs, Map.of()));
    }

    private StreamId deleted(StreamId stream) throws IOException {
        backup.markAsDeleted(stream);
        return stream;
    }

    private ObjectStore view(String... wanted) throws IOException {
        backup.storeList();
        return UndeletedView.of(store, List.of(wanted), NOW_MS, notes::add);
    }

    private static String exactly(StreamId stream) {
        return stream.name() + "@" + stream.generation();
    }

    /** The streams and journals that a restore would find. The view must not look damaged. */
    private static Set<StreamId> streams(ObjectStore view) throws IOException {
        assertEquals(List.of(), new BackupCheck(view).unrecorded());
        return TierContents.of(view).streams().stream()
                .map(stream -> stream.record().id())
                .collect(Collectors.toSet());
    }

    private long notesWith(String text) {
        return notes.stream().filter(note -> note.contains(text)).count();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aGenerationComesBackWithItsOwnJournalsAndHidesTheOthers(int wanted) throws IOException {
        StreamId other = add(OTHER, 1);
        List<List<StreamId>> lives = new ArrayList<>();
        for (long fromMs = 100; fromMs <= 400; fromMs += 100) {
            StreamId stream = add(ROOM, fromMs);
            deleted(add(ROOM.checkpoints(), fromMs));
            lives.add(List.of(stream, add(ROOM.journal(), fromMs), add(ROOM.checkpoints(), fromMs + 99)));
            if (fromMs < 400) {
                deleted(stream);
            }
        }
        List<StreamId> life = lives.get(wanted);

        assertEquals(Set.of(other, life.get(0), life.get(1), life.get(2)), streams(view(exactly(life.get(0)))));
        assertEquals(2, notesWith("another deleted stream had that name"));
        assertEquals(0, notesWith(exactly(life.get(0))));
        assertEquals(1, notesWith("the present stream room.1"));
        assertEquals(1, notesWith("erase again"));
        assertEquals(4, notes.size());
        assertTrue(streams(view("room.1")).containsAll(lives.get(2)), "a plain name means the newest deleted one");
    }

    @ParameterizedTest
    @CsvSource({"true,false,true", "false,true,true", "false,false,false"})
    void anOlderJournalBelongsOnlyToTheFirstStreamOrAnAdoptedOne(boolean isFirst, boolean isAdopted, boolean belongs)
            throws IOException {
        if (!isFirst) {
            deleted(add(ROOM, 1));
        }
        StreamId journal = add(ROOM.journal(), 50);
        Generation generation = isAdopted ? Generation.adopted(random) : Generation.random(random);
        StreamId stream = deleted(add(new StreamRecord(new StreamId(ROOM, generation), Map.of(), 100, false)));

        assertEquals(belongs ? Set.of(stream, journal) : Set.of(stream), streams(view("room.1")));
    }

    @Test
    void aStreamThatIsNotDeletedStaysAsItIs() throws IOException {
        StreamId stream = add(ROOM, 1);
        deleted(add(OTHER, 1));

        assertSame(store, view());
        assertEquals(Set.of(stream), streams(view("room.1", exactly(stream))));
        assertEquals(2, notesWith("isn't deleted"));
    }

    @Test
    void unknownAndRepeatedNamesAreRefused() throws IOException {
        add(OTHER, 1);
        assertRefused("no deleted stream at all", "room.1");
        StreamId first = deleted(add(ROOM, 1));
        deleted(add(ROOM, 2));

        for (String unknown : List.of("room.2", "room.1@0", "@", "not a name")) {
            assertRefused("it has no stream", unknown);
            assertRefused("room.1", unknown);
        }
        assertRefused("twice", "room.1", exactly(first));
        assertEquals(2, streams(view("room.1", "room.1")).size());
    }

    private void assertRefused(String cause, String... wanted) {
        String message = assertThrows(IOException.class, () -> view(wanted)).getMessage();
        assertTrue(message.contains(cause), message);
    }

    @Test
    void theViewChangesNothing() throws IOException {
        deleted(add(ROOM, 1));
        ObjectStore view = view("room.1");
        String record = view.list(StreamObjects.folderOf(ROOM)).get(0).name();

        assertThrows(IOException.class, () -> view.delete(record));
        assertThrows(IOException.class, () -> view.put("copy", dir.resolve(record)));
        assertEquals(Set.of(), streams(store));
        assertEquals(store.isConcurrent(), view.isConcurrent());
    }

    @ParameterizedTest
    @CsvSource({"-1,false", "0,false", "1,true"})
    void aLifetimeBeginsAnew(long aheadMs, boolean keepsItsEnd) throws IOException {
        StreamRecord before = record(
                        ROOM, 1, Map.of(Setting.EXPIRE_AFTER, 60_000L, Setting.EXPIRE_AT, NOW_MS + aheadMs))
                .with(Erasure.NONE.with(Sample.at(5, 0), Sample.DAY));
        deleted(add(before));

        StreamRecord back = TierContents.of(view("room.1")).streams().get(0).record();
        assertEquals(keepsItsEnd ? before.settings() : Map.of(Setting.EXPIRE_AFTER, 60_000L), back.settings());
        assertEquals(before.erasure(), back.erasure());
        assertEquals(NOW_MS, back.lifeFromMs());
        assertTrue(back.revision() > before.revision());
        assertEquals(1, notesWith("had a lifetime"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theListStillShowsDamage(boolean isDamaged) throws IOException {
        deleted(add(ROOM, 1));
        backup.storeList();
        if (isDamaged) {
            Path list = dir.resolve(ContentList.read(store).object());
            String text = Files.readString(list);
            Files.writeString(list, text.substring(0, text.length() - 3));
        }
        StreamObjects other = StreamObjects.of(new StreamId(OTHER, Generation.random(random)));
        store.putText(other.record(StreamObjects.EPOCH, 0), "no record", dir.resolve("scratch"));

        ObjectStore view = view("room.1");
        assertEquals(isDamaged, ContentList.read(view).isDamaged());
        assertFalse(new BackupCheck(view).unrecorded().isEmpty());
        List<String> ofRoom = new BackupCheck(view).unrecorded("room.1");
        assertEquals(isDamaged, !ofRoom.isEmpty(), ofRoom::toString);
        assertEquals(new BackupCheck(view).unrecorded(), new BackupCheck(view).unrecorded("other"));
        assertEquals(new BackupCheck(view).unrecorded(), new BackupCheck(view).unrecorded(null));
    }

    /** Without its checkpoints a collection finds its place in its own copies, so it must have them all. */
    @ParameterizedTest
    @CsvSource({"room.,false,false,0", "room.,true,true,1", "hall.,false,true,0", "hall.,true,true,0"})
    void aCollectionOfTheStreamLosesItsCheckpoints(String prefix, boolean hasHorizon, boolean keeps, int warnings)
            throws IOException {
        deleted(add(ROOM, 1));
        StreamRecord collection = record(OTHER, 1, Map.of(Setting.COLLECT, prefix));
        add(hasHorizon ? collection.with(Erasure.NONE.raised(new Position(5, 0), 1, Position.ZERO, 5)) : collection);
        StreamId checkpoints = add(OTHER.checkpoints(), 2);

        assertEquals(keeps, streams(view("room.1")).contains(checkpoints));
        assertEquals(warnings, notesWith("a second time"));
    }

    @Test
    void aSpreadStreamComesBackInEachMember() throws IOException {
        StreamId older = deleted(spread(1));
        spread(2);
        ObjectStore view = view(exactly(older));

        for (int i = 0; i < 2; i++) {
            assertEquals(Set.of(older), streams(new MemberStore(view, i)));
        }
    }

    private StreamId spread(long createdMs) throws IOException {
        StreamId id = new StreamId(ROOM, Generation.random(random));
        for (int i = 0; i < 2; i++) {
            Membership member = new Membership(i, Membership.State.LIVE);
            String text = RecordText.file(
                    new StreamRecord(id, Map.of(Setting.SPREAD, 2L), createdMs, false, null, 0, null, member));
            if (i == 0) {
                backup.spreadRecord(id, text);
            }
            backup.member(i).record(id, text);
        }
        return id;
    }

    @Test
    void aCheckReadsPresentAndDeletedStreamsApart() throws IOException {
        StreamId second = add(ROOM, 2);
        StreamId journal = add(ROOM.journal(), 3);
        deleted(second);
        StreamId first = deleted(add(ROOM, 1));
        StreamId gone = deleted(add(OTHER, 1));
        StreamId other = add(OTHER, 2);
        StreamId itsJournal = add(OTHER.journal(), 3);
        StreamId room = add(ROOM, 4);
        backup.storeList();

        assertEquals(List.of(other, itsJournal, room), present(null, 2));
        assertEquals(List.of(other, itsJournal), present("other", 1));
        assertEquals(List.of(), present("unknown", 0));
        assertEquals(List.of(gone, first, second, journal), checkedDeleted(null));
        assertEquals(List.of(first, second, journal), checkedDeleted("room.1"));
        assertEquals(List.of(), notes);
    }

    private List<StreamId> present(String only, int streams) throws IOException {
        List<StreamId> checked = new ArrayList<>();
        assertEquals(streams, new BackupCheck(store).run(only, one -> checked.add(one.stream())));
        return checked;
    }

    private List<StreamId> checkedDeleted(String only) throws IOException {
        List<StreamId> checked = new ArrayList<>();
        int count = new BackupCheck(store).runDeleted(only, one -> checked.add(one.stream()), notes::add);
        assertEquals(checked.size(), count);
        return checked;
    }

    @Test
    void aCheckMissesTheRecordBeforeATombstone() throws IOException {
        StreamId stream = deleted(add(ROOM, 1));
        backup.storeList();
        store.delete(store.list(StreamObjects.of(stream).folder()).get(0).name());

        assertEquals(List.of(), new BackupCheck(store).unrecorded());
        assertEquals(1, new BackupCheck(store).runDeleted(null, one -> {}, notes::add));
        assertEquals(1, notesWith(StreamObjects.of(stream).folder()));
    }
}
