package dev.tidemark.support.browser;

import dev.tidemark.archive.Trees;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.build.Program;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Debian's Chromium without a window, with a profile of its own. */
record ChromiumProcess(Process process, Path profile) implements AutoCloseable {
    /** Starts the browser with one page. */
    static ChromiumProcess start(String url) throws IOException {
        String chromium = Program.CHROMIUM.path();
        Path profile = Files.createTempDirectory("tidemark-chromium");
        Process process = new ProcessBuilder(
                        chromium,
                        "--headless",
                        // As root, Chromium starts only without its sandbox.
                        System.getProperty("user.name").equals("root") ? "--no-sandbox" : "--disable-breakpad",
                        "--disable-gpu",
                        "--disable-quic",
                        "--disable-dev-shm-usage",
                        "--no-first-run",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--disable-sync",
                        "--remote-debugging-port=0",
                        "--user-data-dir=" + profile,
                        url)
                .redirectErrorStream(true)
                .redirectOutput(profile.resolve("log").toFile())
                .start();
        return new ChromiumProcess(process, profile);
    }

    /** The title of the page; empty until the browser is ready. */
    String title() throws IOException {
        Path port = profile.resolve("DevToolsActivePort");
        if (!Files.exists(port) || Files.readAllLines(port).isEmpty()) {
            return "";
        }
        URL tabs = new URL("http://127.0.0.1:" + Files.readAllLines(port).get(0) + "/json/list");
        try (InputStream in = tabs.openStream()) {
            return new JsonArray(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .stream()
                            .map(JsonObject.class::cast)
                            .filter(tab -> tab.getString("type").equals("page"))
                            .map(tab -> tab.getString("title"))
                            .findFirst()
                            .orElse("");
        }
    }

    String log() throws IOException {
        return Files.readString(profile.resolve("log"));
    }

    @Override
    public void close() throws IOException {
        end(process, profile);
    }

    /** Kills a browser with all its processes, and deletes its profile. */
    static void end(Process process, Path profile) throws IOException {
        List<ProcessHandle> all = new ArrayList<>(process.descendants().toList());
        all.add(process.toHandle());
        all.forEach(ProcessHandle::destroyForcibly);
        all.forEach(handle ->
                handle.onExit().orTimeout(Waiting.DEADLINE_S, TimeUnit.SECONDS).join());
        Trees.delete(profile);
    }
}
