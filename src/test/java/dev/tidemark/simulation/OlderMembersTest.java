package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static dev.tidemark.simulation.ShardScene.play;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import dev.tidemark.catalog.RecordText;
import dev.tidemark.catalog.StreamRecord;
import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.event.settings.Membership;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.fold.SimulatedLoop;
import dev.tidemark.keeper.MemberDirectory;
import dev.tidemark.keeper.StreamDirectory;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.ClientMemory;
import dev.tidemark.spread.MemberCalls;
import dev.tidemark.spread.MemberShard;
import dev.tidemark.spread.SpreadPorts;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** During an upgrade, the other member of a spread stream is on a release whose records may have no checksum. */
class OlderMembersTest {
    private static final StreamName NAME = StreamKind.PLAIN.stream;
    private static final int SHARDS = 2;
    private static final int HOME = Shards.home(NAME, SHARDS);

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMemberConfirmsWithTheTextOfItsHead(boolean hasChecksum) throws Exception {
        play(CLUSTER, "", scene -> {
            Owner owner = scene.site.owner;
            String file = RecordText.file(new StreamRecord(
                    new StreamId(NAME, new Generation(77)),
                    Map.of(Setting.SPREAD, 2L, Setting.STRIPES, 1L),
                    scene.world.time.wallMs(),
                    false,
                    null,
                    0,
                    null,
                    Membership.NEW_HEAD));
            String ofHead = hasChecksum ? file : withoutChecksum(file);
            MemberCalls member = start(1 - HOME, directory(owner), () -> ofHead).calls();

            Future<String> confirmed = owner.begin(() -> member.conform(NAME));
            scene.await(confirmed);
            assertEquals(ofHead, confirmed.result());
            assertNotNull(owner.shard().streams().find(NAME));
        });
    }

    @Test
    void aHeadTakesAConfirmationWithoutAChecksum() throws Exception {
        play(CLUSTER, "", scene -> {
            scene.await(create(scene, OlderMembersTest::withoutChecksum));
            assertEquals(
                    Membership.State.LIVE,
                    scene.site.owner.shard().streams().find(NAME).membership().state());
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"another record", "no record", "no JSON"})
    void aHeadTakesNoOtherConfirmation(String kind) throws Exception {
        play(CLUSTER, "", scene -> {
            Future<?> creation = create(scene, file -> switch (kind) {
                case "another record" -> withoutChecksum(file).replace("creating", "deleting");
                case "no record" -> "";
                default -> file.substring(1);
            });
            scene.site.run(5_000);
            assertFalse(creation.succeeded());
            assertEquals(
                    Membership.NEW_HEAD,
                    scene.site.owner.shard().streams().find(NAME).membership());
        });
    }

    /** @param response makes the other member's response from the head's text */
    private static Future<?> create(ShardScene scene, UnaryOperator<String> response) {
        MemberDirectory directory = directory(scene.site.owner);
        MemberShard head = start(HOME, directory, () -> response.apply(RecordText.file(directory.record(NAME))));
        return scene.site.owner.begin(() -> head.streams().put(NAME, Map.of(Setting.SPREAD, 2L)));
    }

    private static String withoutChecksum(String file) {
        return file.replaceFirst(" *\"checksum\".*\n", "");
    }

    private static MemberDirectory directory(Owner owner) {
        return new MemberDirectory(
                (StreamDirectory) owner.shard().streams(),
                () -> false,
                owner.shard().metrics().ids(),
                owner.machine.clock());
    }

    /** @param other gives the other shard's response to each call */
    private static MemberShard start(int shard, MemberDirectory directory, Supplier<String> other) {
        Shards shards = new Shards() {
            @Override
            public int count() {
                return SHARDS;
            }

            @Override
            public <T> T at(int number, Class<T> calls) {
                return calls.cast(Proxy.newProxyInstance(
                        calls.getClassLoader(),
                        new Class<?>[] {calls},
                        (proxy, method, with) -> Future.succeededFuture(other.get())));
            }
        };
        FakeClock clock = FakeClock.atStart();
        SimulatedLoop loop = new SimulatedLoop(clock);
        SpreadPorts ports =
                new SpreadPorts(shards, () -> loop, Promise::promise, clock, 2_000, 1_000, ClientMemory.unlimited());
        return MemberShard.start(shard, directory, null, null, null, ports, () -> false);
    }
}
