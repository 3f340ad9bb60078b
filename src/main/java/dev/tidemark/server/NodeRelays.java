package dev.tidemark.server;

import dev.tidemark.relay.Relays;
import dev.tidemark.relay.Upstream;
import dev.tidemark.remote.ShardLocations;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.EventLoop;
import dev.tidemark.shard.Machine;

/** Puts the relays of a node together. */
final class NodeRelays {
    private NodeRelays() {}

    /** @param memoryMax {@code memory.max}, of which the rings take a part */
    static Relays of(
            Upstream upstream, ShardLocations locations, Machine machine, long memoryMax, EventLoop.Current loops) {
        Relays.Owners owners = name -> locations.url(Shards.home(name, locations.shards())) != null;
        return new Relays(
                upstream,
                owners,
                Relays.Options.of(memoryMax, locations.shards(), machine.limits()),
                machine.memory().newShare(),
                machine.memory().clients,
                loops,
                machine.clock());
    }
}
