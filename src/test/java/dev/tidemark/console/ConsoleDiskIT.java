package dev.tidemark.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.MountedDisk;
import dev.tidemark.support.Command;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.jvm.FreshJvms;
import io.vertx.core.json.Json;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The first page shows the bytes of streams and folders as the command does, and a failing check with its remedy. */
@Nightly
@FreshJvms // a reused JVM keeps a mapping until its next collection, and so the disk stays busy
class ConsoleDiskIT {
    /** More than a page of the list. */
    private static final int STREAMS = Integer.getInteger("tidemark.streams", 1_100);

    private static final int A_REQUEST = 100;
    private static final Pattern SUM = Pattern.compile("streams?: (.*B), of which (.*B in archives and .*B in Redis)");

    @TempDir
    Path dir;

    @Test
    void bytesAndAFullDisk() throws Exception {
        Path data = dir.resolve("data");
        try (MountedDisk disk = MountedDisk.on(data, 400);
                ServerProcess server = ServerProcess.start(data, Map.of("TIDEMARK_ARCHIVE_YOUNG_BYTES", "64KiB"));
                BrowserPage page = new BrowserPage("")) {
            fill(server.api());
            Matcher all = sum(server);
            Matcher devices = sum(server, "--prefix", "devices/");
            Matcher orders = sum(server, "--prefix", "orders");

            page.resize(1_366, 768);
            page.open(server.url() + "/");
            awaitText(page, ".usage", all.group(1) + ": " + all.group(2));
            awaitText(page, "tr:has([title='devices/']) .bytes", devices.group(1));
            awaitText(page, "tr:has([title='orders']) .bytes", orders.group(1));
            assertEquals(false, page.value("Boolean(document.querySelector('.failing-check'))"));
            page.click("[title='devices/']");
            awaitText(page, ".usage", devices.group(1) + ": " + devices.group(2));
            awaitText(
                    page,
                    "tr:has([title='devices/b/']) .bytes",
                    sum(server, "--prefix", "devices/b/").group(1));
            picture(page, "folders");

            Path foreign = disk.fill(80L << 20);
            page.open(server.url() + "/#");
            page.awaitText("The check of the disk fails");
            page.awaitText("streams list --sort size");
            page.awaitText("on-call.md#the-disk-fills");
            page.awaits("document.querySelector(\"tr:has([title='chat/']) .bytes\").innerText");
            assertEquals(false, page.value("document.documentElement.scrollWidth > innerWidth"));
            picture(page, "full-disk");
            page.open(server.url() + "/#screen=server");
            page.awaits("document.querySelector('.checks .runbook') && document.querySelector('.figures')");
            picture(page, "server");

            Files.delete(foreign);
            page.open(server.url() + "/#");
            page.awaits("document.querySelector('.streams') && !document.querySelector('.failing-check')");
            assertEquals(List.of(), page.troubles);
        }
    }

    private static void fill(Api api) {
        for (int from = 0; from < STREAMS; from += A_REQUEST) {
            List<String> envelopes = IntStream.range(from, from + A_REQUEST)
                    .mapToObj(n -> Api.envelope("devices/" + (n % 3 == 0 ? "a/" : "b/") + n, n))
                    .toList();
            assertEquals(201, api.send(api.many("", envelopes)).status());
        }
        for (String stream : List.of("chat/1", "logs/web", "orders", "payments")) {
            List<String> events = IntStream.range(0, 400 * stream.length())
                    .mapToObj(n -> "{\"n\":" + n + "}")
                    .toList();
            assertEquals(201, api.append(stream, events).status());
        }
        Waiting.await("all folds").until(() -> {
            String metrics = api.get("/metrics").text();
            return Api.figure(metrics, "tidemark_folded_events_total")
                    == Api.figure(metrics, "tidemark_appended_events_total");
        });
    }

    /** The last line of the command. */
    private static Matcher sum(ServerProcess server, String... options) {
        String[] words = Stream.concat(Stream.of("streams", "list", "--sort", "size"), Stream.of(options))
                .toArray(String[]::new);
        String out = Command.against(server.url(), words).succeeded().text();
        Matcher sum = SUM.matcher(out);
        assertTrue(sum.find(), out);
        return sum;
    }

    private static void awaitText(BrowserPage page, String selector, String text) {
        page.awaits("document.querySelector(" + Json.encode(selector) + ").innerText === " + Json.encode(text));
    }

    private static void picture(BrowserPage page, String name) throws Exception {
        page.screenshot(Path.of("target", "console-" + name + ".png"));
    }
}
