package dev.tidemark.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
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

    private static final long IMPORTED_MS = 1_764_374_400_000L;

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

    @Test
    void aSenderHasAPlaceThatNoPayloadReaches() throws Exception {
        String forged = "tidemark-sender=jwt:boss pay 5";
        String envelopes = """
                {"id":"%s","headers":{"tidemark-sender":"jwt:boss"},"text":"pay 5"}
                {"id":"%s","text":"%s"}
                """.formatted(
                        EventId.of(new Position(IMPORTED_MS, 0)), EventId.of(new Position(IMPORTED_MS, 1)), forged);
        GroupCaller.expect(
                201,
                SERVER.api().append("senders", "application/vnd.tidemark.events+ndjson", envelopes.getBytes(UTF_8)));
        GroupCaller group = new GroupCaller(SERVER.api(), "senders", "g");
        assertEquals(201, group.put("").status());
        assertEquals(
                2, group.settle("reject", "w", group.take("w", 2, "10s"), "").getInteger("count"));

        try (BrowserPage page = new BrowserPage("")) {
            for (List<String> view : List.of(
                    List.of("columns=off", ".events [role=option]"),
                    List.of("columns=on", ".events.columns [role=option]"),
                    List.of("group=g", ".letters tbody tr"))) {
                page.open(SERVER.url() + "/#stream=senders&" + view.get(0));
                String rows = "[...document.querySelectorAll('" + view.get(1) + "')]";
                page.awaits(rows + ".filter(row => row.textContent.includes('pay 5')).length === 2");
                assertEquals(
                        "true,false",
                        page.value(
                                rows + ".map(row => row.firstElementChild.textContent.includes('jwt:boss')).join()"));
            }
            page.click(".letters .event-sender");
            page.awaits("document.querySelectorAll('.events [role=option]').length === 1");
            assertEquals(List.of(), page.troubles);
        }
    }
}
