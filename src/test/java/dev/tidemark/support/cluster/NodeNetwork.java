package dev.tidemark.support.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;

/**
 * Addresses for the nodes of a {@link LocalCluster}. Either all are the loopback address, or each node has one of its own in a network
 * namespace of its own, and a bridge connects them. Then a node can be cut off. That needs root and the program {@code ip}.
 */
public final class NodeNetwork implements AutoCloseable {
    /** Unique on the machine, and short enough for the name of a network device with four more characters. */
    private static final String BRIDGE = "tm" + ProcessHandle.current().pid();

    /** First three bytes of all addresses: a part of the range that is reserved for tests of networks. Empty for loopback. */
    private final String range;

    private final List<Place> places = new ArrayList<>();

    /** The places that have no node yet. */
    private final Queue<Place> reserved = new ArrayDeque<>();

    /**
     * The place where a node runs.
     *
     * @param name of its namespace, and of the device that leads there; empty on loopback
     * @param host its address
     */
    public record Place(String name, String host) {
        /** Words before a command that is to run here. */
        public List<String> entry() {
            return name.isEmpty() ? List.of() : List.of("ip", "netns", "exec", name);
        }
    }

    private NodeNetwork(String range) {
        this.range = range;
    }

    public static NodeNetwork ofLoopback() {
        return new NodeNetwork("");
    }

    /** @throws IllegalStateException if this machine or user can't have namespaces */
    public static NodeNetwork ofNamespaces() {
        long pid = ProcessHandle.current().pid();
        NodeNetwork network = new NodeNetwork("198." + (18 + pid / 256 % 2) + "." + pid % 256 + ".");
        Runtime.getRuntime().addShutdownHook(new Thread(network::close));
        run(
                "ip link add " + BRIDGE + " type bridge",
                "ip address add " + network.host() + "/24 dev " + BRIDGE,
                "ip link set " + BRIDGE + " up");
        return network;
    }

    /** True if nodes can have namespaces here. */
    public static boolean hasNamespaces() {
        try (NodeNetwork trial = ofNamespaces()) {
            trial.add();
            return true;
        } catch (IllegalStateException e) {
            return false;
        }
    }

    /** The address of the test itself, which nodes can reach. */
    public String host() {
        return range.isEmpty() ? "127.0.0.1" : range + "1";
    }

    /** Makes the place of a later node, so that other processes can run there too. */
    synchronized Place reserve() {
        Place place = newPlace();
        reserved.add(place);
        return place;
    }

    /** The place for one more node. */
    synchronized Place add() {
        return reserved.isEmpty() ? newPlace() : reserved.remove();
    }

    private Place newPlace() {
        if (range.isEmpty()) {
            return new Place("", host());
        }
        Place place = new Place(BRIDGE + "-" + (places.size() + 1), range + (places.size() + 2));
        String name = place.name();
        places.add(place);
        run(
                "ip netns add " + name,
                "ip link add " + name + " type veth peer name eth0 netns " + name,
                "ip link set " + name + " master " + BRIDGE + " up",
                "ip -n " + name + " address add " + place.host() + "/24 dev eth0",
                "ip -n " + name + " link set eth0 up",
                "ip netns exec " + name + " ip link set lo up");
        return place;
    }

    /** Drops all packets from and to a place from now on. Nobody is told. */
    public static void cut(Place place) {
        run("ip link set " + place.name() + " down");
    }

    public static void mend(Place place) {
        run("ip link set " + place.name() + " up");
    }

    /** Drops all packets between a place and the others. The test still reaches each of them. */
    public synchronized void partition(Place zone) {
        changeNeighbours(zone, "replace %s lladdr 02:00:00:00:00:01 nud permanent");
    }

    public synchronized void reunite(Place zone) {
        changeNeighbours(zone, "del %s");
    }

    private void changeNeighbours(Place zone, String change) {
        for (Place other : places) {
            if (!other.equals(zone)) {
                run(
                        "ip -n " + zone.name() + " neighbour " + change.formatted(other.host()) + " dev eth0",
                        "ip -n " + other.name() + " neighbour " + change.formatted(zone.host()) + " dev eth0");
            }
        }
    }

    /** @throws IllegalStateException if one of the commands fails */
    private static void run(String... commands) {
        try {
            Process shell = new ProcessBuilder("sh", "-c", String.join(" && ", commands))
                    .redirectErrorStream(true)
                    .start();
            String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (shell.waitFor() != 0) {
                throw new IllegalStateException(String.join(" && ", commands) + ": " + output);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Removes everything, and ends the processes that still run there. */
    @Override
    public synchronized void close() {
        if (range.isEmpty()) {
            return;
        }
        for (Place place : places) {
            String name = place.name();
            run(
                    "ip netns pids " + name + " | xargs -r kill -9; true",
                    "ip link del " + name + "; true",
                    "ip netns del " + name + "; true");
        }
        places.clear();
        run("ip link del " + BRIDGE + "; true");
    }
}
