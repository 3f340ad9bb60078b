package dev.tidemark.loadtest.system;

import java.util.List;
import java.util.stream.IntStream;

/**
 * CPU time of the processes of a deployment.
 *
 * @param servers of each server's JVM
 * @param compilers the part of each server's time in which its JVM has compiled
 * @param primaries of each Redis primary, without the children that rewrite its append-only file
 */
public record CpuUse(List<Double> servers, List<Double> compilers, List<Double> primaries) {
    /** The microseconds for each event, between an earlier reading in seconds and this one. */
    public CpuUse microsSince(CpuUse before, long events) {
        double factor = 1e6 / events;
        return new CpuUse(
                growth(before.servers, servers, factor),
                growth(before.compilers, compilers, factor),
                growth(before.primaries, primaries, factor));
    }

    private static List<Double> growth(List<Double> from, List<Double> to, double factor) {
        return IntStream.range(0, to.size())
                .mapToObj(i -> (to.get(i) - from.get(i)) * factor)
                .toList();
    }

    public double allServers() {
        return sum(servers);
    }

    public double allServersWithoutCompilers() {
        return sum(servers) - sum(compilers);
    }

    public double withoutCompilers(int server) {
        return servers.get(server) - compilers.get(server);
    }

    public double allPrimaries() {
        return sum(primaries);
    }

    public double serverPercent(int server) {
        return 100 * servers.get(server) / allServers();
    }

    public double primaryPercent(int primary) {
        return 100 * primaries.get(primary) / allPrimaries();
    }

    private static double sum(List<Double> values) {
        return values.stream().mapToDouble(Double::doubleValue).sum();
    }
}
