package dev.tidemark.gatling;

import java.util.List;

/** One busy stream with many subscribers. */
public final class SubscribeSimulation extends RoomsSimulation {
    public SubscribeSimulation() {
        super(Options.number("rate", 200, 1, 100_000));
        follow(List.of(stream), Options.number("connections", 20, 1, 10_000));
    }
}
