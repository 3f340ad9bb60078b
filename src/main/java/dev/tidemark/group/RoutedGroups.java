package dev.tidemark.group;

import dev.tidemark.event.id.StreamName;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The groups of a cluster. Each call goes to the shard of its stream.
 *
 * @param shards returns the groups of a stream's shard, on whichever node that runs
 */
public record RoutedGroups(Function<StreamName, Groups> shards) implements Groups {

    private Groups at(StreamName stream) {
        return shards.apply(stream);
    }

    @Override
    public Future<List<GroupInfo>> list(StreamName stream) {
        return at(stream).list(stream);
    }

    @Override
    public Future<Void> deleteAll(StreamName stream) {
        return at(stream).deleteAll(stream);
    }

    @Override
    public Future<GroupInfo> show(GroupId group) {
        return at(group.stream()).show(group);
    }

    @Override
    public Future<Put> put(GroupId group, Start start, Map<String, @Nullable Object> settings, Existing existing) {
        return at(group.stream()).put(group, start, settings, existing);
    }

    @Override
    public Future<Void> delete(GroupId group) {
        return at(group.stream()).delete(group);
    }

    @Override
    public Future<GroupInfo> move(GroupId group, Start start) {
        return at(group.stream()).move(group, start);
    }

    @Override
    public Future<Taken> take(GroupId group, Take take) {
        return at(group.stream()).take(group, take);
    }

    @Override
    public Future<Void> withdraw(GroupId group, String consumer, long ticket) {
        return at(group.stream()).withdraw(group, consumer, ticket);
    }

    @Override
    public Future<Settled> settle(GroupId group, Settle settle) {
        return at(group.stream()).settle(group, settle);
    }

    @Override
    public Future<Integer> release(GroupId group, Release release) {
        return at(group.stream()).release(group, release);
    }

    @Override
    public Future<Claimed> claim(GroupId group, Claim claim) {
        return at(group.stream()).claim(group, claim);
    }

    @Override
    public Future<PendingPage> pending(GroupId group, PendingQuery query) {
        return at(group.stream()).pending(group, query);
    }

    @Override
    public Future<Boolean> addConsumer(GroupId group, String consumer) {
        return at(group.stream()).addConsumer(group, consumer);
    }

    @Override
    public Future<Long> removeConsumer(GroupId group, String consumer) {
        return at(group.stream()).removeConsumer(group, consumer);
    }
}
