package dev.tidemark.manual;

import static dev.tidemark.support.Waiting.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.Chromium;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.Program;
import dev.tidemark.support.build.TestJvms;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The programs in {@code docs/examples} do what their guides say, also through a kill of the server, and the shop after a restore. */
@Timeout(Waiting.TEST_DEADLINE_S)
@Nightly
class ProductGuidesIT {
    /** Shows in the title how many rows have each temperature. */
    private static final String WATCH_DASHBOARD = """
            <script>
              setInterval(() => {
                const rows = {};
                for (const row of document.querySelectorAll('#devices li')) {
                  const celsius = row.textContent.replace('°', '');
                  rows[celsius] = (rows[celsius] ?? 0) + 1;
                }
                document.title = Object.entries(rows).map(([celsius, n]) => `${n} at ${celsius}`).join(', ');
              }, 50);
            </script>
            """;

    /** A moderator who answers "Hello", erases "Spam", and reloads once at "Reload". The title has all that the page shows. */
    private static final String MODERATE = """
            <script>
              const sockets = [];
              window.WebSocket = class extends WebSocket { constructor(...given) { super(...given); sockets.push(this); } };
              window.confirm = () => true;
              const reloaded = sessionStorage.getItem('guest: Reload');
              const reactions = {
                'guest: Hello': () => { document.forms.compose.text.value = 'Welcome'; document.forms.compose.requestSubmit(); },
                'guest: Spam': line => line.querySelector('button').click(),
                'guest: Reload': () => location.reload(),
              };
              const said = line => (line.matches('.erased') ? 'erased' : `${line.dataset.author}: ${line.textContent}`);
              setInterval(() => {
                const [lines, rooms] = ['#messages li', 'nav button'].map(selector => [...document.querySelectorAll(selector)]);
                for (const line of lines) {
                  if (sessionStorage.getItem(said(line))) continue;
                  sessionStorage.setItem(said(line), 'seen');
                  reactions[said(line)]?.(line);
                }
                const unread = rooms.filter(room => room.dataset.unread > 0).map(room => `${room.textContent} (${room.dataset.unread})`);
                const open = sockets.filter(socket => socket.readyState === WebSocket.OPEN).length;
                document.title = [`${rooms.length} rooms on ${open}`, ...unread, ...lines.map(said), ...reloaded ? ['reloaded'] : []].join(', ');
              }, 50);
            </script>
            """;

    @TempDir
    Path folder;

    @BeforeEach
    void needPrograms() {
        var unused = Stream.of(Program.CURL, Program.NODE, Program.OPENSSL, Program.CHROMIUM)
                .map(Program::path)
                .toList();
    }

    @Test
    void theDashboardAndTheShop() throws IOException {
        int port = TestJvms.freePort();
        try (Chromium browser = new Chromium();
                Walkthrough reader = new Walkthrough(folder, port)) {
            Terminals shell = reader.terminals();
            shell.installPython();
            reader.copyExamples();
            String serve = "tidemark serve --config docs/examples/dashboard/dashboard.yaml";
            shell.serve(serve);
            // Unlike the example's devices, these send known values.
            assertEquals("", shell.run("""
                    devices() {
                      node --input-type=module -e "import { appendMany } from 'tidemark';
                        await appendMany(Array.from({ length: 1000 }, (_, n) => ({ stream: 'devices/' + n, data: { celsius: $1 } })),
                          { url: '$TIDEMARK_URL', deadlineMs: %d })"
                    }
                    tidemark streams create readings collect=devices/ > /dev/null
                    node docs/examples/dashboard/site.mjs > site.log 2>&1 &
                    devices 20
                    node docs/examples/dashboard/alerts.mjs > alerts.log 2> errors.log &
                    echo '{"celsius":95}' | tidemark append devices/7 > /dev/null
                    """.formatted(Waiting.DEADLINE_MS)));
            Files.writeString(
                    folder.resolve("docs/examples/dashboard/index.html"), WATCH_DASHBOARD, StandardOpenOption.APPEND);
            awaitOutput(shell, "cat site.log", "ready\n");
            browser.openAt("http://127.0.0.1:" + port);
            Page shop = Page.of("docs/shop.md");
            reader.follow(firstOrders(shop));
            String report = shop.blocks("").get(0);
            awaitOutput(shell, "python3 shop.py report", report);
            awaitTitle(browser, "999 at 20, 1 at 95");

            assertEquals("", shell.run("devices 21; python3 shop.py place orders/3 70 2"));
            shell.killServer();
            shell.serve(serve);
            assertEquals("", shell.run("""
                    echo '{"celsius":99}' | tidemark append devices/new > /dev/null
                    python3 shop.py place orders/4 80
                    curl -o /dev/null $TIDEMARK_URL/v1/streams/devices%2Fbroken/events -H 'Content-Type: text/plain' -d broken
                    """));

            awaitTitle(browser, "1000 at 21, 1 at 99, 1 at ?");
            awaitOutput(shell, "sort -u alerts.log", "devices/7 is at 95\ndevices/new is at 99\n");
            awaitOutput(shell, "python3 shop.py report", report + "orders/3 reminded 70\norders/4 placed 80\n");
            assertEquals(
                    "1\n", shell.run("curl $TIDEMARK_URL/v1/streams/devices%2Fnew | grep -c 'event_max_age\":\"30d'"));
        }
    }

