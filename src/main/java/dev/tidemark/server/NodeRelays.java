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
            Upstream upstream, ShardLocations places, Machine machine, long memoryMax, EventLoop.Current loops) {
        Relays.Owners owners = new Relays.Owners() {
            @Override
            public boolean isServed(StreamName name) {
                return places.url(Shards.home(name, places.shards())) != null;
            }

            @Override
            public boolean takesCalls(StreamName name) {
                return places.takesCalls(Shards.home(name, places.shards()));
            }
        };
        return new Relays(
                upstream,
                owners,
                Relays.Options.of(memoryMax, places.shards(), machine.pace()),
                machine.memory().newShare(),
                machine.memory().clients,
                loops,
                machine.clock());
    }
}
