package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.SERVER_WITH_TIER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.server.OfflineRestore;
import dev.tidemark.support.build.Slow;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StreamObjects;
import dev.tidemark.tier.WatchedStore;
import dev.tidemark.tier.backup.BackupCheck;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code verify --backup} and {@code restore} read a tier whose owner goes on. The tier's history is recorded, and played back beside them. */
class BackupOfBusyTierTest {
    private static final String SETTINGS = ShardScene.YOUNG + " erase_within=8s fold_max_lag=1s tier.max_lag=1s";
    private static final int ROUNDS = 8;

    /** The objects after a task that has changed them. */
    private record State(int round, NavigableMap<String, byte[]> objects) {}

    /** A tier that moves on after some requests, also between the folders of one listing. */
    private static final class Playback implements ObjectStore {
        private final List<State> states;
        private final int requestsForEach;
        private final boolean listsBackwards;
        private int requests;

        /** A pattern for requests. The tier jumps to its last state when so many have matched. */
        private String jumpsAt = "";

        private int matchesLeft;
        private boolean hasJumped;

        Playback(List<State> states, int requestsForEach, boolean listsBackwards) {
            this.states = states;
            this.requestsForEach = requestsForEach;
            this.listsBackwards = listsBackwards;
        }

        /** A tier that stands still, except for one jump. */
        static Playback jumping(List<State> states, String request, int count) {
            Playback tier = new Playback(states, Integer.MAX_VALUE, false);
            tier.jumpsAt = request;
            tier.matchesLeft = count;
            return tier;
        }

        private void begin(String request) {
            hasJumped |= request.matches(jumpsAt) && --matchesLeft == 0;
        }

        private NavigableMap<String, byte[]> next() {
            int last = states.size() - 1;
            return states.get(hasJumped ? last : Math.min(requests++ / requestsForEach, last)).objects;
        }

        /** Like a directory, which has its folders in any order, and fails if a file goes before its size is read. */
        @Override
        public List<Stored> list(String prefix) throws IOException {
            begin("list " + prefix);
            List<Stored> found = new ArrayList<>();
            for (String folder = null; ; ) {
                NavigableMap<String, byte[]> objects = next().subMap(prefix, true, prefix + Character.MAX_VALUE, false);
                TreeSet<String> folders = new TreeSet<>(listsBackwards ? Comparator.<String>reverseOrder() : null);
                objects.keySet().forEach(name -> folders.add(StreamObjects.folderOf(name)));
                folder = folder == null ? folders.pollFirst() : folders.higher(folder);
                if (folder == null) {
                    return found.stream()
                            .sorted(Comparator.comparing(Stored::name))
                            .toList();
                }
                NavigableMap<String, byte[]> later = listsBackwards ? next() : objects;
                for (String name : objects.keySet()) {
                    if (StreamObjects.folderOf(name).equals(folder)) {
                        found.add(new Stored(name, existing(later, name).length));
                    }
                }
            }
        }

        private static byte[] existing(Map<String, byte[]> objects, String name) throws IOException {
            if (!objects.containsKey(name)) {
                throw new NoSuchFileException(name);
            }
            return objects.get(name);
        }

        @Override
        public byte[] get(String name, long from, int length) throws IOException {
            begin("get " + name);
            return Arrays.copyOfRange(existing(next(), name), (int) from, (int) from + length);
        }

        @Override
        public void put(String name, Path content) {
            throw new AssertionError("put " + name);
        }

        @Override
        public void delete(String name) {
            throw new AssertionError("delete " + name);
        }

        @Override
        public boolean isConcurrent() {
            return false;
        }
    }

