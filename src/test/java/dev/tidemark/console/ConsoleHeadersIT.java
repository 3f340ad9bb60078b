package dev.tidemark.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.support.RunningServer;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.client.GroupCaller;
import io.vertx.core.json.Json;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ConsoleHeadersIT {
    private static final String MARKUP = "\"'\\><img src=x>";

    @RegisterExtension
    static final RunningServer SERVER = new RunningServer(Map.of());

    @Test
    void aHeaderIsShownAsTextAndAClickFiltersByIt() throws Exception {
        NewEvent plain = NewEvent.json("{\"n\":1}");
        try (TidemarkClient client = TidemarkClient.at(SERVER.url());
                BrowserPage page = new BrowserPage("")) {
            String id = client.producer("s")
                    .append(List.of(
                            plain.withHeader("a", MARKUP).withHeader("long", "x".repeat(500)),
                            NewEvent.bytes("a/b", new byte[3]).withHeader("a", "other"),
                            plain))
                    .first();
            GroupCaller group = new GroupCaller(SERVER.api(), "s", "g");
            assertEquals(201, group.put("").status());
            assertEquals(
                    1,
                    group.settle("reject", "w", group.take("w", 1, "10s"), "").getInteger("count"));

            String rows = "document.querySelectorAll('.events [role=option]').length";
            for (List<String> view : List.of(
                    List.of("columns=off", ".events"),
                    List.of("columns=on", ".events.columns"),
                    List.of("event=" + id, ".event"),
                    List.of("group=g", ".letters"))) {
                page.open(SERVER.url() + "/#stream=s&" + view.get(0));
                page.awaits(rows + " === 3");
                String header = view.get(1) + " .event-header";
                page.awaits("document.querySelector('" + header + "')?.textContent === " + Json.encode("a=" + MARKUP));
                assertEquals(false, page.value("Boolean(document.querySelector('img[src=x]'))"));
                page.click(header);
                page.awaits(rows + " === 1");
                assertEquals(
                        "header(\"a\") == " + Json.encode(MARKUP),
                        page.value("document.querySelector('[name=search]').value"));
            }
            assertEquals(List.of(), page.troubles);
        }
    }
}
