package dev.tidemark.loadtest.compare;

import dev.tidemark.loadtest.compare.measure.CompareOptions;
import dev.tidemark.loadtest.system.RedisServer;
import dev.tidemark.loadtest.system.Tidemark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;

/** Runs {@link Compare} for {@code mvn verify}: Tidemark beside Redis, with Maven's properties as the options. */
public final class FromMaven {
    /** The words of {@code -Djobs}, and the jobs that each stands for. */
    private static final Map<String, String> JOBS =
            Map.of("append", "append-batches", "tail", "tail,tail-latency", "subscribe", "subscribe");

    private FromMaven() {}

    public static void main(String[] unused) throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(arguments(System.getProperties()));
        CompareOptions options = CommandLine.parse(arguments.toArray(String[]::new));
        arguments.addAll(List.of("--fsync", configuredFsync(options.jar(), options.data(), options.serverArguments())));
        Compare.main(arguments.toArray(String[]::new));
    }

    /** Translates the properties. One that isn't set leaves the default of {@link CompareOptions}. */
    static List<String> arguments(Properties properties) {
        String jobs = Arrays.stream(
                        properties.getProperty("jobs", "append,tail,subscribe").split(","))
                .map(String::trim)
                .filter(word -> !word.isEmpty())
                .map(word -> JOBS.getOrDefault(word, word))
                .collect(Collectors.joining(","));
        List<String> arguments = new ArrayList<>(List.of("--peers", "tidemark,redis", "--jobs", jobs));
        for (String name : List.of("jar", "rounds", "seconds", "data", "build")) {
            if (properties.containsKey(name)) {
                arguments.addAll(List.of("--" + name, properties.getProperty(name)));
            }
        }
        arguments.addAll(List.of("--server", properties.getProperty("serverArgs", "")));
        return arguments;
    }

    /** Asks a server for its {@code appendfsync}, because {@code -DserverArgs} may set that and Redis must get the same. */
    private static String configuredFsync(Path jar, Path data, List<String> arguments)
            throws IOException, InterruptedException {
        try (Tidemark server = Tidemark.start(new Tidemark.Start(jar, data, null, List.of(), arguments, Map.of()))) {
            return RedisServer.setting(server.redis(), "appendfsync");
        }
    }
}
