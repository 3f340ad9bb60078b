package dev.tidemark.edge;

import static dev.tidemark.support.Waiting.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.access.Rights;
import dev.tidemark.access.TokensFile;
import dev.tidemark.client.NewEvent;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.http.RawClient;
import dev.tidemark.support.SelfSigned;
import dev.tidemark.support.ServerProcess;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.browser.BrowserPage;
import dev.tidemark.support.build.Nightly;
import dev.tidemark.support.build.TestJvms;
import dev.tidemark.support.client.DurableAt;
import dev.tidemark.support.cluster.LocalCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The blocks of {@code docs/proxies.md} in a real nginx, and a careless block, before two nodes with tokens. */
@Timeout(Waiting.TEST_DEADLINE_S)
class ProxiesIT {
    private static final String PAGE = "http://page.example";
    private static final List<ServerProcess> NODES = new ArrayList<>();

    @TempDir
    static Path dir;

    private static LocalCluster cluster;
    private static String token;

    @BeforeAll
    static void start() throws Exception {
        cluster = LocalCluster.of(dir, 2)
                .with(Map.of(
                        "TIDEMARK_HTTP_ALLOWED_ORIGINS",
                        PAGE,
                        "TIDEMARK_AUTH_TOKENS_FILE",
                        dir.resolve("tokens.yaml").toString()));
        token = new TokensFile(dir.resolve("tokens.yaml"))
                .create("admin", new Rights(List.of(), List.of(), true, false), Long.MAX_VALUE);
        NODES.add(cluster.node("first"));
        NODES.add(cluster.node("second"));
        await().until(() -> ask(1, "GET /metrics", basic(token)).text().contains("\ntidemark_cluster_shards 1"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static String address(int node) {
        return URI.create(NODES.get(node).url()).getAuthority();
    }

    private static String basic(String password) {
        return "Authorization: Basic " + Base64.getEncoder().encodeToString(("shipper:" + password).getBytes(UTF_8));
    }

    private static RawClient.Answer ask(int node, String request, String headers) throws IOException {
        return ask(URI.create(NODES.get(node).url()), request, headers);
    }

    private static RawClient.Answer ask(URI server, String request, String headers) throws IOException {
        String body =
                request.startsWith("POST") ? "Content-Type: application/json\r\nContent-Length: 1\r\n\r\n1" : "\r\n";
        try (RawClient raw = new RawClient(server.getPort())) {
            return raw.send(request + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n" + body)
                    .answer();
        }
    }

    /** A block of the page, with the addresses of our nodes. The third node is away. */
    private static String block(int number) throws IOException {
        String block = Files.readString(Path.of("docs/proxies.md"))
                .split("```nginx\n")[number]
                .split("```")[0]
                .replace("127.0.0.1:8440", address(0))
                .replace("10.0.0.11:8440", address(0))
                .replace("10.0.0.12:8440", address(1))
                .replace("10.0.0.13:8440", "127.0.0.1:" + TestJvms.freePort());
        assertFalse(block.contains(":8440"), block);
        return block;
    }

    private static TidemarkClient client(String url) {
        return TidemarkClient.builder(url).token(token).build();
    }

    @Test
    void belowAPath() throws Exception {
        try (Nginx nginx = new Nginx(dir, block(1))) {
            everythingWorksAt(nginx.url() + "/tm", "below");
            DurableAt stream = new DurableAt(nginx.url() + "/tm", "notes/a%20b");
            assertEquals(
                    stream.url(),
                    stream.put(DurableAt.TEXT, "", "Authorization", "Bearer " + token)
                            .expect(201)
                            .header("Location"));
        }
    }

    @Test
    @Nightly
    void aLoadBalancer() throws Exception {
        try (Nginx nginx = new Nginx(dir, block(2))) {
            everythingWorksAt(nginx.url().toString(), "balanced");
        }
    }

    @Test
    void aProxyMayEndTls() throws Exception {
        SelfSigned.certificate(dir, "proxy");
        String tls = "listen 80 ssl; ssl_certificate %s; ssl_certificate_key %s;"
                .formatted(dir.resolve("cert.pem"), dir.resolve("key.pem"));
        try (Nginx nginx = new Nginx(dir, block(1).replace("listen 80;", tls))) {
            String origin = "https://" + nginx.url().getAuthority();
            var script = HttpRequest.newBuilder(URI.create(origin + "/tm/console/app.js"))
                    .header("Origin", origin);
            assertEquals(
                    200,
                    SelfSigned.client()
                            .send(script.build(), HttpResponse.BodyHandlers.discarding())
                            .statusCode());
        }
    }

    private static void everythingWorksAt(String url, String prefix) throws Exception {
        TidemarkClient client = client(url);
        for (String name : List.of("/new", "/audit", "/../b?c=d e%2Fé", "//")) {
            // More than nginx takes by default.
            client.producer(prefix + name).append(Collections.nCopies(3, NewEvent.text("x".repeat(500_000))));
            assertEquals(2, client.tail(prefix + name, 2).events().size());
            assertEquals(
                    3,
                    client(NODES.get(0).url()).tail(prefix + name, 5).events().size());
        }

        try (BrowserPage page = new BrowserPage("sessionStorage.setItem('tidemark.token', '" + token + "')")) {
            page.open(url + "/");
            page.awaitText(prefix + "/");
            page.click(".folder [title='" + prefix + "/']");
            page.awaitText("audit");
            assertEquals(false, page.value("document.body.innerText.includes('proxy')"));
            page.value("""
                    import('./tidemark.js').then(({ append, follow }) => {
                      globalThis.got = [];
                      for (const transport of ['websocket', 'sse']) {
                        const [stream, token] = ['%s/' + transport, '%s'];
                        const onState = state => state === 'live' && append(stream, transport, { token });
                        append(stream, 0, { token }).then(() => follow(stream, event => got.push(event.data), { token, transport, onState }));
                      }
                    }) && 0""".formatted(prefix, token));
            page.awaits("globalThis.got?.includes('websocket') && got.includes('sse')");
        }
    }

    private static Nginx careless() throws IOException {
        return new Nginx(dir, "server { listen 80; location /tm/ { proxy_pass http://" + address(0) + "/; } }");
    }

    @Test
    void aDecodedSlashIsNeverTakenForAnotherStream() throws Exception {
        TidemarkClient direct = client(NODES.get(0).url());
        direct.producer("orders").append(NewEvent.json("1"));
        try (Nginx nginx = careless()) {
            TidemarkClient client = client(nginx.url() + "/tm");
            for (Executable call : List.<Executable>of(
                    () -> client.call("GET", Map.of(), "streams", "orders/audit"),
                    () -> client.tail("orders/new", 1),
                    () -> client.producer("orders/").append(NewEvent.json("2")),
                    () -> client.delete("other/../orders"))) {
                TidemarkException refused = assertThrows(TidemarkException.class, call);
                assertTrue(refused.getMessage().contains("a proxy must pass the path on"), refused.getMessage());
            }
            RawClient.Answer plain = ask(nginx.url(), "GET /tm/v1/streams/orders%2Fnew/tail", basic(token));
            assertEquals(404, plain.status());
            assertTrue(plain.text().contains("proxy"), plain.text());
        }
        assertEquals(1, direct.tail("orders", 5).events().size());
    }

    @Test
    @Nightly
    void scriptsNoticeADecodedSlashToo() throws Exception {
        client(NODES.get(0).url()).producer("pages").append(NewEvent.json("1"));
        String decodes = block(1).replace("$tidemark_path;", "/;");
        try (Nginx nginx = new Nginx(dir, decodes);
                BrowserPage page = new BrowserPage("sessionStorage.setItem('tidemark.token', '" + token + "')")) {
            page.open(nginx.url() + "/tm/");
            page.awaitText("pages");
            page.open(nginx.url() + "/tm/#stream=pages/audit");
            page.awaitText("a proxy must pass the path on");
            page.value("""
                    import('./tidemark.js').then(({ append, follow }) => {
                      const token = sessionStorage.getItem('tidemark.token');
                      globalThis.said = [];
                      append('pages/', 2, { token }).catch(failure => said.push(failure.message));
                      follow('a/../pages', () => {}, { token, onState: (state, problem) => said.push(problem?.detail) });
                    }) && 0""");
            page.awaits(
                    "globalThis.said?.length === 2 && said.every(text => text.includes('a proxy must pass the path on'))");
        }
    }

    @Test
    void aConsoleThatCannotStartSaysWhy() throws Exception {
        try (Nginx nginx = careless();
                BrowserPage page = new BrowserPage("")) {
            page.open(nginx.url() + "/tm/");
            page.awaitText("proxy_set_header Host");
            page.awaits("getComputedStyle(document.getElementById('unstarted')).opacity === '1'");
        }
    }

    @Test
    void aTokenIsTakenAsAPasswordAtEveryNodeButNotFromOtherPages() throws Exception {
        String events = "/v1/streams/logs%2Fa/events";
        for (int node = 0; node < NODES.size(); node++) {
            assertEquals(201, ask(node, "POST " + events, basic(token)).status());
            for (String path : List.of(events, "/v1/streams", "/v1/streams/logs%2Fa/audit", "/metrics")) {
                assertEquals(200, ask(node, "GET " + path, basic(token)).status(), path);
            }
            RawClient.Answer wrong = ask(node, "POST " + events, basic("wrong"));
            assertEquals(401, wrong.status());
            assertEquals("Bearer realm=\"tidemark\"", wrong.header("www-authenticate"));
            assertEquals(
                    401,
                    ask(node, "POST " + events, basic(token) + "\r\nOrigin: " + PAGE)
                            .status());
            assertEquals(
                    403,
                    ask(node, "POST " + events, basic(token) + "\r\nOrigin: http://other.example")
                            .status());
        }
    }

    @Test
    void aSlashAtTheEndIsNamed() throws Exception {
        for (String request : List.of(
                "POST /v1/streams/a/events/",
                "GET /v1/streams/a/events/",
                "GET /v1/streams/a/tail/",
                "PUT /v1/streams/a/",
                "GET /health/ready/")) {
            String answer = ask(0, request, basic(token)).text();
            assertTrue(answer.contains("leave out the '/' at the end"), request + ": " + answer);
        }
    }
}