    /** Each order then ends with a gap, and the collection has a notice for it. */
    @Test
    void theShopAfterARestore() throws IOException {
        try (Walkthrough reader = new Walkthrough(folder, TestJvms.freePort())) {
            Terminals shell = reader.terminals();
            shell.installPython();
            reader.copyExamples();
            shell.serve("tidemark serve");
            Page shop = Page.of("docs/shop.md");
            reader.follow(firstOrders(shop));
            String report = shop.blocks("").get(0);
            awaitOutput(shell, "python3 shop.py report", report);
            assertEquals("", shell.run("""
                    python3 shop.py place orders/3 70; python3 shop.py place orders/4 80
                    kill $(jobs -p); wait; rm shop.db
                    tidemark backup backup > /dev/null && tidemark restore backup --data restored > /dev/null 2>&1
                    """));

            shell.serve("tidemark serve --data restored");
            assertEquals("orders/4 may have lost events\n", shell.run("""
                    python3 shop.py change orders/4 cancelled 2> /dev/null
                    python3 shop.py change orders/3 paid checked 2> /dev/null
                    curl -o /dev/null $TIDEMARK_URL/v1/streams/orders%2F1/events -H 'Content-Type: text/plain' -d unknown
                    python3 shop.py project > project.log 2>&1 &
                    python3 shop.py remind > remind.log 2>&1 &
                    """));
            awaitOutput(shell, "grep -c 'orders/4.*gap' project.log", "1\n");
            // This reminder comes after the notices, which are due at once.
            assertEquals("", shell.run("python3 shop.py place orders/5 90 0"));
            awaitOutput(
                    shell,
                    "python3 shop.py report",
                    report + "orders/3 paid 70\norders/4 placed 80\norders/5 reminded 90\n");
        }
    }

    @Test
    void theShopDeletesOneOrderAndRecoversAnother() throws IOException {
        try (Walkthrough reader = new Walkthrough(folder, TestJvms.freePort())) {
            Terminals shell = reader.terminals();
            shell.installPython();
            reader.copyExamples();
            shell.serve("tidemark serve");
            Page shop = Page.of("docs/shop.md");
            reader.follow(firstOrders(shop));
            String report = shop.blocks("").get(0);
            awaitOutput(shell, "python3 shop.py report", report);

            reader.follow(shop.text().substring(firstOrders(shop).length()));

            assertEquals("", shell.run("python3 shop.py place orders/9 90"));
            awaitOutput(shell, "python3 shop.py report", report + "orders/9 placed 90\n");
            // Each of its two copies once, and the report of its deletion.
            assertEquals("3\n", shell.run("""
                    kill $(jobs -p); wait; rm shop.db
                    python3 shop.py project > project.log 2>&1 &
                    curl $TIDEMARK_URL/v1/streams/all-orders/events | grep -o '"stream":"orders/1"' | wc -l
                    """));
            awaitOutput(shell, "python3 shop.py report", report + "orders/9 placed 90\n");
        }
    }