    /** In each round, streams begin young, move to a folder, are erased in part, and are deleted. */
    private static List<State> record(ShardScene s) throws IOException {
        List<State> states = new ArrayList<>();
        s.run(10_000);
        List<Position> erasable = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            s.append("intact", event(s, round, true));
            s.append("young", event(s, round, false));
            erasable.add(s.append("erased", event(s, round, true)));
            for (String stream : List.of("moves-", "deleted-")) {
                s.append(stream + round, event(s, 0, false));
                if (round > 0) {
                    s.append(stream + (round - 1), event(s, 1, true));
                }
                if (round > 1) {
                    s.append(stream + (round - 2), event(s, 2, false));
                }
            }
            if (round > 2) {
                s.delete("deleted-" + (round - 3));
                String id = ErasingClient.text(erasable.get(round - 1));
                StreamName name = new StreamName("erased");
                boolean isSingle = round % 3 > 0;
                s.call(backend -> isSingle
                        ? backend.erasures().event(name, id)
                        : backend.erasures().before(name, id));
            }
            int now = round;
            s.world.time.runUntil(
                    () -> {
                        if (now > 1
                                && (states.isEmpty()
                                        || !states.get(states.size() - 1)
                                                .objects
                                                .keySet()
                                                .equals(s.world.bucket.keySet()))) {
                            states.add(new State(now, new TreeMap<>(s.world.bucket)));
                        }
                        return false;
                    },
                    9_000);
        }
        return states;
    }

    private static String event(ShardScene s, int number, boolean isLarge) {
        return number + ":" + s.world.random.longs(isLarge ? 300 : 0).boxed().toList();
    }

    private static List<String> verify(ObjectStore tier) throws IOException {
        BackupCheck check = new BackupCheck(tier);
        List<String> damage = new ArrayList<>(check.unrecorded());
        List<String> checked = new ArrayList<>();
        var unused = check.run(null, stream -> {
            damage.addAll(stream.damage());
            checked.add(stream.stream().name().value());
        });
        assertTrue(checked.contains("intact") && checked.contains("erased"), checked::toString);
        return damage;
    }

    private static List<String> restore(ObjectStore tier, Path data) {
        return Backups.offline(() -> {
            Disk.deleteTree(data);
            List<String> damage = new ArrayList<>();
            var options = new OfflineRestore.Options(true, false, false, null);
            var outcome = OfflineRestore.run(tier, data, options, stream -> damage.addAll(stream.damage()), note -> {});
            damage.addAll(outcome.findings());
            return damage;
        });
    }

    @Test
    void verifyRaisesNoAlarmInACluster() throws Exception {
        verifyRaisesNoAlarm(Plan.Kind.CLUSTER);
    }

    @Slow
    @ParameterizedTest
    @EnumSource(names = {"SERVER_WITH_TIER", "CLUSTER"})
    void verifyRaisesNoAlarm(Plan.Kind kind) throws Exception {
        ShardScene.play(kind, SETTINGS, s -> {
            List<State> states = record(s);
            for (int first = 0; first < states.size(); first++) {
                for (int pace : List.of(1, 4, 16)) {
                    for (boolean backwards : List.of(false, true)) {
                        Playback tier = new Playback(states.subList(first, states.size()), pace, backwards);
                        assertEquals(List.of(), verify(tier), "from " + first + " at pace " + pace);
                    }
                }
            }
        });
    }

    @Test
    void aRestoreHasEachStreamThatStaysWithoutAGap() throws Exception {
        ShardScene.play(SERVER_WITH_TIER, SETTINGS, s -> {
            List<State> states = record(s);
            for (int first = 0; first < states.size(); first += 2) {
                startFrom(new Playback(states.subList(first, states.size()), 1 + first % 5, first % 4 == 0), s);
                for (int i = 0; i < ROUNDS; i++) {
                    // A stream that gets its folder and is deleted during the restore may come back with a gap.
                    if (s.has("deleted-" + i) && s.read("deleted-" + i).gaps().isEmpty()) {
                        assertBegins(s, "deleted-" + i, 0);
                    }
                }
            }
        });
    }

    @Test
    void aRestoredQueueFitsFoldersThatAreListedLater() throws Exception {
        aRestoredQueueFitsTheRestoredFolders("list s/", 2);
    }

    /** The tier moves on before the queue is read, or before the folders are listed again, or before those are read. */
    @Slow
    @ParameterizedTest
    @CsvSource({"get s/!1fshared.*seg,1", "list s/,2", "get s/deleted.*seg,1"})
    void aRestoredQueueFitsTheRestoredFolders(String request, int count) throws Exception {
        ShardScene.play(SERVER_WITH_TIER, SETTINGS, s -> {
            List<State> states = record(s);
            for (int first = 0; first < states.size(); first += 7) {
                Playback tier = Playback.jumping(states.subList(first, states.size()), request, count);
                startFrom(tier, s);
                assertTrue(tier.hasJumped);
                IntStream.range(0, ROUNDS).forEach(i -> assertBegins(s, "deleted-" + i, 0));
            }
        });
    }

    /** Replaces the server with a restored one, which must have the rounds before the playback's first. */
    private static void startFrom(Playback tier, ShardScene s) throws IOException {
        s.kill();
        s.world.time.run(1_000);
        s.world.emptyRedis();
        s.world.bucket.clear();
        assertEquals(List.of(), restore(tier, s.directory()));
        s.start();
        int round = tier.states.get(0).round;
        assertBegins(s, "intact", round);
        assertBegins(s, "young", round);
        for (int i = 0; i < ROUNDS; i++) {
            assertBegins(s, "moves-" + i, Math.min(3, round - i));
            assertFalse(i + 3 < round && s.has("deleted-" + i));
        }
    }

    /** Checks that a stream has its first events, and no gap. Without any events due, it may be missing. */
    private static void assertBegins(ShardScene s, String stream, int eventsMin) {
        if (eventsMin > 0 || s.has(stream)) {
            ScriptedClient.Read read = s.read(stream);
            assertEquals(List.of(), read.gaps(), stream);
            assertEquals(
                    IntStream.range(0, Math.max(eventsMin, read.events().size()))
                            .boxed()
                            .toList(),
                    read.events().stream()
                            .map(event -> Integer.valueOf(event.split(":")[0]))
                            .toList(),
                    stream);
        }
    }

    @Test
    void realDamageIsReportedAlthoughItsFolderChanges() throws Exception {
        ShardScene.play(SERVER_WITH_TIER, SETTINGS, s -> {
            List<State> states = record(s);
            Path data = s.site.data.resolveSibling("restored");
            List<Consumer<Map.Entry<String, byte[]>>> spoilers = List.of(
                    object -> object.setValue(object.getKey().endsWith(".seg") ? new byte[100] : object.getValue()),
                    object -> object.setValue(object.getKey().endsWith(".json") ? new byte[100] : object.getValue()),
                    object -> object.setValue(object.getKey().endsWith(".json") ? null : object.getValue()));
            for (Consumer<Map.Entry<String, byte[]>> spoiler : spoilers) {
                List<State> spoiled = new ArrayList<>();
                for (State state : states) {
                    NavigableMap<String, byte[]> objects = new TreeMap<>(state.objects);
                    objects.subMap("s/erased/", "s/erased0").entrySet().forEach(spoiler);
                    objects.values().removeIf(Objects::isNull);
                    spoiled.add(new State(state.round, objects));
                }
                BackupCheck check = new BackupCheck(new Playback(spoiled, 2, false));
                List<String> damage = new ArrayList<>(check.unrecorded());
                var unused = check.run(null, stream -> damage.addAll(stream.damage()));
                assertNamesOnly("s/erased/", damage);
                assertNamesOnly("s/erased/", restore(new Playback(spoiled, 2, false), data));
            }
        });
    }

    private static void assertNamesOnly(String folder, List<String> damage) {
        assertTrue(!damage.isEmpty() && damage.stream().allMatch(what -> what.contains(folder)), damage::toString);
    }

    @Test
    void aSegmentThatIsListedAndCannotBeReadFailsTheCheck() throws Exception {
        ShardScene.play(SERVER_WITH_TIER, SETTINGS, s -> {
            WatchedStore tier = new WatchedStore();
            tier.memory.objects.putAll(record(s).get(0).objects);
            tier.fails = (kind, name) -> kind.equals("GET") && name.matches("s/intact/.*seg");
            String failure = assertThrows(IOException.class, () -> verify(tier)).getMessage();
            assertTrue(failure.contains("no GET of s/intact/"), failure);
        });
    }
}
