package dev.tidemark.packaging;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Speed;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.Api;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * A pod of the chart as a plain process: what a kubelet would do with its specification. In place of namespaces, each mount is a folder, and
 * the pod's address is one of loopback, which also stands for 0.0.0.0.
 */
final class Pod implements AutoCloseable {
    private final String name;
    private final String address;
    private final JsonObject spec;
    private final JsonObject container;
    private final Map<String, Map<String, String>> sources;
    private final Map<String, Path> mounts = new TreeMap<>();
    private final ServerProcess process;

    /**
     * @param claims the folder of the volumes that outlast the pod
     * @param sources the Secrets and ConfigMaps by their names
     */
    Pod(String name, JsonObject spec, Path claims, Map<String, Map<String, String>> sources) throws IOException {
        this.name = name;
        this.spec = spec;
        this.sources = sources;
        address = TestJvms.freeAddress();
        container = spec.getJsonArray("containers").getJsonObject(0);
        for (JsonObject mount : objects(container, "volumeMounts")) {
            mounts.put(mount.getString("mountPath"), volume(mount.getString("name"), claims));
        }
        for (JsonObject mount : objects(container, "volumeMounts")) {
            fill(mount);
        }
        List<String> command = new ArrayList<>(words(container.getJsonArray("command")));
        assertTrue(Files.readString(Path.of("packaging/Containerfile"))
                .contains("COPY bin/tidemark " + command.get(0) + "\n"));
        command.set(0, "bin/tidemark");
        words(container.getJsonArray("args")).forEach(word -> command.add(inPod(word)));
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().putAll(environment());
        process = ServerProcess.of(Path.of(builder.environment().get("TIDEMARK_DATA")), builder);
    }

    private static List<JsonObject> objects(JsonObject in, String field) {
        return in.getJsonArray(field, new JsonArray()).stream()
                .map(JsonObject.class::cast)
                .toList();
    }

    private static List<String> words(JsonArray array) {
        return array.stream().map(String::valueOf).toList();
    }

    private Optional<JsonObject> declared(String volume) {
        return objects(spec, "volumes").stream()
                .filter(one -> one.getString("name").equals(volume))
                .findFirst();
    }

    private Path volume(String volume, Path claims) throws IOException {
        return declared(volume).isPresent()
                ? Files.createTempDirectory(claims, volume)
                : Files.createDirectories(claims.resolve(volume));
    }

    private void fill(JsonObject mount) throws IOException {
        JsonObject volume = declared(mount.getString("name")).orElse(new JsonObject());
        String source = volume.getJsonObject("secret", volume)
                .getString(
                        "secretName",
                        volume.getJsonObject("configMap", new JsonObject()).getString("name"));
        for (Map.Entry<String, String> file :
                (source == null ? Map.<String, String>of() : sources.get(source)).entrySet()) {
            Path written =
                    Files.writeString(mounts.get(mount.getString("mountPath")).resolve(file.getKey()), file.getValue());
            Files.setPosixFilePermissions(written, PosixFilePermissions.fromString("r--r-----"));
        }
    }

    /** A path or an address, as the process needs it here. A path outside all mounts would be read-only in the pod. */
    private String inPod(String value) {
        if (!value.startsWith("/")) {
            return value.equals("0.0.0.0") ? address : value;
        }
        String mount = mounts.keySet().stream()
                .filter(path -> (value + "/").startsWith(path + "/"))
                .findFirst()
                .orElseThrow();
        return mounts.get(mount) + value.substring(mount.length());
    }

    private Map<String, String> environment() throws IOException {
        Map<String, String> all = new HashMap<>();
        Pattern.compile(" (TIDEMARK_\\w+)=(\\S+)")
                .matcher(Files.readString(Path.of("packaging/Containerfile")))
                .results()
                .forEach(ofImage -> all.put(ofImage.group(1), ofImage.group(2)));
        objects(container, "envFrom")
                .forEach(from ->
                        all.putAll(sources.get(from.getJsonObject("secretRef").getString("name"))));
        Map<String, String> fields = Map.of("status.podIP", address, "metadata.name", name);
        for (JsonObject variable : objects(container, "env")) {
            String value = variable.containsKey("value")
                    ? variable.getString("value")
                    : fields.get(variable.getJsonObject("valueFrom")
                            .getJsonObject("fieldRef")
                            .getString("fieldPath"));
            all.put(
                    variable.getString("name"),
                    Pattern.compile("\\$\\((\\w+)\\)").matcher(value).replaceAll(used -> all.get(used.group(1))));
        }
        all.replaceAll((variable, value) -> inPod(value));
        all.put("JAVA_HOME", System.getProperty("java.home"));
        all.put(
                "JAVA_TOOL_OPTIONS",
                String.join(
                        " ",
                        TestJvms.FIRST_COMPILER,
                        String.join(" ", TestJvms.SHORT_WARM_UP),
                        "-Djava.io.tmpdir=" + inPod("/tmp")));
        return all;
    }

    private String url(String portName) {
        JsonObject port = objects(container, "ports").stream()
                .filter(one -> one.getString("name").equals(portName))
                .findFirst()
                .orElseThrow();
        return "http://" + address + ":" + port.getInteger("containerPort");
    }

    String url() {
        return url("http");
    }

    ServerProcess process() {
        return process;
    }

    /** Calls a probe, such as {@code readinessProbe}. */
    boolean passes(String probe) {
        JsonObject call = container.getJsonObject(probe).getJsonObject("httpGet");
        try {
            return new Api(url(call.getString("port")))
                            .get(call.getString("path"))
                            .status()
                    == 200;
        } catch (UncheckedIOException notListening) {
            assertTrue(process.process().isAlive(), () -> String.join("\n", process.log()));
            return false;
        }
    }

    void awaitReady() {
        for (String probe : List.of("startupProbe", "readinessProbe", "livenessProbe")) {
            Waiting.await(probe).pollInterval(Duration.ofMillis(300)).until(() -> passes(probe));
        }
    }

    /** Runs the hook, sends SIGTERM, and expects the end within the grace period. */
    void delete() throws IOException, InterruptedException {
        long beganNs = System.nanoTime();
        JsonArray hook = container
                .getJsonObject("lifecycle")
                .getJsonObject("preStop")
                .getJsonObject("exec")
                .getJsonArray("command");
        assertEquals(0, new ProcessBuilder(words(hook)).start().waitFor());
        assertTrue(passes("livenessProbe"));
        assertEquals(ServerProcess.TERMINATED, process.terminate());
        Speed.expectSince("the stop", beganNs, spec.getLong("terminationGracePeriodSeconds") * 1_000.0);
        assertEquals(List.of(), process.troublesBesidesOutage());
    }

    @Override
    public void close() {
        process.close();
    }
}
