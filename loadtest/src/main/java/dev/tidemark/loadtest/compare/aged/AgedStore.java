package dev.tidemark.loadtest.compare.aged;

import java.io.IOException;

/** A data directory with an {@link AgedFleet}. Its server runs only during a call. One thread. */
interface AgedStore {
    /** Stands for a value that a system doesn't have. */
    double NONE = Double.NaN;

    /**
     * The disk use of a fleet. Bytes are those of allocated blocks.
     *
     * @param rollFiles in the folders of all devices
     * @param inodes files and directories of these folders
     * @param bytes of these folders
     * @param reportedBytes the size of all devices according to the server
     * @param files number of files and directories in the whole archive
     */
    record Footprint(
            double rollFiles, double inodes, double bytes, double reportedBytes, double queueBytes, double files) {}

    /**
     * The costs of one turn. Times are CPU seconds, for all devices together.
     *
     * @param compilers the JIT compilers' time during the three steps, which the other times leave out
     */
    record Costs(double start, double tails, double appends, double compilers, double heapBytes) {
        double all() {
            return start + tails + appends;
        }
    }

    /** Stores the fleet's history. Call it once, before the first turn. */
    Footprint fill() throws IOException, InterruptedException;

    /**
     * Starts the server, reads the tail of each device, appends an event to each, and stops the server.
     *
     * @param check true to demand afterwards that each device has its history and the events of all turns
     */
    Costs turn(boolean check) throws IOException, InterruptedException;
}
