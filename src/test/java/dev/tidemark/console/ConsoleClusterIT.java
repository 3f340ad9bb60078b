package dev.tidemark.console;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Signals;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.client.GroupCaller;
import dev.tidemark.support.cluster.LocalCluster;
import dev.tidemark.support.cluster.NodeProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console at one node of three, before and after another node dies. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ConsoleClusterIT {
    private static final String ROWS =
            "[...document.querySelectorAll('.events [role=option]')].map(row => row.lastChild.textContent).join()";

    @Test
    void showsTheStreamsOfAllNodesAndOutlastsTheLossOfOne(@TempDir Path dir) throws Exception {
        try (BrowserPage page = new BrowserPage("");
                LocalCluster cluster = LocalCluster.withFailover(dir).deadAfter("60s")) {
            cluster.start();
            GroupCaller group = GroupCaller.filled(cluster.api(), "jobs", 1, "");
            assertEquals(
                    1,
                    group.settle("reject", "w", group.take("w", 1, "10s"), "").getInteger("count"));
            NodeProcess owner = cluster.owner("jobs");
            Api api = cluster.apiBeside(owner);
            assertEquals(
                    201,
                    api.put("wide", "{\"spread\":" + LocalCluster.SHARDS + "}").status());

            page.open(api.url() + "/");
            page.awaitText(LocalCluster.SHARDS + " members");
            page.awaitText("1 group in trouble");
            page.open(api.url() + "/#stream=wide&panel=append");
            page.awaitText("Spread over " + LocalCluster.SHARDS + " members on 3 nodes");
            page.awaitText("Live.");
            page.click("form .main");
            page.awaits(ROWS + " === '{\"hello\": \"tide\"}'");
            page.open(api.url() + "/#screen=groups");
            page.click(".all tbody a");
            page.awaitText("1 dead letter");
            page.awaits(ROWS + " === '0'");

            // The take-over from a killed node may be over before the page has asked.
            Signals.send("STOP", owner.process().pid());
            page.awaits("document.querySelector('.holdup')");
            owner.process().kill();
            await().until(() -> api.get(Api.stream("jobs") + "/groups").status() == 200);
            assertEquals(201, api.append("jobs", List.of("1")).status());
            page.awaits(ROWS + " === '0,1' && !document.querySelector('.holdup')");
            page.awaitText("Live.");
            page.click(".retry-all");
            page.awaitText("There are no dead letters.");

            page.open(api.url() + "/#stream=wide&search=tide");
            page.awaitText(": 1 match.");
            page.awaitText("on 2 nodes");
            page.open(api.url() + "/#screen=server");
            page.awaitText("Cluster harness");
            page.awaits(
                    "![...document.querySelectorAll('.cluster table:last-child td')].some(cell => cell.innerText.includes('"
                            + owner.name() + "'))");
            assertEquals(
                    LocalCluster.SHARDS,
                    page.value("document.querySelectorAll('.cluster table:last-child tbody tr').length"));
            assertEquals(List.of(), page.troubles);
        }
    }
}
