package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.NewEvent;
import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.Cursor;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.shard.Shard;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A collection that can't continue with another number of shards shows that it has ended. */
class EndedCollectionsTest {
    private static final StreamName ALL = new StreamName("all");

    /** Creates a collection with too few members, as {@code cluster init} and a restore do, and starts its shard again. */
    private static CollectionClient.Content startWith(NodeScene scene, long members) throws IOException {
        return startWith(scene, members, List.of());
    }

    private static CollectionClient.Content startWith(NodeScene scene, long members, List<String> copies)
            throws IOException {
        Site site = scene.site();
        Shard home = site.shard(site.shardOf(ALL, 0));
        StreamDirectory streams = (StreamDirectory) home.streams();
        Map<Setting, Object> settings = Map.of(Setting.COLLECT, "o/", Setting.SPREAD, members);
        scene.await(site.send(
                ALL,
                "create",
                backend -> members == 1
                        ? streams.put(ALL, settings)
                        : new MemberDirectory(
                                        streams, () -> false, home.metrics().ids(), scene.world().time)
                                .putHead(ALL, settings)));
        site.run(2_000);
        for (String copy : copies) {
            List<NewEvent> events = List.of(NewEvent.json(copy.getBytes(StandardCharsets.UTF_8)));
            scene.await(site.send(
                    ALL, "copy", backend -> home.metrics().keepers().append(streams.find(ALL), 0, events, null, null)));
        }
        scene.kill(site.ownerOf(site.shardOf(ALL, 0)));
        site.run(20_000);
        return read(scene);
    }

    private static CollectionClient.Content read(NodeScene scene) {
        return scene.await(scene.site().send(ALL, "read", backend -> CollectionClient.Content.read(backend, ALL)));
    }

    private static String payloads(NodeScene scene) {
        return read(scene).events.stream()
                .filter(event -> event.containsKey("stream"))
                .map(event -> event.containsKey("erased") ? "_" : String.valueOf(event.getValue("data")))
                .collect(Collectors.joining(" "));
    }

    /** Appends to a source, adds the event's copy to a list, and returns the event's id. */
    private static String appendTo(NodeScene scene, StreamName source, String payload, List<String> copies) {
        Site site = scene.site();
        scene.await(site.send(source, "create", backend -> backend.ingest().put(source, Map.of())));
        String json = "\"<<" + payload + ">>\"";
        Position id = scene.await(site.send(
                        source,
                        "append",
                        scene.shards().appending(source.value(), "application/json", json, ProducerHeaders.NONE)))
                .ids()
                .get(0)
                .position();
        Generation generation = scene.await(
                        site.send(source, "seam", backend -> backend.reads().seam(source)))
                .generation();
        copies.add("{\"stream\":\"" + source + "\",\"generation\":\"" + generation + "\",\"cursor\":\""
                + new Cursor(generation, id) + "\",\"data\":" + json + "}");
        return ErasingClient.text(id);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void anErasureInASourceOfAnyShardCoversItsCopies(long members) throws Exception {
        NodeScene.play(scene -> {
            Site site = scene.site();
            // A stream without a finish takes any event.
            List<String> copies = new ArrayList<>(List.of("{\"stream\":5}"));
            Map<StreamName, List<String>> ids = new LinkedHashMap<>();
            for (int number = 1; number <= 3; number++) {
                StreamName source = new StreamName("o/" + number);
                ids.put(
                        source,
                        Stream.of("a", "b", "c")
                                .map(payload -> appendTo(scene, source, payload, copies))
                                .toList());
            }
            assertEquals(
                    3,
                    ids.keySet().stream()
                            .map(source -> site.shardOf(source, 0))
                            .distinct()
                            .count());
            assertTrue(startWith(scene, members, copies).isComplete);
            scene.kill(site.ownerOf(site.shardOf(ALL, 0)));
            site.run(20_000);

            ids.forEach((source, events) -> {
                scene.await(
                        site.send(source, "erase", backend -> backend.erasures().before(source, events.get(1))));
                scene.await(
                        site.send(source, "erase", backend -> backend.erasures().event(source, events.get(2))));
            });
            assertEquals("null _ <<b>> _ _ <<b>> _ _ <<b>> _", payloads(scene));

            scene.await(site.send(ALL, "delete", backend -> backend.ingest().delete(ALL)));
            ids.forEach((source, events) -> scene.await(
                    site.send(source, "erase", backend -> backend.erasures().event(source, events.get(1)))));
        });
    }

    @Test
    void anErasureThatTheTierLacksCoversTheCopiesToo() throws Exception {
        NodeScene.play(scene -> {
            Site site = scene.site();
            StreamName source = new StreamName("o/1");
            List<String> copies = new ArrayList<>();
            List<String> ids = Stream.of("a", "b", "c")
                    .map(payload -> appendTo(scene, source, payload, copies))
                    .toList();
            assertTrue(startWith(scene, 1, copies).isComplete);
            scene.world().refusedWrites = "put s/.*";
            site.trouble(120_000);

            for (var erasure : List.of(
                    site.send(source, "erase", backend -> backend.erasures().before(source, ids.get(1))),
                    site.send(source, "erase", backend -> backend.erasures().event(source, ids.get(2))))) {
                scene.shards().runUntil("the erasure ends", erasure::isComplete);
                assertTrue(erasure.failed());
            }
            assertEquals("_ <<b>> _", payloads(scene));
            scene.world().refusedWrites = "";
        });
    }

    @Test
    void theCollectionOfASingleServerIsFinished() throws Exception {
        NodeScene.play(scene -> {
            assertTrue(startWith(scene, 1).isComplete);
            assertNotNull(scene.await(scene.site()
                            .send(ALL, "seam", backend -> backend.reads().seam(ALL)))
                    .finish());
        });
    }

    @Test
    void aSpreadOneEndsWithANotice() throws Exception {
        NodeScene.play(scene -> {
            CollectionClient.Content content = startWith(scene, 2);
            assertTrue(content.isComplete);
            assertEquals(
                    List.of("lost"),
                    content.events.stream()
                            .map(notice -> notice.getJsonObject("gap").getString("reason"))
                            .toList());
        });
    }

    @Test
    void soDoesOneThatIsRestoredToASingleServer() throws Exception {
        NodeScene.play(scene -> {
            ShardScene s = scene.shards();
            StreamName source = new StreamName("o/1");
            scene.await(scene.site()
                    .send(ALL, "create", backend -> backend.ingest().put(ALL, Map.of("collect", "o/"))));
            scene.await(scene.site()
                    .send(source, "create", backend -> backend.ingest().put(source, Map.of())));
            scene.await(scene.site()
                    .send(source, "append", s.appending("o/1", "application/json", "1", ProducerHeaders.NONE)));
            scene.site().run(5_000);
            Backups backups = scene.backups();
            assertTrue(backups.run(true, BackupRequests.NOTHING));
            assertEquals("o/", backups.restored(ALL).record().collected());
            assertEquals(
                    List.of(false, true),
                    backups.restored(ALL).events().values().stream()
                            .map(event -> ReservedType.isNotice(event.type()))
                            .toList());
        });
    }
}
