package dev.tidemark.tier.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.ContentList;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.TierListing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An older copy never stands in for a newer one that is known to exist, because that would undo an erasure or a deletion. Three runs of a
 * backup have left a record and a list each, and these are then in each combination of states.
 */
class NewestRecordTest {
    private static final int RUNS = 3;

    private enum State {
        INTACT,
        EMPTY,
        /** Without its second half. */
        CUT,
        MISSING
    }

    private record Saved(Path file, String text) {
        void put(State state) throws IOException {
            switch (state) {
                case INTACT -> Files.writeString(file, text);
                case EMPTY -> Files.writeString(file, "");
                case CUT -> Files.writeString(file, text.substring(0, text.length() / 2));
                case MISSING -> Files.deleteIfExists(file);
            }
        }
    }

    @TempDir
    Path folder;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRestoreTakesTheNewestKnownRecordOrNone(boolean endsDeleted) throws IOException {
        DirectoryStore store = new DirectoryStore(folder);
        List<StreamRecord> versions = new ArrayList<>();
        List<Saved> records = new ArrayList<>();
        List<Saved> lists = new ArrayList<>();
        StreamRecord record = record("s", 1, 1);
        StreamRecord other = record("other", 2, 1);
        for (int run = 0; run < RUNS; run++) {
            Backup backup = Backup.open(store, hole -> {});
            backup.beginList();
            backup.record(other.id(), RecordText.file(other));
            if (endsDeleted && run == RUNS - 1) {
                backup.markMissingAsDeleted(Set.of(other.id()));
                versions.add(record.tombstone());
            } else {
                backup.record(record.id(), RecordText.file(record));
                versions.add(record);
            }
            backup.storeList();
            records.add(newest(store, StreamObjects::isRecord));
            lists.add(newest(store, name -> name.startsWith(ContentList.ROOT)));
            record = record.with(record.erasure().with(new Position(1_000 + run, 0), 2_000 + run));
        }

        for (List<State> ofRecords : combinations(State.values())) {
            int stored = putAll(records, ofRecords);
            for (List<State> ofLists : combinations(State.INTACT, State.CUT, State.MISSING)) {
                int newestList = putAll(lists, ofLists);
                int listed = newestList >= 0 && ofLists.get(newestList) == State.INTACT ? newestList : -1;
                int known = Math.max(stored, listed);
                boolean isReadable = known >= 0 && (known == listed || ofRecords.get(known) == State.INTACT);

                assertEquals(
                        isReadable && !versions.get(known).deleted() ? List.of(versions.get(known)) : List.of(),
                        restored(store),
                        "records " + ofRecords + ", lists " + ofLists);
            }
        }
    }

    /** Neither the order of the folders' names nor that of the runs says which stream is newer. */
    @ParameterizedTest
    @CsvSource({"1, 2, false", "2, 1, false", "1, 2, true", "2, 1, true"})
    void ofTwoStreamsWithOneNameTheNewerIsRestored(int olderSeed, int newerSeed, boolean isNewerFirst)
            throws IOException {
        DirectoryStore store = new DirectoryStore(folder);
        StreamRecord older = record("s", olderSeed, 1);
        StreamRecord newer = record("s", newerSeed, 2);
        for (StreamRecord record : isNewerFirst ? List.of(newer, older) : List.of(older, newer)) {
            Backup.open(store, hole -> {}).record(record.id(), RecordText.file(record));
        }

        assertEquals(List.of(newer), restored(store));
    }

    private static StreamRecord record(String name, int seed, long createdMs) {
        StreamId id = new StreamId(new StreamName(name), Generation.random(new Random(seed)));
        return new StreamRecord(id, Map.of(), createdMs, false);
    }

    private Saved newest(ObjectStore store, Predicate<String> kind) throws IOException {
        Path file = folder.resolve(store.list("").stream()
                .map(ObjectStore.Stored::name)
                .filter(kind)
                .reduce((older, newer) -> newer)
                .orElseThrow());
        return new Saved(file, Files.readString(file));
    }

    /** Returns the index of the newest file that exists; -1 if none does. */
    private static int putAll(List<Saved> files, List<State> states) throws IOException {
        int newest = -1;
        for (int run = 0; run < RUNS; run++) {
            files.get(run).put(states.get(run));
            newest = states.get(run) == State.MISSING ? newest : run;
        }
        return newest;
    }

    private static List<List<State>> combinations(State... states) {
        List<List<State>> all = new ArrayList<>();
        for (State oldest : List.of(State.INTACT, State.MISSING)) {
            for (State middle : states) {
                for (State newest : states) {
                    all.add(List.of(oldest, middle, newest));
                }
            }
        }
        return all;
    }

    private static List<StreamRecord> restored(ObjectStore store) throws IOException {
        return new Restore(store, stream -> {})
                .streams(TierListing.of(store), UnaryOperator.identity(), record -> Long.MAX_VALUE).stream()
                        .map(Restore.BackedUpStream::record)
                        .filter(record -> record.id().name().value().equals("s"))
                        .toList();
    }
}
