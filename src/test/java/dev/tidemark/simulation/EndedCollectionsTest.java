package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.ReservedType;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.ingest.ProducerHeaders;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.shard.Shard;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A collection that can't continue with another number of shards shows that it has ended. */
class EndedCollectionsTest {
    private static final StreamName ALL = new StreamName("all");

    /** Creates a collection with too few members, as {@code cluster init} and a restore do, and starts its shard again. */
    private static CollectionClient.Content startWith(NodeScene scene, long members) throws IOException {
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
        scene.kill(site.ownerOf(site.shardOf(ALL, 0)));
        site.run(20_000);
        return scene.await(site.send(ALL, "read", backend -> CollectionClient.Content.read(backend, ALL)));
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
            assertEquals(
                    List.of(false, true),
                    backups.restored(ALL).events().values().stream()
                            .map(event -> ReservedType.isNotice(event.type()))
                            .toList());
        });
    }
}
