package dev.tidemark.loadtest.compare.measure;

import java.util.List;

/**
 * The options of {@code --crowd}.
 *
 * @param phases of {@link #PHASES}, in the order in which they run
 * @param rate events a second, of all rooms together
 * @param holdSeconds how long the load has run when the phase {@code hold} ends
 * @param afterSeconds length of the load after a restart
 */
public record CrowdOptions(
        List<String> phases, int rooms, int rate, int idleSeconds, int holdSeconds, int afterSeconds) {
    public static final List<String> PHASES = List.of("idle", "load", "hold", "term", "kill");
    public static final List<String> PEERS = List.of("tidemark", "old", "nchan", "bare", "control");
}
