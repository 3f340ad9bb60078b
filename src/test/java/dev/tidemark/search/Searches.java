package dev.tidemark.search;

import dev.tidemark.event.filter.Filter;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.read.Reads;
import dev.tidemark.runtime.ClientMemory;
import java.util.function.Consumer;

/** Searches for simulations. */
public final class Searches {
    private Searches() {}

    /** @param later runs a step on the client's loop */
    public static Search of(Reads reads, StreamName name, String filter, Consumer<Runnable> later) {
        Search.Client client = new Search.Client() {
            @Override
            public void later(Runnable step) {
                later.accept(step);
            }

            @Override
            public boolean isConnected() {
                return true;
            }

            @Override
            public void skipped(long bytes) {}
        };
        return new Search(
                reads, name, Filter.parse(filter), null, client, new SearchMetrics(), ClientMemory.unlimited());
    }
}
