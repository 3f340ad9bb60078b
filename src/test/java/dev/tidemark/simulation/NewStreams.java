package dev.tidemark.simulation;

import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.ingest.ProducerHeaders;
import java.util.Map;
import java.util.TreeMap;

/** A client that creates streams during a fault, and appends one event to each. The {@link Model} doesn't know them. */
final class NewStreams {
    private final ScriptedClient client;
    private final Site site;
    private final Map<String, Position> acknowledged = new TreeMap<>();
    private int count;

    NewStreams(Site site, ScriptedClient client) {
        this.site = site;
        this.client = client;
    }

    /** Sends the requests for one more stream to a node, which refuses those of other nodes' shards. Doesn't wait. */
    void add(Owner node) {
        String name = "new-" + count++;
        site.sendVia(node, "create " + name, backend -> backend.ingest().put(new StreamName(name), Map.of()))
                .compose(created -> site.sendVia(
                        node,
                        "append to " + name,
                        client.appending(name, "application/json", "1", ProducerHeaders.NONE)))
                .onSuccess(stored -> acknowledged.put(name, stored.ids().get(0).position()));
    }

    int acknowledged() {
        return acknowledged.size();
    }

    /** Checks that each acknowledged event is read or lies in a gap. Returns the number of those in gaps. */
    int check() {
        int lost = 0;
        for (Map.Entry<String, Position> event : acknowledged.entrySet()) {
            String name = event.getKey();
            site.aimAt(site.shardOf(new StreamName(name), 0));
            client.world.check(client.has(name), "%s has vanished with its event %s", name, event.getValue());
            ScriptedClient.Read read = client.read(name);
            if (!read.byId().containsKey(event.getValue())) {
                lost++;
                client.world.check(
                        History.liesIn(read.gaps(), event.getValue()), "%s lacks %s: %s", name, event.getValue(), read);
            }
        }
        return lost;
    }
}
