package dev.tidemark.simulation;

import dev.tidemark.backend.Backend;
import dev.tidemark.backend.ClusterAdmin;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.livelog.FakeTable;
import dev.tidemark.read.Seam;
import dev.tidemark.read.Verification;
import dev.tidemark.runtime.CallerContext;
import dev.tidemark.server.ClusterNode;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.stream.LiveStream;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.net.ConnectException;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/** The operator of a cluster: asks for its status, drains nodes, and checks streams. Plays the HTTP between the nodes. */
record Operator(World world, Site site, Model model) implements ClusterAdmin.Peers {
    private <T> Future<T> ask(String what, Function<ClusterNode.Parts, Future<T>> request) {
        Owner.OfNode via = (Owner.OfNode) site.any();
        Future<T> response = site.sendVia(via, what, backend -> request.apply(via.parts));
        via.await(what, response);
        return response;
    }

    private <T> T get(String what, Function<ClusterNode.Parts, Future<T>> request) {
        Future<T> response = ask(what, request);
        world.check(response.succeeded(), "%s fails: %s", what, response);
        return response.result();
    }

    // ---- nodes

    JsonObject status() {
        return get("the status", node -> node.admin().status(this));
    }

    /** Checks that all nodes know the owners, and that those which accept shards have about equally many. */
    void checkPlacement() {
        IntSummaryStatistics loads = new IntSummaryStatistics();
        for (Owner process : site.processes) {
            Owner.OfNode node = (Owner.OfNode) process;
            for (int shard = 0; shard < site.plan.shards(); shard++) {
                world.check(
                        ((Owner.OfNode) site.ownerOf(shard))
                                .url.equals(node.parts.node().url(shard)),
                        "%s doesn't know the owner of shard %d",
                        node,
                        shard);
            }
            if (FakeTable.lines(world.redis).values().stream()
                    .anyMatch(line -> line.contains(node.url + " accepting"))) {
                loads.accept(node.backend().spreading().served().size());
            }
        }
        world.check(loads.getMax() - loads.getMin() <= 1, "the shards are spread unevenly: %s", loads);
    }

    /** False if the cluster refuses. */
    boolean drain(Owner drained, boolean drains) {
        return ask("drain " + drained + " " + drains, node -> node.admin().drain(drained.toString(), drains, this))
                .succeeded();
    }

    @Override
    public Future<JsonObject> report(String url) {
        return at(url, ClusterAdmin::report);
    }

    @Override
    public Future<Void> drain(String url, String id, boolean drains) {
        return at(url, admin -> admin.drainHere(id, drains))
                .recover(failure ->
                        Future.failedFuture(Problem.unavailable(Problem.Stored.UNKNOWN, failure.toString())));
    }

    private <T> Future<T> at(String url, Function<ClusterAdmin, Future<T>> call) {
        for (Owner process : site.processes) {
            if (process instanceof Owner.OfNode node && node.url.equals(url) && !world.links.refuses(url)) {
                return CallerContext.of(Vertx.currentContext().owner())
                        .here(node.send(backend -> call.apply(node.parts.admin())))
                        .timeout(2, TimeUnit.SECONDS);
            }
        }
        return Future.failedFuture(new ConnectException("Connection refused"));
    }

    // ---- streams, while nothing fails

    /** Checks the names that any node lists, and that each member of a spread stream agrees with its head. */
    void checkStreams(List<History> streams, StreamName... others) {
        List<String> names = get("the names", node -> node.names().list(List.of(""), "", 100));
        world.check(
                names.equals(Stream.concat(streams.stream().map(stream -> stream.kind.stream), Stream.of(others))
                        .map(StreamName::value)
                        .sorted()
                        .toList()),
                "the cluster lists %s",
                names);
        world.check(
                get("the count", node -> node.names().count(List.of(""))) == names.size(),
                "the cluster miscounts %s",
                names);
        for (History stream : streams) {
            StreamName name = stream.kind.stream;
            for (int index = 1; index < stream.kind.members(); index++) {
                LiveStream member =
                        site.shard(site.shardOf(name, index)).streams().find(name);
                world.check(
                        member != null
                                && member.id().equals(stream.id)
                                && (stream.mayHaveGap
                                        || member.settings().liveMaxEvents()
                                                == site.find(name).settings().liveMaxEvents()),
                        "member %d of %s doesn't follow its head",
                        index,
                        stream.id);
            }
            if (!stream.mayHaveGap
                    && stream.kind != StreamKind.AGING
                    && stream.finish == null
                    && !stream.events.isEmpty()) {
                checkEvents(stream);
            }
        }
    }

    private void checkEvents(History stream) {
        StreamName name = stream.kind.stream;
        long length = get("the length", node -> node.backend().reads().length(name));
        world.check(
                length == stream.events.size(), "%s counts %d of %d events", stream.id, length, stream.events.size());
        History.Sent any = world.oneOf(List.copyOf(stream.events.values()));
        Event found = get(
                "an event",
                node -> node.backend()
                        .reads()
                        .event(name, stream.id.generation().idText(any.id)));
        world.check(stream.sent(found).equals(any), "%s gives another event for %s", stream.id, any.id);
        Seam seam = get("the seam", node -> node.backend().reads().seam(name));
        world.check(seam.tail().equals(stream.events.lastKey()), "the seam of %s ends at %s", stream.id, seam.tail());
        var unused = atOwner(name, 0, backend -> backend.reads().verify(name).compose(this::findNothing));
    }

    private Future<Void> findNothing(Verification check) {
        return check.next().compose(step -> {
            world.check(
                    step.findings().stream().allMatch(found -> found.kind() == Finding.Kind.NOTE),
                    "verify finds %s",
                    step.findings());
            return step.end() ? Future.succeededFuture() : findNothing(check);
        });
    }

    private <T> T atOwner(StreamName name, int member, Function<Backend, Future<T>> request) {
        Future<T> response = site.send(site.shardOf(name, member), "a look at " + name, request);
        world.check(site.owner.await("a look", response), "%s fails: %s", name, response);
        return response.result();
    }
}
