package dev.tidemark.gatling;

import java.util.List;
import java.util.stream.IntStream;

/** The load of {@code loadtest/compare --crowd}: many quiet rooms with default settings, and two pages in each. */
public final class CrowdSimulation extends RoomsSimulation {
    private static final int PAGES_PER_ROOM = 2;

    public CrowdSimulation() {
        super(Options.number("rate", 1_000, 1, 100_000));
        List<String> rooms = IntStream.range(0, Options.number("rooms", 5_000, 1, 100_000))
                .mapToObj(room -> stream + "-" + room)
                .toList();
        rooms.forEach(room -> server.append(room, 1));
        follow(rooms, PAGES_PER_ROOM * rooms.size());
    }
}