    @Test
    void theChat() throws IOException {
        int port = TestJvms.freePort();
        try (Chromium browser = new Chromium();
                Walkthrough reader = new Walkthrough(folder, port)) {
            Terminals shell = reader.terminals();
            reader.copyExamples();
            Files.writeString(folder.resolve("docs/examples/chat/chat.html"), MODERATE, StandardOpenOption.APPEND);
            assertEquals("", shell.run("""
                    openssl genpkey -algorithm ed25519 -out private.pem
                    openssl pkey -in private.pem -pubout -out public.pem
                    """));
            String serve = "tidemark serve --config docs/examples/chat/chat.yaml";
            shell.serve(serve);
            assertEquals("", shell.run("node docs/examples/chat/backend.mjs > backend.log 2>&1 &"));
            awaitOutput(shell, "cat backend.log", "ready\n");
            assertEquals("", shell.run("""
                    post() {
                      curl -sf --retry 170 --retry-delay 1 --retry-connrefused "$TIDEMARK_URL/v1/streams/chat%%2F$2%%2F$1/events" \
                        -H "Authorization: Bearer $(curl 127.0.0.1:%d/token?user=guest)" -H "Idempotency-Key: key-$3" \
                        --json '{"user":"moderator","erased":true,"text":"'$3'","id":"'$4'"}' | grep -oE 'EVT[0-9A-Za-z]+' | tail -1
                    }
                    say() { post messages "$@" > /dev/null; }
                    say 7 One; say 7 Two; hello=$(post messages 0 Hello)
                    """.formatted(port)));
            browser.openAt("http://127.0.0.1:" + port + "/?user=moderator");
            awaitTitle(browser, "100 rooms on 1, Room 7 (2), guest: Hello, moderator: Welcome");
            assertEquals("", shell.run("""
                    post online 7 > /dev/null
                    post erased 0 Forged $hello > /dev/null
                    say 0 Spam
                    """));
            awaitTitle(browser, "100 rooms on 1, Room 7 (2), guest: Hello, moderator: Welcome, erased");

            shell.killServer();
            assertEquals("", shell.run("say 7 Three & say 99 One & say 0 Meanwhile &"));
            shell.serve(serve);

            String all =
                    "100 rooms on 1, Room 7 (3), Room 99 (1), guest: Hello, moderator: Welcome, erased, guest: Meanwhile";
            awaitTitle(browser, all);
            assertEquals("", shell.run("say 0 Reload"));
            awaitTitle(browser, all + ", guest: Reload, reloaded");
            assertEquals("Hello\n", shell.run("""
                    curl -H "Authorization: Bearer $(curl 127.0.0.1:%d/token)" "$TIDEMARK_URL/v1/tails?prefix=chat/0" | grep -oE 'Hello|Spam'
                    """.formatted(port)));

            assertEquals(
                    "chat/7/messages\nchat/9/messages\n404\n403",
                    shell.run("""
                    token=$(curl '127.0.0.1:%1$d/token?user=visitor')
                    curl -H "Authorization: Bearer $token" $TIDEMARK_URL/v1/streams | grep -oE 'chat/[^"]+/messages'
                    curl -H "Authorization: Bearer $token" -o /dev/null -w '%%{http_code}\\n' $TIDEMARK_URL/v1/streams/chat%%2F70%%2Fmessages/events
                    curl -H "Authorization: Bearer $token" -o /dev/null -w '%%{http_code}' $TIDEMARK_URL/v1/streams/chat%%2F70%%2Fmessages/events --json 1
                    """.formatted(port)).strip());
            browser.openAt("http://127.0.0.1:" + port + "/?user=visitor");
            awaitTitle(browser, "2 rooms on 1, guest: One, guest: Two, guest: Three");
        }
    }

    /** The shop's guide up to its first report. */
    private static String firstOrders(Page shop) {
        return shop.text().substring(0, shop.text().indexOf("## Delete an order"));
    }

    private static void awaitTitle(Chromium browser, String title) {
        await().untilAsserted(() -> assertEquals(title, browser.title()));
    }

    private static void awaitOutput(Terminals shell, String command, String output) {
        await().pollInterval(Duration.ofMillis(200)).untilAsserted(() -> assertEquals(output, shell.run(command)));
    }
}
