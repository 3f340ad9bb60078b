package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.event.id.Position;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.read.View;
import dev.tidemark.simulation.machine.World;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.function.BooleanSupplier;

/** Three nodes with one shard each, for a script. The {@link Model} checks each response. */
record NodeScene(ShardScene shards, World world, Site site, Writers writers, Readers readers, Operator operator) {
    interface Script {
        void run(NodeScene scene) throws IOException;
    }

    static void play(Script script) throws Exception {
        play("", script);
    }

    static void play(String settings, Script script) throws Exception {
        play(ShardScene.newWorld(settings), settings, script);
    }

    static void play(World world, String settings, Script script) throws Exception {
        ShardScene.play(world, Plan.Kind.CLUSTER, "cluster.shards=3 " + settings, shards -> {
            NodeScene scene = new NodeScene(
                    shards,
                    shards.world,
                    shards.site,
                    shards.writers,
                    new Readers(shards.world, shards.site),
                    new Operator(shards.world, shards.site, shards.model));
            scene.settle();
            script.run(scene);
        });
    }

    /** Waits until the cluster calls itself settled. */
    void settle() throws IOException {
        for (int seconds = 0; !operator.status().getBoolean("settled"); seconds++) {
            if (seconds == 60) {
                throw new AssertionError("the cluster doesn't settle: " + operator.status());
            }
            site.run(1_000);
        }
        site.run(1_000);
    }

    @CanIgnoreReturnValue
    <T> T await(Future<T> request) {
        assertTrue(end(request).succeeded(), request::toString);
        return request.result();
    }

    /** Waits for a request that may fail. */
    @CanIgnoreReturnValue
    <T> Future<T> end(Future<T> request) {
        runUntil("a request ends", request::isComplete);
        return request;
    }

    void runUntil(String what, BooleanSupplier holds) {
        world.check(world.time.runUntil(holds, 30_000), "it never happens that %s", what);
    }

    /** Creates a stream with two events in each member. */
    History create(StreamKind kind) throws IOException {
        await(writers.create(kind));
        History stream = shards.model.look(kind);
        appendToEach(stream, 2);
        site.run(2_000);
        return stream;
    }

    @CanIgnoreReturnValue
    Position append(History stream, int member) {
        return await(writers.appendTo(stream, member, 1));
    }

    void appendToEach(History stream, int events) {
        for (int member = 0; member < stream.kind.members(); member++) {
            await(writers.appendTo(stream, member, events));
        }
    }

    Owner.OfNode owner(StreamKind kind, int member) {
        return (Owner.OfNode) site.ownerOf(site.shardOf(kind.stream, member));
    }

    FakeLiveLog keys(StreamKind kind, int member) {
        return world.prefixes.get(site.shardOf(kind.stream, member));
    }

    /** Lets clients use the node of a member. For a stream that isn't spread, members 1 and 2 name the nodes that don't have it. */
    @CanIgnoreReturnValue
    Owner.OfNode connectTo(StreamKind kind, int member) {
        site.via = owner(kind, member);
        return owner(kind, member);
    }

    /** Kills a node, and waits until the others have its shard. */
    void kill(Owner node) throws IOException {
        site.kill(node, false);
        site.run(1_500);
    }

    /** Drains a node, and waits until its shard has left. */
    void drain(Owner node) {
        assertTrue(operator.drain(node, true));
        runUntil("the shard leaves", () -> node.backend().spreading().served().isEmpty() && site.isServed());
    }

    /** Cuts the links of a node, whose heartbeats go on. */
    void isolate(Owner node) {
        site.trouble(60_000);
        world.links.isolate(node.machine);
    }

    Backups backups() {
        return new Backups(world, site, shards.model, writers);
    }

    Follower follower(History stream) {
        return new Follower(world, site, stream);
    }

    void checkWhole(History stream) {
        assertTrue(await(readers.read(stream, Position.ZERO, false, View.LIVE, false)));
    }
}
