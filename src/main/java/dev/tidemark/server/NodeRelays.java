package dev.tidemark.server;

import dev.tidemark.event.id.StreamName;
import dev.tidemark.keeper.MemoryPool;
import dev.tidemark.relay.Relays;
import dev.tidemark.relay.Upstream;
import dev.tidemark.remote.ShardPlaces;
import dev.tidemark.remote.Shards;
import dev.tidemark.runtime.Clock;
import dev.tidemark.runtime.EventLoop;

/** Puts the relays of a node together. */
final class NodeRelays {
    private NodeRelays() {}

    /** @param memoryMax {@code memory.max}, of which the rings take a part */
    static Relays of(
            Upstream upstream,
            ShardPlaces places,
            MemoryPool memory,
            long memoryMax,
            EventLoop.Current loops,
            Clock clock) {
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
                Relays.Options.of(memoryMax, places.shards()),
                memory.newShare(),
                memory.clients,
                loops,
                clock);
    }
}
