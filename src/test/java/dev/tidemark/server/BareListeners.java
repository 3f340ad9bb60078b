package dev.tidemark.server;

import dev.tidemark.backend.Health;
import dev.tidemark.backend.Scrape;
import java.util.List;

/** The parts of {@link ClusterNode.Listeners} that most fakes don't need. */
public interface BareListeners extends ClusterNode.Listeners {
    @Override
    default List<String> warnings() {
        return List.of();
    }

    @Override
    default String untrusted() {
        return "";
    }

    @Override
    default Health around(Health ofNode) {
        return ofNode;
    }

    @Override
    default void measure(Scrape out) {}
}
