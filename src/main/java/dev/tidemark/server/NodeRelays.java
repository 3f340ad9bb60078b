package dev.tidemark.server;

import dev.tidemark.event.id.StreamName;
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
        Relays.Owners owners = new Relays.Owners() {
            @Override
            public boolean isServed(StreamName name) {
                return locations.url(Shards.home(name, locations.shards())) != null;
            }

            @Override
            public boolean takesCalls(StreamName name) {
                return locations.takesCalls(Shards.home(name, locations.shards()));
            }
        };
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
